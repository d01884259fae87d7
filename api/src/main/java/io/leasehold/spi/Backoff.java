package io.leasehold.spi;

import io.leasehold.Durations;
import io.leasehold.internal.Internal;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * The pauses between the tries of something that fails. Each is twice as long as the one before, up to a limit. Not thread-safe.
 *
 * <pre>{@code
 * Backoff backoff = Backoff.withJitter(Duration.ofMillis(100), Duration.ofSeconds(5));
 * while (isOpen()) {
 *     if (followChanges()) {
 *         backoff.reset();
 *     }
 *     backoff.sleep();
 * }
 * }</pre>
 */
public final class Backoff {

    private static final Duration FIRST_OF_REQUESTS = Duration.ofMillis(25);
    private static final Duration LONGEST_OF_REQUESTS = Duration.ofSeconds(1);

    /** No try begins in this last part of a timeout: it would time out, which hides the server's reason and leaves a write in doubt. */
    private static final int LAST_PART = 10;

    private final Duration first;
    private final Duration longest;
    private final boolean hasJitter;
    private Duration next;

    private Backoff(Duration first, Duration longest, boolean hasJitter) {
        if (first.isNegative() || first.isZero() || longest.compareTo(first) < 0) {
            throw new IllegalArgumentException("the pauses are " + Durations.text(first) + " to "
                    + Durations.text(longest) + "; needed: a first one above 0, and a longest one that is not shorter");
        }
        this.first = first;
        this.longest = longest;
        this.hasJitter = hasJitter;
        this.next = first;
    }

    /**
     * Makes pauses that are shortened by up to a half at random, so that clients drift apart.
     *
     * @throws IllegalArgumentException unless {@code 0 < first <= longest}
     */
    public static Backoff withJitter(Duration first, Duration longest) {
        return new Backoff(first, longest, true);
    }

    /**
     * Makes pauses that are the same in each run.
     *
     * @throws IllegalArgumentException unless {@code 0 < first <= longest}
     */
    public static Backoff withoutJitter(Duration first, Duration longest) {
        return new Backoff(first, longest, false);
    }

    /** {@return the pauses between the tries of one request: from 25 ms to 1 s, with jitter} */
    public static Backoff ofRequest() {
        return withJitter(FIRST_OF_REQUESTS, LONGEST_OF_REQUESTS);
    }

    /** {@return the next pause, for a caller that sets a timer} */
    public Duration next() {
        return nextAtMost(longest);
    }

    /** {@return the next pause, under a lower limit that holds for now} */
    public Duration nextAtMost(Duration limit) {
        Duration most = Durations.min(limit, longest);
        Duration pause = Durations.min(next, most);
        next = Durations.min(next.multipliedBy(2), most);
        return hasJitter ? pause.minusNanos(ThreadLocalRandom.current().nextLong(pause.toNanos() / 2 + 1)) : pause;
    }

    /**
     * Sends a request again after a failure, with pauses, until it succeeds, fails for good, or has no time left. Then it throws the last error.
     *
     * @param failure of the first try
     * @param mayRepeat whether an error may pass, and the request may be sent again after it
     * @hidden
     */
    @Internal
    public <A> A retry(Exception failure, Deadline deadline, Predicate<Exception> mayRepeat, Callable<A> request)
            throws Exception {
        Exception last = failure;
        while (mayRepeat.test(last) && sleepWithin(deadline)) {
            try {
                return request.call();
            } catch (Exception e) {
                last = e;
            }
        }
        throw last;
    }

    /** Begins with the first pause again, after a success. */
    public void reset() {
        next = first;
    }

    /** Blocks for the next pause, on the machine's clock. */
    public void sleep() throws InterruptedException {
        TimeUnit.NANOSECONDS.sleep(next().toNanos());
    }

    /**
     * Blocks for the next pause, on the machine's clock, if that leaves time for another try.
     *
     * @return false if the caller has to give up, with its last error
     */
    public boolean sleepWithin(Deadline deadline) throws InterruptedException {
        Duration pause = next();
        if (deadline.left().minus(deadline.timeout().dividedBy(LAST_PART)).compareTo(pause) < 0) {
            return false;
        }
        TimeUnit.NANOSECONDS.sleep(pause.toNanos());
        return !deadline.isOver();
    }
}
