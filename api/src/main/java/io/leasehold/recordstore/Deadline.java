package io.leasehold.recordstore;

import io.leasehold.Durations;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseUnavailableException;
import java.time.Duration;

/** A moment on the clock after which nothing more is sent. */
final class Deadline {

    private static final Duration LONGEST = Duration.ofDays(365);

    final Duration timeout;
    private final LeaseClock clock;
    private final long startNanos;

    Deadline(Duration timeout, LeaseClock clock) {
        if (timeout.isNegative()) {
            throw new IllegalArgumentException("timeout is " + Durations.text(timeout) + "; the least is 0");
        }
        this.timeout = timeout.compareTo(LONGEST) > 0 ? LONGEST : timeout;
        this.clock = clock;
        this.startNanos = clock.nanoTime();
    }

    /** Zero when the deadline has passed. */
    Duration left() {
        Duration left = timeout.minusNanos(clock.nanoTime() - startNanos);
        return left.isNegative() ? Duration.ZERO : left;
    }

    /**
     * The time for another request.
     *
     * @param what begins the message, as in "the cleanup"
     * @throws LeaseUnavailableException if there is none
     */
    Duration required(String what) {
        Duration left = left();
        if (left.isZero()) {
            throw timedOut(what);
        }
        return left;
    }

    LeaseUnavailableException timedOut(String what) {
        return new LeaseUnavailableException(what + " timed out after " + Durations.text(timeout));
    }
}
