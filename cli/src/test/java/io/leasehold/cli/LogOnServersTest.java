package io.leasehold.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.servers.EtcdLauncher;
import io.leasehold.servers.Launcher;
import io.leasehold.servers.RedisLauncher;
import io.leasehold.servers.RunningServer;
import io.leasehold.servers.ZooKeeperLauncher;
import io.leasehold.tck.ServerProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What an application that logs at INFO reads about real servers. */
@Tag("servers")
@Tag("slow")
class LogOnServersTest {

    @TempDir
    private Path directory;

    private RunningCommand start(String command, String uri) {
        return RunningCommand.start(
                directory,
                Path.of("/dev/null"),
                Map.of(
                        "JAVA_TOOL_OPTIONS",
                        "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn -Dorg.slf4j.simpleLogger.log.io.leasehold=info"),
                command,
                "--provider",
                uri,
                "k");
    }

    private void assertOnlyLimit(Launcher launcher, String limit) throws InterruptedException {
        try (RunningServer server = launcher.start();
                RunningCommand command = start("inspect", server.uri())) {
            assertThat(command.exitCode()).isZero();
            assertThat(command.err().lines().filter(line -> !line.startsWith("Picked up")))
                    .singleElement()
                    .asString()
                    .contains("INFO", "(" + limit + ")");
        }
    }

    @Test
    void aNewEtcdOnlySaysThatItIsAlone() throws InterruptedException {
        assertOnlyLimit(
                new EtcdLauncher(directory, "n1", ServerProcess.freePort()).options("--auto-compaction-retention=1h"),
                "etcd has 1 voting member; it takes 3 to go on without one");
    }

    @Test
    void aNewZooKeeperOnlySaysThatItIsAlone() throws InterruptedException {
        assertOnlyLimit(new ZooKeeperLauncher(directory), "the server stands alone: it is no member of an ensemble");
    }

    @Test
    void aMissingPermissionIsNotCalledAnOutage() {
        try (RunningServer redis = new RedisLauncher(directory)
                        .options("--user", "app on >secret ~* &* +@all -time")
                        .start();
                RunningCommand command = start("watch", redis.uri().replace("//", "//app:secret@"))) {
            await().atMost(Duration.ofMinutes(1))
                    .until(() -> command.err().contains("if this lasts") || !command.isAlive());
            assertThat(command.err())
                    .containsOnlyOnce("the store denies this client access")
                    .containsOnlyOnce("needs +time")
                    .doesNotContain("does not answer");
        }
    }

    @Test
    void aCandidateNamesAMissingPermissionWithoutALogAndKeepsWaiting() {
        try (RunningServer redis = new RedisLauncher(directory)
                        .options("--user", "app on >secret ~* &* +@all -@scripting")
                        .start();
                RunningCommand command = RunningCommand.start(
                        directory, "elect", "--provider", redis.uri().replace("//", "//app:secret@"), "k", "true")) {
            await().atMost(Duration.ofMinutes(1)).until(() -> command.err().contains("NOPERM") || !command.isAlive());
            assertThat(command.err()).containsOnlyOnce("needs +evalsha");
            assertThat(command.isAlive()).isTrue();
        }
    }
}
