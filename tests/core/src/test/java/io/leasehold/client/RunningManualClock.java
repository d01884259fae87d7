package io.leasehold.client;

import io.leasehold.internal.RunningClock;
import io.leasehold.testing.ManualClock;

/** A clock that a client takes for the system's, although the test advances it. */
final class RunningManualClock extends ForwardingClock implements RunningClock {

    private final long aheadMicros;

    RunningManualClock(ManualClock behind, long aheadMicros) {
        super(behind);
        this.aheadMicros = aheadMicros;
    }

    @Override
    public long wallMicros() {
        return wallMillis() * 1_000 + aheadMicros;
    }
}
