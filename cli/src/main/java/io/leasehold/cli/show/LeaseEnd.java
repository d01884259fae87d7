package io.leasehold.cli.show;

import io.leasehold.Durations;
import io.leasehold.HolderId;
import io.leasehold.LeaseRecord;
import io.leasehold.cli.show.LeaseMonitor.Kind;
import io.leasehold.cli.show.LeaseMonitor.Seen;
import io.leasehold.local.LocalProcesses;
import io.leasehold.spi.LeaseRules;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Tells from two reads of a key how the lease of the first has ended, and claims no more than they show.
 *
 * @param record what the second read has found, at {@code now} and {@code nanos}
 */
@NullMarked
record LeaseEnd(Seen before, LeaseRecord record, Instant now, long nanos) {

    /** A lease that is still there so shortly before its limit counts as stopped by it. */
    private static final Duration LAST_MOMENT = Duration.ofMillis(400);

    private static final String CRASH = "its process has ended without a release";

    private static final Verdict RELEASED_OR_EXPIRED =
            new Verdict(Kind.ENDED, "released or expired, between two looks");
    private static final Verdict RELEASED_OR_CRASHED =
            new Verdict(Kind.ENDED, "released or crashed, between two looks");

    record Verdict(Kind kind, String detail) {}

    /** The end of a lease whose record is gone. A client deletes that of a short-lived key after its release, and at once if it closes. */
    static Verdict ofDeletedRecord(Seen before, Instant now, long nanos) {
        LeaseRecord old = before.record();
        if (!LeaseRules.isShortLived(old)) {
            return new Verdict(Kind.DELETED, "its record was deleted");
        }
        LeaseEnd end = new LeaseEnd(before, old.toBuilder().free().build(), now, nanos);
        if (before.isHolderGone()) {
            return end.lapse(CRASH);
        }
        // a waiter may have taken the key from a dead holder, and finished too
        boolean mayHaveCrashed = !old.queue().isEmpty() && end.mayProcessHaveEnded();
        return end.atLimit()
                .or(end::lapseBeforeRelease)
                .orElse(mayHaveCrashed ? RELEASED_OR_CRASHED : new Verdict(Kind.RELEASED, ""));
    }

    /** Empty if the lease has no limit. */
    static Optional<Instant> lastLookAt(LeaseRecord record) {
        return limitOf(record).map(limit -> limit.minus(LAST_MOMENT));
    }

    private static Optional<Instant> limitOf(LeaseRecord record) {
        return Optional.ofNullable(record.attributes().get(LeaseMonitor.LIMIT))
                .filter(text -> record.namesLease() && !LeaseRules.isMinimumHold(record) && text.matches("[0-9]{1,9}s"))
                .map(text -> record.acquiredAt().plus(Durations.parse(text)));
    }

    private LeaseRecord old() {
        return before.record();
    }

    /** Empty if the lease goes on. Nobody works under a minimum hold, so its beginning and its end are no news either. */
    Optional<Verdict> verdict() {
        if (revocation().isPresent()) {
            return revocation();
        } else if (LeaseRules.isMinimumHold(old())) {
            return Optional.empty();
        } else if (record.leaseId().equals(old().leaseId())) {
            return ofSameLease();
        }
        boolean isFollowedByItsHold =
                LeaseRules.isMinimumHold(record) && record.holder().equals(old().holder());
        return atLimit().or(() -> isFollowedByItsHold ? lapseBeforeRelease() : Optional.of(ofEndedLease()));
    }

    Optional<Verdict> revocation() {
        return record.revoked()
                .filter(act -> Optional.of(act.leaseId()).equals(old().leaseId()))
                .map(act -> new Verdict(
                        LeaseRules.isMinimumHold(old()) ? Kind.RELEASED : Kind.REVOKED,
                        "by " + act.who() + ": " + act.why()
                                + record.reservedFor()
                                        .map(to -> "; handed over to " + to)
                                        .orElse("")));
    }

    private Optional<Verdict> ofSameLease() {
        long silent = nanos - before.heartbeat().seenNanos();
        if (record.term() > record.grantedTerm()) {
            return Optional.of(new Verdict(
                    Kind.FENCED, "term " + record.term() + " was published, and its term is " + old().term()));
        } else if (before.isHolderGone()) { // known before this read, so no release can have come in between
            return Optional.of(lapse(CRASH));
        }
        boolean isExpired = record.beat() == old().beat()
                && record.expiresAt().equals(old().expiresAt())
                && silent >= record.lasts().toNanos();
        return isExpired ? Optional.of(lapse(noHeartbeatUntil(nanos))) : Optional.empty();
    }

    /** Empty if the lease was gone before its limit. */
    private Optional<Verdict> atLimit() {
        String limit = "its limit of " + old().attributes().get(LeaseMonitor.LIMIT) + " (--at-most-for)";
        return limitOf(old())
                .filter(now::isAfter)
                .map(end -> before.readAt().isBefore(end.minus(LAST_MOMENT))
                        ? new Verdict(Kind.ENDED, "released, or stopped at " + limit + ", between two looks")
                        : new Verdict(Kind.EXPIRED, "it has ended at about " + limit));
    }

    /** A takeover needs a lease that was silent for its ttl, in which a holder sends five heartbeats. Only {@code file:} and the holder's own name need less. */
    private Verdict ofEndedLease() {
        if (record.generation() == old().generation() || record.lastReleased().equals(old().leaseId())) {
            String successor =
                    record.reservedFor().map(to -> "handed over to " + to).orElse("");
            return lapseBeforeRelease().orElse(new Verdict(Kind.RELEASED, successor));
        }
        if (record.generation() < old().generation() && record.grantedTerm() <= old().grantedTerm()) {
            return new Verdict(Kind.ENDED, "the store has gone back to an older record");
        }
        String next = "; taken over by " + record.holder().map(HolderId::text).orElse("somebody");
        if (before.isHolderGone()) {
            return lapse(CRASH + next);
        } else if (RecordView.isGone(old().process()) && isTakenByWaiter()) {
            return lapse("its process has crashed, or has handed over just before its end" + next);
        }
        long ttl = old().lasts().toNanos();
        long silentAtLeast = before.readNanos() - before.heartbeat().seenNanos();
        if (nanos - before.heartbeat().beforeNanos() >= ttl) {
            return silentAtLeast >= ttl / 2 ? lapse(noHeartbeatUntil(before.readNanos()) + next) : RELEASED_OR_EXPIRED;
        } else if (mayProcessHaveEnded()) {
            return RELEASED_OR_CRASHED;
        }
        return record.holder().equals(old().holder())
                ? new Verdict(Kind.ENDED, "released, or reclaimed under the same name, between two looks")
                : lapseBeforeRelease().orElse(new Verdict(Kind.RELEASED, ""));
    }

    private boolean mayProcessHaveEnded() {
        return !old().process().map(LocalProcesses::isRunning).orElse(true);
    }

    /** A holder also releases a lease that it has lost. Empty if the heartbeats show that the lease was valid until then. */
    private Optional<Verdict> lapseBeforeRelease() {
        Heartbeat last = before.heartbeat();
        // a release keeps the last heartbeat, unless it reserves the key or grants it
        boolean keepsHeartbeat = record.generation() == old().generation()
                && record.reservedFor().isEmpty();
        if (keepsHeartbeat && Heartbeat.isBetween(old(), record)) {
            last = last.next(old(), before.readNanos(), record, now, nanos);
        } else if (before.readNanos() - last.seenNanos() >= Heartbeat.validityNanos(old())) {
            return Optional.of(lapse(noHeartbeatUntil(before.readNanos())));
        }
        return last.mayHaveLapsedBy(old(), nanos) ? Optional.of(RELEASED_OR_EXPIRED) : Optional.empty();
    }

    /** A release grants the key to the first waiter, which works only after it has confirmed that. */
    private Verdict lapse(String detail) {
        return old().claim().isZero()
                ? new Verdict(Kind.EXPIRED, detail)
                : new Verdict(Kind.ENDED, "a waiter was not seen to take its turn: " + detail);
    }

    /** A release would itself have granted the key to the waiter, and such a grant keeps {@code lastReleased}. */
    private boolean isTakenByWaiter() {
        return record.generation() == old().generation() + 1
                && record.lastReleased().isEmpty()
                && record.leaseId().filter(id -> old().placeOf(id).isPresent()).isPresent();
    }

    private String noHeartbeatUntil(long endNanos) {
        Duration silence = Duration.ofNanos(endNanos - before.heartbeat().sentNanos());
        return "no heartbeat for " + Durations.text(silence.truncatedTo(ChronoUnit.SECONDS));
    }
}
