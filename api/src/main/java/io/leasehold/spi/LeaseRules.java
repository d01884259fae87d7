package io.leasehold.spi;

import io.leasehold.Durations;
import io.leasehold.FencingToken;
import io.leasehold.HolderId;
import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseId;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.LossReason;
import io.leasehold.internal.FailureDetector;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult;
import io.leasehold.spi.WriteLeaseProvider.Heartbeat;
import io.leasehold.spi.WriteLeaseProvider.HeartbeatResult;
import io.leasehold.spi.WriteLeaseProvider.LeaseGuard;
import io.leasehold.spi.WriteLeaseProvider.ReleaseRequest;
import io.leasehold.spi.WriteLeaseProvider.ReleaseResult;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The one state machine of a key, as pure functions: no clock, no I/O, no state. The {@link Transition#next()} must be stored in the same
 * atomic step in which the record was read.
 *
 * <p>Waiters stand in a queue inside the record. The write that releases the key also grants it to the first of them. Such a grant is a
 * claim: it lasts for a quarter of the ttl until the waiter confirms it with a heartbeat, because the waiter may be gone. These
 * statements are always true:
 *
 * <ul>
 *   <li>If the key is free and not reserved, the queue is empty.
 *   <li>A higher term empties the queue.
 *   <li>The holder is not in the queue, and no lease id is in it twice. Those who stay keep their order.
 *   <li>A lease id gets at most one token, and none after its release was answered.
 * </ul>
 */
public final class LeaseRules {

    private static final Duration SHORTEST_CLAIM = Duration.ofSeconds(1);

    private LeaseRules() {}

    /**
     * What a decision depends on besides record and request.
     *
     * @param remaining how long the grant, or the reservation, still lasts as far as the provider can prove; zero means expired
     * @param now a wall clock, only for what people read
     * @param generationFloor the least generation of a new grant: 1, or more where a failover epoch is folded in
     */
    public record Moment(Duration remaining, Instant now, long generationFloor) {
        /** A moment with the floor 1. */
        public Moment(Duration remaining, Instant now) {
            this(remaining, now, 1);
        }

        /**
         * A moment for what does not depend on the remaining time: a release or a revocation.
         *
         * @return with the floor 1
         */
        public static Moment at(Instant now) {
            return new Moment(Duration.ZERO, now);
        }

        /** The same moment, with a floor that is at least as high. */
        public Moment withFloor(long generation) {
            return new Moment(remaining, now, Math.max(generationFloor, generation));
        }

        private boolean live() {
            return !remaining.isZero() && !remaining.isNegative();
        }
    }

    /**
     * What a request does.
     *
     * @param next the record to store; empty if the record stays as it is
     */
    public record Transition<R>(Optional<LeaseRecord> next, R result) {
        static <R> Transition<R> to(LeaseRecord next, R result) {
            return new Transition<>(Optional.of(QueueRules.withShortQueue(next)), result);
        }

        static <R> Transition<R> none(R result) {
            return new Transition<>(Optional.empty(), result);
        }
    }

    /**
     * Decides an attempt to acquire. The first of these cases applies:
     *
     * <ul>
     *   <li>A term below the record's is fenced.
     *   <li>A repetition of the attempt that holds the key gets the same token again.
     *   <li>An attempt that was given up is spent, so that a delayed request cannot take the key.
     *   <li>A live lease or a reservation of somebody else refuses the attempt, whatever the holder's name, unless the
     *       request may reclaim it. A higher term is published nevertheless.
     *   <li>An attempt that has seen another generation than the record's, and has no place in the queue, is spent.
     *   <li>Any other attempt is granted, with a token above all earlier ones.
     * </ul>
     *
     * @param record the stored record; generation 0 if there is none
     * @param moment for how long the record's grant still lasts
     * @throws InvalidLeaseRecordException if the generation is at its maximum
     */
    public static Transition<AcquireResult> acquire(LeaseRecord record, AcquireRequest request, Moment moment) {
        if (request.term() < record.term()) {
            return Transition.none(new AcquireResult.Fenced(request.term(), record.term()));
        }
        if (names(record.leaseId(), request.leaseId())) {
            return ownGrant(record, request, moment);
        }
        boolean waits = record.placeOf(request.leaseId()).isPresent();
        boolean givenUp = names(record.lastReleased(), request.leaseId());
        if (givenUp || (request.turn().isLater() && !waits)) {
            return Transition.none(new AcquireResult.Spent(record));
        }
        // a place in the queue shows that the attempt was not given up, however many grants have passed
        boolean current = waits || request.seenGeneration() == record.generation();
        if (moment.live() && !opensTo(record, request)) {
            return refuse(record, request, moment, current);
        }
        if (!current) {
            return Transition.none(new AcquireResult.Spent(record));
        }
        // an operator took the lease away for the benefit of somebody else
        boolean isPromised = !moment.live() && record.namesLease() && isReservedForOther(record, request);
        return isPromised ? keepPromise(record, request, moment) : grant(record, request, moment);
    }

    private static boolean isReservedForOther(LeaseRecord record, AcquireRequest request) {
        return record.reservedFor()
                .filter(successor -> !successor.equals(request.holder()))
                .isPresent();
    }

    /** The revoked lease is over, and somebody else came before the successor: from now on, the key is reserved for one ttl. */
    private static Transition<AcquireResult> keepPromise(LeaseRecord record, AcquireRequest request, Moment moment) {
        LeaseRecord refused = refuse(record, request, moment, true).next().orElse(record);
        LeaseRecord.Builder next =
                refused.toBuilder().lastReleased(record.leaseId().orElseThrow());
        free(next);
        reserve(refused, next, record.reservedFor().orElseThrow(), moment);
        LeaseRecord reserved = next.build();
        return Transition.to(reserved, new AcquireResult.HeldByOther(reserved, record.ttl()));
    }

    /** The same answer again, or the turn of a waiter that a release has granted the key to. */
    private static Transition<AcquireResult> ownGrant(LeaseRecord record, AcquireRequest request, Moment moment) {
        if (!moment.live() || isRevoked(record)) {
            return Transition.none(new AcquireResult.Spent(record));
        }
        if (request.turn() != AcquireRequest.Turn.CONFIRM) {
            return Transition.none(new AcquireResult.Granted(guard(record), record.lasts()));
        }
        LeaseRecord confirmed = extended(record, moment);
        return Transition.to(confirmed, new AcquireResult.Granted(guard(confirmed)));
    }

    private static boolean opensTo(LeaseRecord record, AcquireRequest request) {
        if (!record.namesLease()) {
            return !isReservedForOther(record, request);
        }
        return request.reclaim() == AcquireRequest.Reclaim.OWN_HOLDER
                && !isRevoked(record) // a new grant would erase the operator's order
                && record.holder().filter(request.holder()::equals).isPresent();
    }

    /** Publishes a higher term, and puts an attempt that waits at the end of the queue. */
    private static Transition<AcquireResult> refuse(
            LeaseRecord record, AcquireRequest request, Moment moment, boolean current) {
        LeaseRecord next = current && request.term() > record.term() ? withTerm(record, request.term()) : record;
        if (request.turn() == AcquireRequest.Turn.JOIN && next.term() == request.term()) {
            next = QueueRules.withWaiter(next, request, moment.remaining());
        }
        AcquireResult held = new AcquireResult.HeldByOther(next, moment.remaining());
        return next.equals(record) ? Transition.none(held) : Transition.to(next, held);
    }

    /** Who waits under a lower term waits in vain. */
    private static LeaseRecord withTerm(LeaseRecord record, long term) {
        return record.toBuilder().term(term).queue(List.of()).mailbox("").build();
    }

    /**
     * Shows a waiter that has joined beside the record. A waiter may join beside a record that has other waiters: then no release frees the key,
     * even if the holder does not know of the new waiter. It stays there until a writer that has seen it takes it over into the queue.
     *
     * @param record as it was written last, perhaps by somebody who did not know of the waiter
     * @param joined a record with the waiter in its queue, and the term under which it waits
     * @return the record with the waiter at the end of its queue; the same record if the term was raised since
     */
    public static LeaseRecord withJoined(LeaseRecord record, LeaseRecord joined) {
        List<LeaseRecord.Waiter> queue = new ArrayList<>(record.queue());
        for (LeaseRecord.Waiter waiter : joined.queue()) {
            boolean cameTwice = names(record.leaseId(), waiter.leaseId())
                    || record.placeOf(waiter.leaseId()).isPresent();
            boolean hasLeft =
                    names(record.lastReleased(), waiter.leaseId()); // without knowing that its request was applied
            if (joined.term() == record.term() && !cameTwice && !hasLeft) {
                queue.add(waiter);
            }
        }
        return queue.size() == record.queue().size()
                ? record
                : record.toBuilder().queue(queue).build();
    }

    private static Transition<AcquireResult> grant(LeaseRecord record, AcquireRequest request, Moment moment) {
        if (record.generation() == Long.MAX_VALUE) {
            throw new InvalidLeaseRecordException(
                    record.key(),
                    "generation",
                    Long.toString(Long.MAX_VALUE),
                    "a number that one more grant can follow");
        }
        LeaseRecord granted = keepingLastRevocation(record, record.toBuilder())
                .term(request.term())
                .grantedTerm(request.term())
                .generation(nextGeneration(record, moment))
                .leaseId(request.leaseId())
                .holder(request.holder())
                .ttl(request.ttl())
                .beat(0)
                .acquiredAt(moment.now())
                .expiresAt(moment.now().plus(request.ttl()))
                .withoutLastReleased() // an attempt from before has seen an older generation
                .unreserved()
                .withoutProcess()
                .attributes(request.attributes())
                .queue(QueueRules.behind(record, request, !moment.live()))
                .claim(Duration.ZERO)
                .mailbox("")
                .session("")
                .build();
        return Transition.to(granted, new AcquireResult.Granted(guard(granted)));
    }

    private static long nextGeneration(LeaseRecord record, Moment moment) {
        return Math.max(record.generation() + 1, moment.generationFloor());
    }

    /**
     * Decides a heartbeat. It extends a live lease, and keeps its token, lease id and ttl. It is fenced if the term has
     * grown since the grant. It never revives a lease that has expired or was taken away.
     *
     * @param beat the lease to extend
     * @param moment for how long the record's grant still lasts; zero if it has expired by the provider's own clock
     */
    public static Transition<HeartbeatResult> heartbeat(LeaseRecord record, Heartbeat beat, Moment moment) {
        LeaseGuard guard = beat.guard();
        long highestTerm = Math.max(record.term(), beat.currentTerm());
        if (highestTerm > guard.token().term()) {
            return Transition.none(new HeartbeatResult.Fenced(guard.token().term(), highestTerm));
        }
        Optional<LossReason> loss = loss(record, guard, moment);
        if (loss.isPresent()) {
            Optional<LeaseRecord> observed = record.generation() == 0 ? Optional.empty() : Optional.of(record);
            return Transition.none(new HeartbeatResult.Lost(loss.get(), observed));
        }
        LeaseRecord extended = extended(record, moment);
        return Transition.to(extended, new HeartbeatResult.StillHeld(guard(extended)));
    }

    /** The first heartbeat ends a claim: from then on the grant lasts for its ttl. */
    private static LeaseRecord extended(LeaseRecord record, Moment moment) {
        return record.toBuilder()
                .beat(record.beat() + 1)
                .expiresAt(moment.now().plus(record.ttl()))
                .claim(Duration.ZERO)
                .mailbox("")
                .build();
    }

    private static Optional<LossReason> loss(LeaseRecord record, LeaseGuard guard, Moment moment) {
        LeaseId own = guard.leaseId();
        if (record.revoked().filter(act -> act.leaseId().equals(own)).isPresent()) {
            return Optional.of(LossReason.REVOKED);
        }
        if (names(record.leaseId(), own)) {
            return moment.live() ? Optional.empty() : Optional.of(LossReason.EXPIRED);
        }
        if (record.generation() > guard.token().generation()) {
            return Optional.of(LossReason.TAKEN_OVER);
        }
        boolean released = names(record.lastReleased(), own);
        return Optional.of(released ? LossReason.RESIGNED : LossReason.MISSING);
    }

    /**
     * Decides a release. It frees the key only for the lease id that holds it, keeps term and generation, and may be
     * repeated. If somebody waits in the queue, the same write grants the key to the first. A lease id that does not
     * hold the key loses its place in the queue. It is remembered as given up, so that a delayed acquire with it is
     * refused and the stored version changes.
     *
     * @param record the stored record; generation 0 if there is none
     * @param moment for the grant to the next waiter; its {@link Moment#remaining()} does not matter
     */
    public static Transition<ReleaseResult> release(LeaseRecord record, ReleaseRequest request, Moment moment) {
        if (names(record.lastReleased(), request.leaseId())) {
            return Transition.none(new ReleaseResult.Released());
        }
        LeaseRecord.Builder next = record.toBuilder().lastReleased(request.leaseId());
        if (!names(record.leaseId(), request.leaseId())) {
            Optional<LeaseRecord> observed = record.generation() == 0 ? Optional.empty() : Optional.of(record);
            next.queue(without(request.leaseId(), record.queue())).mailbox("");
            if (record.generation() == 0) {
                next.expiresAt(moment.now()); // otherwise the record would look as if it could be forgotten at once
            }
            return Transition.to(next.build(), new ReleaseResult.NotHeld(observed));
        }
        free(next);
        Optional<HolderId> successor = record.reservedFor().or(request::successor); // an operator may have named one
        if (successor.isPresent()) {
            reserve(record, next, successor.get(), moment);
        } else if (!record.queue().isEmpty()) {
            grantToFirst(record, keepingLastRevocation(record, next), moment);
        }
        LeaseRecord released = next.build();
        return Transition.to(released, new ReleaseResult.Released(released.namesLease()));
    }

    private static List<LeaseRecord.Waiter> without(LeaseId gone, List<LeaseRecord.Waiter> queue) {
        return queue.stream().filter(waiter -> !waiter.leaseId().equals(gone)).toList();
    }

    /** A revocation outlasts one grant. Otherwise a standby would erase who and why before anybody has read them. */
    private static LeaseRecord.Builder keepingLastRevocation(LeaseRecord record, LeaseRecord.Builder granted) {
        boolean isOfLastLease = record.revoked()
                .map(LeaseRecord.Revocation::leaseId)
                .equals(record.leaseId().or(record::lastReleased));
        return isOfLastLease ? granted : granted.unrevoked();
    }

    private static void free(LeaseRecord.Builder next) {
        next.free()
                .unreserved()
                .withoutProcess()
                .claim(Duration.ZERO)
                .mailbox("")
                .session("");
    }

    private static void reserve(LeaseRecord record, LeaseRecord.Builder freed, HolderId successor, Moment moment) {
        freed.reservedFor(successor).expiresAt(moment.now().plus(record.ttl()));
        record.queue().stream()
                .filter(waiter -> waiter.holder().equals(successor))
                .findFirst()
                .ifPresent(waiter -> freed.mailbox(waiter.mailbox()));
    }

    private static void grantToFirst(LeaseRecord record, LeaseRecord.Builder freed, Moment moment) {
        if (record.generation() == Long.MAX_VALUE) {
            freed.queue(List.of()); // no token is left: whoever asks is told so
            return;
        }
        LeaseRecord.Waiter first = record.queue().get(0);
        Duration claim = claimOf(first.ttl());
        freed.grantedTerm(record.term())
                .generation(nextGeneration(record, moment))
                .leaseId(first.leaseId())
                .holder(first.holder())
                .ttl(first.ttl())
                .beat(0)
                .acquiredAt(moment.now())
                .expiresAt(moment.now().plus(claim))
                .attributes(first.attributes())
                .queue(record.queue().subList(1, record.queue().size()))
                .claim(claim)
                .mailbox(first.mailbox());
        first.process().ifPresent(freed::process);
    }

    /**
     * How long a grant lasts that a release has made, until its first heartbeat. It is short, because the waiter may be gone.
     *
     * @return a quarter of the ttl, at least 1 s, and at most the ttl
     */
    public static Duration claimOf(Duration ttl) {
        Duration quarter = ttl.dividedBy(4);
        return Durations.min(ttl, Durations.max(SHORTEST_CLAIM, quarter));
    }

    /**
     * An operator's revocation. Does nothing to a key that nobody holds. If others need not wait, it frees the key as a release does.
     * They never need to wait for the rest of a minimum hold, under which nobody works.
     *
     * <p>If the operator names a successor, the key is reserved for it as soon as it is free: when the holder releases it, or when the first
     * other contender finds that the ttl has passed. The reservation lasts for one ttl, as that of a release.
     *
     * @param order who, why, for whom, and whether others must wait for the ttl
     * @param moment when, for the audit and for the grant to the next waiter; its {@link Moment#remaining()} does not matter
     * @return the next record; the answer is the record after the call
     */
    public static Transition<LeaseRecord> revoke(LeaseRecord record, LeaseAdmin.RevokeOrder order, Moment moment) {
        if (record.leaseId().isEmpty()) {
            return Transition.none(record);
        }
        LeaseId held = record.leaseId().get();
        LeaseRecord.Builder next =
                record.toBuilder().revoked(new LeaseRecord.Revocation(held, order.who(), order.why(), moment.now()));
        next.unreserved(); // a repeated order may name another successor, or none
        order.successor().ifPresent(next::reservedFor);
        if (order.urgency() == LeaseAdmin.Urgency.NOW || isMinimumHold(record)) {
            free(next.lastReleased(held));
            if (order.successor().isPresent()) {
                reserve(record, next, order.successor().get(), moment);
            } else if (!record.queue().isEmpty()) {
                grantToFirst(record, next, moment); // keeps the revocation, so that the former holder is told of it
            }
        }
        LeaseRecord revoked = next.build();
        return Transition.to(revoked, revoked);
    }

    /**
     * Raises the published term, which never goes down. A holder with a lower term is fenced at its next heartbeat.
     *
     * @param record the stored record; generation 0 if there is none
     * @param term at least 1; at or below the record's it changes nothing
     * @return the next record; the answer is the record after the call
     * @throws IllegalArgumentException if the term is below 1
     */
    public static Transition<LeaseRecord> publishTerm(LeaseRecord record, long term) {
        if (term < 1) {
            throw new IllegalArgumentException("term is " + term + "; the minimum is 1");
        }
        if (term <= record.term()) {
            return Transition.none(record);
        }
        LeaseRecord published = withTerm(record, term);
        return Transition.to(published, published);
    }

    /**
     * What a contender must see unchanged until a lease, a reservation or a session is over. Only the holder's own writes change it, and a new grant.
     *
     * @return a short text; empty if the key is free for everybody
     */
    public static Optional<String> signOfLife(LeaseRecord record) {
        if (record.namesLease()) {
            return record.leaseId().map(id -> "lease " + id + " beat " + record.beat());
        }
        if (record.key().startsWith(LeaseAdmin.SESSIONS) && record.holder().isEmpty()) {
            return Optional.of("session beat " + record.generation());
        }
        return record.reservedFor().map(successor -> "after " + record.generation() + " for " + successor);
    }

    /**
     * How many grants a waiter must have seen go to others until it gets the next place. That is about how many wait without one.
     *
     * @return 0 if the queue has room for newcomers
     */
    public static long missedTurnsForPlace(LeaseRecord record) {
        return QueueRules.missedTurnsForPlace(record);
    }

    /** Whether the record only keeps the key taken for the rest of a minimum hold. Its holder has released it. */
    public static boolean isMinimumHold(LeaseRecord record) {
        return FailureDetector.isMinimumHold(record);
    }

    /** Whether the last grant of the key has said that it is {@linkplain LeaseSpec#shortLived short-lived}. */
    public static boolean isShortLived(LeaseRecord record) {
        return record.attributes().containsKey(LeaseSpec.SHORT_LIVED);
    }

    /**
     * Whether a write only comes from a bystander, such as a waiter that joins or leaves. A store that tells ages then lets the age go on, so that
     * nobody but the holder can put off an expiry.
     */
    public static boolean keepsAge(LeaseRecord before, LeaseRecord after) {
        Optional<String> sign = signOfLife(before);
        return sign.isPresent() && sign.equals(signOfLife(after));
    }

    /** As {@link #mayForget(LeaseRecord, long)}, in a store whose lowest term is 1. */
    public static boolean mayForget(LeaseRecord record) {
        return mayForget(record, 1);
    }

    /**
     * Whether the record of a key may be deleted when nobody holds the key. A term above the lowest one is never forgotten: else a client with a
     * lower term could hold the key again. Nor is a very high generation, because all new keys would begin above it.
     *
     * @param lowestTerm what the store demands of a key without a record
     * @return true if its generation is all that has to be remembered
     */
    public static boolean mayForget(LeaseRecord record, long lowestTerm) {
        return record.term() <= lowestTerm && record.queue().isEmpty() && record.generation() < Long.MAX_VALUE / 2;
    }

    /**
     * The grant that a record names.
     *
     * @param record a record that names a lease
     */
    static LeaseGuard guard(LeaseRecord record) {
        return new LeaseGuard(
                record.key(),
                record.leaseId().orElseThrow(),
                record.holder().orElseThrow(),
                new FencingToken(record.grantedTerm(), record.generation()),
                record.ttl(),
                record.expiresAt());
    }

    private static boolean names(Optional<LeaseId> slot, LeaseId id) {
        return slot.filter(id::equals).isPresent();
    }

    private static boolean isRevoked(LeaseRecord record) {
        return record.revoked().map(LeaseRecord.Revocation::leaseId).equals(record.leaseId());
    }
}
