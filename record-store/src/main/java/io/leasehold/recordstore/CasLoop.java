package io.leasehold.recordstore;

import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseException;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.internal.InGracePeriod;
import io.leasehold.recordstore.RecordCache.Known;
import io.leasehold.recordstore.RecordStore.Life;
import io.leasehold.recordstore.RecordStore.Stored;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.recordstore.RecordStore.Written;
import io.leasehold.spi.Deadline;
import io.leasehold.spi.LeaseRules.Moment;
import io.leasehold.spi.LeaseRules.Transition;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Turns one call of a client into reads and writes of records. Subclasses decide what happens to the record. Used by one thread, once.
 *
 * <p>A decision that changes the record is written on the version that it was made for. A decision that changes nothing counts only for a record that
 * was just read. After a refused write, the record is read again.
 *
 * <p>After a write without an answer, the record is read to find out what became of it. If the version has changed, the write was either applied, and
 * the record shows it, or it never will be. If the version has not changed, the write may still arrive: then nobody knows the outcome of the call.
 * The same holds if {@link RecordStore#create} has only got as far as a record without a grant.
 *
 * <p>If a {@link Session} keeps the lease, it is read after the record. Whoever changes the lease of somebody else writes the session first, on the
 * version that it has judged, and then the record, on the version from before that. So the holder cannot extend the lease unnoticed.
 *
 * <p>The first grant of a key needs more, see {@link FirstGrant}.
 */
abstract class CasLoop<R> {

    /** Each refusal means that another writer was faster. A full queue can join and leave within so many. Then the call gives way. */
    private static final int MAX_REFUSALS = 80;

    final String key;
    final RecordStore store;
    final Protocol protocol;
    final LeaseClock clock;
    final OwnAttempts attempts;
    final RecordCache records;
    final ExpiryTracker expiry;
    private final String name;
    private final Deadline deadline;
    private long leastGeneration = 1;
    private FirstGrant.Limits limits = FirstGrant.Limits.NONE;
    private Optional<Known> last = Optional.empty();
    private Optional<UnacknowledgedWrite> doubt = Optional.empty();
    private int refusals;
    private boolean isRead;

    /** Whether a write was refused and the record not read since. A request that arrives twice is applied, and then refused. */
    private boolean isRefused;

    /** A write without an answer. */
    private record UnacknowledgedWrite(Version expected, Exception cause) {}

    /**
     * What a decision is made on.
     *
     * @param lacksAge whether the store has shown the record without its whole age. False for a record that was only remembered
     * @param snapshot the session that keeps somebody else's lease, as it was read after the record
     */
    record Found(LeaseRecord record, Version version, boolean lacksAge, Optional<SessionSnapshot> snapshot) {

        Found(LeaseRecord record, Version version) {
            this(record, version, false, Optional.empty());
        }

        Optional<Session> session() {
            return snapshot.map(SessionSnapshot::session);
        }
    }

    record SessionSnapshot(Session session, Version version) {}

    CasLoop(Protocol protocol, String name, String key, Duration timeout) {
        this.store = protocol.store;
        this.protocol = protocol;
        this.clock = protocol.clock;
        this.attempts = protocol.attempts;
        this.records = protocol.records;
        this.expiry = protocol.expiry;
        this.name = name;
        this.key = key;
        this.deadline = new Deadline(timeout, clock);
    }

    /** A record to write on without reading it first. The store compares the version, so an old record costs two requests. */
    Optional<Known> remembered() {
        return Optional.empty();
    }

    /** Sends requests only to learn of a {@link GracePeriod}. */
    abstract Transition<R> decide(Found found) throws InterruptedException;

    /** Whether the call comes from the holder of the lease, or leaves the lease as it is. Then its session does not matter. */
    boolean isOfHolder(LeaseRecord record) {
        return false;
    }

    /** Sends the write of a decision. */
    Written send(Found before, LeaseRecord next, Duration timeout) throws Exception {
        return limits.guard().isPresent()
                ? store.create(key, next, limits.guard().get(), timeout)
                : store.compareAndSet(key, before.version(), next, timeout);
    }

    /** Sends one read. */
    Optional<Stored> fetch(String anyKey, Duration timeout) throws Exception {
        return store.read(anyKey, timeout);
    }

    /** The write of a decision was applied. */
    void applied(LeaseRecord before, LeaseRecord next, long sentNanos) {}

    /** The life is read once for each decision: the record must name the one that its generation is for. */
    final Moment moment(Duration remaining, LeaseRecord record, Life life) {
        return new Moment(remaining, protocol.wallTime(), life.leastGeneration(record))
                .withFloor(Math.max(leastGeneration, limits.floor()));
    }

    final void raiseLeastGeneration(long generation) {
        leastGeneration = Math.max(leastGeneration, generation);
    }

    /** How long a caller with this ttl cannot get the key, because the server may have lost a later grant than that of the record. */
    final Duration graceLeft(LeaseRecord record, Life life, Duration ttl) throws InterruptedException {
        return protocol.grace.left(record, life, ttl, deadline.left());
    }

    /** The record without its queue, if a release or a revocation must not grant the key to the first waiter. */
    final LeaseRecord grantable(LeaseRecord record, Life life) throws InterruptedException {
        boolean mayGrant = record.queue().isEmpty()
                || (!protocol.isOfAnotherLife(record) // the next generation may have been given before
                        && graceLeft(record, life, record.queue().get(0).ttl()).isZero());
        return mayGrant ? record : record.toBuilder().queue(List.of()).build();
    }

    /** Of the store. It is known, and needed, only for a first grant: the records of all other keys have it. */
    final long lowestTerm() {
        return limits.lowestTerm();
    }

    /** The record as this call has read or written it last. */
    final Optional<Known> last() {
        return last;
    }

    /** How many writes of this call were refused so far. */
    final int refusals() {
        return refusals;
    }

    /** Sends the requests one after the other, on the calling thread. */
    final R run() throws InterruptedException {
        Optional<Known> known = remembered().filter(last -> !needsSession(last.record()));
        return runFrom(
                known.isPresent() ? new Found(known.get().record(), known.get().version()) : read());
    }

    /** As {@link #run}, after the store has refused a write that was decided without a record. */
    final R runAfter(Written refusal) throws InterruptedException {
        isRefused = true;
        return runFrom(refusal.current().isPresent() ? found(refusal.current()) : read());
    }

    /** As {@link #run}. Unless this call has read the record, only a write may rest on it. */
    final R runFrom(Found first) throws InterruptedException {
        try {
            return decideAndWrite(first);
        } catch (LeaseUnavailableException e) {
            if (isRead || InGracePeriod.causeOf(e).isEmpty()) {
                throw unlessInDoubt(e);
            }
            return runFrom(read()); // the key may have a holder
        }
    }

    private R decideAndWrite(Found first) throws InterruptedException {
        Found found = first;
        while (true) {
            Transition<R> change = decide(found);
            if (change.next().isEmpty()) {
                if (isRead) {
                    return change.result();
                }
                found = read();
                continue;
            }
            if (refusals >= MAX_REFUSALS) {
                throw unlessInDoubt(new LeaseUnavailableException(
                        what() + " gave way to " + refusals + " other writers of the key"));
            }
            if (FirstGrant.is(found.record(), change.next().get())) {
                Optional<FirstGrant.Limits> learnt = new FirstGrant(protocol, this)
                        .limits(found.version(), change.next().get().term());
                if (learnt.isEmpty()) {
                    found = createEmptyRecord();
                    continue;
                }
                limits = learnt.get();
                change = decide(found);
                if (change.next().isEmpty()) {
                    return change.result(); // below the lowest term, whatever the record says
                }
            }
            Optional<Found> instead = write(found, change.next().orElseThrow());
            if (instead.isEmpty()) {
                return change.result();
            }
            found = instead.get();
        }
    }

    private boolean needsSession(LeaseRecord record) {
        return !record.session().isEmpty() && !isOfHolder(record);
    }

    private Found read() throws InterruptedException {
        return found(read(key));
    }

    final Optional<Stored> read(String anyKey) throws InterruptedException {
        return read(timeout -> fetch(anyKey, timeout));
    }

    /** See {@link RecordStore#peek}. */
    final Optional<Stored> peek() throws InterruptedException {
        return read(timeout -> store.peek(key, timeout));
    }

    private Optional<Stored> read(IdempotentRetries.Request<Optional<Stored>> request) throws InterruptedException {
        Duration left = timeLeft();
        try {
            return protocol.retries.send(left, request);
        } catch (InterruptedException e) {
            throw e;
        } catch (Exception e) {
            throw failed("read the record", e);
        }
    }

    private Found found(Optional<Stored> answer) throws InterruptedException {
        Version version = answer.map(Stored::version).orElse(Version.ABSENT);
        LeaseRecord record = answer.map(Stored::record).orElseGet(() -> LeaseRecord.neverUsed(key));
        boolean mayBeHalfCreated = limits.guard().isPresent() && Protocol.isUnused(record);
        if (doubt.filter(write -> write.expected().equals(version) || mayBeHalfCreated)
                .isPresent()) {
            throw outcomeUnknown("it may still be applied");
        }
        isRead = true;
        isRefused = false;
        limits = FirstGrant.Limits.NONE;
        learn(record, version);
        answer.ifPresent(expiry::saw);
        Optional<SessionSnapshot> snapshot = Optional.empty();
        if (needsSession(record)) {
            Optional<Stored> session = read(Session.keyOf(record));
            snapshot = Optional.of(new SessionSnapshot(
                    expiry.sawSession(record, session),
                    session.map(Stored::version).orElse(Version.ABSENT)));
        }
        return new Found(record, version, answer.filter(Stored::hasWholeAge).isEmpty(), snapshot);
    }

    private void learn(LeaseRecord record, Version version) {
        last = Optional.of(new Known(record, version));
        records.learn(record, version);
    }

    private Found createEmptyRecord() throws InterruptedException {
        records.forget(key);
        LeaseRecord empty = LeaseRecord.neverUsed(key).toBuilder()
                .expiresAt(protocol.wallTime()) // tells the cleanup how old it is
                .build();
        Written answer = writeIdempotent(Version.ABSENT, empty, "create the record");
        return answer.version().isPresent() ? new Found(empty, answer.version().get()) : refused(answer);
    }

    /** Writes what grants nothing and ends nothing, whether it is applied or not. */
    private Written writeIdempotent(Version expected, LeaseRecord record, String aim) throws InterruptedException {
        Duration left = timeLeft();
        try {
            return protocol.retries.send(left, timeout -> store.compareAndSet(record.key(), expected, record, timeout));
        } catch (InterruptedException e) {
            throw e;
        } catch (Exception e) {
            throw failed(aim, e);
        }
    }

    /** Writes a decision. Returns nothing if that was applied, and else what to decide on next. */
    private Optional<Found> write(Found before, LeaseRecord next) throws InterruptedException {
        if (before.snapshot().isPresent()
                && !isSameLease(before.record(), next)
                && !warn(before.snapshot().get(), before.record())) {
            refusals++;
            return Optional.of(read());
        }
        Duration left = timeLeft();
        long sent = clock.nanoTime(); // before the write is sent: a slow answer must not extend a lease
        records.forget(key);
        Written answer;
        try {
            answer = send(before, next, left);
        } catch (InterruptedException e) {
            throw e;
        } catch (Exception e) {
            if (e instanceof LeaseUnavailableException
                    && doubt.isEmpty()
                    && !isRefused
                    && isOfHolder(before.record())) {
                records.learn(before.record(), before.version()); // the holder may have no time to read it again
            }
            if (e instanceof LeaseException known && !(e instanceof LeaseOutcomeUnknownException)) {
                throw unlessInDoubt(known);
            }
            doubt = Optional.of(
                    new UnacknowledgedWrite(before.version(), e)); // the record tells whether it was applied
            return Optional.of(read());
        }
        if (answer.version().isEmpty()) {
            return Optional.of(refused(answer));
        }
        learn(next, answer.version().get());
        applied(before.record(), next, sent);
        return Optional.empty();
    }

    /** The holder need not know of a change of the queue. */
    static boolean isSameLease(LeaseRecord before, LeaseRecord after) {
        return after.leaseId().equals(before.leaseId())
                && after.term() == before.term()
                && after.revoked().equals(before.revoked());
    }

    /** Lets the holder's next heartbeat fail, so that it reads the record. False if the session has changed meanwhile. */
    private boolean warn(SessionSnapshot snapshot, LeaseRecord lease) throws InterruptedException {
        Session session = snapshot.session();
        if (session.isOver()) {
            return true;
        }
        Session warned = expiry.isSilent(session) ? session.ended() : session.warnedOf(Session.slotOf(lease));
        LeaseRecord record = warned.record(store.life(session.key()));
        return writeIdempotent(snapshot.version(), record, "write the session that keeps the lease")
                .version()
                .isPresent();
    }

    private Found refused(Written answer) throws InterruptedException {
        isRefused = true;
        refusals++;
        boolean wasGuarded = limits.guard().isPresent();
        Optional<Stored> current = answer.current();
        if (wasGuarded && current.isPresent() && current.get().record().key().equals(LeaseAdmin.CLEANUP)) {
            records.learn(current.get().record(), current.get().version());
            return found(Optional.empty());
        }
        Found instead = current.isPresent() ? found(current) : read();
        if (wasGuarded && instead.version().equals(Version.ABSENT)) {
            records.forget(LeaseAdmin.CLEANUP); // so it was that record which had changed
        }
        return instead;
    }

    final boolean hasUsedHalfItsTime() {
        return deadline.elapsed().compareTo(deadline.timeout().dividedBy(2)) > 0;
    }

    final Duration timeLeft() {
        Duration left = deadline.left();
        if (left.isZero()) {
            throw unlessInDoubt(deadline.timedOut(what()));
        }
        return left;
    }

    /** What to throw if a request has failed that changes nothing for the key. */
    private LeaseException failed(String aim, Exception cause) {
        return unlessInDoubt(
                cause instanceof LeaseException known && !(cause instanceof LeaseOutcomeUnknownException)
                        ? known
                        : new LeaseUnavailableException(what() + " could not " + aim + ": " + cause, cause));
    }

    /** After a write that may have been applied, no failure means that nothing changed. */
    private LeaseException unlessInDoubt(LeaseException failure) {
        boolean untrue = failure instanceof LeaseUnavailableException && (doubt.isPresent() || isRefused);
        return untrue ? outcomeUnknown(String.valueOf(failure.getMessage())) : failure;
    }

    final LeaseOutcomeUnknownException outcomeUnknown(String why) {
        return doubt.map(UnacknowledgedWrite::cause)
                .map(cause -> new LeaseOutcomeUnknownException(
                        what() + ": a write got no answer (" + cause + "); " + why, cause))
                .orElseGet(() -> new LeaseOutcomeUnknownException(
                        what() + ": a write was refused, perhaps because it came twice; " + why));
    }

    final String what() {
        return name + " of '" + key + "'";
    }
}
