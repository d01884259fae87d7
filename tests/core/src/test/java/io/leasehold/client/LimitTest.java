package io.leasehold.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.HeldTooLongException;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseEvent;
import io.leasehold.LeaseLostException;
import io.leasehold.LossReason;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The longest and the shortest time for which a lease keeps its key. */
class LimitTest {

    private static final Duration MINUTE = Duration.ofMinutes(1);
    private static final Duration MOMENT = Duration.ofMillis(1);

    private final Bench bench = new Bench();
    private final LeaseClient other = bench.another();

    @AfterEach
    void close() {
        other.close();
        bench.close();
    }

    private boolean isFree() throws InterruptedException {
        return !other.inspect("job").orElseThrow().namesLease();
    }

    @Test
    void aJobThatHangsLosesItsLeaseAtTheLimitAndItsKeyAfterTheMargin() throws InterruptedException {
        Lease lease = bench.acquire(Bench.spec("job").atMostFor(MINUTE));
        bench.advance(MINUTE.minus(MOMENT));
        assertThat(lease.remaining()).isEqualTo(MOMENT);

        bench.advance(MOMENT);
        assertThat(lease.ended()).isCompletedWithValue(LossReason.EXPIRED);
        assertThat(bench.events(LeaseEvent.BeatMissed.class))
                .singleElement()
                .satisfies(miss -> assertThat(miss.cause()).containsInstanceOf(HeldTooLongException.class));

        bench.advance(Bench.TTL.minus(Bench.WINDOW).minus(MOMENT));
        assertThat(isFree()).isFalse();
        bench.advance(MOMENT);
        assertThat(isFree()).isTrue();
    }

    @Test
    void theLimitHoldsWhereHeartbeatsAreShared() {
        List<Lease> others = IntStream.range(0, 20)
                .mapToObj(i -> bench.acquire("other-" + i))
                .toList();
        Lease lease = bench.acquire(Bench.spec("job").atMostFor(MINUTE));
        bench.advance(MINUTE);
        assertThat(bench.events(LeaseEvent.Lost.class))
                .extracting(LeaseEvent.Lost::fence)
                .containsExactly(lease.fence());
        assertThat(others).allMatch(Lease::isHeld);
    }

    @Test
    void aJobMovesItsLimitUntilItIsOver() {
        Lease lease = bench.acquire(Bench.spec("job").atMostFor(MINUTE));
        bench.advance(MINUTE.minus(MOMENT));
        lease.holdAtMostFor(MINUTE);
        bench.advance(MINUTE.minus(MOMENT));
        assertThat(lease.isHeld()).isTrue();
        bench.advance(MOMENT);
        assertThat(bench.events(LeaseEvent.Lost.class)).hasSize(1);
        assertThatThrownBy(() -> lease.holdAtMostFor(MINUTE)).isInstanceOf(LeaseLostException.class);
    }

    @Test
    void aJobMovesItsMinimumHold() throws InterruptedException {
        Lease lease = bench.acquire("job");
        bench.advance(MINUTE);
        lease.holdAtLeastFor(MINUTE);
        lease.release();
        bench.advance(MINUTE.minus(MOMENT));
        assertThat(isFree()).isFalse();
        bench.advance(MOMENT);
        assertThat(isFree()).isTrue();
    }

    @Test
    void timesOutOfBoundsAreRefused() {
        Lease lease = bench.acquire("job");
        assertThatThrownBy(() -> Bench.spec("job").atMostFor(Duration.ZERO)).hasMessageContaining("positive");
        assertThatThrownBy(() -> lease.holdAtMostFor(MINUTE.negated())).hasMessageContaining("-1 min");
        assertThatThrownBy(() -> lease.holdAtLeastFor(Duration.ofDays(999))).hasMessageContaining("999 d");
        assertThat(bench.acquire(Bench.spec("long").atMostFor(ChronoUnit.FOREVER.getDuration()))
                        .isHeld())
                .isTrue();
    }
}
