package io.leasehold.fencing;

import io.leasehold.Fence;
import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.StaleTokenException;
import io.leasehold.internal.Internal;
import java.util.Optional;

/**
 * A fence as a gate stores it in a single document or item. It is for the authors of gates.
 *
 * <p>The text is {@code KEY:TOKEN:LEASE-ID}, so the older claims of the same key are those between {@link #from} and {@link #below}. A holder may replace
 * these, and writes only where it finds its own {@link #text}.
 *
 * @hidden
 */
@Internal
public record Claim(Fence fence) {

    /** The field or attribute that has the text. */
    public static final String FIELD = "leaseholdFence";

    /** {@return the error for an update that names the field} It could write an older claim back. */
    public static IllegalArgumentException changeRefused() {
        return new IllegalArgumentException("an update must not change " + FIELD + "; start from what claim returns");
    }

    /** {@return what is stored} */
    public String text() {
        return below() + ":" + fence.leaseId();
    }

    /** {@return a text that sorts before all claims of this key} */
    public String from() {
        return fence.text().split(":", 3)[2] + ":";
    }

    /** {@return a text that sorts after the claims with a lower token, and before all others} */
    public String below() {
        return from() + fence.token().text();
    }

    /**
     * Judges what a refused claim or insert has found.
     *
     * @throws StaleTokenException if a newer holder has claimed it
     * @throws IllegalArgumentException if the claim is of another key
     * @throws InvalidLeaseRecordException if the text is no claim
     */
    public void requireNotOvertaken(String stored) {
        Fence found;
        try {
            found = Fence.parse(stored.replaceFirst("^([^:]*):(.*)", "$2:$1"));
        } catch (IllegalArgumentException e) {
            throw new InvalidLeaseRecordException(fence.key(), FIELD, stored, "KEY:TOKEN:LEASE-ID");
        }
        if (!found.key().equals(fence.key())) {
            throw new IllegalArgumentException("these data were claimed under the key '" + found.key()
                    + "', but the fence is of '" + fence.key() + "'; all their writers must lease the same key");
        }
        GateCheck.require(fence, found);
    }

    /**
     * Judges what a refused write has found. If this returns, only the caller's own condition has failed. It throws as {@link #requireNotOvertaken} does.
     *
     * @throws LeaseUnavailableException if this holder has not claimed the data, or they were deleted or replaced since
     */
    public void requireOwn(Optional<String> stored) {
        stored.ifPresent(this::requireNotOvertaken);
        if (!stored.equals(Optional.of(text()))) {
            throw new LeaseUnavailableException("nothing was written, because these data are missing or not claimed by "
                    + fence + "; claim them and start from what that returns, or insert them");
        }
    }
}
