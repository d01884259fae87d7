package io.leasehold.recordstore;

import io.leasehold.Capability;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseAdmin.RevokeOrder;
import io.leasehold.LeaseId;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.UnsafeBackendException;
import io.leasehold.recordstore.Memory.Known;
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
import io.leasehold.spi.WriteLeaseProvider.LeaseGuard;
import io.leasehold.spi.WriteLeaseProvider.ReleaseRequest;
import io.leasehold.spi.WriteLeaseProvider.ReleaseResult;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * The calls of one provider. {@link Call} tells how each becomes reads and writes of records. {@link LeaseRules} decides what happens to a record, and
 * {@link Memory} knows how long a lease still lasts. Thread-safe.
 */
final class Protocol {

    /** A waiter that has joined within this part of its ttl has shown that it is alive, as a new holder does. */
    private static final int RECENT_PART_OF_TTL = 100;

    final RecordStore store;
    final Memory memory;
    final OwnSessions sessions;
    final ShortLivedKeys shortLived;
    private final boolean createsFirst;

    /** Also if this client may not delete records: others may, or did. */
    final boolean mayHaveForgotten;

    private final String incarnation;
    private volatile boolean wasLastUnknownKeyNew;

    Protocol(RecordStoreProvider.Builder settings, BooleanSupplier forgetsKeys) {
        this.store = settings.store;
        this.memory = new Memory(settings);
        this.sessions = new OwnSessions(store, memory, settings.checksPerSecond);
        this.createsFirst = settings.createsFirst;
        this.mayHaveForgotten = settings.traits.capabilities().contains(Capability.FORGETS_KEYS)
                || settings.traits.withdrawn().containsKey(Capability.FORGETS_KEYS);
        this.incarnation = settings.incarnation;
        this.shortLived = new ShortLivedKeys(this, forgetsKeys);
    }

    /**
     * Whether an acquire of a key that this provider does not know begins with a write. That saves a read if the key is new. Otherwise it costs a
     * request, unless the refusal tells the record. So the provider expects what it has met last.
     */
    boolean triesToCreate(String key) {
        return store.canCreate(key)
                ? (createsFirst || wasLastUnknownKeyNew)
                        && memory.recall(LeaseAdmin.CLEANUP).isPresent()
                : createsFirst;
    }

    void metUnknownKey(boolean isNew) {
        wasLastUnknownKeyNew = isNew;
    }

    /** The least generation of a new token is 1, unless tokens from elsewhere have to be below it. */
    AcquireResult acquire(AcquireRequest request, long leastGeneration, Duration timeout) throws InterruptedException {
        AcquireCall call = new AcquireCall(this, request, timeout);
        call.raiseLeastGeneration(leastGeneration);
        Optional<AcquireResult> atOnce = call.answerAtOnce();
        return atOnce.isPresent() ? atOnce.get() : call.run();
    }

    /** A heartbeat that may be shared names a slot of a session in the record. That session extends the lease from then on. */
    HeartbeatResult heartbeat(Heartbeat beat, Duration timeout) throws InterruptedException {
        LeaseGuard guard = beat.guard();
        sessions.drop(guard.leaseId()); // the record may soon name another slot, or none
        Optional<Slot> slot = beat.mayBeShared() ? Optional.of(sessions.reserve(guard)) : Optional.empty();
        try {
            Deadline deadline = new Deadline(timeout, memory.clock);
            boolean isShared = slot.isPresent() && slot.get().session().create(timeout);
            Optional<Slot> named = isShared ? slot : Optional.empty();
            HeartbeatCall call =
                    new HeartbeatCall(this, beat, named.map(Slot::name).orElse(""), deadline.left());
            Optional<HeartbeatResult> atOnce = call.answerAtOnce();
            HeartbeatResult result = atOnce.isPresent() ? atOnce.get() : call.run();
            return result instanceof StillHeld held
                    ? new StillHeld(held.guard(), named.flatMap(own -> sessions.join(guard, own)))
                    : result;
        } finally {
            slot.ifPresent(sessions::unreserve);
        }
    }

    /** Frees the key. If the lease id does not hold it, a delayed acquire with that id is refused from now on (rules 7.1, 7.2, 10.6). */
    ReleaseResult release(ReleaseRequest request, Duration timeout) throws InterruptedException {
        Deadline deadline = new Deadline(timeout, memory.clock);
        Call<ReleaseResult> call = new Call<>(this, "release", request.key(), timeout) {
            @Override
            Optional<Known> remembered() {
                return memory.recall(key);
            }

            @Override
            Transition<ReleaseResult> decide(Found found) {
                LeaseRecord record = found.record();
                Life life = store.life(key);
                Transition<ReleaseResult> transition =
                        LeaseRules.release(grantable(record), request, moment(Duration.ZERO, record, life));
                return new Transition<>(
                        transition.next().map(next -> inThisLife(record, withWholeTurn(record, next), life)),
                        transition.result());
            }

            @Override
            boolean isOfHolder(LeaseRecord record) {
                return memory.issued(request.leaseId()) || !record.leaseId().equals(Optional.of(request.leaseId()));
            }

            @Override
            void applied(LeaseRecord before, LeaseRecord next, long sentNanos) {
                memory.ended(request.leaseId());
                sessions.unnamed(request.leaseId());
            }
        };
        ReleaseResult result = call.run();
        call.last().ifPresent(shortLived::freed);
        shortLived.helpIfBehind(deadline);
        return result;
    }

    /**
     * Lets a claim last for the whole ttl if its waiter has only just joined. Then the waiter need not confirm it, which saves a write for each turn of
     * a busy key.
     */
    private LeaseRecord withWholeTurn(LeaseRecord released, LeaseRecord next) {
        boolean isRecent = next.generation() > released.generation()
                && memory.hasQueueFormedWithin(released, next.ttl().dividedBy(RECENT_PART_OF_TTL));
        return isRecent
                ? next.toBuilder()
                        .claim(next.ttl())
                        .expiresAt(next.acquiredAt().plus(next.ttl()))
                        .build()
                : next;
    }

    /** Reads the record and changes nothing (rule 1.4). The answer counts as an observation, so a later contender waits less. */
    Optional<LeaseRecord> inspect(String key, Duration timeout) throws InterruptedException {
        return new Call<Optional<LeaseRecord>>(this, "inspect", LeaseSpec.requireKey(key), timeout) {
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
        Instant now = memory.wallTime();
        return new Call<Optional<LeaseRecord>>(this, "revoke", LeaseSpec.requireKey(key), timeout) {
            private Optional<LeaseId> sentFor = Optional.empty();

            @Override
            Transition<Optional<LeaseRecord>> decide(Found found) {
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
                                grantable(record), order, new Moment(Duration.ZERO, now, life.leastGeneration(record)))
                        .next()
                        .map(revoked -> inThisLife(record, revoked, life));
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
        LeaseRecord published = new Call<LeaseRecord>(this, "publishTerm", LeaseSpec.requireKey(key), timeout) {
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
            memory.forget(key);
        }
        return published;
    }

    /** Otherwise a record without a grant would look as if it could be forgotten at once. */
    private LeaseRecord dated(LeaseRecord record) {
        return record.generation() == 0
                ? record.toBuilder().expiresAt(memory.wallTime()).build()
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
                    "one written in " + record.incarnation() + ", so the back end was restored from a copy",
                    incarnation + ", or a term above " + record.term());
        }
    }

    /** Without its queue if the record is of another life: the generation that a release would grant may have been given before. */
    private LeaseRecord grantable(LeaseRecord record) {
        return isOfAnotherLife(record) && !record.queue().isEmpty()
                ? record.toBuilder().queue(List.of()).build()
                : record;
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
