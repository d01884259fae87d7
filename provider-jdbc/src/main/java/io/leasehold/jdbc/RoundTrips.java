package io.leasehold.jdbc;

import io.leasehold.Durations;
import io.leasehold.LeaseClock;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;

/** Predicts from the last two answers of a connection how long the next one takes. Used by the thread that has the connection. */
@NullMarked
final class RoundTrips {

    private final LeaseClock clock;
    private Duration last = Duration.ZERO;
    private Duration beforeLast = Duration.ZERO;
    private long answeredAt;

    RoundTrips(LeaseClock clock) {
        this.clock = clock;
    }

    /** A request that was sent at this time of the clock has just been answered. */
    void answered(long sentNanos) {
        answeredAt = clock.nanoTime();
        beforeLast = last;
        last = Duration.ofNanos(answeredAt - sentNanos);
    }

    /** One slow answer may be a stall that is over, so the faster one counts. Zero once it is older than it took, because the server may have recovered. */
    Duration expected() {
        Duration faster = Durations.min(last, beforeLast);
        return clock.nanoTime() - answeredAt < faster.toNanos() ? faster : Duration.ZERO;
    }
}
