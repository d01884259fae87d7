package io.leasehold.kubernetes;

import static io.leasehold.kubernetes.ScriptedServer.send;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.FencingToken;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Clusters whose resource versions have 19 digits or more. */
class LargeVersionsTest {

    private static final Duration LONG = Duration.ofSeconds(30);

    /** Allows each verb, and gives each Lease and each list this version. */
    private static ScriptedServer serverAt(String version) throws IOException {
        return new ScriptedServer((request, exchange) -> send(
                exchange,
                200,
                "{'kind': 'Lease', 'metadata': {'name': 'job', 'resourceVersion': '" + version
                        + "'}, 'status': {'allowed': true}}"));
    }

    @ParameterizedTest
    @ValueSource(longs = {4_711, 1_760_000_000_000_000_001L, 9_000_000_000_000_000_000L})
    void aFirstTokenStartsAtTheVersion(long version) throws Exception {
        try (ScriptedServer server = serverAt(Long.toString(version));
                KubernetesRecordStore store = server.store()) {
            assertThat(store.read("job", LONG)).isPresent();
            assertThat(store.leastFirstGeneration()).isEqualTo(version);
        }
    }

    @Test
    void aNewClusterStartsAboveTheTokensOfAFormerOne() {
        Revisions former = new Revisions(warning -> {});
        former.note(created("2027-01-05T10:00:00Z", 5_000_000));
        LeaseObject ofNew = created("2027-01-05T10:01:00Z", 300);
        Revisions next = new Revisions(warning -> {});
        next.note(ofNew);
        assertThat(former.highest()).isEqualTo(1_799_143_201_000_000L + 5_000_000);
        assertThat(next.highest()).isGreaterThan(former.highest() + 1_000_000);
        assertThat(ofNew.stored("job", 1).record().generation())
                .as("the first grant of another elector")
                .isEqualTo(next.highest());
    }

    private static LeaseObject created(String time, long version) {
        return new LeaseObject(TestCluster.json("{'metadata': {'name': 'job', 'creationTimestamp': '" + time
                + "', 'resourceVersion': '" + version + "'}, 'spec': {'holderIdentity': 'old'}}"));
    }

    @Test
    void theFirstGrantOfAnotherElectorStartsThereToo() {
        LeaseObject lease = new LeaseObject(
                TestCluster.json(
                        "{'metadata': {'name': 'job', 'resourceVersion': '1760000000000000001'}, 'spec': {'holderIdentity': 'old'}}"));
        assertThat(lease.stored("job", 1).record().token()).contains(new FencingToken(1, 1_760_000_000_000_000_001L));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"9000000000000000001", "9223372036854775808", "340282366920938463463374607431768211455", "a7"})
    void aVersionThatNoTokenCanHoldIsAdvisedOf(String version) throws Exception {
        try (ScriptedServer server = serverAt(version);
                KubernetesRecordStore store = server.store()) {
            assertThat(store.advice(LONG)).singleElement().asString().contains(version, "the clients' clocks");
            assertThat(store.read("job", LONG)).isPresent();
            assertThat(store.leastFirstGeneration()).isZero();
        }
    }

    @Test
    void theLogWarnsOnce() {
        List<String> log = new ArrayList<>();
        Revisions revisions = new Revisions(log::add);
        List.of("", "1760000000000000001", "10000000000000000000", "10000000000000000001")
                .forEach(version -> revisions.note(
                        new LeaseObject(TestCluster.json("{'metadata': {'resourceVersion': '" + version + "'}}"))));
        assertThat(log).singleElement().asString().contains("10000000000000000000", "the clients' clocks");
    }

    @ParameterizedTest
    @CsvSource({"1760000000000000001,0", "4611686018427387902,0", "4611686018427387903,1"})
    void aVersionWhoseLeasesTheCleanupKeepsIsAdvisedOf(String version, int warnings) throws Exception {
        try (ScriptedServer server = serverAt(version);
                KubernetesRecordStore store = server.store()) {
            assertThat(store.advice(LONG)).hasSize(warnings).allMatch(text -> text.contains("unused Leases stay"));
        }
    }
}
