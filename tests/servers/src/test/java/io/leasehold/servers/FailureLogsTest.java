package io.leasehold.servers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.fail;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import io.leasehold.tck.ServerProcess;
import io.leasehold.tck.ServerProcess.Readiness;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

/** Runs tests that fail on purpose in a launcher of their own, which finds the listener as that of the build does. */
@EnabledOnOs(OS.LINUX)
@Isolated("replaces System.out")
class FailureLogsTest {

    private static final Pattern NAMED = Pattern.compile("(?m)^The logs of FailureLogsTest\\.(\\S+) are in (.+)$");

    @TempDir
    private Path place;

    @Test
    void aFailedTestKeepsItsLogsAndThoseOfItsClassAlsoFromBeforeARestart() throws IOException {
        assertThat(run(WithServers.class, 1))
                .containsOnlyKeys("WithServers.fails")
                .extractingByKey("WithServers.fails")
                .isEqualTo(List.of("child", "class-wide", "own", "own"));
    }

    @OnPurpose
    static class WithServers {
        private static ServerProcess classWide;

        @BeforeAll
        static void start(@TempDir Path directory) {
            classWide = server("class-wide", directory);
        }

        @AfterAll
        static void stop() {
            classWide.close();
        }

        @Test
        void fails(@TempDir Path directory) throws IOException {
            Files.writeString(directory.resolve("data"), "not a log");
            Files.writeString(FailureLogs.newLog("child"), "child");
            try (ServerProcess own = server("own", Files.createDirectory(directory.resolve("below")))) {
                own.restart();
                fail("on purpose");
            }
        }

        @Test
        void passes(@TempDir Path directory) {
            server("passing", directory).close();
        }
    }

    @Test
    void aFailedSetUpOfAClassKeepsItsLogs() throws IOException {
        assertThat(run(InBeforeAll.class, 1)).isEqualTo(Map.of("InBeforeAll", List.of("no such port")));
    }

    @OnPurpose
    static class InBeforeAll {
        @BeforeAll
        static void start(@TempDir Path directory) {
            ServerProcess.builder("broken", directory, List.of("echo", "no such port"))
                    .ready(server -> false, Duration.ofMinutes(1))
                    .start();
        }

        @Test
        void neverRuns() {
            fail("the class has no server");
        }
    }

    @Test
    void aTimeoutAFailedTearDownAndAFailedDynamicTestKeepTheirLogs() throws IOException {
        assertThat(run(OtherFailures.class, 4))
                .isEqualTo(Map.of(
                        "OtherFailures.hangs", List.of("hangs"),
                        "OtherFailures.failsAfterwards", List.of("afterwards"),
                        "OtherFailures.failsToClose", List.of("closing"),
                        "OtherFailures.dynamic.1", List.of("dynamic")));
    }

    @OnPurpose
    static class OtherFailures {
        @TempDir
        private Path directory;

        private Runnable tearDown = () -> {};
        private Runnable closing = () -> {};

        @AutoClose
        private final AutoCloseable resource = () -> closing.run();

        @AfterEach
        void tearDown() {
            tearDown.run();
        }

        @Test
        @Timeout(value = 100, unit = TimeUnit.MILLISECONDS)
        void hangs() throws Exception {
            log(directory, "hangs");
            new CountDownLatch(1).await();
        }

        @Test
        void failsAfterwards() throws IOException {
            log(directory, "afterwards");
            tearDown = () -> fail("on purpose");
        }

        @Test
        void failsToClose() throws IOException {
            log(directory, "closing");
            closing = () -> fail("on purpose");
        }

        @TestFactory
        Stream<DynamicTest> dynamic() throws IOException {
            log(directory, "dynamic");
            return Stream.of(DynamicTest.dynamicTest("fails", () -> fail("on purpose")));
        }
    }

    @Test
    void testsThatRunSideBySideKeepOnlyTheirOwnLogs() throws IOException {
        assertThat(run(SideBySide.class, 2))
                .isEqualTo(Map.of(
                        "SideBySide.meets.1", List.of("child of first", "first"),
                        "SideBySide.meets.2", List.of("child of second", "second")));
    }

    @OnPurpose
    static class SideBySide {
        private static final CyclicBarrier ALL = new CyclicBarrier(3);

        @ParameterizedTest
        @ValueSource(strings = {"first", "second", "passing"})
        @Execution(ExecutionMode.CONCURRENT)
        void meets(String name, @TempDir Path directory) throws Exception {
            ALL.await(1, TimeUnit.MINUTES);
            log(directory, name);
            Files.writeString(FailureLogs.newLog("child"), "child of " + name);
            ALL.await(1, TimeUnit.MINUTES);
            assertThat(name).isEqualTo("passing");
        }
    }

    @Test
    void passingTestsAndFailuresWithoutLogsLeaveNothing() throws IOException {
        assertThat(run(NothingToKeep.class, 1)).isEmpty();
        assertThat(NothingToKeep.USED)
                .hasSize(2)
                .allSatisfy(directory -> assertThat(directory).doesNotExist());
    }

    @OnPurpose
    static class NothingToKeep {
        private static final List<Path> USED = new CopyOnWriteArrayList<>();

        @Test
        void passes(@TempDir Path directory) throws IOException {
            log(directory, "passes");
            USED.add(directory);
            USED.add(FailureLogs.newLog("child").getParent());
        }

        @Test
        void fails(@TempDir Path directory) {
            fail("on purpose");
        }
    }

    @Test
    void theLogOfASharedServerIsKeptForATestThatFails(@TempDir Path shared) throws IOException {
        log(shared, "shared");
        FailureLogs.addShared(shared);
        assertThat(run(OnSharedServer.class, 1)).isEqualTo(Map.of("OnSharedServer.fails", List.of("shared")));
    }

    @OnPurpose
    static class OnSharedServer {
        @Test
        void fails() {
            fail("on purpose");
        }
    }

    private static ServerProcess server(String name, Path directory) {
        return ServerProcess.builder("server", directory, List.of("sh", "-c", "echo $0; exec sleep 600", name))
                .ready(Readiness.prints(name), Duration.ofMinutes(1))
                .start();
    }

    private static void log(Path directory, String text) throws IOException {
        Files.writeString(directory.resolve("server.log"), text);
    }

    /** Returns the sorted contents of the files in each place that the output names, by the name of its test. */
    private Map<String, List<String>> run(Class<?> tests, int failures) throws IOException {
        SummaryGeneratingListener summary = new SummaryGeneratingListener();
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PrintStream before = System.out;
        System.setOut(new PrintStream(output, true, StandardCharsets.UTF_8));
        try {
            LauncherFactory.create()
                    .execute(
                            LauncherDiscoveryRequestBuilder.request()
                                    .selectors(selectClass(tests))
                                    .configurationParameter(FailureLogs.PLACE, place.toString())
                                    .configurationParameter("junit.jupiter.execution.parallel.enabled", "true")
                                    .configurationParameter("junit.jupiter.execution.parallel.config.strategy", "fixed")
                                    .configurationParameter(
                                            "junit.jupiter.execution.parallel.config.fixed.parallelism", "4")
                                    .build(),
                            summary);
        } finally {
            System.setOut(before);
        }
        assertThat(summary.getSummary().getFailures()).hasSize(failures);

        Map<String, List<String>> kept = new TreeMap<>();
        for (MatchResult line :
                NAMED.matcher(output.toString(StandardCharsets.UTF_8)).results().toList()) {
            kept.put(line.group(1), contentsOf(Path.of(line.group(2))));
        }
        assertThat(place.toFile().list()).hasSize(kept.size());
        return kept;
    }

    private static List<String> contentsOf(Path directory) throws IOException {
        List<String> contents = new ArrayList<>();
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                contents.add(Files.readString(file).strip());
            }
        }
        return contents.stream().sorted().toList();
    }

    /** Keeps a class from running anywhere but in {@link #run}. */
    @Retention(RetentionPolicy.RUNTIME)
    @ExtendWith(OnlyInNestedRun.class)
    @interface OnPurpose {}

    static class OnlyInNestedRun implements ExecutionCondition {
        @Override
        public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
            return context.getConfigurationParameter(FailureLogs.PLACE).isPresent()
                    ? ConditionEvaluationResult.enabled("run by FailureLogsTest")
                    : ConditionEvaluationResult.disabled("fails on purpose");
        }
    }
}
