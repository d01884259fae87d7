package io.leasehold.internal;

import io.leasehold.LeaseClock;

/**
 * A clock that runs by itself, as the system's does. Any other clock may be a test's, which stands still and begins at the same time in each run. So
 * only on this one does a client wait unasked, or derive a token from the time.
 */
public interface RunningClock extends LeaseClock {

    /** As {@link #wallMillis}, in microseconds. */
    long wallMicros();
}
