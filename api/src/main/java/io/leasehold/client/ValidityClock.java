package io.leasehold.client;

import io.leasehold.LeaseClock;
import io.leasehold.spi.Deadline;
import java.time.Duration;
import java.time.Instant;
import java.util.OptionalLong;

/**
 * Tells whether a holder may still believe in its lease (rules 5.1, 5.3, 11.1, 11.3).
 *
 * <p>{@link Timing} computes how long a confirmed request counts. The {@link ValidityWindow} begins before that request was sent. The clock
 * says how much of the window is left, also after the machine was suspended: monotonic time and wall time advance together unless the machine
 * was suspended or somebody set the wall clock. Only when they have drifted apart does the clock read boot time to decide. A step forward
 * counts as time that has passed even if boot time does not show it, because a hypervisor may have stopped the machine for that long.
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

    LeaseClock source() {
        return clock;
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
    record ValidityWindow(Start start, long length, long threshold) implements LeasePhase {

        static ValidityWindow of(Start start, Timing timing, Duration grantedTtl) {
            return new ValidityWindow(start, timing.windowNanos(grantedTtl), timing.suspendThresholdNanos(grantedTtl));
        }

        long deadline() {
            return start.nano() + length;
        }
    }

    Deadline deadlineAfter(Duration maxWait) {
        return Deadline.ofWait(maxWait, clock);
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

    /** By how much the wall clock has parted from the monotonic one. */
    Duration wallClockJumpSince(Start start) {
        return Duration.ofNanos(
                Math.abs(wallNanos() - clock.nanoTime() - start.anchor().wallMinusNano()));
    }

    /** Whether a checkpoint was taken since, so that other processes may remember the same moment. */
    boolean isBeforeCheckpoint(Start start) {
        return start.life() != life;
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
            return drift > 0 ? Math.max(0, left - drift) : 0; // a step back may hide a suspend of any length
        }
        long suspended = Math.max(
                0, now.bootMinusNano().getAsLong() - then.bootMinusNano().getAsLong());
        return Math.max(0, left - Math.max(suspended, drift) - BOOT_RESOLUTION);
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
}
