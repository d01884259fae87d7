package io.leasehold.client;

import io.leasehold.Durations;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseSpec;
import io.leasehold.ProviderTraits;
import java.time.Duration;
import java.time.Instant;
import java.util.OptionalLong;

/**
 * Tells whether a holder may still believe in its lease (rules 5.1, 5.3, 11.1, 11.3).
 *
 * <p>{@link Timing} computes how long a confirmed request counts. The {@link ValidityWindow} begins before that request was sent. The clock
 * says how much of the window is left, also after the machine was suspended: monotonic time and wall time advance together unless the machine
 * was suspended or somebody set the wall clock. Only when they have drifted apart does the clock read boot time to decide. If boot time does
 * not explain a step forward (a restored snapshot), the window is over: that costs availability, never safety.
 */
final class ValidityClock {

    private static final long NANOS_PER_MILLI = 1_000_000;

    /** A reading of boot time may be this much behind the truth. */
    private static final long BOOT_RESOLUTION = 10 * NANOS_PER_MILLI;

    /** Above the error of two wall readings of 1 ms resolution, below every threshold of a lease. */
    private static final long ANCHOR_TOLERANCE = 1_500_000;

    private static final int SAMPLES = 4;
    private static final long TIGHT = 200_000;

    private final LeaseClock clock;
    private volatile Anchor anchor;
    private volatile int life;

    ValidityClock(LeaseClock clock) {
        this.clock = clock;
        this.anchor = sample();
    }

    /** How wall and boot time stood to monotonic time. Only differences have a meaning. */
    private record Anchor(long spread, long wallMinusNano, OptionalLong bootMinusNano) {}

    /** The instant before a request is sent, with what is needed to tell later how much time has really passed. */
    record Start(long nano, Anchor anchor, int life) {}

    /**
     * How long a holder may believe in its lease: from before the last confirmed request was sent.
     *
     * @param threshold how far the wall clock may drift from monotonic time before boot time is asked, in nanoseconds
     */
    record ValidityWindow(Start start, long length, long threshold) implements HeldLease.Phase {

        static ValidityWindow of(Start start, Timing timing, Duration grantedTtl) {
            return new ValidityWindow(start, timing.windowNanos(grantedTtl), timing.suspendThresholdNanos(grantedTtl));
        }

        long deadline() {
            return start.nano() + length;
        }
    }

    long nanoTime() {
        return clock.nanoTime();
    }

    /** No holder depends on it. */
    Instant wallTime() {
        return Instant.ofEpochMilli(clock.wallMillis());
    }

    /** To be called before a request is handed to the driver. */
    Start start() {
        int lifeBefore = life;
        long now = clock.nanoTime(); // before the rest: validity counts from here
        return new Start(now, current(), lifeBefore);
    }

    /** After a restore from a checkpoint no reading from before can be compared with one from after: every open window ends. */
    synchronized void beginNewLife() {
        life++;
    }

    /** Whether the window is still open. Neither blocks nor allocates unless the clocks have drifted apart. */
    boolean covers(ValidityWindow window) {
        return remaining(window) > 0;
    }

    /** For how many nanoseconds the window stays open; zero if it is over. */
    long remaining(ValidityWindow window) {
        Start start = window.start();
        long now = clock.nanoTime();
        long left = window.length() - (now - start.nano());
        if (left <= 0 || start.life() != life) {
            return 0;
        }
        long drift = wallNanos() - now - start.anchor().wallMinusNano();
        return Math.abs(drift) <= window.threshold() ? left : remainingDespiteDrift(window, start);
    }

    private long remainingDespiteDrift(ValidityWindow window, Start start) {
        Anchor then = start.anchor();
        Anchor now = current();
        long left = window.length() - (clock.nanoTime() - start.nano());
        long drift = now.wallMinusNano() - then.wallMinusNano();
        if (Math.abs(drift) <= window.threshold()) {
            return Math.max(0, left);
        }
        if (then.bootMinusNano().isEmpty() || now.bootMinusNano().isEmpty()) {
            return 0;
        }
        long suspended = Math.max(
                0, now.bootMinusNano().getAsLong() - then.bootMinusNano().getAsLong());
        boolean explained = drift - suspended <= window.threshold() + BOOT_RESOLUTION;
        return explained ? Math.max(0, left - suspended - BOOT_RESOLUTION) : 0;
    }

    /** How the clocks stand now. They are read again only if they have drifted since the last reading, because that is slow. */
    private Anchor current() {
        Anchor known = anchor;
        if (Math.abs(wallNanos() - clock.nanoTime() - known.wallMinusNano()) > ANCHOR_TOLERANCE) {
            known = sample();
            anchor = known;
        }
        return known;
    }

    /** The tightest of a few readings: a thread that is preempted between two clocks would see a drift that is none. */
    private Anchor sample() {
        Anchor best = sampleOnce();
        for (int i = 1; i < SAMPLES && best.spread() > TIGHT; i++) {
            Anchor next = sampleOnce();
            best = next.spread() < best.spread() ? next : best;
        }
        return best;
    }

    private Anchor sampleOnce() {
        OptionalLong boot = clock.bootNanos();
        long before = clock.nanoTime();
        long wall = wallNanos();
        long spread = clock.nanoTime() - before;
        OptionalLong bootMinusNano =
                boot.isPresent() ? OptionalLong.of(boot.getAsLong() - before) : OptionalLong.empty();
        return new Anchor(spread, wall - before, bootMinusNano);
    }

    private long wallNanos() {
        return clock.wallMillis() * NANOS_PER_MILLI;
    }

    /**
     * The lengths of time that follow from a spec and a provider's bounds, checked against each other (rule 13.2).
     *
     * @param ttl rounded up to whole milliseconds
     * @param lockDelay added to the ttl that is published, not to the window
     * @param period between heartbeats
     */
    record Timing(Duration ttl, Duration lockDelay, double margin, Duration period, Duration minimumHold) {

        private static final long LEAST_MARGIN = 5 * NANOS_PER_MILLI;

        /** Somebody waits for the answer, however long the ttl is. */
        private static final long LONGEST_REQUEST = 3_000 * NANOS_PER_MILLI;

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
            requireNotNegative("minimum hold", spec.minimumHold());
            if (spec.lockDelay().compareTo(largest.minus(ttl)) > 0) {
                throw new IllegalArgumentException("ttl " + Durations.text(ttl) + " and lock-delay "
                        + Durations.text(spec.lockDelay()) + " together exceed " + Durations.text(largest)
                        + ", the provider's largest ttl");
            }
            if (spec.minimumHold().compareTo(largest) > 0) {
                throw new IllegalArgumentException("minimum hold is " + Durations.text(spec.minimumHold())
                        + "; the most is " + Durations.text(largest) + ", the provider's largest ttl");
            }
            Duration period = spec.heartbeatPeriod().orElse(part(ttl, 5));
            Timing timing = new Timing(ttl, spec.lockDelay(), spec.margin(), period, spec.minimumHold());
            timing.requireConsistent();
            return timing;
        }

        private static void requireNotNegative(String what, Duration value) {
            if (value.isNegative()) {
                throw new IllegalArgumentException(what + " is " + Durations.text(value) + "; the least is zero");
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
         * How long one heartbeat may take: longer after each miss, so that a slow back end is not mistaken for a dead one. While there is time for
         * two short tries, it is never more than half of what remains, so that a lost heartbeat leaves time for another.
         */
        Duration heartbeatTimeout(int misses, Duration remaining) {
            Duration shortest = Duration.ofNanos(Math.min(LONGEST_REQUEST, ttl.toNanos() / 8));
            Duration timeout = shortest.multipliedBy(1L << Math.min(misses, 3));
            while (timeout.compareTo(shortest) > 0 && timeout.compareTo(part(remaining, 2)) > 0) {
                timeout = part(timeout, 2);
            }
            return timeout;
        }

        /** How long one acquire or release may take. */
        Duration requestTimeout() {
            return Duration.ofNanos(Math.min(LONGEST_REQUEST, windowNanos(publishedTtl()) / 2));
        }

        /** How long the client waits at most before it asks a back end again that did not answer. */
        Duration longestPause() {
            return Duration.ofNanos(Math.min(LONGEST_PAUSE, period.toNanos()));
        }

        /** Whether a request that ended without an answer took so long that another one at once would only add to the server's load. */
        boolean isSlow(long nanos) {
            return nanos > requestTimeout().toNanos() / 2;
        }

        static Duration min(Duration one, Duration other) {
            return one.compareTo(other) < 0 ? one : other;
        }

        static Duration max(Duration one, Duration other) {
            return one.compareTo(other) > 0 ? one : other;
        }

        /** Without the decimals of {@link Duration#dividedBy(long)}: this is done for every request. */
        private static Duration part(Duration whole, int parts) {
            return Duration.ofNanos(whole.toNanos() / parts);
        }
    }
}
