package io.leasehold.recordstore;

import io.leasehold.Capability;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseAdmin.RevokeOrder;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseId;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseRecord.Waiter;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderTraits;
import io.leasehold.UnsafeBackendException;
import io.leasehold.internal.InGracePeriod;
import io.leasehold.recordstore.OwnSessions.Slot;
import io.leasehold.recordstore.RecordStore.Life;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.recordstore.RecordStore.Written;
import io.leasehold.spi.Deadline;
import io.leasehold.spi.LeaseRules;
import io.leasehold.spi.LeaseRules.Moment;
import io.leasehold.spi.LeaseRules.Transition;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult;
import io.leasehold.spi.WriteLeaseProvider.Heartbeat;
import io.leasehold.spi.WriteLeaseProvider.HeartbeatResult;
import io.leasehold.spi.WriteLeaseProvider.HeartbeatResult.StillHeld;
import io.leasehold.spi.WriteLeaseProvider.Join;
import io.leasehold.spi.WriteLeaseProvider.LeaseGuard;
import io.leasehold.spi.WriteLeaseProvider.ReleaseAndJoinResult;
import io.leasehold.spi.WriteLeaseProvider.ReleaseRequest;
import io.leasehold.spi.WriteLeaseProvider.ReleaseResult;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The calls of one provider. {@link CasLoop} tells how each becomes reads and writes of records. {@link LeaseRules} decides what happens to a record, and
 * {@link ExpiryTracker} knows how long a lease still lasts. Thread-safe.
 */
final class Protocol {

    final RecordStore store;
    final LeaseClock clock;
    final OwnAttempts attempts;
    final RecordCache records;
    final ExpiryTracker expiry;
    final IdempotentRetries retries;
    final GracePeriod grace;
    final SeatSizes seatSizes = new SeatSizes(this);
    final OwnSessions sessions;
    final ShortLivedKeys shortLived;

    /** Whether a refused write tells the record, so that trying a write costs no more than a read. */
    final boolean createsFirst;

    /** Also if this client may not delete records: others may, or did. */
    final boolean mayHaveForgotten;

    private final Supplier<ProviderTraits> traits;
    private final String incarnation;
    private volatile boolean wasLastUnknownKeyNew;

    Protocol(RecordStoreProvider.Builder settings, Supplier<ProviderTraits> traits) {
        this.store = settings.store;
        this.clock = settings.context.clock();
        this.attempts = new OwnAttempts(settings);
        this.records = new RecordCache(settings, attempts);
        this.expiry = new ExpiryTracker(settings);
        this.retries = new IdempotentRetries(settings.mayRepeat, clock);
        this.grace = new GracePeriod(store, clock, retries);
        this.sessions = new OwnSessions(settings, attempts, retries);
        this.createsFirst = settings.createsFirst;
        this.mayHaveForgotten = settings.traits.capabilities().contains(Capability.FORGETS_KEYS)
                || settings.traits.withdrawn().containsKey(Capability.FORGETS_KEYS);
        this.incarnation = settings.incarnation;
        this.shortLived = new ShortLivedKeys(this, traits);
        this.traits = traits;
    }

    /** Tells why the store has withdrawn {@link Capability#FORGETS_KEYS}, if it has. A store may find that out only at its first deletion. */
    Optional<String> obstacleToForgetting() {
        return Optional.ofNullable(traits.get().withdrawn().get(Capability.FORGETS_KEYS));
    }

    /**
     * Whether an acquire of a key that this provider does not know begins with a write. That saves a read if the key is new. Otherwise it costs a
     * request, unless the refusal tells the record. So the provider expects what it has met last.
     */
    boolean triesToCreate(String key) {
        return store.canCreate(key)
                ? (createsFirst || wasLastUnknownKeyNew)
                        && records.recall(LeaseAdmin.CLEANUP).isPresent()
                : createsFirst;
    }

    /** Whether the last key that this provider did not know was new. */
    boolean expectsNewKeys() {
        return wasLastUnknownKeyNew;
    }

    /** No holder depends on it. */
    Instant wallTime() {
        return Instant.ofEpochMilli(clock.wallMillis());
    }

    void metUnknownKey(boolean isNew) {
        wasLastUnknownKeyNew = isNew;
    }

    /** The least generation of a new token is 1, unless tokens from elsewhere have to be below it. */
    AcquireResult acquire(AcquireRequest request, long leastGeneration, Duration timeout) throws InterruptedException {
        AcquireCall call = new AcquireCall(this, request, timeout);
        call.raiseLeastGeneration(leastGeneration);
        Optional<AcquireResult> atOnce = call.answerAtOnce();
        return remembering(request, () -> atOnce.isPresent() ? atOnce.get() : call.run());
    }

    AcquireResult acquireFirst(AcquireRequest request, Duration timeout) throws InterruptedException {
        return request.turn().isLater()
                ? acquire(request, 1, timeout)
                : remembering(request, new FirstAttempt(this, request, timeout)::run);
    }

    private interface Acquiring {
        AcquireResult run() throws InterruptedException;
    }

    /** Remembers an attempt only as long as a record may name it. After an unknown outcome, that is until its release. */
    private AcquireResult remembering(AcquireRequest request, Acquiring call) throws InterruptedException {
        LeaseId id = request.leaseId();
        boolean isNew = attempts.begins(request);
        AcquireResult result;
        try {
            result = call.run();
        } catch (LeaseUnavailableException e) {
            if (isNew) {
                attempts.ended(id);
            }
            throw e;
        }
        boolean isInRecord = result instanceof AcquireResult.Granted
                || (result instanceof AcquireResult.HeldByOther held
                        && held.record().placeOf(id).isPresent())
                || (result instanceof AcquireResult.Spent spent
                        && spent.record().leaseId().equals(Optional.of(id)));
        if (!isInRecord) {
            attempts.ended(id);
        }
        return result;
    }

    /** A heartbeat that may be shared names a slot of a session in the record. That session extends the lease from then on. */
    HeartbeatResult heartbeat(Heartbeat beat, Duration timeout) throws InterruptedException {
        LeaseGuard guard = beat.guard();
        sessions.drop(guard.leaseId()); // the record may soon name another slot, or none
        boolean mayBeShared = beat.mayBeShared() && !seatSizes.areElsewhere(guard.key());
        Optional<Slot> slot = mayBeShared ? Optional.of(sessions.reserve(guard)) : Optional.empty();
        try {
            Deadline deadline = new Deadline(timeout, clock);
            boolean isShared = slot.isPresent() && slot.get().session().create(timeout);
            Optional<Slot> named = isShared ? slot : Optional.empty();
            HeartbeatCall call =
                    new HeartbeatCall(this, beat, named.map(Slot::name).orElse(""), deadline.left());
            Optional<HeartbeatResult> atOnce = call.answerAtOnce();
            HeartbeatResult result = atOnce.isPresent() ? atOnce.get() : call.run();
            if (!(result instanceof StillHeld held)) {
                return result;
            }
            seatSizes.restoreFor(call.last().orElseThrow().record(), deadline);
            return new StillHeld(held.guard(), named.flatMap(own -> sessions.join(guard, own)));
        } finally {
            slot.ifPresent(sessions::unreserve);
        }
    }

    ReleaseResult release(ReleaseRequest request, Duration timeout) throws InterruptedException {
        return release(new ReleaseCall(this, request, Optional.empty(), timeout), timeout);
    }

    ReleaseAndJoinResult releaseAndJoin(ReleaseRequest request, Join next, Duration timeout)
            throws InterruptedException {
        Joiner joiner = new Joiner(this, next);
        ReleaseCall call = new ReleaseCall(this, request, Optional.of(joiner), timeout);
        ReleaseResult result = release(call, timeout);
        return new ReleaseAndJoinResult(
                result, joiner.answerFrom(call.last().orElseThrow().record()));
    }

    private ReleaseResult release(ReleaseCall call, Duration timeout) throws InterruptedException {
        Deadline deadline = new Deadline(timeout, clock);
        ReleaseResult result = call.run();
        ended(call.leaseId());
        call.last().ifPresent(shortLived::freed);
        shortLived.helpIfBehind(deadline);
        return result;
    }

    /** No record names the lease id any more. */
    void ended(LeaseId id) {
        sessions.unnamed(id);
        attempts.ended(id);
    }

    /** Adds to a waiter of this process what proves that the process is gone, and where it is notified of its turn. */
    List<Waiter> withLastWaiterSigned(List<Waiter> queue) {
        List<Waiter> signed = new ArrayList<>(queue);
        Waiter own = signed.remove(signed.size() - 1);
        signed.add(new Waiter(
                own.leaseId(), own.holder(), own.ttl(), expiry.identity(), store.mailbox(), own.attributes()));
        return signed;
    }

    /** Reads the record and changes nothing (rule 1.4). The answer counts as an observation, so a later contender waits less. */
    Optional<LeaseRecord> inspect(String key, Duration timeout) throws InterruptedException {
        return new CasLoop<Optional<LeaseRecord>>(this, "inspect", LeaseSpec.requireKey(key), timeout) {
            @Override
            Transition<Optional<LeaseRecord>> decide(Found found) {
                LeaseRecord record = found.record();
                LeaseRecord shown =
                        found.session().map(session -> session.shown(record)).orElse(record);
                return new Transition<>(Optional.empty(), isUnused(record) ? Optional.empty() : Optional.of(shown));
            }
        }.run();
    }

    /** Whether the record only says that somebody was about to acquire the key. */
    static boolean isUnused(LeaseRecord record) {
        return record.generation() == 0
                && record.term() == 1
                && record.lastReleased().isEmpty();
    }

    /** Takes away the lease that it finds first, and no later one. The answer is empty if nobody held the key. */
    Optional<LeaseRecord> revoke(String key, RevokeOrder order, Duration timeout) throws InterruptedException {
        Instant now = wallTime();
        return new CasLoop<Optional<LeaseRecord>>(this, "revoke", LeaseSpec.requireKey(key), timeout) {
            private Optional<LeaseId> sentFor = Optional.empty();

            @Override
            Transition<Optional<LeaseRecord>> decide(Found found) throws InterruptedException {
                LeaseRecord record = found.record();
                boolean isDone = record.revoked()
                        .filter(act -> act.at().equals(now) && act.who().equals(order.who()))
                        .filter(act -> act.why().equals(order.why()))
                        .isPresent(); // by an earlier write of this call, whose answer was lost
                if (isDone) {
                    return new Transition<>(Optional.empty(), Optional.of(record));
                }
                if (sentFor.isPresent() && record.namesLease() && !sentFor.equals(record.leaseId())) {
                    throw outcomeUnknown("that lease has ended, and the next one, of "
                            + record.holder().orElseThrow() + ", was left alone");
                }
                Life life = store.life(key);
                Optional<LeaseRecord> next = LeaseRules.revoke(
                                grantable(record, life),
                                order,
                                new Moment(Duration.ZERO, now, life.leastGeneration(record)))
                        .next()
                        .map(revoked -> inThisLife(record, revoked, life));
                Duration left = next.isEmpty() ? graceLeft(record, life, LeaseSpec.DEFAULT_TTL) : Duration.ZERO;
                if (!left.isZero()) { // a holder may still write its grant back
                    throw InGracePeriod.refusal(record, left);
                }
                return new Transition<>(next, next);
            }

            @Override
            Written send(Found before, LeaseRecord next, Duration left) throws Exception {
                sentFor = before.record().leaseId();
                return super.send(before, next, left);
            }
        }.run();
    }

    /** Raises the published term (rule 4.3). */
    LeaseRecord publishTerm(String key, long term, Duration timeout) throws InterruptedException {
        return publishTerm(key, term, Map.of(), timeout);
    }

    /**
     * Keeps no free record in memory, because an import does this for every key.
     *
     * @param ifNew the attributes of a record that this call creates
     */
    LeaseRecord publishTerm(String key, long term, Map<String, String> ifNew, Duration timeout)
            throws InterruptedException {
        LeaseRecord published = new CasLoop<LeaseRecord>(this, "publishTerm", LeaseSpec.requireKey(key), timeout) {
            @Override
            Transition<LeaseRecord> decide(Found found) {
                LeaseRecord record = found.version().equals(Version.ABSENT)
                        ? found.record().toBuilder().attributes(ifNew).build()
                        : found.record();
                Optional<LeaseRecord> next = LeaseRules.publishTerm(record, term)
                        .next()
                        .map(raised -> inThisLife(found.record(), dated(raised), Life.ENDLESS));
                return new Transition<>(next, next.orElse(found.record()));
            }
        }.run();
        if (!published.namesLease()) {
            records.forget(key);
        }
        return published;
    }

    /** Otherwise a record without a grant would look as if it could be forgotten at once. */
    private LeaseRecord dated(LeaseRecord record) {
        return record.generation() == 0
                ? record.toBuilder().expiresAt(wallTime()).build()
                : record;
    }

    /** Whether the back end was restored from a copy since the record was written. Only a higher term is above all grants that it may lack. */
    boolean isOfAnotherLife(LeaseRecord record) {
        return !incarnation.isEmpty()
                && !record.incarnation().isEmpty()
                && !record.incarnation().equals(incarnation);
    }

    /** No resource checks the token of the cleanup, so it goes on without one. */
    void requireHigherTermAfterRestore(LeaseRecord record, long term) {
        if (isOfAnotherLife(record) && term <= record.term() && !record.key().equals(LeaseAdmin.CLEANUP)) {
            throw new UnsafeBackendException( // it may lack grants that were made after it was copied
                    "the record of '" + record.key() + "'",
                    "one written in " + record.incarnation() + ", so the store was restored from a copy",
                    incarnation + ", or a term above " + record.term());
        }
    }

    /** Names the present life of the back end in a record that belongs to it: a new grant, or a term above those before. */
    LeaseRecord inThisLife(LeaseRecord before, LeaseRecord next, Life life) {
        boolean isGrant = next.generation() > before.generation();
        LeaseRecord signed = isGrant ? life.sign(next) : next;
        return (isGrant || next.term() > before.term()) && !incarnation.isEmpty()
                ? signed.toBuilder().incarnation(incarnation).build()
                : signed;
    }
}
