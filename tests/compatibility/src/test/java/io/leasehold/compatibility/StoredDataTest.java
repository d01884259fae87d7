package io.leasehold.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.leasehold.Fence;
import io.leasehold.FencingToken;
import io.leasehold.Lease;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseFencedException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.StaleTokenException;
import io.leasehold.fencing.FencingGate;
import io.leasehold.fencing.JdbcFencingGate;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** What releases have stored opens whole, their gates stay closed to old tokens, and tokens go on growing, also after a move to files and back. */
class StoredDataTest {

    private static final Set<String> IN_A_JVM = Set.of("file", "raft", "h2", "zookeeper", "dynamodb");

    @TempDir
    Path work;

    private static Stream<Sample> samples() throws IOException {
        return Sample.all().stream().filter(sample -> !MigrationTest.MIGRATED.contains(sample));
    }

    static Stream<Sample> inAJvm() throws IOException {
        return samples().filter(sample -> IN_A_JVM.contains(sample.store()));
    }

    static Stream<Sample> onOtherServers() throws IOException {
        return samples().filter(sample -> !IN_A_JVM.contains(sample.store()));
    }

    @ParameterizedTest
    @MethodSource
    void inAJvm(Sample sample) throws Exception {
        open(sample);
    }

    @Tag("servers")
    @ParameterizedTest
    @MethodSource
    void onOtherServers(Sample sample) throws Exception {
        open(sample);
    }

    private void open(Sample sample) throws Exception {
        try (Store store = Store.named(sample.store(), work, Build.TODAY)) {
            String uri = store.startWith(sample.directory());
            requireWhole(sample, uri);
            List<Fence> next;
            try (LeaseClient client = LeaseClient.open(uri)) {
                assertThatThrownBy(() -> client.acquire(LeaseSpec.of("term").term(6), Sample.TIMEOUT))
                        .isInstanceOf(LeaseFencedException.class);
                next = sample.requireHigherTokens(client, LeaseSpec::latestTerm);
            }
            Path gate = Files.copy(sample.file("file.gate"), work.resolve("file.gate"));
            requireOnlyLaterTokensPass(FencingGate.file(gate), sample.fences(), next);
            if (uri.startsWith("jdbc:")) {
                try (Connection connection = DriverManager.getConnection(uri)) {
                    connection.setAutoCommit(false);
                    requireOnlyLaterTokensPass(JdbcFencingGate.on(connection), sample.fences(), next);
                }
            }
            if (sample.has(Sample.EXPORT)) {
                String files = new FileStore(Files.createDirectory(work.resolve("moved"))).start();
                move(uri, files, 8);
                move(files, uri, 9);
            }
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
            assertThat(imported.err()).isEmpty();
            assertThat(target.admin().list("", Sample.TIMEOUT))
                    .allMatch(record -> record.term() == term)
                    .map(LeaseRecord::key)
                    .containsAll(keys);
            for (Map.Entry<String, FencingToken> key : last.entrySet()) {
                assertThat(use(target, key.getKey())).as(key.getKey()).isGreaterThan(key.getValue());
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
        String list = Build.TODAY.leasehold("list", "--json", "--provider", uri).requireSuccess();
        requireAllFields(sample.records(Sample.LIST), Sample.byKey(list));
        if (sample.has(Sample.EXPORT)) {
            Path export = work.resolve(Sample.EXPORT);
            Build.TODAY
                    .leasehold("export", "--provider", uri, export.toString())
                    .requireSuccess();
            requireAllFields(sample.records(Sample.EXPORT), Sample.byKey(Files.readString(export)));
        }
    }

    private static void requireAllFields(Map<String, JsonNode> released, Map<String, JsonNode> today) {
        assertThat(today.keySet()).isEqualTo(released.keySet());
        released.forEach((key, record) -> record.properties().forEach(field -> {
            if (!field.getKey().equals("state")) { // it depends on the time of day
                assertThat(today.get(key).get(field.getKey()))
                        .as("%s of '%s' in %s", field.getKey(), key, today.get(key))
                        .isEqualTo(field.getValue());
            }
        }));
    }

    private static void requireOnlyLaterTokensPass(FencingGate gate, List<Fence> passed, List<Fence> next)
            throws Exception {
        Map<String, Fence> last = new HashMap<>();
        passed.forEach(fence -> last.put(fence.key(), fence));
        assertThat(passed)
                .filteredOn(fence -> !last.containsValue(fence))
                .isNotEmpty()
                .allSatisfy(stale -> assertThatThrownBy(() -> gate.write(stale, () -> true))
                        .isInstanceOf(StaleTokenException.class));
        for (Fence fence : Stream.concat(last.values().stream(), next.stream()).toList()) {
            assertThat(gate.<Boolean>write(fence, () -> true)).isTrue();
        }
    }
}
