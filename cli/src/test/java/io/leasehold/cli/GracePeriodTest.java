package io.leasehold.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.servers.RedisLauncher;
import io.leasehold.servers.RunningServer;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The commands on a Redis with default settings that has just taken over. */
@Tag("servers")
@Tag("slow")
class GracePeriodTest {

    @TempDir
    private Path directory;

    private static void promote(RunningServer redis) throws IOException {
        try (Socket admin = new Socket("127.0.0.1", redis.port())) {
            String commands = "replicaof 127.0.0.1 " + redis.port() + "\r\nreplicaof no one\r\nquit\r\n";
            admin.getOutputStream().write(commands.getBytes(StandardCharsets.US_ASCII));
            assertThat(admin.getInputStream()).hasContent("+OK\r\n+OK\r\n+OK");
        }
    }

    private RunningCommand start(String... words) {
        return RunningCommand.start(
                directory,
                Path.of("/dev/null"),
                Map.of("JAVA_TOOL_OPTIONS", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn"),
                words);
    }

    @Test
    void execAndElectStayAndNobodyCallsItAnOutage() throws Exception {
        try (RunningServer redis = new RedisLauncher(directory).start()) {
            promote(redis);
            try (RunningCommand exec = start("exec", "--provider", redis.uri(), "job", "--", "echo", "ran");
                    RunningCommand elect = start("elect", "--provider", redis.uri(), "leader", "--", "sleep", "600")) {
                Invocation doctor = Invocation.of("doctor", redis.uri());
                assertThat(doctor.err()).contains("waiting for the grace period");
                assertThat(doctor.out()).doesNotContain("no grace period");

                assertThat(exec.exitCode()).isZero();
                assertThat(exec.out()).contains("ran");
                await().atMost(Duration.ofMinutes(1)).until(() -> elect.err().contains("elected with token"));
                assertThat(exec.err())
                        .containsOnlyOnce("A grace period has begun")
                        .doesNotContain("does not answer");
                assertThat(elect.err())
                        .containsOnlyOnce("A grace period has begun")
                        .doesNotContain("does not answer");
            }
        }
    }

    @ParameterizedTest
    @CsvSource({
        "exec, 1",
        "exec --at-least-for=1m, 1",
        "exec --permits=2, 1",
        "exec --shared, 1",
        "elect, 1",
        "exec -q, 0"
    })
    void aCommandThatWaitsSaysWhyAndForHowLongUnlessItIsQuiet(String words, int lines) throws Exception {
        try (RunningServer redis = new RedisLauncher(directory).start()) {
            promote(redis);
            String line = words + " --provider " + redis.uri() + " --ttl 20s job -- echo ran";
            try (RunningCommand command = RunningCommand.start(directory, line.split(" ", -1))) {
                await().atMost(Duration.ofMinutes(1)).until(() -> command.out().contains("ran"));
                assertThat(command.err().lines().filter(said -> !said.matches("leasehold: (elected|resigned).*")))
                        .hasSize(lines)
                        .allMatch(
                                said -> said.matches(
                                        "leasehold: waiting: the server has restarted or taken over.* grace period, which ends in .*s"));
            }
        }
    }

    @Test
    void doctorSaysWhatIsLostWithoutOne() {
        try (RunningServer redis = new RedisLauncher(directory).start()) {
            assertThat(Invocation.of("doctor", redis.uri() + "?grace-period=off")
                            .out())
                    .contains("no grace period", "grace-period is off. A key can have two holders");
        }
    }
}
