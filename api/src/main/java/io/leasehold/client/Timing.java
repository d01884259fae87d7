package io.leasehold.client;

import io.leasehold.Durations;
import io.leasehold.LeaseSpec;
import io.leasehold.ProviderTraits;
import java.time.Duration;

/**
 * The lengths of time that follow from a spec and a provider's bounds, checked against each other (rule 13.2).
 *
 * @param ttl rounded up to whole milliseconds
 * @param lockDelay added to the ttl that is published, not to the window
 * @param period between heartbeats
 * @param pace the ttl, or the usual one if a longer ttl is only to outlast an outage
 */
record Timing(Duration ttl, Duration lockDelay, double margin, Duration period, Duration minimumHold, Duration pace) {

    /** Stands for no limit, and still fits into a count of nanoseconds. */
    static final Duration FOREVER = Duration.ofDays(36_500);

    private static final long NANOS_PER_MILLI = 1_000_000;
    private static final long LEAST_MARGIN = 5 * NANOS_PER_MILLI;

    /** So that a lost request is soon noticed, however long the ttl is. It doubles with each request that gets no answer in time. */
    private static final long FIRST_REQUEST = 5_000 * NANOS_PER_MILLI;

    /** More doublings exceed every ttl. */
    private static final int MOST_DOUBLINGS = 20;

    /** So that a server that is back is soon used again, however long the ttl is. */
    private static final long LONGEST_PAUSE = 5_000 * NANOS_PER_MILLI;

    /** Two readings of a wall clock of 1 ms resolution differ from the truth by less than this. */
    private static final long LEAST_SUSPEND_THRESHOLD = 2 * NANOS_PER_MILLI;

    static Timing of(LeaseSpec spec, ProviderTraits traits) {
        Duration ttl = spec.ttl();
        Duration largest = traits.largestTtl();
        if (ttl.compareTo(traits.smallestTtl()) < 0 || ttl.compareTo(largest) > 0) {
            throw new IllegalArgumentException("ttl is " + Durations.text(ttl) + "; this provider accepts "
                    + Durations.text(traits.smallestTtl()) + " to " + Durations.text(largest));
        }
        if (ttl.toNanosPart() % NANOS_PER_MILLI != 0) {
            ttl = Duration.ofMillis(ttl.toMillis() + 1);
        }
        requireNotNegative("lock-delay", spec.lockDelay());
        if (spec.lockDelay().compareTo(largest.minus(ttl)) > 0) {
            throw new IllegalArgumentException("ttl " + Durations.text(ttl) + " and lock-delay "
                    + Durations.text(spec.lockDelay()) + " together exceed " + Durations.text(largest)
                    + ", the provider's largest ttl");
        }
        requireHoldable(spec.minimumHold(), traits);
        Duration pace = spec.ttl().equals(LeaseSpec.Copies.paceOf(spec)) ? ttl : LeaseSpec.Copies.paceOf(spec);
        Duration period = spec.heartbeatPeriod().orElse(part(pace, 5));
        Timing timing = new Timing(ttl, spec.lockDelay(), spec.margin(), period, spec.minimumHold(), pace);
        timing.requireConsistent();
        return timing;
    }

    static void requireHoldable(Duration minimumHold, ProviderTraits traits) {
        requireNotNegative("minimum hold", minimumHold);
        Duration largest = traits.largestTtl();
        if (minimumHold.compareTo(largest) > 0) {
            throw new IllegalArgumentException("minimum hold is " + Durations.text(minimumHold) + "; the most is "
                    + Durations.text(largest) + ", the provider's largest ttl");
        }
    }

    private static void requireNotNegative(String what, Duration value) {
        if (value.isNegative()) {
            throw new IllegalArgumentException(what + " is " + Durations.text(value) + "; the minimum is zero");
        }
    }

    private void requireConsistent() {
        Duration window = Duration.ofNanos(windowNanos(publishedTtl()));
        if (period.isNegative() || period.isZero() || period.compareTo(window) >= 0) {
            throw new IllegalArgumentException("heartbeat period is " + Durations.text(period)
                    + "; it must be positive and shorter than the window of validity, " + Durations.text(window));
        }
        long threshold = suspendThresholdNanos(publishedTtl());
        if (threshold < LEAST_SUSPEND_THRESHOLD) {
            throw new IllegalArgumentException("ttl " + Durations.text(ttl) + " with margin " + margin + " leaves "
                    + Durations.text(Duration.ofNanos(threshold))
                    + " to notice a suspended machine; the clocks resolve "
                    + Durations.text(Duration.ofNanos(LEAST_SUSPEND_THRESHOLD))
                    + ": choose a longer ttl or a larger margin");
        }
    }

    /** What to ask of the provider. */
    Duration publishedTtl() {
        return ttl.plus(lockDelay);
    }

    /** How long a confirmed request counts, from before it was sent (rule 5.1). */
    long windowNanos(Duration grantedTtl) {
        long usable = grantedTtl.toNanos() - lockDelay.toNanos();
        return usable - Math.max(LEAST_MARGIN, (long) (usable * margin));
    }

    /**
     * The suspend that may go unnoticed: at most a twentieth of the ttl and a quarter of the margin. A grant that lasts for less than its ttl
     * has a shorter margin, so the same share of it.
     */
    long suspendThresholdNanos(Duration grantedTtl) {
        long whole = (long) (ttl.toNanos() * Math.min(0.05, margin / 4));
        return (long) (whole
                * Math.min(1, (double) grantedTtl.toNanos() / publishedTtl().toNanos()));
    }

    /**
     * After how long a heartbeat is overdue, with all its round trips: later after each miss. While there is time for two short tries, it is never more
     * than half of what remains, so that a lost heartbeat leaves time for another.
     */
    Duration heartbeatTimeout(int misses, Duration remaining) {
        long first = Math.min(FIRST_REQUEST, ttl.toNanos() / 5);
        return Duration.ofNanos(Math.max(first / 2, Math.min(doubled(first, misses), remaining.toNanos() / 2)));
    }

    /** Whether the window has no room for four round trips of that length. */
    boolean isSlowHeartbeat(Duration took) {
        return took.toNanos() > windowNanos(publishedTtl()) / 4;
    }

    /** How long the key stays closed after a lease has reached this limit, so that its work can stop. */
    Duration graceAfter(Duration limit) {
        return lockDelay.plusNanos((long) (Durations.min(pace, limit).toNanos() * margin));
    }

    /** How long one acquire or release may take, with all its round trips, after so many before it have timed out. */
    Duration requestTimeout(int timeouts) {
        return Duration.ofNanos(Math.min(doubled(FIRST_REQUEST, timeouts), windowNanos(publishedTtl()) / 2));
    }

    private static long doubled(long nanos, int times) {
        return nanos << Math.min(times, MOST_DOUBLINGS);
    }

    /** How long the client waits at most before it asks a back end again that did not answer. */
    Duration longestPause() {
        return Duration.ofNanos(Math.min(LONGEST_PAUSE, period.toNanos()));
    }

    /** Whether a request that ended without an answer took so long that another one at once would only add to the server's load. */
    boolean isSlow(long nanos) {
        return nanos > requestTimeout(0).toNanos() / 2;
    }

    /** Without the decimals of {@link Duration#dividedBy(long)}: this is done for every request. */
    private static Duration part(Duration whole, int parts) {
        return Duration.ofNanos(whole.toNanos() / parts);
    }
}
