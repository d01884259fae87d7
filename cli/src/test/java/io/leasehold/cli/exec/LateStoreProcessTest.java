package io.leasehold.cli.exec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.cli.Kill;
import io.leasehold.cli.RunningCommand;
import io.leasehold.servers.RedisLauncher;
import io.leasehold.servers.RunningServer;
import io.leasehold.tck.ServerProcess;
import io.leasehold.tck.ServerProcess.Readiness;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code exec} starts while its store cannot be opened. */
@NullMarked
@Tag("servers")
class LateStoreProcessTest {

    private static final String WAITING = "waiting for the store: ";

    /** A file stands in the place of the store's directory, until the test deletes it. */
    private final Path obstacle;

    private final Path directory;

    LateStoreProcessTest(@TempDir Path directory) throws IOException {
        this.directory = directory;
        this.obstacle = Files.createFile(directory.resolve("leases"));
    }

    private RunningCommand start(String command, String option) {
        return RunningCommand.startJob(
                directory, command, "--provider=file://" + obstacle, option, "k", "--", "echo", "ran");
    }

    private static void awaitMessage(RunningCommand command, String message) {
        await().atMost(Duration.ofMinutes(1)).until(() -> command.err().contains(message) || !command.isAlive());
        assertThat(command.err()).contains(message);
    }

    @ParameterizedTest
    @ValueSource(strings = {"--wait=forever", "--quiet"})
    void theJobRunsWhenTheStoreHasCome(String option) throws Exception {
        try (RunningCommand exec = start("exec", option)) {
            awaitMessage(exec, WAITING);
            Files.delete(obstacle);
            assertThat(exec.exitCode()).as(exec.err()).isZero();
            assertThat(exec.out()).isEqualTo("ran\n");
        }
    }

    @Test
    void theReasonIsToldOnceAndIsTheErrorAtTheEndOfTheWait() throws Exception {
        try (RunningCommand exec = start("exec", "--wait=5s")) {
            assertThat(exec.exitCode()).isEqualTo(69);
            assertThat(exec.err().lines()).hasSize(2).allMatch(line -> line.contains(obstacle.toString()));
            assertThat(exec.err()).containsOnlyOnce(WAITING);
        }
    }

    @Test
    void theOpeningAndTheKeyShareOneWait() throws Exception {
        Path ready = directory.resolve("ready");
        try (LeaseClient other = LeaseClient.open("file://" + ready);
                Lease _ = other.acquire("k");
                RunningCommand exec = start("exec", "--wait=16s")) {
            awaitMessage(exec, WAITING);
            assertThat(exec.endsWithin(Duration.ofSeconds(8))).isFalse();
            Path link = Files.createSymbolicLink(directory.resolve("link"), ready);
            Files.move(link, obstacle, StandardCopyOption.ATOMIC_MOVE);
            assertThat(exec.endsWithin(Duration.ofSeconds(15)))
                    .as("the end, before a second wait could be over")
                    .isTrue();
            assertThat(exec.exitCode()).as(exec.err()).isEqualTo(75);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"--wait=0", "--at-least-for=1m"})
    void withoutAWaitItTriesOnce(String option) throws Exception {
        try (RunningCommand exec = start("exec", option)) {
            assertThat(exec.exitCode()).isEqualTo(69);
            assertThat(exec.err()).hasLineCount(1).doesNotContain(WAITING);
        }
    }

    @Test
    void aMalformedSettingIsNotWaitedFor() throws Exception {
        String provider = "--provider=file://" + obstacle + "?no-such-setting=1";
        try (RunningCommand exec =
                RunningCommand.startJob(directory, "exec", provider, "--wait=forever", "k", "true")) {
            assertThat(exec.exitCode()).isEqualTo(64);
            assertThat(exec.err()).hasLineCount(1).contains("no-such-setting");
        }
    }

    @Test
    void termEndsTheWait() throws Exception {
        try (RunningCommand exec = start("exec", "--wait=forever")) {
            awaitMessage(exec, WAITING);
            Kill.send("TERM", exec.pid());
            assertThat(exec.exitCode()).isEqualTo(143);
            assertThat(exec.out()).isEmpty();
        }
    }

    @Test
    void electReportsEachFailureAndRests() {
        try (RunningCommand elect = start("elect", "--rest=100ms")) {
            await().atMost(Duration.ofMinutes(1))
                    .until(() -> elect.err().lines().count() >= 2);
            assertThat(elect.err()).doesNotContain(WAITING);
        }
    }

    @Test
    void aServerThatHasComeUpAndRefusesTheLoginIsANewReason() {
        int port = ServerProcess.freePort();
        String provider = "--provider=redis://:wrong@127.0.0.1:" + port;
        try (RunningCommand exec = RunningCommand.start(directory, "exec", provider, "--wait=forever", "k", "true")) {
            awaitMessage(exec, "Connection refused");
            try (RunningServer _ = new RedisLauncher(directory)
                    .port(port)
                    .options("--requirepass", "right")
                    .readyWhen(Readiness.port(port))
                    .start()) {
                awaitMessage(exec, "WRONGPASS");
                assertThat(exec.err().lines()).allMatch(line -> line.contains(WAITING));
            }
        }
    }
}
