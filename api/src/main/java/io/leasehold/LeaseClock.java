package io.leasehold;

import java.util.OptionalLong;

/**
 * The only source of time in this SDK. It has three readings, because each can be wrong in its own way: monotonic time
 * may stop while the machine is suspended, boot time counts suspends but is coarse, wall time may step.
 *
 * <p>All methods may be called from any thread, at any rate, and never block on I/O other than the kernel's own clock files.
 * Tests use a clock that is advanced by hand.
 */
public interface LeaseClock {

    /** The clocks of this machine: a shared instance that owns no thread. */
    static LeaseClock system() {
        return SystemLeaseClock.INSTANCE;
    }

    /** As {@link System#nanoTime()}: only differences have a meaning. May stop while the machine is suspended. */
    long nanoTime();

    /** As {@link System#currentTimeMillis()}: for people, and to notice that the machine was suspended. */
    long wallMillis();

    /**
     * Time since boot in nanoseconds, suspends included. A reading is never ahead of the truth and at most 10 ms behind
     * it. Empty where the platform does not report it.
     */
    OptionalLong bootNanos();

    /**
     * Makes a scheduler on this clock. The caller closes it.
     *
     * @param threadName the name of its one daemon thread, if it has one
     */
    LeaseScheduler newScheduler(String threadName);
}
