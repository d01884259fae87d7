package io.leasehold.jdbc;

import io.leasehold.LeaseClock;
import java.time.Duration;

/**
 * Decides when an idle connection is closed that heartbeats do not need. Not thread-safe.
 *
 * <p>After a single burst that is soon, or the bursts of all clients would add up to the server's limit. As many connections as had to be opened again
 * stay longer, so bursts that return do not pay for their logins each time.
 */
final class SpareConnections {

    static final Duration SHORT_IDLE = Duration.ofSeconds(5);
    private static final Duration LONG_IDLE = Duration.ofMinutes(1);

    private final LeaseClock clock;
    private int closedEarly;
    private long lastUseOfClosedNanos;
    private int reopened;
    private long lastUseOfKeptNanos;

    SpareConnections(LeaseClock clock) {
        this.clock = clock;
    }

    /** A request has found no idle connection. */
    void missedOne() {
        forgetOldBursts();
        if (closedEarly > 0) {
            closedEarly--;
            reopened++;
            lastUseOfKeptNanos = clock.nanoTime();
        }
    }

    /** Whether the caller must close the oldest of so many spare connections. */
    boolean retiresOldest(int spare, long lastUseNanos) {
        forgetOldBursts();
        if (spare <= reopened) {
            lastUseOfKeptNanos = lastUseNanos;
            return hasPassed(LONG_IDLE, lastUseNanos);
        }
        if (!hasPassed(SHORT_IDLE, lastUseNanos)) {
            return false;
        }
        closedEarly++;
        lastUseOfClosedNanos = lastUseNanos;
        return true;
    }

    private void forgetOldBursts() {
        if (hasPassed(LONG_IDLE, lastUseOfClosedNanos)) {
            closedEarly = 0;
        }
        if (hasPassed(LONG_IDLE, lastUseOfKeptNanos)) {
            reopened = 0;
        }
    }

    private boolean hasPassed(Duration time, long sinceNanos) {
        return clock.nanoTime() - sinceNanos >= time.toNanos();
    }
}
