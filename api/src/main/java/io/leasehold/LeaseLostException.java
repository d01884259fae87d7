package io.leasehold;

import java.time.Duration;

/**
 * The lease is not held any more, or not for as long as the caller requires. Stop writing now, because a successor may
 * be writing already. A lost lease never comes back: release it, and acquire the key again.
 */
public final class LeaseLostException extends LeaseException {

    private static final long serialVersionUID = 1L;

    private final transient Fence fence;
    private final LossReason reason;

    public LeaseLostException(Fence fence, LossReason reason) {
        super("the lease of '" + fence.key() + "' with token " + fence.token() + " ended: " + reason);
        this.fence = fence;
        this.reason = reason;
    }

    /** Names a lease that is still held, but for less time than its holder needs. */
    public LeaseLostException(Fence fence, Duration remaining, Duration required) {
        super("the lease of '" + fence.key() + "' with token " + fence.token() + " is held for another "
                + remaining.toMillis() + " ms; its holder needs " + required.toMillis() + " ms");
        this.fence = fence;
        this.reason = LossReason.EXPIRED;
    }

    /** The grant that ended. */
    public Fence fence() {
        return fence;
    }

    /** Why it ended. */
    public LossReason reason() {
        return reason;
    }
}
