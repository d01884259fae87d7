package io.leasehold.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertAll;

import com.fasterxml.jackson.databind.JsonNode;
import io.leasehold.Capability;
import io.leasehold.Fence;
import io.leasehold.FencingToken;
import io.leasehold.Lease;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseFencedException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.spi.CleanupProgress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.junit.jupiter.api.io.TempDir;

/** What releases have stored opens whole, their gates stay closed to old tokens, and tokens go on growing, also after a move to files and back. */
abstract class StoredDataChecks {

    static final Set<String> IN_A_JVM = Set.of("file", "raft", "h2", "zookeeper", "dynamodb");

    @TempDir
    Path directory;

    /** Of the sample whose turn it is. */
    private Path work;

    /** The samples in today's formats. */
    private static final Predicate<Sample> RECENT = Sample::isOfFourthScenarioOrLater;

    void openRecent(String name, Path server) throws Exception {
        openAll(name, server, RECENT);
    }

    void openEarlier(String name, Path server) throws Exception {
        openAll(name, server, RECENT.negate());
    }

    /** The samples take turns on one server. */
    private void openAll(String name, Path server, Predicate<Sample> chosen) throws Exception {
        List<Sample> samples = Sample.all().stream()
                .filter(sample -> sample.store().equals(name) && !MigrationTest.MIGRATED.contains(sample))
                .filter(chosen)
                .toList();
        assertThat(samples).as("the samples of %s", name).isNotEmpty();
        try (Store store = Store.named(name, server, Build.TODAY)) {
            for (Sample sample : samples) {
                work = Files.createDirectory(directory.resolve(sample.commit()));
                assertAll(sample.toString(), () -> open(sample, store.startWith(sample.directory())));
            }
        }
    }

    private void open(Sample sample, String uri) throws Exception {
        requireWhole(sample, uri);
        if (sample.hasManifest()) {
            Manifests.requireWholeAndFenced(sample, uri, work);
        }
        List<Fence> next;
        try (LeaseClient client = LeaseClient.open(uri)) {
            if (!sample.isEarly()) {
                Recipes.requireRespected(sample, client);
                requireCleanupRespected(sample, client);
            }
            if (sample.isOfFourthScenarioOrLater()) {
                requireRevocationsShown(client);
            }
            if (sample.isOfFifthScenarioOrLater()) {
                requireTokensFromTheTime(sample, client);
            }
            assertThatThrownBy(() -> client.acquire(LeaseSpec.of("term").term(6), Sample.TIMEOUT))
                    .isInstanceOf(LeaseFencedException.class);
            next = sample.requireHigherTokens(client, LeaseSpec::latestTerm);
            if (sample.isOfFourthScenarioOrLater()) {
                requireRevocationsLastOneGrant(client);
            }
        }
        new Gates(sample, next).requireOnlyLaterTokensPass(uri, work);
        if (sample.has(Sample.EXPORT)) {
            String files = new FileStore(Files.createDirectory(work.resolve("moved"))).start();
            move(uri, files, 8);
            move(files, uri, 9);
        }
    }

    /** Such a generation needs 51 bits, and today's client reads all of them. */
    private static void requireTokensFromTheTime(Sample sample, LeaseClient client) throws Exception {
        long microsOf2026 = ChronoUnit.MICROS.between(Instant.EPOCH, Instant.parse("2026-01-01T00:00:00Z"));
        assertThat(sample.fences()).allMatch(fence -> fence.token().generation() > microsOf2026);
        assertThat(client.inspect("orders").orElseThrow().token())
                .contains(sample.fences().stream()
                        .filter(fence -> fence.key().equals("orders"))
                        .toList()
                        .getLast()
                        .token());
    }

    /** They tell of the former lease, and do not count against its successor. */
    private static void requireRevocationsShown(LeaseClient client) throws InterruptedException {
        for (String key : Scenario.AFTER_REVOCATION) {
            LeaseRecord record = client.inspect(key).orElseThrow();
            assertThat(record.revoked()).as(key).hasValueSatisfying(revocation -> {
                assertThat(revocation.who()).isEqualTo("operator");
                assertThat(revocation.why()).isEqualTo("it hangs");
                assertThat(revocation.leaseId())
                        .isNotEqualTo(record.leaseId().or(record::lastReleased).orElseThrow());
            });
        }
    }

    /** Today's client has been granted each key once. */
    private static void requireRevocationsLastOneGrant(LeaseClient client) throws InterruptedException {
        assertThat(client.inspect("revoked").orElseThrow().revoked())
                .map(LeaseRecord.Revocation::why)
                .contains("it hangs");
        for (String key : Scenario.AFTER_REVOCATION) {
            assertThat(client.inspect(key).orElseThrow().revoked()).as(key).isEmpty();
        }
    }

    /** The lowest term holds for keys without a record, and the cleanup that the release has finished is not due again. */
    private static void requireCleanupRespected(Sample sample, LeaseClient client) throws InterruptedException {
        assertThatThrownBy(() -> client.acquire(LeaseSpec.of("new key").term(1), Sample.TIMEOUT))
                .isInstanceOfSatisfying(
                        LeaseFencedException.class,
                        fenced -> assertThat(fenced.currentTerm()).isEqualTo(Scenario.LOWEST_TERM));
        if (sample.hasPrunedGates()) {
            assertThat(client.inspect("forgotten")).isEmpty();
            LeaseRecord cleanup = client.inspect(LeaseAdmin.CLEANUP).orElseThrow();
            assertThat(CleanupProgress.hasForgottenTerms(cleanup))
                    .as("forgotten terms in %s", cleanup)
                    .isTrue();
            assertThat(CleanupProgress.isDue(cleanup, Duration.ofDays(30), cleanup.acquiredAt()))
                    .as("due after %s", cleanup)
                    .isFalse();
        }
    }

    /** All keys arrive. Tokens grow, also of a key that came after the export. */
    private void move(String from, String to, long term) throws Exception {
        String export = work.resolve("term-" + term + ".jsonl").toString();
        Build.inThisJvm("export", "--provider", from, export).requireSuccess();
        try (LeaseClient source = LeaseClient.open(from);
                LeaseClient target = LeaseClient.open(to)) {
            List<String> keys = source.admin().list("", Sample.TIMEOUT).stream()
                    .map(LeaseRecord::key)
                    .filter(key -> !key.equals(LeaseAdmin.CLEANUP))
                    .toList();
            String later = "after the export for term " + term;
            Map<String, FencingToken> last = Map.of("orders", use(source, "orders"), later, use(source, later));

            Build.Result imported = Build.inThisJvm("import", "--provider", to, "--term", "" + term, export);

            assertThat(imported.requireSuccess()).contains("the lowest term is now " + term);
            if (target.traits().capabilities().contains(Capability.SURVIVES_RESTART)) {
                assertThat(imported.err()).isEmpty();
            } else {
                assertThat(imported.err()).hasLineCount(1).contains("can lose its lowest term");
            }
            assertThat(target.admin().list("", Sample.TIMEOUT))
                    .allMatch(record -> record.term() == term)
                    .map(LeaseRecord::key)
                    .containsAll(keys);
            for (Map.Entry<String, FencingToken> key : last.entrySet()) {
                try (Lease withoutTerm = target.acquire(key.getKey(), Sample.TIMEOUT)) {
                    assertThat(withoutTerm.token()).as(key.getKey()).isGreaterThan(key.getValue());
                }
            }
        }
    }

    private static FencingToken use(LeaseClient client, String key) throws InterruptedException {
        try (Lease lease = client.acquire(LeaseSpec.of(key).latestTerm(), Sample.TIMEOUT)) {
            return lease.token();
        }
    }

    /** Today's build reads from the store what the release read from it. */
    private void requireWhole(Sample sample, String uri) throws Exception {
        String list = Build.inThisJvm("list", "--json", "--provider", uri).requireSuccess();
        requireAllFields(sample.records(Sample.LIST), Sample.byKey(list));
        if (sample.has(Sample.EXPORT)) {
            Path export = work.resolve(Sample.EXPORT);
            Build.inThisJvm("export", "--provider", uri, export.toString()).requireSuccess();
            requireAllFields(sample.records(Sample.EXPORT), Sample.byKey(Files.readString(export)));
        }
    }

    private static void requireAllFields(Map<String, JsonNode> released, Map<String, JsonNode> today) {
        assertThat(today.keySet()).isEqualTo(released.keySet());
        released.forEach((key, record) -> record.properties().forEach(field -> {
            if (!Set.of("state", "canBeTaken").contains(field.getKey())) { // they depend on the time and the host
                assertThat(today.get(key).get(field.getKey()))
                        .as("%s of '%s' in %s", field.getKey(), key, today.get(key))
                        .isEqualTo(field.getValue());
            }
        }));
    }
}
