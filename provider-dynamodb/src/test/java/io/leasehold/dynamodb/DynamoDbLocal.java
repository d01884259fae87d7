package io.leasehold.dynamodb;

import io.leasehold.servers.DynamoDbLauncher;
import io.leasehold.servers.Launcher;
import io.leasehold.servers.RunningServer;
import io.leasehold.tck.ServerProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClientBuilder;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;

/** DynamoDB Local as a process of its own, with its data in a directory. One serves all tests of a JVM. */
final class DynamoDbLocal implements AutoCloseable {

    static final Region REGION = Region.EU_WEST_1;
    static final StaticCredentialsProvider CREDENTIALS =
            StaticCredentialsProvider.create(AwsBasicCredentials.create("local", "local"));

    /** Where files outlive a process that is killed and no disk is waited for: the server forces each write. */
    private static final Path MEMORY = Stream.of(Path.of("/dev/shm"), Path.of("target"))
            .filter(Files::isWritable)
            .findFirst()
            .map(Path::toAbsolutePath)
            .orElseThrow();

    private final ServerProcess server;
    private final int port;

    private DynamoDbLocal(RunningServer server) {
        this.server = server.process();
        this.port = server.port();
    }

    private static final class Shared {
        private static final DynamoDbLocal SERVER = shared();

        private static DynamoDbLocal shared() {
            try {
                Path directory = Files.createTempDirectory(MEMORY, "leasehold-dynamodb-");
                return new DynamoDbLocal(launcher(directory).startShared());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    /** Running, for the rest of this JVM. */
    static DynamoDbLocal shared() {
        return Shared.SERVER;
    }

    /** Starts one that the caller closes. */
    static DynamoDbLocal start(Path directory) {
        return new DynamoDbLocal(launcher(directory).start());
    }

    private static Launcher launcher(Path directory) {
        return new DynamoDbLauncher(directory).options("-sharedDb");
    }

    static String version() {
        return DynamoDbLauncher.version();
    }

    InetSocketAddress address() {
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
    }

    ServerProcess process() {
        return server;
    }

    /** {@code http://host:port}. */
    static String endpoint(InetSocketAddress address) {
        return "http://127.0.0.1:" + address.getPort();
    }

    String endpoint() {
        return endpoint(address());
    }

    DynamoDbClient client() {
        return DynamoDbClient.builder()
                .region(REGION)
                .credentialsProvider(CREDENTIALS)
                .endpointOverride(URI.create(endpoint()))
                .build();
    }

    DynamoDbAsyncClientBuilder asyncClient() {
        return DynamoDbAsyncClient.builder()
                .region(REGION)
                .credentialsProvider(CREDENTIALS)
                .endpointOverride(URI.create(endpoint()));
    }

    @Override
    public void close() {
        server.close();
    }
}
