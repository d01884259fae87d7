package io.leasehold.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

/** Runs the command in JVMs that stand in for those of macOS and Windows. */
@NullMarked
class OtherSystemsTest {

    @TempDir
    Path directory;

    /** Without {@code /proc}, the command goes the same way as without {@code setsid}. */
    @Test
    void theTestsOfBadInputPassWithoutSetsidAndWithALinkedTemporaryDirectory() throws Exception {
        Path link =
                Files.createSymbolicLink(directory.resolve("var"), Files.createDirectory(directory.resolve("private")));

        try (RunningCommand tests = startWithEmptyPath("-Djava.io.tmpdir=" + link + "/", BadInputRun.class)) {
            assertThat(tests.exitCode()).as(tests.err()).isZero();
            assertThat(tests.out()).matches("[1-9][0-9]* passed, 0 failed\\R");
        }
    }

    @Test
    void onWindowsTheCommandsThatHandleSignalsAskForWslAndTouchNothing() throws Exception {
        String refusal = " 64 leasehold: on Windows, this command needs WSL (Windows Subsystem for Linux),"
                + " because it uses POSIX signals";

        try (RunningCommand commands = startWithEmptyPath("-Dos.name=Windows 11", CommandsWithSignals.class)) {
            assertThat(commands.exitCode()).as(commands.err()).isZero();
            assertThat(commands.out().lines())
                    .containsExactly("exec" + refusal, "elect" + refusal, "gate" + refusal, "load" + refusal);
        }
        assertThat(directory.resolve("state")).doesNotExist();
        assertThat(directory.resolve("gate")).doesNotExist();
    }

    private RunningCommand startWithEmptyPath(String jvmOption, Class<?> main) {
        List<String> line = List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                jvmOption,
                "-cp",
                System.getProperty("java.class.path"),
                main.getName());
        Map<String, String> environment = Map.of("PATH", directory + "/bin");
        return RunningCommand.start(line, directory, Path.of("/dev/null"), environment, directory.toString());
    }

    /** Runs {@link BadInputTest}, and prints its counts and its failures. */
    static final class BadInputRun {
        private BadInputRun() {}

        public static void main(String[] args) {
            SummaryGeneratingListener listener = new SummaryGeneratingListener();
            LauncherFactory.create()
                    .execute(
                            LauncherDiscoveryRequestBuilder.request()
                                    .selectors(selectClass(BadInputTest.class))
                                    .build(),
                            listener);
            TestExecutionSummary summary = listener.getSummary();
            System.out.println(
                    summary.getTestsSucceededCount() + " passed, " + summary.getTotalFailureCount() + " failed");
            summary.getFailures().forEach(failure -> System.out.println(failure.getException()));
            System.exit(0);
        }
    }

    /** Prints the exit code and the error of each command that handles signals. */
    static final class CommandsWithSignals {
        private CommandsWithSignals() {}

        public static void main(String[] args) {
            run("exec", "report", "--", "report.cmd");
            run("elect", "report", "--", "report.cmd");
            run("gate", args[0] + "/gate", "--fence", "1-1:" + "0".repeat(32) + ":report", "--", "report.cmd");
            run("load", "--for", "1s");
        }

        private static void run(String... args) {
            Invocation invocation = Invocation.of(args);
            System.out.print(args[0] + " " + invocation.exitCode() + " " + invocation.err());
        }
    }
}
