package com.example.application;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaseClient;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderSettings;
import io.leasehold.spi.WriteLeaseProviderFactory;
import io.leasehold.spi.WriteLeaseProvider;
import io.leasehold.tck.LeaseProviderFixture;
import io.leasehold.tck.LeaseProviderTck;
import io.leasehold.tck.ServerProcess;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the kit on this application's provider. Starts the server that the provider needs, unless a variable such as
 * {@code LEASEHOLD_REDIS_URI} names one that runs already.
 */
class ApplicationTest extends LeaseProviderTck {

    private static final String PROVIDER = System.getProperty("provider");

    @TempDir
    static Path directory;

    private static Optional<ServerProcess> server = Optional.empty();
    private static String uri;

    @BeforeAll
    static void startServer() {
        uri = System.getenv("LEASEHOLD_" + PROVIDER.toUpperCase(Locale.ROOT) + "_URI");
        if (uri == null) {
            uri = startServer(ServerProcess.freePort());
        }
    }

    private static String startServer(int port) {
        String address = "127.0.0.1:" + port;
        switch (PROVIDER) {
            case "dynamodb" -> {
                startJava(
                        port,
                        System.getProperty("dynamodb-local"),
                        "software.amazon.dynamodb.services.local.main.ServerRunner",
                        "-inMemory",
                        "-sharedDb",
                        "-disableTelemetry",
                        "-port",
                        "" + port);
                return "dynamodb:leases?region=eu-west-1&create=true&endpoint=http://" + address;
            }
            case "etcd" -> {
                String clients = "http://" + address;
                String peers = "http://127.0.0.1:" + ServerProcess.freePort();
                start(
                        port,
                        List.of(
                                "etcd",
                                "--data-dir=data",
                                "--listen-client-urls=" + clients,
                                "--advertise-client-urls=" + clients,
                                "--listen-peer-urls=" + peers,
                                "--initial-advertise-peer-urls=" + peers,
                                "--initial-cluster=default=" + peers));
                return "etcd://" + address;
            }
            case "jdbc" -> {
                return "jdbc:h2:mem:application;DB_CLOSE_DELAY=-1";
            }
            case "kubernetes" -> {
                String script = Path.of("../../../../provider-kubernetes/api-server").toAbsolutePath().toString();
                List<String> command =
                        List.of(script, ".", "" + port, "" + ServerProcess.freePort(), "" + ServerProcess.freePort());
                server = Optional.of(ServerProcess.builder(PROVIDER, directory, command)
                        .ready(ServerProcess.Readiness.prints("ready: "), Duration.ofMinutes(3))
                        .start());
                return "kubernetes://%s?tls-ca=%s/ca.crt&token-file=%2$s/token".formatted(address, directory);
            }
            case "local" -> {
                return "file://" + directory;
            }
            case "raft" -> {
                String settings = "?smallest-ttl=1s";
                startJava(
                        port,
                        System.getProperty("java.class.path"),
                        ApplicationTest.class.getName(),
                        "raft-member:" + settings + "&id=n1&peers=n1%3D" + address + "&directory=data");
                return "raft://" + address + settings;
            }
            case "redis" -> {
                start(port, List.of("redis-server", "--port", "" + port, "--requirepass", "secret"));
                return "redis://:secret@" + address;
            }
            case "s3" -> {
                start(port, List.of("sh", "-c", "mkdir -p data/leases && exec minio server --address=" + address + " data"));
                return "s3://leases?endpoint=http://" + address;
            }
            case "zookeeper" -> {
                startJava(
                        port,
                        System.getProperty("zookeeper-server"),
                        "org.apache.zookeeper.server.ZooKeeperServerMain",
                        "" + port,
                        "data");
                return "zookeeper://" + address;
            }
            default -> throw new IllegalArgumentException("the provider is '" + PROVIDER + "'; this test knows no server for it");
        }
    }

    /** Runs a member of a Raft group inside this process, until the process is killed. */
    public static void main(String[] uri) throws InterruptedException {
        try (LeaseClient member = LeaseClient.open(uri[0])) {
            Thread.currentThread().join();
        }
    }

    private static void startJava(int port, String classPath, String... mainAndArguments) {
        List<String> command = new ArrayList<>(List.of("java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", classPath));
        command.addAll(List.of(mainAndArguments));
        start(port, command);
    }

    private static void start(int port, List<String> command) {
        server = Optional.of(ServerProcess.builder(PROVIDER, directory, command)
                .ready(ServerProcess.Readiness.port(port), Duration.ofSeconds(60))
                .start());
    }

    /** An application with a {@code module-info.java} takes a lease. docs/guide/8-questions.md says why other providers cannot. */
    @Test
    @EnabledIfSystemProperty(named = "provider", matches = "jdbc|kubernetes|local|redis")
    @EnabledIfSystemProperty(named = "class-path", matches = ".*/plain/.*", disabledReason = "without a BOM is enough")
    void onTheModulePath() throws Exception {
        String path = Files.readString(Path.of(System.getProperty("class-path"))).strip();
        String application = directory.resolve("application").toString();
        String sources = "../src/module/java/";
        run("javac", "-p", path, "-d", application, sources + "module-info.java", sources + "com/example/modular/Main.java");
        String modules = path + File.pathSeparator + application;
        String second = PROVIDER.equals("local") ? "local:application" : uri;
        assertThat(run("java", "-p", modules, "-m", "com.example.modular/com.example.modular.Main", uri, second))
                .containsSubsequence("holds a lease of module io.leasehold", "holds a lease of module io.leasehold");
    }

    private static String run(String... command) throws IOException, InterruptedException {
        Path output = directory.resolve("output");
        new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start()
                .waitFor();
        return Files.readString(output);
    }

    @AfterAll
    static void endServer() {
        server.ifPresent(ServerProcess::close);
    }

    @Override
    protected LeaseProviderFixture newFixture() {
        return new RunningServer();
    }

    private static final class RunningServer implements LeaseProviderFixture {
        @Override
        public String name() {
            return PROVIDER;
        }

        @Override
        public WriteLeaseProvider open(ProviderContext context) {
            return WriteLeaseProviderFactory.open(ProviderSettings.parse(uri), context);
        }

        /** Longer than a test takes on a busy machine: no rule chosen here waits for it. */
        @Override
        public Duration ttl() {
            return Duration.ofSeconds(15);
        }

        /** Threads that drivers keep for the life of the JVM. */
        @Override
        public List<String> sharedThreads() {
            return List.of(
                    "CompletableFutureDelayScheduler",
                    "FailsafeDelayScheduler",
                    "ObjectCleanerThread",
                    "globalEventExecutor",
                    "grpc-",
                    "idle-connection-reaper");
        }

        @Override
        public void close() {
            // The next test uses the same server.
        }
    }
}
