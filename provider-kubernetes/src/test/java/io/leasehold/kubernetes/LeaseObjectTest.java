package io.leasehold.kubernetes;

import static io.leasehold.kubernetes.TestCluster.json;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.FencingToken;
import io.leasehold.HolderId;
import io.leasehold.LeaseId;
import io.leasehold.LeaseRecord;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.recordstore.json.Json;
import io.leasehold.recordstore.json.RecordCodec;
import io.leasehold.spi.LeaseRules;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The stored form, and how the writes of other electors appear in it. */
class LeaseObjectTest {

    private static final Instant NOON = Instant.parse("2030-01-01T12:00:00Z");
    private static final LeaseRecord.Waiter WAITER = new LeaseRecord.Waiter(
            new LeaseId(3, 4), HolderId.of("waiter"), Duration.ofSeconds(15), Optional.empty(), "", Map.of());
    private static final LeaseRecord HELD = new LeaseRecord.Builder("job")
            .generation(40)
            .leaseId(new LeaseId(1, 2))
            .holder(HolderId.of("pod-1"))
            .ttl(Duration.ofMillis(14_500))
            .acquiredAt(NOON)
            .expiresAt(NOON.plusMillis(17_500))
            .build();

    private static Json otherSpec(String holder, String renewed) {
        return json(
                "{'holderIdentity': '%s', 'leaseDurationSeconds': 10, 'acquireTime': '2030-01-01T13:00:00.000001Z', 'renewTime': '2030-01-01T13:00:%sZ'}",
                holder, renewed);
    }

    private static LeaseRecord read(LeaseRecord written, Json spec) {
        Json lease = LeaseObject.of("job", new Version("50"), written).json();
        return new LeaseObject(lease.put("spec", spec)).stored("job", 1).record();
    }

    @Test
    void theFormIsThatOfTheManual() {
        Json lease = LeaseObject.of("job", new Version("50"), HELD).json();
        assertThat(new LeaseObject(lease).stored("job", 1).record()).isEqualTo(HELD);
        ((Map<?, ?>) lease.path("metadata", "annotations").value()).remove("leasehold.io/record");
        assertThat(json("%s", lease)).isEqualTo(json("""
                {'apiVersion': 'coordination.k8s.io/v1', 'kind': 'Lease',
                 'metadata': {'name': 'job', 'resourceVersion': '50', 'labels': {'leasehold.io/record': '1'},
                              'annotations': {'leasehold.io/key': 'job', 'leasehold.io/replaces': '50'}},
                 'spec': {'holderIdentity': 'leasehold:pod-1', 'leaseDurationSeconds': 16,
                          'acquireTime': '2030-01-01T12:00:00.000000Z', 'renewTime': '2030-01-01T12:00:03.000000Z'}}"""));
        assertThat(LeaseObject.nameOf("leasehold/cleanup"))
                .isEqualTo("lh--leasehold-cleanup-ed0c1a783c9053ea4364ab596292046f");
    }

    @ParameterizedTest
    @ValueSource(strings = {"Job", "a_b", "a/b", "job-", "-job", "a..b", "a.", "a.-b", "lh--job", "\u00e9"})
    void aKeyThatIsNoNameGetsOne(String key) {
        assertThat(LeaseObject.nameOf(key)).matches("lh--[-a-z0-9]*-[0-9a-f]{32}");
    }

    @Test
    void aNameHasUpTo253Characters() {
        assertThat(LeaseObject.nameOf("a.b-" + "c".repeat(249))).hasSize(253);
        assertThat(LeaseObject.nameOf("a.b-" + "c".repeat(250))).hasSize(80);
    }

    @Test
    void anotherElectorsRenewalIsItsHeartbeatAndAWaiterLeavesItsSpecAlone() {
        LeaseRecord first = read(HELD, otherSpec("old-pod", "01.000001"));
        assertThat(first.holder()).contains(HolderId.of("old-pod"));
        assertThat(first.generation()).isEqualTo(41);
        assertThat(first.ttl()).isEqualTo(Duration.ofSeconds(10));

        LeaseRecord joined = first.toBuilder().queue(List.of(WAITER)).build();
        assertThat(LeaseObject.of("job", new Version("51"), joined).json().has("spec"))
                .isFalse();
        assertThat(read(joined, otherSpec("old-pod", "01.000001"))).isEqualTo(joined);

        LeaseRecord renewed = read(joined, otherSpec("old-pod", "03.000001"));
        assertThat(LeaseRules.signOfLife(renewed)).isNotEqualTo(LeaseRules.signOfLife(first));
        assertThat(renewed.token()).isEqualTo(first.token());
        assertThat(renewed.queue()).containsExactly(WAITER);

        LeaseRecord released = read(joined, otherSpec("", "04.000001"));
        assertThat(LeaseRules.signOfLife(released)).isEmpty();
        assertThat(released.queue()).isEmpty();
        assertThat(released.generation()).isEqualTo(41);
    }

    @Test
    void aLeaseThatAnotherElectorHasTakenAndReleasedIsFree() {
        LeaseRecord record = read(HELD, otherSpec("", "04.000001"));
        assertThat(record.namesLease()).isFalse();
        assertThat(record.generation()).isEqualTo(41);
    }

    @Test
    void clearingTheHolderByHandFreesNothing() {
        assertThat(read(HELD, ElectorSpec.write(HELD, json("{}")).put("holderIdentity", "")))
                .isEqualTo(HELD);
    }

    @Test
    void aReservedKeyIsClosedToOtherElectors() {
        LeaseRecord reserved =
                HELD.toBuilder().free().reservedFor(HolderId.of("pod-2")).build();
        LeaseObject lease = LeaseObject.of("job", new Version("50"), reserved);
        assertThat(lease.json().path("spec", "holderIdentity").asText()).isEqualTo("leasehold:pod-2");
        assertThat(lease.stored("job", 1).record()).isEqualTo(reserved);
    }

    @Test
    void theFirstGrantOfAnotherElectorIsAboveAllFormerTokensWhateverItsSpecLacks() {
        LeaseObject lease = new LeaseObject(json(
                "{'metadata': {'name': 'job', 'resourceVersion': '900'}, 'spec': {'holderIdentity': '\\n%s'}}",
                "\u20ac".repeat(300)));
        LeaseRecord record = lease.stored("job", 5).record();
        assertThat(record.token()).contains(new FencingToken(5, 900));
        assertThat(record.ttl()).isEqualTo(Duration.ofSeconds(15));
        assertThat(RecordCodec.decode("job", RecordCodec.encode(record))).isEqualTo(record);
    }
}
