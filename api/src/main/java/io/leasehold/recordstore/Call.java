package io.leasehold.recordstore;

import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseException;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.recordstore.Memory.Known;
import io.leasehold.recordstore.RecordStore.Life;
import io.leasehold.recordstore.RecordStore.Stored;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.recordstore.RecordStore.Written;
import io.leasehold.spi.Deadline;
import io.leasehold.spi.LeaseRules.Moment;
import io.leasehold.spi.LeaseRules.Transition;
import java.time.Duration;
import java.util.Optional;

/**
 * Turns one call of a client into reads and writes of records. Subclasses decide what happens to the record. Used by one thread, once.
 *
 * <p>A decision that changes the record is written on the version that it was made for. A decision that changes nothing counts only for a record that
 * was just read. After a refused write, the record is read again.
 *
 * <p>After a write without an answer, the record is read to find out what became of it. If the version has changed, the write was either applied, and
 * the record shows it, or it never will be. If the version has not changed, the write may still arrive: then nobody knows the outcome of the call.
 *
 * <p>If a {@link Session} keeps the lease, it is read after the record. Whoever changes the lease of somebody else writes the session first, on the
 * version that it has judged, and then the record, on the version from before that. So the holder cannot extend the lease unnoticed.
 *
 * <p>The first grant of a key takes two more requests if the store deletes records. Its token has to be above those from before the key was forgotten,
 * and the record of the cleanup tells how high they were. It counts only if it is read while the key has a record already: then nobody can forget the
 * key unnoticed. So the call first creates a record without a grant. The record of the cleanup also has the store's lowest term, so a first grant
 * reads it in every store.
 */
abstract class Call<R> {

    /** Each refusal means that another writer was faster. A full queue can join and leave within so many. Then the call gives way. */
    private static final int MAX_REFUSALS = 80;

    final String key;
    final RecordStore store;
    final Memory memory;
    private final boolean mayHaveForgotten;
    private final String name;
    private final Deadline deadline;
    private long leastGeneration = 1;
    private long lowestTerm = 1;
    private Optional<Doubt> doubt = Optional.empty();
    private int refusals;
    private boolean isRead;

    /** Whether a write was refused and the record not read since. A request that arrives twice is applied, and then refused. */
    private boolean isRefused;

    /** A write without an answer. */
    private record Doubt(Version expected, Exception cause) {}

    /**
     * What a decision is made on.
     *
     * @param age of the record; zero if the store has not told it
     * @param keeper the session that keeps somebody else's lease, as it was read after the record
     */
    record Found(LeaseRecord record, Version version, Duration age, Optional<Keeper> keeper) {

        Found(LeaseRecord record, Version version) {
            this(record, version, Duration.ZERO, Optional.empty());
        }

        Optional<Session> session() {
            return keeper.map(Keeper::session);
        }
    }

    record Keeper(Session session, Version version) {}

    Call(Protocol protocol, String name, String key, Duration timeout) {
        this.store = protocol.store;
        this.memory = protocol.memory;
        this.mayHaveForgotten = protocol.mayHaveForgotten;
        this.name = name;
        this.key = key;
        this.deadline = new Deadline(timeout, memory.clock);
    }

    /** A record to write on without reading it first. The store compares the version, so an old record costs two requests. */
    Optional<Known> remembered() {
        return Optional.empty();
    }

    abstract Transition<R> decide(Found found);

    /** Whether the call comes from the holder of the lease, or leaves the lease as it is. Then its session does not matter. */
    boolean isOfHolder(LeaseRecord record) {
        return false;
    }

    /** Sends the write of a decision. */
    Written send(Found before, LeaseRecord next, Duration timeout) throws Exception {
        return store.compareAndSet(key, before.version(), next, timeout);
    }

    /** The write of a decision was applied. */
    void applied(LeaseRecord before, LeaseRecord next, long sentNanos) {}

    /** The life is read once for each decision: the record must name the one that its generation is for. */
    final Moment moment(Duration remaining, LeaseRecord record, Life life) {
        return new Moment(remaining, memory.wallTime(), life.leastGeneration(record)).withFloor(leastGeneration);
    }

    final void raiseLeastGeneration(long generation) {
        leastGeneration = Math.max(leastGeneration, generation);
    }

    /** Of the store. It is known, and needed, only for a first grant: the records of all other keys have it. */
    final long lowestTerm() {
        return lowestTerm;
    }

    /** How many writes of this call were refused so far. */
    final int refusals() {
        return refusals;
    }

    /** Sends the requests one after the other, on the calling thread. */
    final R run() throws InterruptedException {
        Optional<Known> known = remembered().filter(last -> !needsSession(last.record()));
        Found found =
                known.isPresent() ? new Found(known.get().record(), known.get().version()) : read();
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
            if (found.record().generation() == 0
                    && change.next().get().namesLease()
                    && !key.equals(LeaseAdmin.CLEANUP)) {
                if (mayHaveForgotten && found.version().equals(Version.ABSENT)) {
                    found = createEmptyRecord();
                    continue;
                }
                followCleanup();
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

    private Optional<Stored> read(String anyKey) throws InterruptedException {
        Duration left = timeLeft();
        try {
            return store.read(anyKey, left);
        } catch (InterruptedException e) {
            throw e;
        } catch (Exception e) {
            throw failed("read the record", e);
        }
    }

    private Found found(Optional<Stored> answer) throws InterruptedException {
        Version version = answer.map(Stored::version).orElse(Version.ABSENT);
        if (doubt.filter(write -> write.expected().equals(version)).isPresent()) {
            throw outcomeUnknown("it may still be applied");
        }
        isRead = true;
        isRefused = false;
        LeaseRecord record = answer.map(Stored::record).orElseGet(() -> LeaseRecord.neverUsed(key));
        memory.learn(record, version);
        answer.ifPresent(memory::saw);
        Optional<Keeper> keeper = Optional.empty();
        if (needsSession(record)) {
            Optional<Stored> session = read(Session.keyOf(record));
            keeper = Optional.of(new Keeper(
                    memory.sawSession(record, session),
                    session.map(Stored::version).orElse(Version.ABSENT)));
        }
        return new Found(record, version, answer.map(Stored::age).orElse(Duration.ZERO), keeper);
    }

    private Found createEmptyRecord() throws InterruptedException {
        memory.forget(key);
        LeaseRecord empty = LeaseRecord.neverUsed(key).toBuilder()
                .expiresAt(memory.wallTime()) // tells the cleanup how old it is
                .build();
        Written answer = writeHarmless(Version.ABSENT, empty, "create the record");
        return answer.version().isPresent() ? new Found(empty, answer.version().get()) : refused(answer);
    }

    /** Without a record of the cleanup, nothing was ever forgotten, and the lowest term is 1. */
    private void followCleanup() throws InterruptedException {
        memory.forget(key);
        LeaseRecord cleanup =
                read(LeaseAdmin.CLEANUP).map(Stored::record).orElseGet(() -> LeaseRecord.neverUsed(LeaseAdmin.CLEANUP));
        lowestTerm = cleanup.term();
        if (mayHaveForgotten) {
            raiseLeastGeneration(cleanup.generation() + 1);
            raiseLeastGeneration(store.life(LeaseAdmin.CLEANUP).leastGeneration(cleanup));
        }
    }

    /** Writes what grants nothing and ends nothing, whether it is applied or not. */
    private Written writeHarmless(Version expected, LeaseRecord record, String aim) throws InterruptedException {
        Duration left = timeLeft();
        try {
            return store.compareAndSet(record.key(), expected, record, left);
        } catch (InterruptedException e) {
            throw e;
        } catch (Exception e) {
            throw failed(aim, e);
        }
    }

    /** Writes a decision. Returns nothing if that was applied, and else what to decide on next. */
    private Optional<Found> write(Found before, LeaseRecord next) throws InterruptedException {
        if (before.keeper().isPresent()
                && !isSameLease(before.record(), next)
                && !warn(before.keeper().get(), before.record())) {
            refusals++;
            return Optional.of(read());
        }
        Duration left = timeLeft();
        long sent = memory.clock.nanoTime(); // before the write is sent: a slow answer must not extend a lease
        memory.forget(key);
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
                memory.learn(before.record(), before.version()); // the holder may have no time to read it again
            }
            if (e instanceof LeaseException known && !(e instanceof LeaseOutcomeUnknownException)) {
                throw unlessInDoubt(known);
            }
            doubt = Optional.of(new Doubt(before.version(), e)); // the record tells whether it was applied
            return Optional.of(read());
        }
        if (answer.version().isEmpty()) {
            return Optional.of(refused(answer));
        }
        memory.learn(next, answer.version().get());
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
    private boolean warn(Keeper keeper, LeaseRecord lease) throws InterruptedException {
        Session session = keeper.session();
        if (session.isOver()) {
            return true;
        }
        Session warned = memory.isSilent(session) ? session.ended() : session.warnedOf(Session.slotOf(lease));
        LeaseRecord record = warned.record(store.life(session.key()));
        return writeHarmless(keeper.version(), record, "write the session that keeps the lease")
                .version()
                .isPresent();
    }

    private Found refused(Written answer) throws InterruptedException {
        isRefused = true;
        refusals++;
        return answer.current().isPresent() ? found(answer.current()) : read();
    }

    private Duration timeLeft() {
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
        return doubt.map(Doubt::cause)
                .map(cause -> new LeaseOutcomeUnknownException(
                        what() + ": a write got no answer (" + cause + "); " + why, cause))
                .orElseGet(() -> new LeaseOutcomeUnknownException(
                        what() + ": a write was refused, perhaps because it came twice; " + why));
    }

    private String what() {
        return name + " of '" + key + "'";
    }
}
