package com.example.application;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.ProviderContext;
import io.leasehold.ProviderSettings;
import io.leasehold.spi.WriteLeaseProvider;
import io.leasehold.spi.WriteLeaseProviderFactory;
import io.leasehold.tck.LeaseProviderFixture;
import io.leasehold.tck.LeaseProviderTck;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/** Runs the kit on this application's provider. */
class ApplicationTest extends LeaseProviderTck {

    private static final String PROVIDER = System.getProperty("provider");

    /** The providers that are modules. */
    private static final String MODULES = "jdbc|kubernetes|local|redis";

    /** The jars that the module {@code io.leasehold} needs. */
    private static final String API = "(leasehold-api|jspecify|slf4j-api)-.*";

    @TempDir
    static Path directory;

    private static Server server;
    private static String uri;

    @BeforeAll
    static void startServer() {
        server = new Server(PROVIDER, directory);
        uri = server.uri();
    }

    /** An application with a {@code module-info.java} takes a lease. Each provider works from the class path, and a module also from the module path. */
    @Test
    @EnabledIfSystemProperty(named = "class-path", matches = ".*/plain/.*", disabledReason = "without a BOM is enough")
    void onTheModulePath() throws Exception {
        String all = Files.readString(Path.of(System.getProperty("class-path"))).strip();
        Map<Boolean, String> jars = Stream.of(all.split(File.pathSeparator))
                .collect(Collectors.partitioningBy(
                        jar -> Path.of(jar).getFileName().toString().matches(API),
                        Collectors.joining(File.pathSeparator)));
        String application = directory.resolve("application").toString();
        String sources = "../src/module/java/";
        Programs.compile("-p", jars.get(true), "-d", application, sources + "module-info.java", sources + "com/example/modular/Main.java");

        assertThat(runModule(application + File.pathSeparator + jars.get(true), jars.get(false)))
                .containsSubsequence("holds a lease of module io.leasehold", "holds a lease of module io.leasehold");
        if (PROVIDER.matches(MODULES)) {
            Programs.compile("-p", all, "-d", application, sources + "module-info.java", sources + "com/example/modular/Main.java");
            assertThat(runModule(application + File.pathSeparator + all, ""))
                    .containsSubsequence("holds a lease of module io.leasehold", "holds a lease of module io.leasehold");
        }
        if (PROVIDER.matches("dynamodb|s3")) { // with etcd, ZooKeeper and a Raft member, Java itself refuses to start
            assertThat(runModule(application + File.pathSeparator + all, ""))
                    .contains("IllegalArgumentException", "on the class path instead of the module path");
        }
    }

    private static String runModule(String modulePath, String classPath) throws Exception {
        String second = PROVIDER.equals("local") ? "local:application" : uri;
        List<String> arguments = new ArrayList<>(List.of("-p", modulePath));
        if (!classPath.isEmpty()) { // jars on the class path cannot ask for the modules of the JDK
            arguments.addAll(List.of("-cp", classPath, "--add-modules", "ALL-DEFAULT"));
        }
        arguments.addAll(List.of("-m", "com.example.modular/com.example.modular.Main", uri, second));
        return Programs.java(directory, arguments);
    }

    @AfterAll
    static void endServer() {
        if (server != null) {
            server.close();
        }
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
                    "BufferPoolPruner",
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
