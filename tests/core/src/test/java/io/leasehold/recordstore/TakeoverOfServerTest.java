package io.leasehold.recordstore;

import static io.leasehold.recordstore.Bench.KEY;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LossReason;
import io.leasehold.recordstore.RecordStore.Life;
import io.leasehold.recordstore.TestStore.Entry;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest.Turn;
import io.leasehold.spi.WriteLeaseProvider.HeartbeatResult;
import io.leasehold.spi.WriteLeaseProvider.LeaseGuard;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Another server takes over, and may have missed the last grants (rule 3.5). */
class TakeoverOfServerTest {

    private final Bench bench = new Bench();

    @BeforeEach
    void start() {
        begin("first", 2_000_000);
    }

    private void begin(String id, long floor) {
        bench.clock.advance(Duration.ofMillis(1));
        bench.store.life = new Life(id, floor, bench.clock.nanoTime());
        bench.clock.advance(Duration.ofMillis(1));
    }

    private long granted() throws InterruptedException {
        LeaseGuard guard = bench.grant(bench.a, "h");
        bench.release(bench.a, guard.leaseId());
        return guard.token().generation();
    }

    @Test
    void r3_5_theFirstGrantIsAboveAllThatFormerServersCanHaveGiven() throws Exception {
        assertThat(granted()).isEqualTo(2_000_000);
        assertThat(granted()).as("the next one of the same server").isEqualTo(2_000_001);
    }

    @Test
    void r3_5_theNextServerLeavesOutWhatItMayHaveMissed() throws Exception {
        long last = granted();
        begin("second", 1);
        assertThat(granted()).as("with a clock that is behind").isEqualTo(last + 1_000_000);
        begin("third", 5_000_000);
        assertThat(granted()).isEqualTo(5_000_000);
    }

    @Test
    void r3_5_aServerThatDoesNotTellWhoItIsAlwaysBeginsAtTheFloor() throws Exception {
        begin("", 2_000);
        assertThat(granted()).isEqualTo(2_000);
        begin("", 3_000);
        assertThat(granted()).isEqualTo(3_000);
        assertThat(granted()).isEqualTo(3_001);
    }

    @Test
    void r3_4_aGrantReachesTheStartOfAServerThatKeepsItsId() throws Exception {
        granted();
        bench.store.life = new Life("first", 9_000_000, bench.store.life.seenNanos(), 7_000_000);
        assertThat(granted()).isEqualTo(7_000_000);
        assertThat(granted()).isEqualTo(7_000_001);
    }

    /** The crash may have lost heartbeats that the holder counts on. */
    @Test
    void r5_4_aContenderCountsAgainAfterACrashThatKeepsTheId() throws Exception {
        long generation = bench.grant(bench.a, "h").token().generation();
        bench.inspect(bench.b);
        bench.clock.advance(Bench.TTL);
        bench.store.life = new Life("first", 9_000_000, bench.store.life.seenNanos(), 7_000_000);
        assertThat(Bench.retryAfter(bench.acquire(bench.b, Bench.request("other", generation))))
                .isEqualTo(Bench.TTL);
    }

    /** The waiter may have confirmed its turn on the former server, and counts on the whole ttl. */
    @Test
    void r5_4_aClaimOfAFormerServerLastsForTheWholeTtl() throws Exception {
        LeaseGuard first = bench.grant(bench.a, "h");
        long generation = first.token().generation();
        bench.acquire(bench.b, Bench.request("waiter", generation).withTurn(Turn.JOIN));
        bench.clock.advance(Duration.ofSeconds(1));
        bench.release(bench.a, first.leaseId());
        AcquireRequest next = Bench.request("other", generation + 1);
        assertThat(Bench.retryAfter(bench.acquire(bench.process(), next))).isEqualTo(Bench.TTL.dividedBy(4));
        bench.store.life = new Life("first", 9_000_000, bench.store.life.seenNanos(), 7_000_000);
        assertThat(Bench.retryAfter(bench.acquire(bench.process(), next))).isEqualTo(Bench.TTL);
        begin("second", 9_000_000);
        assertThat(Bench.retryAfter(bench.acquire(bench.process(), next))).isEqualTo(Bench.TTL);
    }

    @Test
    void r6_1_aLeaseGoesOnIfTheNextServerKnowsIt() throws Exception {
        LeaseGuard guard = bench.grant(bench.a, "h");
        begin("second", 9_000);
        assertThat(bench.beat(bench.a, guard))
                .isInstanceOfSatisfying(
                        HeartbeatResult.StillHeld.class,
                        held -> assertThat(held.guard().token()).isEqualTo(guard.token()));
    }

    @Test
    void aGrantThatTheNextServerDoesNotKnowIsLostByTheFailover() throws Exception {
        granted();
        Entry copied = bench.store.stored(KEY).orElseThrow();
        LeaseGuard first = bench.grant(bench.a, "h");
        bench.store.put(KEY, copied.bytes());
        assertThat(reason(first)).as("on the same server").isEqualTo(LossReason.MISSING);
        LeaseGuard second = bench.grant(bench.b, "h");
        bench.store.put(KEY, copied.bytes());
        begin("second", 9_000);
        assertThat(((HeartbeatResult.Lost) bench.beat(bench.b, second)).reason())
                .isEqualTo(LossReason.FAILED_OVER);
    }

    private LossReason reason(LeaseGuard guard) throws InterruptedException {
        return ((HeartbeatResult.Lost) bench.beat(bench.a, guard)).reason();
    }
}
