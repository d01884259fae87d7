package io.leasehold.cli.exec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.cli.Kill;
import io.leasehold.cli.RunningCommand;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Commands where all tools are BusyBox's, as on Alpine. */
@Tag("servers")
class BusyBoxProcessTest {

    private static final Path INSTALLED = Path.of("/bin/busybox");
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    @TempDir
    private Path directory;

    private final List<RunningCommand> started = new ArrayList<>();

    @BeforeEach
    void linkTools() throws IOException {
        assertThat(INSTALLED).as("BusyBox; install the package busybox").isExecutable();
        Path tools = Files.createDirectory(directory.resolve("tools"));
        Path busybox = Files.copy(INSTALLED, tools.resolve("busybox"));
        Process list = new ProcessBuilder(busybox.toString(), "--list").start();
        String names = new String(list.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        for (String tool : names.split("\n")) {
            if (!tool.equals("busybox")) {
                Files.createSymbolicLink(tools.resolve(tool), busybox);
            }
        }
    }

    @AfterEach
    void endAll() {
        started.forEach(RunningCommand::close);
    }

    private RunningCommand start(String command, String ttl, String script) {
        RunningCommand running = RunningCommand.startJob(
                directory,
                Path.of("/dev/null"),
                Map.of("PATH", directory + "/tools"),
                command,
                "--provider",
                "file://" + directory + "/leases",
                "--ttl",
                ttl,
                "k",
                "--",
                "sh",
                "-c",
                script);
        started.add(running);
        return running;
    }

    private static long awaitPid(RunningCommand command) {
        await().atMost(PATIENCE).until(() -> command.out().endsWith("\n") || !command.isAlive());
        return Long.parseLong(command.out().lines().findFirst().orElseThrow(() -> new AssertionError(command.err())));
    }

    @Test
    void aCommandRunsUntilItEndsByItself() throws InterruptedException {
        RunningCommand exec = start("exec", "15s", "sleep 3; exit 7");

        assertThat(exec.exitCode()).isEqualTo(7);
        assertThat(exec.err()).isEmpty();
    }

    @Test
    void aCommandEndsBeforeTheNextBeginsIfLeaseholdIsStopped() throws InterruptedException {
        RunningCommand first = start("exec", "3s", "trap '' TERM; echo $$; while :; do sleep 1; done");
        long command = awaitPid(first);
        RunningCommand second = start("exec", "3s", "grep '^State:.[RSDT]' /proc/" + command + "/status; echo in");
        Kill.stop(List.of(first.pid()));

        assertThat(second.exitCode()).isZero();
        assertThat(second.out()).isEqualTo("in\n");
    }

    @Test
    void aCommandOfALeaderIsKilledWithLeasehold() throws InterruptedException {
        RunningCommand leader = start("elect", "10m", "echo $$; sleep 300");
        long command = awaitPid(leader);

        Kill.send("KILL", leader.pid());

        await().atMost(PATIENCE).until(() -> !Kill.isRunning(command));
    }
}
