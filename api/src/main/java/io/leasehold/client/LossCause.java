package io.leasehold.client;

import io.leasehold.Durations;
import io.leasehold.HolderId;
import io.leasehold.LeaseException;
import io.leasehold.LeaseRecord;
import io.leasehold.client.ValidityClock.ValidityWindow;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Optional;

/** Explains the end of a lease with what the client knew at that moment. */
final class LossCause {

    private LossCause() {}

    static String of(HeldLease lease, LeasePhase.Ended end, ValidityClock clock) {
        Optional<LeaseRecord> seen = end.observed();
        return switch (end.reason()) {
            case EXPIRED -> ofExpiry(lease, end, clock);
            case REVOKED ->
                seen.flatMap(LeaseRecord::revoked)
                        .map(act -> act.who() + " revoked it: " + act.why())
                        .orElse("an operator revoked it")
                        .replaceAll("\\p{Cc}", " ");
            case TAKEN_OVER ->
                seen.flatMap(LeaseRecord::holder).map(HolderId::text).orElse("somebody else")
                        + " was granted the key; check for a revocation, and for long pauses of this machine or a restart of the store";
            case FENCED -> "a higher term was published; the database has another writer, or the store was restored";
            case MISSING -> "its record is gone; check whether the server lost or restored data";
            case FAILED_OVER ->
                "another server took over and does not know the grant; check why the former server failed, and its replication";
            case RESIGNED -> "";
        };
    }

    private static String ofExpiry(HeldLease lease, LeasePhase.Ended end, ValidityClock clock) {
        ValidityWindow window = end.lastWindow();
        long late = end.atNanos() - window.deadline();
        HeldLease.Span limit = lease.limit;
        if (limit != null && limit.left(end.atNanos() - Math.max(0, late)) <= 0) {
            return "it has reached its limit of " + Durations.text(limit.length())
                    + " (atMostFor); check what its work waits for";
        } else if (lease.isForgotten) {
            return "the application has dropped it without a release";
        } else if (clock.isBeforeCheckpoint(window.start())) {
            return "a checkpoint of this process was taken";
        }
        Duration jump = clock.wallClockJumpSince(window.start());
        Duration unconfirmed = Duration.ofNanos(end.atNanos() - window.start().nano());
        HeldLease.Miss miss = lease.lastMiss;
        boolean hasJumped = jump.toNanos() > window.threshold();
        boolean isMostlyOutage = hasJumped && miss != null && jump.compareTo(unconfirmed) < 0;
        if (late < 0 && !isMostlyOutage) {
            return hasJumped
                    ? "this machine was suspended for " + Durations.rounded(jump)
                            + ", or its clock has jumped by as much; check both"
                    : "the store reports that its ttl has passed";
        }
        String silence = "no heartbeat was confirmed for " + Durations.rounded(unconfirmed) + ", since "
                + clock.wallTime()
                        .minusNanos(clock.nanoTime() - window.start().nano())
                        .truncatedTo(ChronoUnit.SECONDS);
        // a timer notices the end at once, unless the process does not run
        if (late > window.length() / 50
                && (miss == null || late > lease.timing.period().toNanos())) {
            Duration pause = miss == null ? unconfirmed : Duration.ofNanos(end.atNanos() - miss.atNanos());
            return "this process was paused for up to " + Durations.rounded(pause)
                    + "; check its garbage collection and the load of the machine";
        }
        if (miss == null) {
            return silence;
        }
        return miss.why() instanceof LeaseException
                ? (AccessDenial.isCauseOf(miss.why()) ? "the store denied access: " : "the store did not answer: ")
                        + silence + "; the last error: " + miss.why().getMessage()
                : silence + "; the last error: " + miss.why();
    }
}
