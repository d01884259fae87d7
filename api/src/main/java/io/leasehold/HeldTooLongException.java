package io.leasehold;

import java.time.Duration;
import java.util.concurrent.TimeoutException;

/**
 * A lease has reached its {@link LeaseSpec#atMostFor}. Nothing throws this. It is the cause in the last {@link LeaseEvent.BeatMissed} of the lease,
 * just before {@link LeaseEvent.Lost}.
 */
public final class HeldTooLongException extends TimeoutException {

    private static final long serialVersionUID = 1L;

    /** For the client. */
    public HeldTooLongException(Fence fence, Duration limit) {
        super("the lease of '" + fence.key() + "' has reached its limit of " + Durations.text(limit));
    }
}
