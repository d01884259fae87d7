package io.leasehold.cli.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.FencingToken;
import io.leasehold.cli.Invocation;
import io.leasehold.cli.RunningCommand;
import io.leasehold.tck.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code leasehold raft} with a member in a JVM of its own, and the way of its keys to another back end. */
@Tag("servers")
class RaftProcessTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @TempDir
    private Path directory;

    private final List<RunningCommand> started = new ArrayList<>();

    @AfterEach
    void endAll() {
        started.forEach(RunningCommand::close);
    }

    private String startMember() {
        String address = "127.0.0.1:" + ServerProcess.freePort();
        RunningCommand command = RunningCommand.start(
                directory,
                "raft",
                "start",
                "--id",
                "n1",
                "--peers",
                "n1=" + address,
                "--directory",
                directory.resolve("n1").toString());
        started.add(command);
        await().atMost(TIMEOUT).until(() -> command.out().contains("n1 is ready") || !command.isAlive());
        assertThat(command.out()).as(command.err()).contains("the leader is n1 in raft term 1");
        return "raft://" + address;
    }

    private Invocation token(String uri, String term) throws InterruptedException {
        RunningCommand exec = RunningCommand.start(
                directory, "exec", "--provider", uri, "--term", term, "job", "--", "sh", "-c", "echo $LEASEHOLD_TOKEN");
        started.add(exec);
        return new Invocation(exec.exitCode(), exec.out(), exec.err());
    }

    @Test
    @Tag("slow")
    void statusFailsWithoutALeaderAndADamagedMemberIsRecovered() throws Exception {
        String group = startMember();
        String before = token(group, "1").out();
        assertThat(Invocation.of("raft", "status", "--provider", group).exitCode())
                .isZero();
        started.get(0).close();
        Invocation down = Invocation.of("raft", "status", "--provider", group);
        assertThat(down.exitCode()).isEqualTo(69);
        assertThat(down.out()).contains("away");
        assertThat(down.err()).contains("the group cannot serve");

        Path data = directory.resolve("n1");
        Files.writeString(data.resolve("checked"), "x");
        String[] member = {"--id=n1", "--peers=n1=" + group.substring("raft://".length()), "--directory=" + data};
        Invocation refused = Invocation.of("raft", "start", member[0], member[1], member[2]);
        assertThat(refused.exitCode()).isEqualTo(65);
        assertThat(refused.err()).contains(data.resolve("checked") + " is damaged", "leasehold raft recover");
        assertThat(Invocation.of("raft", "recover", member[0], member[1], member[2])
                        .out())
                .contains("'n1' is the only member now");
        started.add(RunningCommand.start(directory, "raft", "start", member[0], member[1], member[2]));
        assertThat(Invocation.of("raft", "status", "--provider", group, "--wait", "1m")
                        .exitCode())
                .isZero();
        assertThat(token(group, "1").out()).isGreaterThan(before);
    }

    @Test
    @Tag("slow")
    void theKeysOfAGroupMoveToAnotherBackEndAndTheirTokensGrow() throws Exception {
        String group = startMember();
        FencingToken first = FencingToken.parse(token(group, "1").out().strip());
        assertThat(first.term()).isOne();
        assertThat(Invocation.of("raft", "status", "--provider", group, "--wait", "1m")
                        .out())
                .containsPattern("n1 +127.0.0.1:[0-9]+ +leading +0 +2 +-"); // the key, and the record of the cleanup
        assertThat(Invocation.of("raft", "status", "--provider", group, "--json")
                        .out())
                .contains("\"state\":\"leading\"", "\"address\":\"127.0.0.1:");
        Path file = directory.resolve("leases.jsonl");
        Invocation exported = Invocation.of("export", "--provider", group, file.toString());
        assertThat(exported.err()).isEmpty();
        assertThat(exported.out()).isEqualTo("exported 1 key\n");
        assertThat(Files.readAllLines(file)).hasSize(3).element(1).asString().contains("\"key\":\"job\"");
        assertThat(token(group, "1").out()).isEqualTo(new FencingToken(1, first.generation() + 1).text() + "\n");
        assertThat(Invocation.of("export", "--provider", group, file.toString()).err())
                .contains("an export never overwrites a file")
                .hasLineCount(1);

        assertThat(Invocation.of("export", "--provider", group, directory.resolve("no/file") + "")
                        .err())
                .contains("there is no directory for")
                .hasLineCount(1);

        String other = directory.resolve("files").toUri().toString();
        Invocation low = Invocation.of("import", "--provider", other, "--term", "1", file.toString());
        assertThat(low.exitCode()).isEqualTo(64);
        assertThat(low.err())
                .contains("--term is 1; it must be above 1, the highest term in")
                .hasLineCount(1);
        assertThat(Invocation.of("import", "--provider", other, "--term", "2", file.toString())
                        .out())
                .isEqualTo("imported 1 key; the lowest term is now 2\n");
        Invocation fenced = token(other, "1");
        assertThat(fenced.exitCode()).isEqualTo(77);
        assertThat(fenced.err()).contains("term 1 for 'job' is behind the published term 2");
        assertThat(token(other, "2").out()).startsWith("00000000000000000002-");
        assertThat(token(other, "latest").out()).startsWith("00000000000000000002-");
    }

    /** The member resolves names only by its own file, so it never reaches for the other hosts. */
    @Test
    @Tag("slow")
    void aMemberSaysWhereItListensAndWarnsOfPeersThatCannotWork() throws Exception {
        String address = startMember().substring("raft://".length());
        assertThat(started.get(0).err()).contains("listens on " + address).doesNotContain("loopback", "'peers'");
        started.get(0).close();

        Path hosts = Files.writeString(directory.resolve("hosts"), "127.0.0.1 localhost\n");
        RunningCommand grown = RunningCommand.start(
                directory,
                Path.of("/dev/null"),
                Map.of("JAVA_TOOL_OPTIONS", "-Djdk.net.hosts.file=" + hosts),
                "raft",
                "start",
                "--id=n1",
                "--peers=n1=" + address + ",n2=host2.invalid:9701,n3=host3.invalid:9701",
                "--directory=" + directory.resolve("n1"));
        started.add(grown);
        await().atMost(TIMEOUT).until(() -> grown.out().contains("n1 is ready") || !grown.isAlive());
        assertThat(grown.out()).as(grown.err()).contains("n1 is ready");
        assertThat(grown.err()).contains("loopback", "'listen'", "the stored group is [n1=" + address + "]");
    }

    @Test
    void anImportNeedsATermAndAFileThatAnExportWrote() throws Exception {
        Path file = Files.writeString(directory.resolve("other"), "{\"a\": 1}\n");
        Invocation termless = Invocation.of("import", "--provider", "local:", file.toString());
        assertThat(termless.exitCode()).isEqualTo(64);
        assertThat(termless.err()).contains("--term");
        Invocation foreign = Invocation.of("import", "--provider", "local:", "--term", "2", file.toString());
        assertThat(foreign.exitCode()).isEqualTo(64);
        assertThat(foreign.err()).contains("line 1 of").contains("was not written by 'leasehold export'");
        Files.writeString(file, "no JSON\n");
        Invocation text = Invocation.of("import", "--provider", "local:", "--term", "2", file.toString());
        assertThat(text.exitCode()).isEqualTo(64);
        assertThat(text.err()).contains("line 1 of").hasLineCount(1);
    }
}
