package io.leasehold;

/** Why a lease ended. */
public enum LossReason {
    /**
     * No heartbeat was confirmed in time, or {@link LeaseSpec#atMostFor} is over; whether somebody else holds the key
     * now is not known.
     */
    EXPIRED,
    /** The record names a later grant. */
    TAKEN_OVER,
    /** The term moved on: this process was deposed as writer of its database and must adopt the new term first. */
    FENCED,
    /** An operator took the lease away. */
    REVOKED,
    /** The back end has no trace of this grant: its record was deleted or an older state was put back. */
    MISSING,
    /** Another server took over, or the server restarted, and it does not know this grant. Somebody else may hold the key. */
    FAILED_OVER,
    /** The holder gave it up: release, close or resign. */
    RESIGNED
}
