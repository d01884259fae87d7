package io.leasehold.internal;

import io.leasehold.LeaseClock;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Decides for what a refused call stays beyond its wait: for a holder that seems to be dead, for a minimum hold that should have ended, or for a grace
 * period. Each spec has one. The client asks it for blocking and asynchronous calls alike, and so do the recipes.
 */
@NullMarked
public record Stay(Reach reach, FinishedHold finishedHold) {

    public static final Stay DEFAULT = new Stay(Reach.BRIEF, FinishedHold.LEFT_ALONE);

    /** The longest ttl of a holder, with its lock delay, that a caller waits out although its spec does not ask for that. */
    private static final Duration LONGEST_UNASKED = Duration.ofMinutes(1);

    /** Each includes the ones before it. */
    public enum Reach {
        /** The caller has a deadline of its own, as a recipe has. */
        NONE,
        /** A dead holder with a short ttl, unless the caller has a minimum hold or the clock of a test. */
        BRIEF,
        /** Any dead holder, and any minimum hold that should have ended. */
        DEAD_HOLDER,
        /** Also a grace period. That would block all calls of a service at once, so only jobs ask for it. */
        GRACE_PERIOD
    }

    /** What a caller does about a minimum hold that should have ended, where the store cannot tell that. */
    public enum FinishedHold {
        /** It has no hold of its own, and one with a fast clock would cut that of others short. */
        LEFT_ALONE,
        /** It takes the key after one ttl of watching, if its wait is that long. */
        TAKEN,
        /** It also stays for that ttl. */
        AWAITED
    }

    public static Stay of(LeaseSpec spec) {
        return LeaseSpec.Copies.stayOf(spec);
    }

    public Stay atLeast(Reach least) {
        return reaches(least) ? this : new Stay(least, finishedHold);
    }

    public Stay withMinimumHold(Duration hold) {
        return new Stay(reach, Duration.ZERO.equals(hold) ? FinishedHold.LEFT_ALONE : FinishedHold.AWAITED);
    }

    /** For a call that ends with its wait. */
    public Stay never() {
        return new Stay(Reach.NONE, takesFinishedHold() ? FinishedHold.TAKEN : finishedHold);
    }

    public boolean reaches(Reach least) {
        return reach.compareTo(least) >= 0;
    }

    public boolean takesFinishedHold() {
        return finishedHold != FinishedHold.LEFT_ALONE;
    }

    public boolean awaitsFinishedHold() {
        return finishedHold == FinishedHold.AWAITED;
    }

    /** {@return the grace period that has caused this error, if the call stays until its end} */
    public Optional<InGracePeriod> forGracePeriod(@Nullable Throwable error) {
        return reaches(Reach.GRACE_PERIOD) ? InGracePeriod.causeOf(error) : Optional.empty();
    }

    /** Whether the call stays for the holder of this record, who shows no sign of life. */
    boolean isForSilent(LeaseRecord record, LeaseClock clock, Instant now) {
        if (reaches(Reach.DEAD_HOLDER)) {
            return true;
        } else if (FailureDetector.isMinimumHold(record)) {
            return awaitsFinishedHold() && FailureDetector.isOverdue(record, now);
        }
        return reach == Reach.BRIEF
                && !takesFinishedHold()
                && clock instanceof RunningClock
                && record.ttl().compareTo(LONGEST_UNASKED) <= 0;
    }
}
