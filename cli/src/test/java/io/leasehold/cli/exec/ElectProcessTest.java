package io.leasehold.cli.exec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.FencingToken;
import io.leasehold.cli.Kill;
import io.leasehold.cli.RunningCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Candidates in JVMs of their own over the file provider. */
@Tag("servers")
class ElectProcessTest {

    private static final Duration PATIENCE = Duration.ofSeconds(60);

    @TempDir
    private Path directory;

    private final List<RunningCommand> started = new ArrayList<>();

    @AfterEach
    void endAll() {
        started.forEach(RunningCommand::close);
    }

    private RunningCommand candidate(String script) {
        return candidate("15s", script);
    }

    private RunningCommand candidate(String ttl, String script) {
        return start(Map.of(), ttl, "sh", "-c", script);
    }

    private RunningCommand start(Map<String, String> environment, String ttl, String... words) {
        String provider = "file://" + directory + "/leases";
        List<String> args =
                new ArrayList<>(List.of("elect", "--provider", provider, "--ttl", ttl, "--rest", "100ms", "job", "--"));
        args.addAll(List.of(words));
        RunningCommand command =
                RunningCommand.startJob(directory, Path.of("/dev/null"), environment, args.toArray(String[]::new));
        started.add(command);
        return command;
    }

    private static void awaitLine(RunningCommand command, String text) {
        await().atMost(PATIENCE).until(() -> command.err().contains(text) || !command.isAlive());
        assertThat(command.err()).contains(text);
    }

    /** Returns the generation of the candidate's first election. */
    private static long awaitElection(RunningCommand candidate) {
        Pattern elected = Pattern.compile("elected with token 1-(\\d+)\\D");
        await().atMost(PATIENCE).until(() -> elected.matcher(candidate.err()).find());
        return Long.parseLong(elected.matcher(candidate.err())
                .results()
                .findFirst()
                .orElseThrow()
                .group(1));
    }

    @Test
    void theCommandRunsAgainAtEachElection() {
        RunningCommand candidate = candidate("echo run $LEASEHOLD_TOKEN");

        await().atMost(PATIENCE).until(() -> candidate.out().lines().count() >= 3);

        long first = awaitElection(candidate);
        assertThat(candidate.out().lines().limit(3))
                .containsExactly(
                        "run " + new FencingToken(1, first).text(),
                        "run " + new FencingToken(1, first + 1).text(),
                        "run " + new FencingToken(1, first + 2).text());
        assertThat(candidate.err()).contains("resigned, because COMMAND ended with 0");
        assertThat(candidate.isAlive()).isTrue();
    }

    @Test
    @Tag("slow")
    void aCandidateIsElectedWhenTheLeaderIsKilled() {
        RunningCommand leader = candidate("sleep 300");
        long first = awaitElection(leader);
        RunningCommand next = candidate("sleep 300");
        assertThat(next.err()).isEmpty();

        leader.close();

        awaitLine(next, "elected with token 1-" + (first + 1));
    }

    @Test
    void aLeaderThatWasStoppedIsDeposedAndCampaignsOn() {
        RunningCommand leader = candidate("3s", "sleep 300");
        long first = awaitElection(leader);
        RunningCommand next = candidate("3s", "sleep 300");
        Kill.stop(List.of(leader.pid()));
        awaitLine(next, "elected with token 1-" + (first + 1));

        Kill.send("CONT", List.of(leader.pid()));
        awaitLine(leader, "deposed: ");
        Kill.send("TERM", List.of(next.pid()));

        awaitLine(leader, "elected with token 1-" + (first + 2));
    }

    @Test
    void aSignalEndsTheCommandAndTheCampaign() throws InterruptedException {
        RunningCommand leader = candidate("trap 'echo bye; exit 0' TERM; echo up; while :; do sleep 0.1; done");
        await().atMost(PATIENCE).until(() -> leader.out().contains("up"));
        RunningCommand waiting = candidate("echo never");

        Kill.send("TERM", List.of(waiting.pid()));
        assertThat(waiting.exitCode()).isEqualTo(143);
        Kill.send("TERM", List.of(leader.pid()));

        assertThat(leader.exitCode()).isEqualTo(143);
        assertThat(leader.out()).endsWith("bye\n");
        assertThat(waiting.out()).isEmpty();
    }

    @Test
    void aToolThatIsMissingInsideOfTheCommandDoesNotEndTheCampaign() {
        RunningCommand candidate = candidate("no-such-tool");
        awaitLine(candidate, "elected with token 1-" + (awaitElection(candidate) + 1));
    }

    @Test
    void aSystemThatCannotStartTheCommandDoesNotEndTheCampaign() throws IOException {
        Path bin = Files.createDirectory(directory.resolve("bin"));
        Path setsid = Files.writeString(
                bin.resolve("setsid"),
                "#!/bin/sh\nPATH=${PATH#*:}\nmkdir " + directory + "/failed 2>/dev/null || exec setsid \"$@\"\n");
        Files.setPosixFilePermissions(setsid, PosixFilePermissions.fromString("rwx------"));

        RunningCommand candidate =
                start(Map.of("PATH", bin + ":" + System.getenv("PATH")), "15s", "sh", "-c", "sleep 300");

        awaitLine(candidate, "elected with token 1-");
        assertThat(candidate.err()).contains("did not start");
    }

    @Test
    void aCommandThatIsNotFoundIsRefusedAtOnce() throws InterruptedException {
        RunningCommand candidate = start(Map.of(), "15s", "no-such-command");

        assertThat(candidate.exitCode()).isEqualTo(127);
        assertThat(candidate.err()).isEqualTo("leasehold: 'no-such-command' is not found, or is not executable\n");
    }
}
