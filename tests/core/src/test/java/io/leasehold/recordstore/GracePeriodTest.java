package io.leasehold.recordstore;

import static io.leasehold.recordstore.Bench.KEY;
import static io.leasehold.recordstore.Bench.TIMEOUT;
import static io.leasehold.recordstore.Bench.TTL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.internal.GracePeriods;
import io.leasehold.recordstore.RecordStore.Life;
import io.leasehold.recordstore.RecordStore.Origin;
import io.leasehold.recordstore.RecordStore.Origin.Loss;
import io.leasehold.recordstore.TestStore.Entry;
import io.leasehold.spi.WriteLeaseProvider.Heartbeat;
import io.leasehold.spi.WriteLeaseProvider.HeartbeatResult;
import io.leasehold.spi.WriteLeaseProvider.LeaseGuard;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What the simulation's schedules cannot reach of the grace period. */
class GracePeriodTest {

    private static final long NOW = 9_000_000_000L;

    private final Bench bench = new Bench();

    @BeforeEach
    void start() {
        begin("first", Loss.UNKNOWN);
    }

    private void begin(String id, Loss loss) {
        bench.clock.advance(Duration.ofMillis(1));
        bench.store.life = new Life(id, NOW, bench.clock.nanoTime());
        bench.store.origin = new Origin(loss, NOW, NOW);
        bench.clock.advance(Duration.ofMillis(1));
    }

    private LeaseGuard lostGrant() throws InterruptedException {
        bench.release(bench.a, bench.grant(bench.a, "h").leaseId());
        Entry copied = bench.store.stored(KEY).orElseThrow();
        LeaseGuard lost = bench.grant(bench.a, "h");
        bench.store.put(KEY, copied.bytes());
        begin("second", Loss.POSSIBLE);
        return lost;
    }

    @Test
    void theTokenAfterAWriteBackJumps() throws Exception {
        LeaseGuard lost = lostGrant();
        assertThat(bench.beat(bench.a, lost)).isInstanceOf(HeartbeatResult.StillHeld.class);
        bench.release(bench.a, lost.leaseId());

        assertThatThrownBy(() -> bench.grant(bench.b, "next")).isInstanceOf(LeaseUnavailableException.class);
        bench.clock.advance(TTL);
        assertThat(bench.grant(bench.b, "next").token().generation())
                .isEqualTo(lost.token().generation() + 1_000_000);
    }

    /** The second heartbeat reads the record before the first has written it back, and decides afterwards. */
    @Test
    void twoHeartbeatsAtOnceKeepTheLease() throws Exception {
        LeaseGuard lost = lostGrant();
        bench.store.afterNextRead = () -> {
            try {
                assertThat(bench.beat(bench.a, lost)).isInstanceOf(HeartbeatResult.StillHeld.class);
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        };
        assertThat(bench.beat(bench.a, lost)).isInstanceOf(HeartbeatResult.StillHeld.class);
    }

    @Test
    void aSeatWhoseSizeIsOnAnotherServerChecksItAtEachHeartbeat() throws Exception {
        String size = "name/~group/size-1";
        bench.store.elsewhere.put(size, new Life("other", NOW, bench.clock.nanoTime()));
        LeaseGuard seat =
                Bench.granted(bench.acquire(bench.a, Bench.onKey("name/~group/seat-4", Bench.request("member", 0))));

        HeartbeatResult result = bench.a.heartbeat(new Heartbeat(seat, 1, true), TIMEOUT);
        assertThat(bench.b.inspect(size, TIMEOUT).orElseThrow().term()).isEqualTo(2);
        assertThat(bench.b.inspect(seat.key(), TIMEOUT).orElseThrow().session()).isEmpty();
        assertThat(result).isInstanceOf(HeartbeatResult.StillHeld.class);

        bench.store.isSilent = size::equals;
        assertThatThrownBy(() -> bench.beat(bench.a, seat)).isInstanceOf(LeaseOutcomeUnknownException.class);
    }

    @Test
    void aSeatCostsNoFurtherRequestOutsideAGracePeriod() throws Exception {
        LeaseGuard seat =
                Bench.granted(bench.acquire(bench.a, Bench.onKey("name/~group/seat-4", Bench.request("member", 0))));
        int before = bench.store.reads + bench.store.writes;
        bench.beat(bench.a, seat);
        assertThat(bench.store.reads + bench.store.writes - before).isOne();
    }

    /** As a master of a cluster that a scan has found empty. */
    @Test
    void aServerThatHasNotAnsweredYetIsAskedBeforeAReadCounts() throws Exception {
        bench.store.elsewhere.put("b", new Life("unknown", 0, 0));
        bench.store.afterNextRead = bench.store.elsewhere::clear;
        ((GracePeriods) bench.admin(bench.a)).requireNone(List.of("b"), TTL, () -> Duration.ZERO);
        assertThat(bench.store.elsewhere).isEmpty();
    }

    @Test
    void aClientThatCannotWriteTheNoteStillReadsAfterTheGracePeriod() throws Exception {
        begin("second", Loss.POSSIBLE);
        GracePeriods reader = (GracePeriods) bench.admin(bench.a);
        bench.store.nextWrites(TestStore.Fault.UNAVAILABLE);
        assertThatThrownBy(() -> reader.requireNone(List.of(KEY), TTL, () -> Duration.ZERO))
                .hasMessageContaining("grace period");

        bench.clock.advance(TTL);
        int writes = bench.store.writes;
        reader.requireNone(List.of(KEY), TTL, () -> Duration.ZERO);
        assertThat(bench.store.writes).isEqualTo(writes);

        assertThatThrownBy(() -> bench.grant(bench.a, "h")).hasMessageContaining("grace period");
        assertThat(bench.store.stored(LeaseAdmin.SESSIONS + "life-0")).isPresent();
    }

    @Test
    void aClientThatCannotWriteTheNoteTellsTheAgeOfTheLossUntilAnotherNotesIt() throws Exception {
        GracePeriods reader = (GracePeriods) bench.admin(bench.a);
        assertThat(reader.sinceLoss()).isEmpty();

        begin("second", Loss.POSSIBLE);
        bench.store.nextWrites(TestStore.Fault.UNAVAILABLE);
        assertThat(reader.sinceLoss()).contains(Duration.ZERO);

        bench.clock.advance(Duration.ofMinutes(1));
        int writes = bench.store.writes;
        assertThat(reader.sinceLoss()).contains(Duration.ofMinutes(1));
        assertThat(bench.store.writes).isEqualTo(writes);

        // as on MySQL, where the grace period begins with the first client that can note it
        long later = NOW + 60_000_000;
        bench.store.origin = new Origin(Loss.POSSIBLE, later, later);
        assertThatThrownBy(() -> bench.grant(bench.b, "h")).hasMessageContaining("grace period");
        assertThat(reader.sinceLoss()).contains(Duration.ZERO);
    }

    @Test
    void aNoteThatCannotBeReadProvesNothing() {
        bench.store.origin = new Origin(Loss.UNKNOWN, NOW - 60_000_000, NOW);
        bench.store.isSilent = key -> key.startsWith(LeaseAdmin.SESSIONS);
        assertThatThrownBy(
                        () -> ((GracePeriods) bench.admin(bench.a)).requireNone(List.of(KEY), TTL, () -> Duration.ZERO))
                .isInstanceOf(LeaseUnavailableException.class);
    }

    @Test
    void aTimelineShowsALossOnlyUntilItIsNoted() throws Exception {
        bench.store.origin = new Origin(Loss.UNKNOWN, NOW - 60_000_000, NOW, "2", "");
        bench.release(bench.a, bench.grant(bench.a, "h").leaseId());

        begin("restarted", Loss.UNKNOWN);
        bench.store.origin = new Origin(Loss.UNKNOWN, NOW, NOW, "2", "");
        bench.release(bench.b, bench.grant(bench.b, "h").leaseId());

        begin("promoted", Loss.UNKNOWN);
        bench.store.origin = new Origin(Loss.UNKNOWN, NOW, NOW, "3", "");
        assertThatThrownBy(() -> bench.grant(bench.b, "h")).hasMessageContaining("grace period");
    }

    @Test
    void aClientAsksOnlyOnceInAnEpoch() throws Exception {
        begin("second", Loss.POSSIBLE);
        assertThatThrownBy(() -> bench.grant(bench.a, "h")).hasMessageContaining("grace period, which ends in 10 s");
        bench.store.origin = null;
        bench.clock.advance(TTL);

        bench.grant(bench.a, "h");
        assertThat(bench.admin(bench.a).list("", TIMEOUT))
                .singleElement()
                .matches(record -> record.key().equals(KEY));
    }
}
