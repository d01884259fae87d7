package io.leasehold;

/**
 * A gate refused a write: it has seen a later grant of the key, or another grant of the same token, or it may have
 * pruned one. The write was not applied. Do not retry it with the same lease, because this process is not the writer
 * any more.
 */
public final class StaleTokenException extends LeaseException {

    private static final long serialVersionUID = 1L;

    private final transient Fence refused;
    private final transient Fence highest;

    public StaleTokenException(Fence refused, Fence highest) {
        this(
                "the gate of '%s' refuses token %s of lease %s: it has seen token %s of lease %s"
                        .formatted(
                                refused.key(), refused.token(), refused.leaseId(), highest.token(), highest.leaseId()),
                refused,
                highest);
    }

    private StaleTokenException(String message, Fence refused, Fence highest) {
        super(message);
        this.refused = refused;
        this.highest = highest;
    }

    /** The refusal of a gate that has no entry for the key, and has pruned entries with tokens up to {@code floor}. */
    public static StaleTokenException belowFloor(Fence refused, FencingToken floor) {
        return new StaleTokenException(
                "the gate of '%s' refuses token %s of lease %s: it has no entry for the key, and has pruned tokens up to %s"
                        .formatted(refused.key(), refused.token(), refused.leaseId(), floor),
                refused,
                new Fence(refused.key(), floor, new LeaseId(0, 0)));
    }

    /** What the writer presented. */
    public Fence refused() {
        return refused;
    }

    /** The greatest fence the gate has seen. For a pruned key, it has the token of the floor and a lease id of zeros. */
    public Fence highest() {
        return highest;
    }
}
