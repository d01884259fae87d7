package io.leasehold.cli.exec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.cli.Invocation;
import io.leasehold.cli.Kill;
import io.leasehold.cli.RunningCommand;
import io.leasehold.recipe.Permits;
import io.leasehold.recipe.ReadWriteLeases;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code exec} with permits, as a reader and as a writer, in JVMs of their own over the file provider. */
@Tag("servers")
class ExecRecipesProcessTest {

    private static final Duration PATIENCE = Duration.ofSeconds(60);

    @TempDir
    private Path directory;

    private final List<RunningCommand> started = new ArrayList<>();

    @AfterEach
    void endAll() {
        started.forEach(RunningCommand::close);
    }

    private String provider() {
        return "file://" + directory + "/leases";
    }

    private RunningCommand exec(String options, String script) {
        List<String> args = new ArrayList<>(List.of("exec", "--provider", provider()));
        args.addAll(List.of(options.split(" ")));
        args.addAll(List.of("démo 1", "--", "sh", "-c", script));
        RunningCommand command = RunningCommand.startJob(directory, args.toArray(String[]::new));
        started.add(command);
        return command;
    }

    /** Prints its key, and succeeds after {@link #go}. */
    private RunningCommand holder(String options) {
        return exec(options, "echo \"$LEASEHOLD_KEY\"; while [ ! -e " + directory + "/go ]; do sleep 0.05; done");
    }

    private void go() throws IOException {
        Files.createFile(directory.resolve("go"));
    }

    private static String awaitKey(RunningCommand command) {
        await().atMost(PATIENCE).until(() -> command.out().endsWith("\n") || !command.isAlive());
        assertThat(command.out()).as("output; errors: %s", command.err()).isNotEmpty();
        return command.out().strip();
    }

    private String list() {
        return Invocation.of("list", "--provider", provider()).out();
    }

    private void awaitRow(String end) {
        await().atMost(PATIENCE).untilAsserted(() -> assertThat(list()).endsWith(end + "\n"));
    }

    @Test
    void aCommandWaitsForAPermitAndFindsItsKeyInItsEnvironment() throws Exception {
        try (LeaseClient client = LeaseClient.open(provider())) {
            Lease only = Permits.of(client, LeaseSpec.of("démo 1"), 1).acquire(PATIENCE);
            RunningCommand next = exec("--permits 1", "echo \"$LEASEHOLD_KEY ${LEASEHOLD_PART-}\"; exit 7");
            awaitRow("1 of 1 held, 1 waiting");
            only.close();
            assertThat(next.exitCode()).isEqualTo(7);
            assertThat(next.out()).isEqualTo(only.key() + " \n");
        }
    }

    @Test
    void aReaderRunsBesideAnotherAndAWriterDoesNot() throws Exception {
        try (LeaseClient client = LeaseClient.open(provider());
                Lease read = ReadWriteLeases.of(client, LeaseSpec.of("démo 1")).acquireRead(PATIENCE)) {
            assertThat(exec("--shared --wait 0", "exit 7").exitCode()).isEqualTo(7);
            RunningCommand writer = exec("--exclusive --wait 0", "echo never");
            assertThat(writer.exitCode()).isEqualTo(75);
            assertThat(writer.err()).contains(read.key());
        }
    }

    @Test
    @Tag("slow")
    void twoRunAThirdWaitsAndAnotherNumberIsRefused() throws Exception {
        List<RunningCommand> holders = List.of(holder("--ttl 1m --permits 2"), holder("--ttl 1m --permits 2"));
        assertThat(holders.stream().map(ExecRecipesProcessTest::awaitKey))
                .containsExactlyInAnyOrder("démo 1/~permits/permit-0", "démo 1/~permits/permit-1");

        RunningCommand ofThree = exec("--permits 3", "echo never");
        assertThat(ofThree.exitCode()).isEqualTo(64);
        assertThat(ofThree.err())
                .startsWith("leasehold: 'démo 1' has 3 permits here, but 2 for ")
                .hasLineCount(1);

        assertThat(exec("--permits 3 --changing-from 2", "exit 5").exitCode()).isEqualTo(5);

        RunningCommand third = exec("--permits 2 --wait forever", "exit 7");
        awaitRow("2 of 2 held, 1 waiting");
        go();
        assertThat(third.exitCode()).isEqualTo(7);
    }

    @Test
    @Tag("slow")
    void aWriterWaitsForAReaderAndAShortLivedNameLeavesNoRecord() throws Exception {
        RunningCommand reader = holder("--ttl 1m --shared --short-lived");
        assertThat(awaitKey(reader)).startsWith("démo 1/~readwrite/seat-");
        RunningCommand writer = holder("--ttl 1m --exclusive --short-lived");
        awaitRow("1 reader, 1 waiting");
        assertThat(writer.out()).isEmpty();

        go();
        assertThat(List.of(reader.exitCode(), writer.exitCode())).containsOnly(0);
        assertThat(awaitKey(writer)).isEqualTo("démo 1/~readwrite/writer-0");
        assertThat(list()).doesNotContain("démo");
    }

    @Test
    @Tag("slow")
    void aShortLivedKeyLeavesNoRecordAndItsTokensGrow() throws Exception {
        RunningCommand first = exec("--short-lived", "echo $LEASEHOLD_TOKEN");
        assertThat(first.exitCode()).isZero();
        assertThat(list()).doesNotContain("démo");
        RunningCommand second = exec("--short-lived", "echo $LEASEHOLD_TOKEN");
        assertThat(second.exitCode()).isZero();
        assertThat(second.out()).isGreaterThan(first.out());
    }

    @Test
    @Tag("slow")
    void threeThatDoNotWaitAllGetOneOfThreeNewPermitsAndAFourthGetsNone() throws Exception {
        List<RunningCommand> holders = Stream.generate(() -> holder("--ttl 1m --permits 3 --wait 0"))
                .limit(3)
                .toList();
        assertThat(holders.stream().map(ExecRecipesProcessTest::awaitKey)).doesNotHaveDuplicates();
        RunningCommand fourth = exec("--permits 3 --wait 0", "echo never");
        assertThat(fourth.exitCode()).isEqualTo(75);
        assertThat(fourth.err()).contains("/~permits/permit-", "is held by");
    }

    @Test
    @Tag("slow")
    void aReaderWhoseLeaseWasLostFailsAlthoughItsCommandSucceeds() throws Exception {
        RunningCommand reader = exec("--ttl 5s --shared", "trap 'exit 0' TERM; echo $$; while :; do sleep 0.05; done");
        long command = Long.parseLong(awaitKey(reader));
        Kill.send("STOP", reader.pid());
        try (LeaseClient client = LeaseClient.open(provider());
                Lease write = ReadWriteLeases.of(client, LeaseSpec.of("démo 1")).acquireWrite(PATIENCE)) {
            await().atMost(PATIENCE).until(() -> !Kill.isRunning(command));
            Kill.send("CONT", reader.pid());
            assertThat(reader.exitCode()).isEqualTo(79);
            assertThat(write.isHeld()).isTrue();
        }
    }

    @ParameterizedTest
    @Tag("slow")
    @ValueSource(strings = {"--permits 1", "--shared", "--exclusive"})
    void aCommandThatHangsIsStoppedAfterItsLimit(String option) throws Exception {
        RunningCommand hanging = holder(option + " --at-most-for 2s");
        assertThat(hanging.exitCode()).isEqualTo(79);
    }

    @ParameterizedTest
    @Tag("slow")
    @ValueSource(strings = {"--permits 1;--permits 1", "--shared;--exclusive", "--exclusive;--shared"})
    void aSignalEndsTheWaitAndAKilledHolderIsFollowedAtOnce(String options) throws Exception {
        String[] each = options.split(";");
        RunningCommand holder = holder("--ttl 10m " + each[0]);
        awaitKey(holder);
        String alone = list();

        RunningCommand waiter = exec("--ttl 10m --wait forever " + each[1], "echo never");
        awaitRow("1 waiting");
        Kill.send("TERM", waiter.pid());
        assertThat(waiter.exitCode()).isEqualTo(143);
        assertThat(waiter.out() + waiter.err()).isEmpty();
        assertThat(list()).isEqualTo(alone);

        RunningCommand next = exec("--ttl 10m --wait forever " + each[1], "exit 7");
        awaitRow("1 waiting");
        Kill.send("KILL", holder.pid());
        assertThat(next.exitCode()).isEqualTo(7);
    }

    @ParameterizedTest
    @Tag("slow")
    @ValueSource(strings = {"--permits 1", "--exclusive"})
    void aTermThatIsBehindIsRefused(String option) throws Exception {
        assertThat(exec(option + " --term 3", "true").exitCode()).isZero();
        assertThat(exec(option + " --term 2", "true").exitCode()).isEqualTo(77);
        RunningCommand latest = exec(option + " --term latest", "echo $LEASEHOLD_TOKEN");
        assertThat(awaitKey(latest)).startsWith("00000000000000000003-");
    }
}
