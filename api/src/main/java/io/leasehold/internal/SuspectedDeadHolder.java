package io.leasehold.internal;

import io.leasehold.LeaseClock;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * A holder that is dead by the wall clocks, and for which a refused caller stays beyond its timeout. The wall clocks only decide whether the caller
 * stays. The takeover needs the usual proof.
 *
 * @param longestStay long enough for that proof
 */
public record SuspectedDeadHolder(LeaseRecord seen, Duration longestStay) {

    private static final Duration SLACK = Duration.ofSeconds(2);
    private static final Duration AFTER_GRACE_PERIOD = Duration.ofSeconds(10);

    /** Empty if a caller with this spec does not stay, because the holder seems to be alive or because the spec does not allow it. */
    public static Optional<SuspectedDeadHolder> of(LeaseRecord record, LeaseSpec spec, LeaseClock clock) {
        Instant now = Instant.ofEpochMilli(clock.wallMillis());
        boolean isTaken = record.namesLease() || record.reservedFor().isPresent();
        if (!isTaken || seemsAlive(record, now) || !Stay.of(spec).isForSilent(record, clock, now)) {
            return Optional.empty();
        }
        // the reservation for an operator's successor may follow the lease, or the server may restart once
        Duration proof = FailureDetector.isMinimumHold(record)
                ? spec.ttl().plus(spec.lockDelay())
                : record.ttl().multipliedBy(2);
        return Optional.of(new SuspectedDeadHolder(record, proof.plus(SLACK)));
    }

    /** A holder that the server may have forgotten. The stay leaves time for a slow answer after the grace period. */
    public static SuspectedDeadHolder during(InGracePeriod grace) {
        return new SuspectedDeadHolder(grace.found(), grace.left().plus(AFTER_GRACE_PERIOD));
    }

    /** An end that is too far ahead only shows that the clocks disagree, so it is no sign of life. */
    private static boolean seemsAlive(LeaseRecord record, Instant now) {
        return !FailureDetector.isOverdue(record, now)
                && record.expiresAt()
                        .isBefore(now.plus(record.ttl().multipliedBy(2)).plus(SLACK));
    }

    /** Whether there has been a heartbeat or a grant since. */
    public boolean isDisprovedBy(LeaseRecord now) {
        return FailureDetector.showsLife(seen, now);
    }
}
