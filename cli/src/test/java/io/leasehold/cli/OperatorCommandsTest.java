package io.leasehold.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.HolderId;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.LossReason;
import io.leasehold.spi.WriteLeaseProviderFactory;
import io.leasehold.testing.ManualClock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class OperatorCommandsTest {

    private static final Duration PATIENCE = Duration.ofSeconds(60);

    @TempDir
    private Path directory;

    private LeaseClient client;
    private String provider = "";

    @BeforeEach
    void open() {
        provider = "file://" + directory + "/leases";
        client = LeaseClient.builder().uri(provider).holder(HolderId.of("ann")).open();
    }

    @AfterEach
    void close() {
        client.close();
    }

    private Invocation run(String command, String... args) {
        String[] all = new String[args.length + 3];
        all[0] = command;
        all[1] = "--provider";
        all[2] = provider;
        System.arraycopy(args, 0, all, 3, args.length);
        return Invocation.of(all);
    }

    private Lease acquire(String key) throws InterruptedException {
        return client.tryAcquire(LeaseSpec.of(key).ttl(Duration.ofSeconds(10))).orElseThrow();
    }

    @Test
    void theOutputOfListIsImported() throws Exception {
        client.admin().publishTerm("a", 4, PATIENCE);
        acquire("b").release();
        Path file = Files.writeString(
                directory.resolve("list.jsonl"), run("list", "--json").out());
        provider = "file://" + directory + "/other";

        assertThat(run("import", file.toString(), "--term", "4").err()).contains("must be above 4");
        assertThat(run("import", file.toString(), "--term", "5").out()).contains("imported 2 keys");
        assertThat(run("list", "--json").out().lines()).hasSize(2).allMatch(line -> line.contains("\"term\":5"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "\"why\":\"damaged\"",
                "\"term\":0",
                "\"term\":1.5",
                "\"term\":\"1\"",
                "\"term\":18446744073709551617"
            })
    void aListWithoutTheTermOfAKeyImportsNothing(String field) throws Exception {
        Path file = Files.write(
                directory.resolve("list.jsonl"),
                List.of(
                        "{\"key\":\"a\",\"state\":\"free\",\"term\":1}",
                        "{\"key\":\"b\",\"state\":\"free\"," + field + "}"));

        Invocation refused = run("import", file.toString(), "--term", "9");
        assertThat(refused.exitCode()).isEqualTo(64);
        assertThat(refused.err()).contains("line 2 of", "'b' without a valid term");
        assertThat(run("list", "--json").out()).isEmpty();
    }

    @Test
    void topShowsWhatChangedLastFirst() throws InterruptedException {
        acquire("a").release();
        try (Lease lease = acquire("b")) {
            Invocation top = run("top", "--looks", "2", "--every", "200ms");

            assertThat(top.exitCode()).isZero();
            assertThat(top.out()).contains("2 keys, 1 held").contains("STATE  TOKEN               HOLDER  LASTS");
            assertThat(top.out().lines().filter(line -> line.startsWith("held")))
                    .hasSize(2)
                    .allMatch(line ->
                            line.matches("held +" + lease.token() + " +ann +[0-9]+[.][0-9] s +[0-9][.][0-9] s +b"));
            assertThat(lease.isHeld()).isTrue();
        }
        assertThat(run("top", "--looks", "1", "--prefix", "b", "--json").out())
                .contains("\"key\":\"b\",\"state\":\"free\"")
                .hasLineCount(1);
        assertThat(run("top", "--every", "1ms").err()).contains("--every is 1 ms; the minimum is 100 ms");
        assertThat(run("top", provider).err()).contains("given twice");
    }

    @Test
    void topShowsHeldKeysFirst() throws InterruptedException {
        acquire("a").release();
        try (Lease lease = acquire("b")) {
            acquire("c").release();
            assertThat(run("top", "--looks", "1", "--rows", "1").out())
                    .contains("3 keys, 1 held")
                    .containsPattern("held .* b\n")
                    .doesNotContain("free");
        }
    }

    @Test
    void forgetDeletesKeysThatNobodyUsesAndTheirTokensGoOn() throws InterruptedException {
        ManualClock longAgo = new ManualClock(); // its wall clock shows 2023
        try (LeaseClient earlier =
                LeaseClient.builder().uri(provider).clock(longAgo).open()) {
            earlier.tryAcquire("job/1").orElseThrow().release();
            earlier.tryAcquire("other").orElseThrow().release();
        }
        acquire("job/2").release();

        Invocation forget = run("forget", "job/", "--idle", "7d");

        assertThat(forget.out()).isEqualTo("forgot 1 key\n");
        assertThat(run("list").out()).contains("job/2", "other").doesNotContain("job/1");
        assertThat(run("forget", "job/", "--idle", "7d", "--json").out()).isEqualTo("{\"forgotten\":0}\n");
        assertThat(acquire("job/1").token().generation()).isGreaterThan(1);
    }

    @Test
    void inspectShowsAnUnusedAHeldAndAFreeKey() throws InterruptedException {
        assertThat(run("inspect", "k").out()).isEqualTo("Key    k\nState  unused\n");
        try (Lease lease = acquire("k")) {
            assertThat(run("inspect", "k").out())
                    .contains(
                            "held",
                            "ann",
                            "Fencing token  " + lease.token() + "\n",
                            lease.fence().leaseId().toString());
        }
        assertThat(run("inspect", "--json", "k").out()).matches("\\{\"key\":\"k\",\"state\":\"free\",.*}\n");
    }

    @Test
    void listShowsEveryKeyInOrderAndFiltersByPrefix() throws InterruptedException {
        try (Lease first = acquire("b/é\"x");
                Lease second = acquire("a")) {
            assertThat(run("list").out().lines())
                    .containsExactly(
                            "STATE  TOKEN               HOLDER  KEY",
                            "held   " + second.token() + "  ann     a",
                            "held   " + first.token() + "  ann     b/é\"x");
            assertThat(run("list", "--json", "b/").out())
                    .startsWith("{\"key\":\"b/é\\\"x\",\"state\":\"held\",")
                    .hasLineCount(1);
        }
    }

    @Test
    void aRecordThatCannotBeReadHidesNoOther() throws Exception {
        acquire("bad").release();
        Lease good = acquire("good");
        good.release();
        try (Stream<Path> files = Files.list(directory.resolve("leases"))) {
            for (Path file :
                    files.filter(path -> path.toString().endsWith(".rec")).toList()) {
                Files.writeString(file, Files.readString(file).replace("\"key\":\"bad\"", "\"key\":\"bed\""));
            }
        }
        assertThat(run("list").out())
                .containsPattern("free +" + good.token() + " .* good\n")
                .containsPattern("unreadable +- +- +bad: .*; needed: ");
        assertThat(run("top", "--looks", "1").out()).contains("2 keys, 0 held").containsPattern("unreadable .* bad: ");
        assertThat(run("list", "--json").out())
                .contains("{\"key\":\"bad\",\"state\":\"unreadable\",\"why\":\"")
                .hasLineCount(2);
    }

    @Test
    void revokeIsAuditedAndTheHolderIsTold() throws Exception {
        Lease lease = acquire("k");
        Invocation revoke = run("revoke", "k", "--why", "it hangs", "--who", "bob");
        assertThat(revoke.exitCode()).isZero();
        assertThat(revoke.out())
                .isEqualTo("revoked 'k' of ann, token " + lease.token()
                        + "; others can get it when its ttl of 10 s has passed\n");
        assertThat(lease.ended().toCompletableFuture().get(60, TimeUnit.SECONDS))
                .isEqualTo(LossReason.REVOKED);
        assertThat(run("inspect", "k").out()).containsPattern("Revoked +by bob, .* ago\\): it hangs\n");
    }

    @Test
    void revokeAtOnceSaysThatItWaivesThePromise() throws InterruptedException {
        Lease lease = acquire("k");
        assertThat(run("revoke", "k", "--why", "x", "--now").out()).contains("two may believe that they hold it");
        assertThat(run("revoke", "unused", "--why", "x", "--json").out())
                .isEqualTo("{\"revoked\":false,\"waivesP3\":false}\n");
        assertThat(run("revoke", "unused", "--why", "x").out())
                .isEqualTo("nobody holds 'unused'; nothing was changed\n");
        lease.close();
    }

    @Test
    void watchPrintsALineForEachState() throws InterruptedException {
        try (RunningCommand watch = RunningCommand.start(directory, "watch", "--json", "--provider", provider, "k")) {
            awaitState(watch, "unused");
            Lease lease = acquire("k");
            awaitState(watch, "held");
            lease.close();
            awaitState(watch, "free");
            Kill.send("TERM", watch.pid());
            assertThat(watch.exitCode()).isEqualTo(143);
            assertThat(watch.out().lines()).allMatch(line -> line.startsWith("{\"key\":\"k\",") && line.endsWith("}"));
        }
    }

    @Test
    void theExampleOfWatchShowsTheStateBesideTheHolderBecauseAFreeKeyKeepsThat() throws InterruptedException {
        acquire("k").close();
        assertThat(Invocation.of("inspect", "--json", "--provider", provider, "k")
                        .out())
                .contains("\"state\":\"free\"", "\"holder\":");
        assertThat(Invocation.of("watch", "--help").out())
                .containsPattern("(?m)^ *leasehold watch .*\\.state.*\\.holder.*'$");
    }

    private static void awaitState(RunningCommand watch, String state) {
        await().atMost(PATIENCE).until(() -> watch.out().contains("\"state\":\"" + state + "\"") || !watch.isAlive());
        assertThat(watch.out()).as(watch.err()).contains("\"state\":\"" + state + "\"");
    }

    @Test
    void providersShowsSchemesSettingsAndCapabilities() {
        Invocation text = Invocation.of("providers");
        assertThat(text.out()).contains("file:  ", "local:  ", "instant-takeover", "setting   companion  ");
        assertThat(Invocation.of("providers", "--json").out().lines())
                .hasSameSizeAs(WriteLeaseProviderFactory.installed())
                .allMatch(line -> line.startsWith("{\"scheme\":"));
    }

    @Test
    void theProviderMayComeFromAFileThatNoProcessListShows() throws Exception {
        Path file = java.nio.file.Files.writeString(directory.resolve("uri"), provider + "\n");
        try (Lease lease = acquire("k")) {
            assertThat(Invocation.of("inspect", "--provider-file", file.toString(), "k")
                            .out())
                    .contains("held");
        }
        assertThat(List.of(Invocation.of("inspect", "--provider", "nosuch://ann:secret@h", "k")
                        .err()))
                .noneMatch(err -> err.contains("secret"));
    }
}
