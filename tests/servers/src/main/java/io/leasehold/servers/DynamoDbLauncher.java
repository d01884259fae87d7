package io.leasehold.servers;

import io.leasehold.tck.ServerProcess.Readiness;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Starts DynamoDB Local, which the build of {@code provider-dynamodb} fetches. Options are its own, such as {@code -sharedDb}. It keeps
 * its data in the directory, unless an option is {@code -inMemory}. The URI names the table {@code leases}, which does not exist yet.
 */
public final class DynamoDbLauncher extends Launcher {

    private final List<String> jvmOptions;

    /** Uses a small JVM for tests. */
    public DynamoDbLauncher(Path directory) {
        this(
                directory,
                Stream.concat(ServerJvm.SHORT_LIVED.stream(), Stream.of("-Xmx256m"))
                        .toList());
    }

    /** Takes all options of the JVM. */
    public DynamoDbLauncher(Path directory, List<String> jvmOptions) {
        super(directory);
        this.jvmOptions = List.copyOf(jvmOptions);
    }

    /** Returns the version that was fetched, such as {@code 3.3.1}. */
    public static String version() {
        try (DirectoryStream<Path> jars = Files.newDirectoryStream(jars(), "DynamoDBLocal-*.jar")) {
            return jars.iterator().next().getFileName().toString().replaceAll("DynamoDBLocal-|\\.jar", "");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Path jars() {
        Path jars = Directories.checkout().resolve("provider-dynamodb/target/dynamodb-local");
        if (Files.notExists(jars)) {
            throw new IllegalStateException("DynamoDB Local is not here. Fetch it (Amazon's licence applies, see"
                    + " provider-dynamodb/README.md) with: mvn -f provider-dynamodb/dynamodb-local/pom.xml validate"
                    + "; or set LEASEHOLD_DYNAMODB_URI to a table");
        }
        return jars;
    }

    @Override
    String name(int port) {
        return "dynamodb-local";
    }

    @Override
    List<String> prepare(int port) {
        List<String> arguments = new ArrayList<>(List.of("-disableTelemetry", "-port", Integer.toString(port)));
        if (!options.contains("-inMemory")) {
            arguments.addAll(List.of("-dbPath", Directories.create(data()).toString()));
        }
        arguments.addAll(options);
        return ServerJvm.command(
                jvmOptions, jars() + "/*", "software.amazon.dynamodb.services.local.main.ServerRunner", arguments);
    }

    @Override
    Readiness readiness(int port) {
        return Readiness.port(port);
    }

    @Override
    String uri(int port) {
        return "dynamodb:leases?endpoint=http://127.0.0.1:" + port;
    }
}
