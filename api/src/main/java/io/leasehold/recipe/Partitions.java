package io.leasehold.recipe;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseException;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.recipe.RecipeKey.Kind;
import io.leasehold.recipe.RecipeKey.Part;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutionException;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One of the workers among which a number of partitions is spread. Their shares differ by one at most, and a worker that joins or leaves moves no more
 * partitions than it must.
 *
 * <pre>{@code
 * try (Partitions outbox = Partitions.start(leases, LeaseSpec.of("outbox"), 64, listener)) {
 *     ...
 * }
 * }</pre>
 *
 * <p>Each partition is an ordinary lease with a fence of its own. Nobody takes a partition from a living worker: it gives up what is above its share, after
 * {@link Listener#onRevoked} has returned. A worker that was paused cannot know that its partitions have moved, so keep checkpoints behind a gate.
 *
 * <p>A worker makes eight rounds in a ttl, on a thread of the client. Errors are logged, and the next round tries again. Thread-safe.
 */
public final class Partitions implements AutoCloseable {

    /** The most partitions of one name. */
    public static final int MAX_PARTITIONS = 4_096;

    /** The most workers of one name at one time. */
    public static final int MAX_WORKERS = Seats.MOST;

    private static final Logger LOG = LoggerFactory.getLogger(Partitions.class);
    private static final int ROUNDS_PER_TTL = 8;

    /** A longer search goes on in the next round, at once. Lost leases and the view are looked after in between. */
    private static final int TRIES_PER_ROUND = 128;

    private final LeaseClient client;
    private final DerivedKeys keys;
    private final int count;
    private final Listener listener;
    private final NavigableMap<Integer, Lease> owned = new ConcurrentSkipListMap<>();
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private final Rounds rounds;
    private volatile boolean isClosing;
    private volatile @Nullable Thread inRound;

    // only rounds use these, and there is one at a time
    private final Workers workers;
    private int cursor;
    private int untried;
    private boolean hasSettled;
    private String lastError = "";

    /** What a worker does with its partitions. The methods are called one at a time, on a thread of the client, and may block. */
    public interface Listener {

        /**
         * The partition is this worker's: start its work on another thread, and return. After an exception, which is logged, the partition is revoked.
         *
         * @param lease pass its fence with every write
         * @throws Exception gives the partition up
         */
        void onAssigned(int partition, Lease lease) throws Exception;

        /**
         * Stops the work of the partition, and returns when it has ended. Follows each {@link #onAssigned} exactly once. Unless the lease was lost, it is
         * held until this returns, and nobody else starts before.
         *
         * @throws Exception is logged; the partition is given up anyway
         */
        void onRevoked(int partition, Lease lease) throws Exception;
    }

    private Partitions(LeaseClient client, LeaseSpec spec, int count, Listener listener) {
        requireCount(count);
        this.client = client;
        this.keys = new DerivedKeys(spec, Kind.PARTITIONS);
        this.count = count;
        this.listener = listener;
        this.workers = new Workers(client, keys, count);
        this.rounds = new Rounds(client, this::round, this::end);
    }

    private static void requireCount(int count) {
        if (count < 1 || count > MAX_PARTITIONS) {
            throw new IllegalArgumentException(count + " partitions; there must be 1 to " + MAX_PARTITIONS);
        }
    }

    /**
     * Joins the workers. Blocks for the requests of that, but not for any partition. If the back end does not answer, the worker joins later.
     *
     * @param client not closed by the worker. Close the worker first, so that its partitions are revoked before they are released
     * @param spec its key is the name. All else holds for the lease of each partition
     * @param count from 1 to {@value #MAX_PARTITIONS}; the same in all workers. It can change while no worker runs
     * @throws IllegalArgumentException naming the value and the limit
     * @throws CountMismatchException if a living worker counts on another number. A worker that finds this only later logs it, and takes no partition
     */
    public static Partitions start(LeaseClient client, LeaseSpec spec, int count, Listener listener)
            throws InterruptedException {
        Partitions worker = new Partitions(client, spec, count, listener);
        try {
            boolean unused = worker.workers.update();
        } catch (LeaseUnavailableException | LeaseOutcomeUnknownException e) {
            worker.failed(e);
        } catch (InterruptedException | RuntimeException e) {
            worker.workers.leave();
            throw e;
        }
        worker.rounds.start(worker.period());
        return worker;
    }

    /**
     * The partition of an item: the CRC-32 of its UTF-8 bytes, modulo the count. That is the same in every process and release.
     *
     * @throws IllegalArgumentException if the count is not from 1 to {@value #MAX_PARTITIONS}
     */
    public static int partitionOf(String item, int count) {
        requireCount(count);
        CRC32 sum = new CRC32();
        sum.update(item.getBytes(StandardCharsets.UTF_8));
        return (int) (sum.getValue() % count);
    }

    /** The partitions that this worker holds now, with their leases. No I/O. */
    public SortedMap<Integer, Lease> owned() {
        SortedMap<Integer, Lease> held = new TreeMap<>();
        // a TreeMap that copies a sorted map counts it first, and fails if a round removes a partition meanwhile
        owned.forEach((partition, lease) -> {
            if (lease.isHeld()) {
                held.put(partition, lease);
            }
        });
        return Collections.unmodifiableSortedMap(held);
    }

    private Duration period() {
        return keys.spec().ttl().dividedBy(ROUNDS_PER_TTL);
    }

    /** Returns the pause until the next round; nothing after the last one. */
    private Optional<Duration> round() {
        if (isClosing) {
            return Optional.empty();
        }
        inRound = Thread.currentThread();
        try {
            List.copyOf(owned.keySet()).stream().filter(this::isLost).forEach(this::revoke);
            boolean isSearching = balance();
            lastError = "";
            return Optional.of(isSearching ? Duration.ZERO : period());
        } catch (CountMismatchException e) {
            List.copyOf(owned.keySet()).forEach(this::revoke);
            failed(e);
        } catch (InterruptedException | RuntimeException e) {
            failed(e);
        } finally {
            inRound = null;
        }
        return Optional.of(period());
    }

    private boolean isLost(int partition) {
        Lease lease = owned.get(partition);
        return lease != null && !lease.isHeld();
    }

    /** True if partitions remain that this worker has not tried for its share. */
    private boolean balance() throws InterruptedException {
        boolean hasChanged = workers.update();
        while (owned.size() > workers.share() && !isClosing) {
            revoke(owned.lastKey());
        }
        if (!hasSettled) { // workers that start together would take what they have to give up a moment later
            hasSettled = true;
            cursor = Math.floorMod(workers.seed(), count);
            if (hasChanged) {
                return false;
            }
        }
        untried = untried == 0 ? count : untried;
        for (int tries = 0; tries < TRIES_PER_ROUND && untried > 0 && wantsMore(); untried--) {
            cursor = (cursor + 1) % count;
            if (!owned.containsKey(cursor)) {
                tries++;
                if (!tryPartition(cursor)) {
                    return false;
                }
            }
        }
        untried = wantsMore() ? untried : 0;
        return untried > 0;
    }

    private boolean wantsMore() {
        return owned.size() < workers.share() && workers.hasSeat() && !isClosing && !client.isClosed();
    }

    /** False if the listener has failed: it gets a pause. */
    private boolean tryPartition(int partition) throws InterruptedException {
        Optional<Lease> granted = client.tryAcquire(
                keys.forWork(Part.PARTITION, partition, Map.of(RecipeKey.COUNT, Integer.toString(count))));
        if (granted.isEmpty()) {
            return true;
        }
        Lease lease = keys.begin(granted.get());
        owned.put(partition, lease);
        CompletionStage<Void> unused = lease.ended().thenRun(() -> {
            if (lease.equals(owned.get(partition))) {
                rounds.hurry();
            }
        });
        try {
            listener.onAssigned(partition, lease);
            workers.keepSeat();
            return true;
        } catch (Exception | Error e) {
            LOG.error("onAssigned of '{}' failed; the partition is given up", lease.key(), e);
            revoke(partition);
            return false;
        }
    }

    private void revoke(int partition) {
        try (Lease lease = owned.remove(partition)) {
            if (lease != null) {
                listener.onRevoked(partition, lease);
            }
            workers.keepSeat();
        } catch (Exception | Error e) {
            LOG.error("onRevoked of '{}' failed", keys.key(Part.PARTITION, partition), e);
        }
    }

    private void failed(Exception error) {
        String text = error instanceof LeaseException ? error.getClass().getName() : error.toString();
        if (!client.isClosed() && !lastError.equals(text)) {
            lastError = text;
            LOG.warn(
                    "the worker of '{}' tries again in each round, after {}",
                    keys.spec().key(),
                    error.toString());
        }
    }

    /** After the last round, and when the client closes. */
    private void end() {
        inRound = Thread.currentThread();
        try {
            List.copyOf(owned.keySet()).forEach(this::revoke);
            if (workers.leave() && !client.isClosed()) {
                workers.announceChange();
            }
        } catch (InterruptedException | RuntimeException e) {
            LOG.debug(
                    "the other workers of '{}' notice one round later that this one has left",
                    keys.spec().key(),
                    e);
        } finally {
            inRound = null;
            ended.complete(null);
        }
    }

    /** Begins to revoke all partitions and to leave the workers. Completes when that is done. */
    public CompletionStage<Void> closeAsync() {
        isClosing = true;
        rounds.hurry();
        return ended.minimalCompletionStage();
    }

    /**
     * Revokes all partitions and leaves the workers. Waits for the listener for as long as that takes, except that an interrupt ends the waiting (and
     * stays set), and that a call from inside the listener does not wait.
     */
    @Override
    public void close() {
        CompletableFuture<Void> done = closeAsync().toCompletableFuture();
        if (!Thread.currentThread().equals(inRound)) {
            try {
                done.get();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            } catch (ExecutionException e) {
                throw new IllegalStateException(e);
            }
        }
    }
}
