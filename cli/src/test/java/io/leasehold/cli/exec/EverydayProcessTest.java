package io.leasehold.cli.exec;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.cli.Invocation;
import io.leasehold.cli.Main;
import io.leasehold.cli.RunningCommand;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What the command says in the situations of a first crontab, each time in a JVM of its own. */
@Tag("servers")
class EverydayProcessTest {
    @TempDir
    private Path directory;

    private String store() {
        return "--provider=file://" + directory.resolve("leases");
    }

    private Invocation run(Map<String, String> environment, String... args) throws InterruptedException {
        try (RunningCommand command = RunningCommand.startJob(directory, Path.of("/dev/null"), environment, args)) {
            return new Invocation(command.exitCode(), command.out(), command.err());
        }
    }

    private Invocation run(String... args) throws InterruptedException {
        return run(Map.of(), args);
    }

    @Test
    void backgroundProcessesAreNamedOrAwaited() throws InterruptedException {
        assertThat(run("exec", store(), "k", "--", "sh", "-c", "sleep 600 &").err())
                .containsPattern("sleep \\(\\d+\\).*--wait-for-background");
        assertThat(run(
                        "exec",
                        store(),
                        "--wait-for-background",
                        "k",
                        "--",
                        "sh",
                        "-c",
                        "(sleep 0.005; (sleep 1; echo uploaded) &) & exit 3"))
                .isEqualTo(new Invocation(3, "uploaded\n", ""));
    }

    @Test
    void aFinishedJobIsSkippedInSilenceUntilAnOperatorEndsItsHold() throws InterruptedException {
        String[] line = {"exec", store(), "--at-least-for", "1h", "-qE", "0", "report", "echo", "ran", "-E", "1"};
        assertThat(run(line)).isEqualTo(new Invocation(0, "ran -E 1\n", ""));
        assertThat(run(line)).isEqualTo(new Invocation(0, "", ""));
        assertThat(Invocation.of("list", store()).out()).containsPattern("minimum-hold  1-\\d+ ");
        assertThat(Invocation.of("inspect", store(), "report").out()).contains("minimum-hold", "has finished");
        assertThat(Invocation.of("inspect", store(), "--json", "report").out())
                .contains("\"state\":\"held\"", "\"minimumHold\":true");
        assertThat(Invocation.of("revoke", store(), "report", "--why", "again").out())
                .contains("ended the minimum hold");
        assertThat(run(line).out()).startsWith("ran");
    }

    @ParameterizedTest
    @ValueSource(strings = {"exec", "elect", "gate"})
    void theJobGetsEveryWordAfterItsName(String command) throws InterruptedException {
        String fence = "1-1:" + "a".repeat(32) + ":k";
        List<String> line = new ArrayList<>(
                command.equals("gate") ? List.of("gate", directory + "/gate") : List.of(command, store(), "k"));
        line.addAll(List.of("printf", "[%s]", "upload", "--ttl", "5s", "--provider=x", "--fence", "x", "--", "-h"));

        try (RunningCommand running = RunningCommand.startJob(
                directory, Path.of("/dev/null"), Map.of("LEASEHOLD_FENCE", fence), line.toArray(String[]::new))) {
            Awaitility.await()
                    .atMost(Duration.ofMinutes(1))
                    .untilAsserted(() -> assertThat(running.out())
                            .as(running.err())
                            .startsWith("[upload][--ttl][5s][--provider=x][--fence][x][--][-h]"));
        }
    }

    @Test
    void aMissingStoreAndAForgottenKeyGetHints() throws InterruptedException {
        Invocation result = run("exec", "-q", "--at-least-for", "1s", "--", "sh", "true");
        assertThat(result.exitCode()).isZero();
        assertThat(result.err()).contains("'sh' is taken as KEY", "only this host");
    }

    @ParameterizedTest
    @CsvSource({"LEASEHOLD_PROVIDER,'',is empty", "LEASEHOLD_URI,redis://db1,only for Spring"})
    void aStoreThatDoesNotArriveIsNotReplacedByTheDefault(String variable, String value, String sign)
            throws InterruptedException {
        Invocation refused = run(Map.of(variable, value), "exec", "k", "--", "echo", "ran");
        assertThat(refused.exitCode()).isEqualTo(64);
        assertThat(refused.out()).isEmpty();
        assertThat(refused.err()).contains(sign);

        String offered = refused.err().replaceAll("(?s).*pass --provider (file:\\S+).*", "$1");
        assertThat(offered).endsWith("/state/leasehold/leases");
        assertThat(run(Map.of(variable, value), "exec", "--provider", offered, "k", "--", "echo", "ran")
                        .out())
                .contains("ran");
    }

    @ParameterizedTest
    @CsvSource({
        "exec k echo --provider redis://:secret@db1, --provider",
        "exec k echo --provider=redis://:secret@db1, --provider",
        "exec k -- echo --provider-file uri.txt, --provider-file",
        "elect k echo --provider redis://:secret@db1, --provider"
    })
    void aStoreBehindTheJobIsNotReplacedByTheDefault(String line, String option) throws InterruptedException {
        Invocation refused = run(line.split(" ", -1));
        assertThat(refused.exitCode()).isEqualTo(64);
        assertThat(refused.out()).isEmpty();
        assertThat(refused.err()).contains(option + " stands behind COMMAND").doesNotContain("secret");
    }

    @Test
    void aJobGetsItsOwnProviderIfTheStoreIsNamed() throws InterruptedException {
        assertThat(run("exec", store(), "k", "echo", "--provider", "aws").out()).isEqualTo("--provider aws\n");
        assertThat(run("exec", "k", "echo", "--providers", "aws").out()).isEqualTo("--providers aws\n");
    }

    /** The outer command only starts a copy of the shell that is named cron. */
    @Test
    void aJobOfCronNeedsAStore() throws Exception {
        Path cron = Files.copy(
                Path.of("/bin/sh").toRealPath(), directory.resolve("cron"), StandardCopyOption.COPY_ATTRIBUTES);
        Invocation refused = run(
                "exec",
                store(),
                "outer",
                "--",
                cron.toString(),
                "-c",
                "\"$@\"; exit $?",
                "cron",
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path"),
                Main.class.getName(),
                "exec",
                "k",
                "--",
                "echo",
                "ran");
        assertThat(refused.exitCode()).isEqualTo(64);
        assertThat(refused.err()).contains("cron reads no profile");
    }

    @Test
    void aCommentOpensNoNewStore() throws IOException {
        String uri = "file://" + directory + "/store # prod";
        assertThat(Invocation.of("list", "--provider", uri).exitCode()).isEqualTo(64);
        assertThat(directory).isEmptyDirectory();
        assertThat(Invocation.of("list", "--provider", uri.replace("#", "%23")))
                .extracting(Invocation::exitCode, Invocation::err)
                .containsExactly(0, "");
        Invocation existing = Invocation.of(
                "list",
                "--provider-file",
                Files.writeString(directory.resolve("uri"), uri).toString());
        assertThat(existing.exitCode()).isZero();
        assertThat(existing.err()).contains("'# prod' is no comment");
    }

    @Test
    void aServerThatIsDownIsNamedInOneLine() throws IOException {
        try (Socket unlistened = new Socket()) {
            unlistened.bind(new InetSocketAddress("127.0.0.1", 0));
            String server = "127.0.0.1:" + unlistened.getLocalPort();
            assertThat(Invocation.of("list", "--provider", "redis://" + server + " # prod")
                            .err())
                    .isEqualTo("leasehold: the redis store is unavailable: cannot connect to " + server
                            + ": Connection refused\n");
        }
    }

    @Test
    void aSignalThatEndsTheWaitForTheBackgroundIsNoSuccess() throws InterruptedException {
        Invocation result = run(
                "exec", store(), "--wait-for-background", "k", "--", "sh", "-c", "(sleep 2; kill $PPID; sleep 600) &");
        assertThat(result.exitCode()).isEqualTo(143);
        assertThat(result.err()).contains("left in the background");
    }
}
