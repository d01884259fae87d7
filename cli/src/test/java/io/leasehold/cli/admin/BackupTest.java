package io.leasehold.cli.admin;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTimeout;

import io.leasehold.FencingToken;
import io.leasehold.Lease;
import io.leasehold.LeaseAdmin.RevokeOrder;
import io.leasehold.LeaseAdmin.Urgency;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.cli.Invocation;
import io.leasehold.move.StoreMove;
import io.leasehold.recipe.ScheduledJob;
import io.leasehold.testing.ManualClock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code export} and {@code import}, between directories. */
class BackupTest {

    private static final Duration PATIENCE = Duration.ofSeconds(60);

    @TempDir
    private Path directory;

    private String uri(String store) {
        return "file://" + directory.resolve(store);
    }

    /** Uses a key once, in 2023. */
    private FencingToken use(String store, String key) throws InterruptedException {
        try (LeaseClient client = LeaseClient.builder()
                        .uri(uri(store))
                        .clock(new ManualClock())
                        .open();
                Lease lease = client.tryAcquire(LeaseSpec.of(key).latestTerm()).orElseThrow()) {
            return lease.token();
        }
    }

    private Invocation export(String store) {
        return Invocation.of("export", "--provider", uri(store), fileOf(store).toString());
    }

    private Path fileOf(String store) {
        return directory.resolve(store + ".jsonl");
    }

    private Invocation restore(Path file, String store, long term) {
        return Invocation.of("import", "--provider", uri(store), "--term", "" + term, file.toString());
    }

    private String forget(String store) {
        return Invocation.of("forget", "--provider", uri(store), "--idle", "7d", "")
                .out();
    }

    private List<String> exportOf(String... keys) throws IOException, InterruptedException {
        for (String key : keys) {
            use("old", key);
        }
        assertThat(export("old").exitCode()).isZero();
        return Files.readAllLines(fileOf("old"));
    }

    private Path recordOf(String store, String key) throws Exception {
        byte[] hash = MessageDigest.getInstance("SHA-256").digest(key.getBytes(UTF_8));
        return directory.resolve(store).resolve(HexFormat.of().formatHex(hash) + ".rec");
    }

    private void damage(String store, String key) throws Exception {
        Path record = recordOf(store, key);
        Files.writeString(record, Files.readString(record).replace("\"beat\"", "\"bear\""));
    }

    private String refusalOf(byte[] content) throws IOException {
        Invocation refused = restore(Files.write(directory.resolve("bad"), content), "new", 9);
        assertThat(refused.exitCode()).as(new String(content, UTF_8)).isEqualTo(64);
        assertThat(directory.resolve("new")).doesNotExist();
        assertThat(refused.err()).hasLineCount(1);
        return refused.err();
    }

    private String refusalOf(String... lines) throws IOException {
        return refusalOf((String.join("\n", lines) + "\n").getBytes(UTF_8));
    }

    /** Runs a job with a minimum hold of 23 hours, by a clock that is that far ahead. */
    private void runDaily(String key, Duration ahead) throws InterruptedException {
        ManualClock clock = new ManualClock();
        clock.advance(Duration.between(
                Instant.ofEpochMilli(clock.wallMillis()), Instant.now().plus(ahead)));
        try (LeaseClient client =
                LeaseClient.builder().uri(uri("old")).clock(clock).open()) {
            LeaseSpec daily = LeaseSpec.of(key).minimumHold(Duration.ofHours(23));
            client.acquire(daily.attributes(Map.of("firing", "3:00"))).close();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theRestOfAMinimumHoldGoesOnInTheNewStore(boolean isExport) throws Exception {
        runDaily("this morning", Duration.ofHours(-9));
        runDaily("yesterday", Duration.ofHours(-24));
        runDaily("wrong clock", Duration.ofDays(9));
        runDaily("revoked", Duration.ZERO);
        try (LeaseClient old = LeaseClient.open(uri("old"));
                Lease running = old.acquire(LeaseSpec.of("running").ttl(Duration.ofHours(1)))) {
            old.admin().revoke("revoked", new RevokeOrder("ann", "run again", Urgency.AFTER_TTL), PATIENCE);
            if (isExport) {
                export("old");
            } else {
                Files.writeString(
                        fileOf("old"),
                        Invocation.of("list", "--json", "--provider", uri("old"))
                                .out());
            }
            assertThat(running.isHeld()).isTrue();
        }

        for (int i = 0; i < 2; i++) { // a repetition must not wait for the holds of the first import
            Invocation restored = assertTimeout(Duration.ofSeconds(25), () -> restore(fileOf("old"), "new", 2));
            assertThat(restored.exitCode()).as(restored.err()).isZero();
        }

        try (LeaseClient next = LeaseClient.open(uri("new"))) {
            assertThat(next.tryAcquire("this morning")).isEmpty();
            LeaseRecord hold = next.inspect("this morning").orElseThrow();
            assertThat(hold.ttl()).isCloseTo(Duration.ofHours(14), PATIENCE);
            assertThat(hold.attributes()).containsEntry("firing", "3:00");
            assertThat(next.inspect("wrong clock").orElseThrow().ttl()).isCloseTo(Duration.ofHours(23), PATIENCE);
            assertThat(next.inspectAll(List.of("yesterday", "revoked", "running"))
                            .values())
                    .hasSize(3)
                    .allMatch(record -> record.generation() == 0);
        }
    }

    @Test
    void aScheduledRunStaysDoneAfterItsHoldHasEnded() throws Exception {
        Instant due = Instant.now();
        try (LeaseClient old = LeaseClient.open(uri("old"))) {
            Lease run =
                    ScheduledJob.of(old, LeaseSpec.of("report")).tryAcquire(due).orElseThrow();
            run.holdAtLeastFor(Duration.ZERO);
            run.close();
        }
        export("old");
        assertThat(restore(fileOf("old"), "new", 2).exitCode()).isZero();
        try (LeaseClient next = LeaseClient.open(uri("new"))) {
            ScheduledJob job = ScheduledJob.of(next, LeaseSpec.of("report"));
            assertThat(job.tryAcquire(due)).isEmpty();
            Lease later = job.tryAcquire(due.plusSeconds(5)).orElseThrow();
            later.holdAtLeastFor(Duration.ZERO);
            later.close();
            assertThat(restore(fileOf("old"), "new", 2).exitCode()).isZero();
            assertThat(job.tryAcquire(due.plusSeconds(5))).isEmpty();
        }
    }

    @Test
    void aHoldThatALeaseKeepsOutIsNamed() throws Exception {
        runDaily("invoices", Duration.ZERO);
        export("old");
        try (LeaseClient next = LeaseClient.open(uri("new"));
                Lease running = next.acquire(LeaseSpec.of("invoices").ttl(Duration.ofHours(1)))) {
            assertThat(restore(fileOf("old"), "new", 2).err()).contains("'invoices' is not restored", "Repeat");
        }
    }

    @Test
    void aDamagedRecordCostsNoOtherKeyItsHold() throws Exception {
        runDaily("a", Duration.ZERO);
        runDaily("b", Duration.ZERO);
        export("old");
        use("new", "a");
        damage("new", "a");
        assertThat(restore(fileOf("old"), "new", 2).exitCode()).isEqualTo(65);
        try (LeaseClient next = LeaseClient.open(uri("new"))) {
            assertThat(next.tryAcquire("b")).isEmpty();
        }
    }

    @Test
    @Tag("integration")
    void anImportThatOpensAClosedStoreKeepsTheHolds() throws Exception {
        runDaily("invoices", Duration.ZERO);
        export("old");
        try (LeaseClient closed = LeaseClient.open(uri("closed"));
                LeaseClient other = LeaseClient.open(uri("other"))) {
            StoreMove.between(closed, other).begin();
            StoreMove.between(closed, other).switchOver();
        }
        assertThat(restore(fileOf("old"), "closed", 5_000).exitCode()).isZero();
        try (LeaseClient opened = LeaseClient.open(uri("closed"))) {
            assertThat(opened.tryAcquire("invoices")).isEmpty();
        }
    }

    @Test
    void aListedHoldWithoutAValidEndIsRefused() throws IOException {
        assertThat(refusalOf("""
                        {"key":"a","state":"held","term":1,"leaseId":"1","expiresAt":"noon","attributes":{"leasehold.minimumHold":""}}""")).contains("line 1", "was not written by");
    }

    @Test
    void noTokenGoesDownAlsoOfKeysThatTheExportLacks() throws Exception {
        use("old", "forgotten");
        FencingToken forgotten = use("old", "forgotten");
        assertThat(forget("old")).isEqualTo("forgot 1 key\n");
        exportOf("exported");
        FencingToken exported = use("old", "exported");
        FencingToken later = use("old", "later");
        FencingToken inBoth = use("old", "in both");
        use("new", "in both");

        Invocation restored = restore(fileOf("old"), "new", 2);

        assertThat(restored.err()).isEmpty();
        assertThat(restored.out()).endsWith("the lowest term is now 2\n");
        assertThat(use("new", "forgotten")).isGreaterThan(forgotten);
        assertThat(use("new", "exported")).isGreaterThan(exported);
        assertThat(use("new", "later")).isGreaterThan(later);
        assertThat(use("new", "in both")).isGreaterThan(inBoth);
    }

    @Test
    void theCleanupGoesOnAfterARestore() throws Exception {
        exportOf("a");
        restore(fileOf("old"), "new", 2);
        FencingToken last = use("new", "a");

        assertThat(forget("new")).isEqualTo("forgot 1 key\n");
        assertThat(use("new", "a")).isGreaterThan(last);
    }

    @Test
    void anExportKnowsTheLowestTermOfAStoreWithoutKeys() throws Exception {
        exportOf();
        assertThat(restore(fileOf("old"), "new", 5).out()).isEqualTo("imported 0 keys; the lowest term is now 5\n");
        assertThat(restore(fileOf("old"), "new", 3).out()).isEqualTo("imported 0 keys; the lowest term is now 5\n");
        assertThat(export("new").out()).isEqualTo("exported 0 keys\n");

        assertThat(restore(fileOf("new"), "third", 5).err()).contains("it must be above 5");
    }

    @Test
    void anExportThatIsCutAtAnyByteIsRefused() throws Exception {
        exportOf("bücher");
        byte[] whole = Files.readAllBytes(fileOf("old"));
        for (int length = 0; length < whole.length - 1; length++) { // the last byte only ends the line
            assertThat(refusalOf(Arrays.copyOf(whole, length))).containsAnyOf("not a complete export", "is not UTF-8");
        }
    }

    @Test
    void anExportWithMissingOrChangedLinesIsRefused() throws Exception {
        List<String> lines = exportOf("a", "b");
        String first = lines.get(0);
        String a = lines.get(1);
        String b = lines.get(2);
        String last = lines.get(3);

        assertThat(refusalOf(first, a, last)).contains("it has 1 records, and had 2");
        assertThat(refusalOf(a, b, last)).contains("first line is missing");
        assertThat(refusalOf(first, a, first, a, b, last)).contains("another export begins in line 3");
        assertThat(refusalOf(first, a, b.replace("\"term\":\"1\"", "\"term\":\"3\""), last))
                .contains("checksum");
        assertThat(refusalOf(first, a, b, last.replace("\"1\"", "\"3\""))).contains("checksum");
        assertThat(refusalOf(first.replace('1', '2'), a, b, last)).contains("an export of version 2");
    }

    @Test
    void aFileThatIsNoExportIsRefused() throws Exception {
        assertThat(refusalOf(new byte[ImportFile.MAX_LINE_LENGTH + 1])).contains("line 1 is longer than 65536 bytes");
        assertThat(refusalOf("[]")).contains("was not written by");
        assertThat(restore(directory.resolve("missing"), "new", 2).err()).contains("it does not exist");
    }

    @Test
    void aDamagedRecordIsNamedWithItsFileAndLine() throws Exception {
        List<String> lines = new ArrayList<>(exportOf("a", "b"));
        lines.set(2, lines.get(2).replaceFirst("\"holder\":\"[^\"]*\"", "\"holder\":4711"));
        assertThat(refusalOf(lines.toArray(String[]::new)))
                .contains("line 3 of " + directory.resolve("bad"), "invalid holder for 'b'", "4711")
                .doesNotContain("stored record");
    }

    @Test
    void anExportMayHavePassedAnEditor() throws Exception {
        String edited = "\r\n " + String.join(" \r\n\r\n", exportOf("a", "bücher")) + "\r\n\r\n";
        for (byte[] content : List.of(("\uFEFF" + edited).getBytes(UTF_8), edited.getBytes(UTF_16))) {
            Invocation restored = restore(Files.write(directory.resolve("edited"), content), "new", 2);
            assertThat(restored.err()).isEmpty();
            assertThat(restored.out()).startsWith("imported 2 keys");
        }
    }

    @Test
    void anOlderExportIsImportedWithAWarning() throws Exception {
        Path older = Files.write(directory.resolve("older"), exportOf("a", "b").subList(1, 3));

        Invocation restored = restore(older, "new", 2);

        assertThat(restored.exitCode()).isZero();
        assertThat(restored.err()).contains("warning", "cannot be checked").hasLineCount(1);
        assertThat(restored.out()).isEqualTo("imported 2 keys; the lowest term is now 2\n");
    }

    @Test
    void anExportNamesDamagedRecordsAndSavesTheOthers() throws Exception {
        FencingToken damaged = use("old", "damaged");
        FencingToken emptied = use("old", "emptied");
        use("old", "sound");
        damage("old", "damaged");
        String emptyFile = Files.write(recordOf("old", "emptied"), new byte[0])
                .getFileName()
                .toString();

        Invocation exported = export("old");

        assertThat(exported.exitCode()).isEqualTo(65);
        assertThat(exported.out()).isEqualTo("exported 1 key; 2 more could not be read\n");
        assertThat(exported.err()).contains("'damaged'", emptyFile).hasLineCount(2);
        assertThat(Invocation.of("list", "--provider", uri("old")).out()).contains("sound", "damaged: ", emptyFile);

        Invocation restored = restore(fileOf("old"), "new", 2);

        assertThat(restored.exitCode()).isZero();
        assertThat(restored.err()).contains("'damaged'", emptyFile).hasLineCount(2);
        assertThat(use("new", "damaged")).isGreaterThan(damaged);
        assertThat(use("new", "emptied")).isGreaterThan(emptied);
    }

    @Test
    void anImportNamesDamagedRecordsOfTheStoreAndTakesTheOtherKeys() throws Exception {
        exportOf("a", "b", "c");
        use("new", "a");
        damage("new", "a");
        byte[] before = Files.readAllBytes(recordOf("new", "a"));

        Invocation restored = restore(fileOf("old"), "new", 2);

        assertThat(restored.exitCode()).isEqualTo(65);
        assertThat(restored.err()).contains("'a'").hasLineCount(1);
        assertThat(restored.out()).isEqualTo("imported 2 keys; the lowest term is now 2\n");
        assertThat(recordOf("new", "a")).hasBinaryContent(before);
    }

    @Test
    @Tag("integration")
    @Tag("slow")
    void moreKeysThanAPageKeepTheirOrderAndTheirColumns() throws Exception {
        String many = uri("old") + "?durability=restart";
        try (LeaseClient client = LeaseClient.open(many)) {
            client.tryAcquire("a").orElseThrow().release();
            for (int i = 0; i < 1_100; i++) {
                client.admin().publishTerm("job/" + i, 2, PATIENCE);
            }
        }
        List<String> rows =
                Invocation.of("list", "--provider", many).out().lines().toList();
        int keyColumn = rows.get(0).indexOf("KEY");
        assertThat(rows.subList(2, rows.size()))
                .map(row -> row.substring(keyColumn))
                .hasSize(1_100)
                .isSorted()
                .allMatch(key -> key.matches("job/\\d+"));

        assertThat(export("old").out()).isEqualTo("exported 1101 keys\n");
        assertThat(restore(fileOf("old"), "new?durability=restart", 3).out()).startsWith("imported 1101 keys");
        try (Stream<Path> files = Files.list(directory)) {
            assertThat(files.map(file -> file.getFileName().toString()))
                    .containsExactlyInAnyOrder("old", "old.jsonl", "new");
        }
    }
}
