package io.leasehold.recordstore;

import io.leasehold.LeaseRecord;
import io.leasehold.LossReason;
import io.leasehold.recordstore.RecordCache.Known;
import io.leasehold.recordstore.RecordStore.Life;
import io.leasehold.recordstore.RecordStore.Written;
import io.leasehold.spi.LeaseRules;
import io.leasehold.spi.LeaseRules.Moment;
import io.leasehold.spi.LeaseRules.Transition;
import io.leasehold.spi.WriteLeaseProvider.Heartbeat;
import io.leasehold.spi.WriteLeaseProvider.HeartbeatResult;
import io.leasehold.spi.WriteLeaseProvider.HeartbeatResult.Lost;
import io.leasehold.spi.WriteLeaseProvider.LeaseGuard;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** Extends a lease of this process (rules 4.4, 5.5, 6.1). */
final class HeartbeatCall extends CasLoop<HeartbeatResult> {

    private final Heartbeat beat;
    private final LeaseGuard guard;
    private final OwnSessions sessions;

    /** What the record is to name as its session; empty for none. */
    private final String slot;

    /** When the last confirmed heartbeat was sent, as of the start of this call. Another one may write the grant back after this call has read. */
    private final OptionalLong confirmedNanos;

    HeartbeatCall(Protocol protocol, Heartbeat beat, String slot, Duration timeout) {
        super(protocol, "heartbeat", beat.guard().key(), timeout);
        this.beat = beat;
        this.guard = beat.guard();
        this.sessions = protocol.sessions;
        this.slot = slot;
        this.confirmedNanos = attempts.confirmedNanos(guard.leaseId());
    }

    /** If its ttl has passed since the last confirmed heartbeat, the lease is lost without a request, even if nobody has taken the key yet. */
    Optional<HeartbeatResult> answerAtOnce() {
        HeartbeatResult best = judge(asGranted()).result();
        if (best instanceof HeartbeatResult.StillHeld) {
            return Optional.empty();
        }
        Optional<LeaseRecord> known = records.recall(key).map(Known::record);
        return Optional.of(best instanceof Lost lost ? new Lost(lost.reason(), known) : best);
    }

    /** The record as it would be if nobody but the holder had written it since the grant. */
    private LeaseRecord asGranted() {
        return new LeaseRecord.Builder(key)
                .term(guard.token().term())
                .grantedTerm(guard.token().term())
                .generation(guard.token().generation())
                .leaseId(guard.leaseId())
                .holder(guard.holder())
                .ttl(guard.ttl())
                .build();
    }

    @Override
    Optional<Known> remembered() {
        return records.recall(key).filter(known -> known.record().leaseId().equals(Optional.of(guard.leaseId())));
    }

    @Override
    Transition<HeartbeatResult> decide(Found found) throws InterruptedException {
        Transition<HeartbeatResult> transition = judge(found.record());
        if (transition.result() instanceof Lost lost && lost.reason() == LossReason.FAILED_OVER) {
            transition = grantToWriteBack(found.record()).map(this::judge).orElse(transition);
        }
        return new Transition<>(
                transition.next().map(next -> next.toBuilder().session(slot).build()), transition.result());
    }

    /**
     * The grant that the server has lost, if the grace period has kept its key free. It names no epoch, so the next token jumps. A key without a record
     * is created as for a {@link FirstGrant}, so that a raised lowest term fences the lease.
     */
    private Optional<LeaseRecord> grantToWriteBack(LeaseRecord found) throws InterruptedException {
        Optional<LeaseRecord> granted = attempts.recordOf(guard.leaseId())
                .filter(own -> found.revoked().isEmpty() || found.revoked().equals(own.revoked()));
        if (granted.isEmpty() || graceLeft(found, store.life(key), guard.ttl()).isZero()) {
            return Optional.empty();
        }
        return granted.map(own -> own.toBuilder()
                .term(Math.max(own.term(), lowestTerm()))
                .incarnation("")
                .queue(List.of())
                .build());
    }

    private Transition<HeartbeatResult> judge(LeaseRecord record) {
        Duration remaining = attempts.ownRemaining(guard.leaseId(), guard.ttl());
        Transition<HeartbeatResult> transition =
                LeaseRules.heartbeat(record, beat, new Moment(remaining, protocol.wallTime()));
        return new Transition<>(transition.next(), explained(transition.result()));
    }

    /** A grant that is missing was not deleted if another server has taken over since it was last confirmed. */
    private HeartbeatResult explained(HeartbeatResult result) {
        Life life = store.life(key);
        boolean isNewLife = !life.equals(Life.ENDLESS)
                && confirmedNanos.isPresent()
                && confirmedNanos.getAsLong() - life.seenNanos() < 0;
        return isNewLife && result instanceof Lost lost && lost.reason() == LossReason.MISSING
                ? new Lost(LossReason.FAILED_OVER, lost.observed())
                : result;
    }

    @Override
    Optional<RecordStore.Stored> fetch(String anyKey, Duration timeout) throws Exception {
        return store.readForHeartbeat(anyKey, timeout);
    }

    @Override
    Written send(Found before, LeaseRecord next, Duration timeout) throws Exception {
        return protocol.retries.resend(timeout, left -> super.send(before, next, left));
    }

    @Override
    boolean isOfHolder(LeaseRecord record) {
        return true;
    }

    @Override
    void applied(LeaseRecord before, LeaseRecord next, long sentNanos) {
        attempts.applied(guard.leaseId(), sentNanos);
        sessions.unnamed(guard.leaseId());
    }
}
