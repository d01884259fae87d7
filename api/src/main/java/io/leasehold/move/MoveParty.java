package io.leasehold.move;

import io.leasehold.Durations;
import io.leasehold.HolderId;
import io.leasehold.Lease;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseFencedException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.internal.InGracePeriod;
import io.leasehold.internal.move.MoveRecord;
import io.leasehold.internal.move.MoveTerm;
import io.leasehold.spi.Deadline;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** One of the two stores, as the operator's side of a move uses it. */
record MoveParty(LeaseClient client) {

    /** For one request, or one page of records. */
    static final Duration TIMEOUT = Duration.ofSeconds(30);

    static final String CHANGED = "another command has changed the move meanwhile; see 'leasehold move'";

    private static final String PROBE = MoveRecord.KEY + "-probe";
    private static final HolderId HOLDER = HolderId.of("leasehold move");
    private static final Duration SHORTEST_TTL = Duration.ofSeconds(5);

    private static final Duration WRITE_AGAIN = Duration.ofMillis(200);

    /** So many requests are under way at once. */
    private static final int LANES = 32;

    /** What is done with one record. */
    interface Action {
        void with(LeaseRecord record) throws InterruptedException;
    }

    /**
     * What a store says about moves.
     *
     * @param recordTerm of the key that keeps the move. A write with it is fenced if another command has raised it since
     */
    record State(Optional<MoveRecord> move, long recordTerm, long lowestTerm) {

        boolean isOpen() {
            return move.map(last -> last.isOpen(lowestTerm)).orElse(true);
        }

        boolean isAt(MoveRecord.Step step) {
            return move.filter(last -> last.step() == step).isPresent();
        }

        /** What the next move has to remember. A store that was opened again has nothing to go back to. */
        Optional<MoveRecord> lastFinished() {
            return move.flatMap(MoveRecord::lastFinished).filter(last -> last.isTarget() || !isOpen());
        }
    }

    State state() throws InterruptedException {
        Optional<LeaseRecord> record = client.inspect(MoveRecord.KEY);
        return new State(
                record.flatMap(MoveRecord::in), record.map(LeaseRecord::term).orElse(1L), lowestTerm());
    }

    /** Takes no place in the queue: if this process died there, a later release would publish its outdated step. */
    void write(MoveRecord move, long term) throws InterruptedException {
        Deadline deadline = new Deadline(TIMEOUT, client.clock());
        try {
            while (!deadline.isOver()) {
                Optional<Lease> written = tryUnlessInGracePeriod(spec(MoveRecord.KEY, term, move.attributes()));
                if (written.isPresent()) {
                    written.get().release();
                    return;
                }
                pause(WRITE_AGAIN);
            }
        } catch (LeaseFencedException e) {
            throw new LeaseUnavailableException(CHANGED, e);
        }
        throw deadline.timedOut("writing the step of the move");
    }

    private Optional<Lease> tryUnlessInGracePeriod(LeaseSpec spec) throws InterruptedException {
        try {
            return client.tryAcquire(spec);
        } catch (LeaseUnavailableException e) {
            if (InGracePeriod.causeOf(e).isEmpty()) {
                throw e;
            }
            return Optional.empty();
        }
    }

    /** No store refuses it as a client that has skipped a step. */
    LeaseSpec spec(String key, long term, Map<String, String> attributes) {
        Map<String, String> own = new HashMap<>(attributes);
        own.remove(LeaseSpec.MINIMUM_HOLD);
        return LeaseSpec.Copies.withoutStay(LeaseSpec.of(key)) // each caller has a loop with a deadline of its own
                .holder(HOLDER)
                .ttl(Durations.max(SHORTEST_TTL, client.traits().smallestTtl()))
                .term(new MoveTerm(term))
                .attributes(own);
    }

    long lowestTerm() throws InterruptedException {
        return client.inspect(LeaseAdmin.CLEANUP).map(LeaseRecord::term).orElse(1L);
    }

    /** The admin's own call writes one record after the other. So it only gets those that are left. */
    void raiseLowestTerm(long term, Consumer<String> progress) throws InterruptedException {
        LeaseAdmin admin = client.admin();
        LeaseRecord unusedCleanup = admin.publishTerm(LeaseAdmin.CLEANUP, term, TIMEOUT);
        AtomicLong raised = new AtomicLong();
        admin.scan("", TIMEOUT, (records, damaged) -> {
            List<LeaseRecord> behind =
                    records.stream().filter(record -> record.term() < term).toList();
            inParallel(behind, record -> {
                LeaseRecord unused = admin.publishTerm(record.key(), term, TIMEOUT);
            });
            if (!behind.isEmpty()) {
                progress.accept("records with the new term: " + raised.addAndGet(behind.size()));
            }
        });
        long unused = client.admin().raiseLowestTerm(term, TIMEOUT, damaged -> {
            throw damaged;
        });
    }

    /** Blocks until the action is done for all records, or has failed for one. */
    void inParallel(List<LeaseRecord> records, Action action) throws InterruptedException {
        Queue<LeaseRecord> left = new ConcurrentLinkedQueue<>(records);
        List<CompletableFuture<Void>> lanes = Stream.generate(
                        () -> client.schedule(() -> drain(left, action), Duration.ZERO))
                .limit(Math.min(LANES, records.size()))
                .toList();
        try {
            for (CompletableFuture<Void> lane : lanes) {
                await(lane);
            }
        } finally {
            left.clear();
        }
    }

    private static void drain(Queue<LeaseRecord> left, Action action) {
        try {
            for (LeaseRecord record = left.poll(); record != null; record = left.poll()) {
                action.with(record);
            }
        } catch (InterruptedException e) {
            throw new IllegalStateException("the client is closed", e);
        }
    }

    /** By the wall clocks. Looking at a store with {@code leasehold doctor} is no use of it. */
    StoreMove.Use use() throws InterruptedException {
        AtomicLong keys = new AtomicLong();
        AtomicLong held = new AtomicLong();
        AtomicLong last = new AtomicLong();
        scan(record -> {
            if (isOfApplication(record)
                    && record.generation() > 0
                    && !record.key().startsWith("leasehold-doctor/")) {
                keys.incrementAndGet();
                held.addAndGet(seemsAlive(record) ? 1 : 0);
                long lastBeat = record.expiresAt().minus(record.ttl()).toEpochMilli();
                last.accumulateAndGet(Math.max(lastBeat, record.acquiredAt().toEpochMilli()), Math::max);
            }
        });
        Duration idle = Duration.ofMillis(
                held.get() > 0 ? 0 : Math.max(0, client.clock().wallMillis() - last.get()));
        return new StoreMove.Use(keys.get(), held.get(), keys.get() == 0 ? Optional.empty() : Optional.of(idle));
    }

    /** Short-lived keys leave no other trace. */
    boolean hasDeletedKeys() throws InterruptedException {
        return client.inspect(LeaseAdmin.CLEANUP)
                .filter(cleanup -> cleanup.generation() > 0)
                .isPresent();
    }

    private static boolean isOfApplication(LeaseRecord record) {
        return !Set.of(LeaseAdmin.CLEANUP, MoveRecord.KEY, PROBE).contains(record.key());
    }

    long highestTerm() throws InterruptedException {
        AtomicLong highest = new AtomicLong(lowestTerm());
        scan(record -> highest.accumulateAndGet(record.term(), Math::max));
        return highest.get();
    }

    /** The applications' records that match, by key. */
    List<LeaseRecord> find(Predicate<LeaseRecord> matches) throws InterruptedException {
        Map<String, LeaseRecord> found = new TreeMap<>();
        scan(record -> {
            if (isOfApplication(record) && matches.test(record)) {
                found.put(record.key(), record);
            }
        });
        return List.copyOf(found.values());
    }

    /** A damaged record ends the move, because it may hide a holder or a term. */
    private void scan(Consumer<LeaseRecord> visitor) throws InterruptedException {
        client.admin().scan("", TIMEOUT, (records, damaged) -> {
            if (!damaged.isEmpty()) {
                throw damaged.get(0);
            }
            records.forEach(visitor);
        });
    }

    /** By the wall clocks. That only tells the operator whom to look for; the switch itself asks for proof. */
    boolean seemsAlive(LeaseRecord record) {
        return record.namesLease()
                && record.expiresAt().toEpochMilli() > client.clock().wallMillis();
    }

    /** Two URIs may name one store. Then the other client sees a lease of this one. */
    void requireOtherThan(MoveParty other) throws InterruptedException {

        long term = Math.max(
                lowestTerm(), client.inspect(PROBE).map(LeaseRecord::term).orElse(1L));
        try (Lease probe = client.acquire(spec(PROBE, term, Map.of()).shortLived(), TIMEOUT)) {
            if (other.client()
                    .inspect(PROBE)
                    .flatMap(LeaseRecord::leaseId)
                    .equals(Optional.of(probe.fence().leaseId()))) {
                throw new IllegalArgumentException("the old store and the new one are the same");
            }
        }
    }

    void pause(Duration time) throws InterruptedException {
        await(client.schedule(() -> {}, time));
    }

    private static void await(CompletableFuture<Void> task) throws InterruptedException {
        try {
            task.get();
        } catch (ExecutionException e) {
            throw e.getCause() instanceof RuntimeException known ? known : new IllegalStateException(e);
        }
    }
}
