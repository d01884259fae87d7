package io.leasehold.recordstore;

import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.internal.InGracePeriod;
import io.leasehold.recordstore.RecordCache.Known;
import io.leasehold.recordstore.RecordStore.Life;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.recordstore.RecordStore.Written;
import io.leasehold.spi.LeaseRules;
import io.leasehold.spi.LeaseRules.Transition;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest.Patience;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest.Reclaim;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest.Turn;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult;
import java.time.Duration;
import java.util.Optional;

/** Grants, takes over, repeats an answer, refuses or joins the queue (rules 2.1, 2.3, 3.1 to 3.4, 4.1 to 4.3, 5.4, 10.5, 10.6). */
final class AcquireCall extends CasLoop<AcquireResult> {

    /** After so many refused writes, an attempt waits without a place for now. Its writes would only get in the way of others. */
    private static final int MOST_JOINS = 6;

    /** Joining a busy record is a lottery. For so many missed turns, a caller gets as many tries again, so that bad luck does not last. */
    private static final int LONG_WAIT = 256;

    private static final int MOST_ROUNDS_OF_JOINS = 6;

    private AcquireRequest request;
    private boolean isUnknown;

    AcquireCall(Protocol protocol, AcquireRequest request, Duration timeout) {
        super(protocol, "acquire", request.key(), timeout);
        this.request = request;
    }

    /** From now on, the attempt has seen this record's generation. */
    void adopt(LeaseRecord record) {
        request = seeing(record);
    }

    private AcquireRequest seeing(LeaseRecord record) {
        return new AcquireRequest(
                key,
                request.leaseId(),
                record.generation(),
                request.holder(),
                request.ttl(),
                request.term(),
                request.reclaim(),
                request.attributes(),
                request.turn(),
                request.patience());
    }

    /** The grant that follows a record which is free for everybody. */
    LeaseRecord grantAfter(LeaseRecord free, Life life) {
        AcquireRequest current = seeing(free);
        LeaseRecord next = LeaseRules.acquire(free, current, moment(Duration.ZERO, free, life))
                .next()
                .orElseThrow();
        return protocol.inThisLife(free, signed(free, next), life);
    }

    /** A turn that the store has notified needs no request: nobody takes it before the time is over that the waiter counts. */
    Optional<AcquireResult> answerAtOnce() throws InterruptedException {
        if (request.turn() != Turn.AWAIT || store.showsUnconfirmedWrites(key)) {
            return Optional.empty();
        }
        Optional<Known> turn = records.recall(key).filter(known -> names(known.record()));
        return turn.isEmpty()
                ? Optional.empty()
                : Optional.of(decide(new Found(turn.get().record(), turn.get().version()))
                                .result())
                        .filter(AcquireResult.Granted.class::isInstance);
    }

    /**
     * Only if the key was free: a holder has sent heartbeats meanwhile, so a write would be refused. But an attempt that joins the queue for the first
     * time was refused a moment ago, and one that confirms its turn was notified of it. A minimum hold that seems to be over is read, to learn whether
     * the store knows its age.
     */
    @Override
    Optional<Known> remembered() {
        Optional<Known> known = recall();
        if (isUnknown && protocol.triesToCreate(key)) {
            return Optional.of(new Known(LeaseRecord.neverUsed(key), Version.ABSENT));
        }
        return known.filter(last -> LeaseRules.signOfLife(last.record()).isEmpty()
                || (request.turn() == Turn.JOIN && !hasMissedTurns() && !mayShorten(last.record()))
                || (request.turn().isLater() && names(last.record())));
    }

    Optional<Known> recall() {
        Optional<Known> known = records.recall(key);
        isUnknown = known.isEmpty() && request.seenGeneration() == 0;
        return known;
    }

    private boolean hasMissedTurns() {
        return request.patience().missedTurns() > 0 && !request.patience().equals(Patience.ENDLESS);
    }

    @Override
    Transition<AcquireResult> decide(Found found) throws InterruptedException {
        LeaseRecord record = found.record();
        if (isUnknown) {
            protocol.metUnknownKey(record.generation() == 0);
        }
        if (request.term() < lowestTerm()) {
            return new Transition<>(Optional.empty(), new AcquireResult.Fenced(request.term(), lowestTerm()));
        }
        protocol.requireHigherTermAfterRestore(record, request.term());
        Life life = store.life(key);
        Transition<AcquireResult> transition =
                LeaseRules.acquire(record, requestFor(record), moment(remaining(found), record, life));
        if (transition.next().filter(this::names).isPresent() && !isOfValidLease(record)) {
            Duration left = graceLeft(record, life, request.ttl());
            if (!left.isZero()) {
                throw InGracePeriod.refusal(record, left);
            }
        }
        AcquireResult result = transition.result();
        if (result instanceof AcquireResult.HeldByOther held) {
            attempts.notGranted(request.leaseId());
            LeaseRecord shown =
                    found.session().map(session -> session.shown(held.record())).orElse(held.record());
            result = new AcquireResult.HeldByOther(shown, held.retryAfter());
        }
        return new Transition<>(
                transition.next().map(next -> protocol.inThisLife(record, signed(record, next), life)), result);
    }

    /**
     * Whether the caller has the key already: it repeats its request, or begins the rest of its minimum hold. A turn that is yet to be confirmed does not
     * count, nor does a grant that was given up, because the former server may have passed the key on.
     */
    private boolean isOfValidLease(LeaseRecord record) {
        return names(record) ? attempts.issued(request.leaseId()) : beginsMinimumHold(record);
    }

    private boolean beginsMinimumHold(LeaseRecord record) {
        return request.attributes().containsKey(LeaseSpec.MINIMUM_HOLD)
                && record.leaseId()
                        .filter(id -> attempts.issued(id) || attempts.waited(id))
                        .isPresent();
    }

    private AcquireRequest requestFor(LeaseRecord record) {
        if (names(record) && store.showsUnconfirmedWrites(key)) {
            return request.withTurn(Turn.CONFIRM);
        }
        return request.turn() == Turn.JOIN && stopsJoining() ? request.withTurn(Turn.NONE) : request;
    }

    /** A call that tried until its time ran out would report an outage, although the store has answered every request. */
    private boolean stopsJoining() {
        return refusals() >= mostJoins() || (refusals() > 0 && hasUsedHalfItsTime());
    }

    private long mostJoins() {
        long rounds = hasMissedTurns() ? 1 + request.patience().missedTurns() / LONG_WAIT : 1;
        return MOST_JOINS * Math.min(MOST_ROUNDS_OF_JOINS, rounds);
    }

    private Duration remaining(Found found) {
        LeaseRecord record = found.record();
        if (names(record)) {
            return attempts.ownRemaining(request.leaseId(), record.ttl());
        }
        int inFront = record.placeOf(request.leaseId()).orElse(record.queue().size());
        boolean isShortened = mayShorten(record) && (found.lacksAge() || isFromFormerServer(record));
        // nobody holds the rest of a minimum hold, so no holder depends on this wall clock
        LeaseRecord judged = isShortened ? record.toBuilder().ttl(request.ttl()).build() : record;
        return expiry.remaining(judged, found.session(), inFront);
    }

    /** Whether this is a minimum hold that is over by the caller's wall clock, and the caller may take it after its own ttl. */
    private boolean mayShorten(LeaseRecord record) {
        return request.patience().waitsOutHolder()
                && LeaseRules.isMinimumHold(record)
                && record.expiresAt().isBefore(protocol.wallTime())
                && request.ttl().compareTo(record.ttl()) < 0;
    }

    /** The age of such a grant counts only from its first write on this server, as when a waiter has joined. */
    private boolean isFromFormerServer(LeaseRecord record) {
        String server = store.life(key).id();
        return !server.isEmpty() && !server.equals(record.incarnation());
    }

    /** Adds what proves that this process is gone and, to a new waiter, where it is notified of its turn. */
    private LeaseRecord signed(LeaseRecord before, LeaseRecord next) {
        LeaseRecord.Builder signed = next.toBuilder();
        if (names(next) && !LeaseRules.isMinimumHold(next)) { // that must outlast this process
            expiry.identity().ifPresent(signed::process);
        }
        if (joins(before, next)) {
            signed.queue(protocol.withLastWaiterSigned(next.queue()));
        }
        return signed.build();
    }

    private boolean joins(LeaseRecord before, LeaseRecord next) {
        return next.placeOf(request.leaseId()).isPresent()
                && before.placeOf(request.leaseId()).isEmpty();
    }

    /** A holder that takes its own lease again, for the rest of a minimum hold, need not warn its own session. */
    @Override
    boolean isOfHolder(LeaseRecord record) {
        return names(record)
                || (request.reclaim() == Reclaim.OWN_HOLDER
                        && record.holder().equals(Optional.of(request.holder()))
                        && !record.revoked()
                                .map(LeaseRecord.Revocation::leaseId)
                                .equals(record.leaseId())
                        && record.leaseId()
                                .filter(id -> attempts.issued(id) && !protocol.sessions.isMember(id))
                                .isPresent());
    }

    @Override
    Written send(Found before, LeaseRecord next, Duration timeout) throws Exception {
        long now = clock.nanoTime();
        if (names(before.record())) {
            return store.confirm(key, before.version(), next, timeout);
        }
        if (names(next)) {
            attempts.attempted(request.leaseId(), now, !next.queue().isEmpty());
        } else if (joins(before.record(), next)) {
            attempts.waits(request.leaseId(), now);
            if (isSameLease(before.record(), next)) {
                return store.join(key, before.version(), next, timeout);
            }
        }
        return super.send(before, next, timeout);
    }

    @Override
    void applied(LeaseRecord before, LeaseRecord next, long sentNanos) {
        if (names(next)) {
            attempts.applied(request.leaseId(), sentNanos);
        }
        if (names(next) && !names(before)) {
            before.leaseId().ifPresent(protocol::ended);
            if (!protocol.createsFirst
                    && !store.canGrantIfIdle(key)
                    && before.holder().isPresent()
                    && !before.holder().equals(next.holder())) {
                attempts.followsOther(request.leaseId());
            }
        }
    }

    private boolean names(LeaseRecord record) {
        return record.leaseId().equals(Optional.of(request.leaseId()));
    }
}
