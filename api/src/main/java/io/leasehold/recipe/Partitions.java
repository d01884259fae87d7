package io.leasehold.recipe;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseException;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.Watch;
import io.leasehold.internal.shutdown.CallbackWait;
import io.leasehold.recipe.RecipeKey.Kind;
import io.leasehold.recipe.internal.RepeatingTask;
import io.leasehold.recipe.internal.Waits;
import io.leasehold.recipe.internal.membership.Seats;
import io.leasehold.recipe.internal.partitions.Assignments;
import io.leasehold.recipe.internal.partitions.Balancer;
import io.leasehold.recipe.internal.partitions.PartitionTasks;
import io.leasehold.recipe.internal.partitions.PartitionWork;
import io.leasehold.recipe.internal.partitions.Workers;
import io.leasehold.recipe.internal.slots.DerivedKeys;
import io.leasehold.spi.Deadline;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Collections;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.zip.CRC32;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One of the workers among which a number of partitions is spread. Their shares differ by one at most, and a worker that joins or leaves moves no more
 * partitions than it must.
 *
 * <pre>{@code
 * Partitions outbox = Partitions.start(leases, LeaseSpec.of("outbox"), 64, (partition, lease) -> {
 *     while (!Thread.currentThread().isInterrupted()) {
 *         relayBatch(partition, lease.fence());
 *     }
 * });
 * try (outbox) {
 *     shutdown.await(); // your application runs
 * }
 * }</pre>
 *
 * <p>Each partition is an ordinary lease with a fence of its own. Nobody takes a partition from a living worker: it gives up what is above its share, after
 * the work has ended. A worker that is cut off is told when the lease ends, before another one can start. A worker that was paused cannot know that its
 * partitions have moved, so keep checkpoints behind a gate.
 *
 * <p>A worker makes eight rounds in a ttl, on a thread of the client. Errors are logged, and the next round tries again. Work that fails now and then is
 * only started again. If it keeps failing soon after its start, the worker keeps what it has and leaves the rest of its share to the others. After a pause,
 * it tries one more partition, and if that works for a ttl, it takes its whole share again. The pause grows from one ttl to 32 while the trouble lasts.
 * A worker with an old term leaves its share until it has another term. Thread-safe.
 */
public final class Partitions implements AutoCloseable {

    /** The most partitions of one name. */
    public static final int MAX_PARTITIONS = 4_096;

    /** The most workers of one name at one time. */
    public static final int MAX_WORKERS = Seats.MOST;

    private static final Logger LOG = LoggerFactory.getLogger(Partitions.class);

    /** A worker whose work takes longer to stop tells the others that it is leaving, so that they take each partition as it becomes free. */
    private static final Duration QUICK_STOP = Duration.ofMillis(100);

    private final LeaseClient client;
    private final LeaseSpec spec;
    private final Assignments assignments;
    private final RepeatingTask rounds;
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private volatile boolean isClosing;

    // only rounds use these, and there is one at a time
    private final Workers workers;
    private final Balancer balancer;
    private Watch departures = Watch.NONE;
    private boolean hasWaitedForStop;
    private String lastError = "";

    /** The work of one partition. */
    @FunctionalInterface
    public interface Task {

        /**
         * Works on the partition until the thread is interrupted. Each partition has a daemon thread of its own. Unless the lease was lost, it is held
         * until this returns, and nobody else starts before. If it returns earlier, the partition is given up, and assigned again later.
         *
         * @param lease pass its fence with every write
         * @throws Exception gives the partition up. It is logged and counts as a failure, unless the task was interrupted or the lease was lost
         */
        void run(int partition, Lease lease) throws Exception;
    }

    /**
     * What a worker does with its partitions, for work that has threads of its own. The methods are called on threads of the client, and may block.
     *
     * <p>They are called one at a time, with one exception: after a loss, and when the worker stops, a call waits for those of other partitions for 20 ms
     * each at most. So keep what the partitions share thread-safe. The calls of one partition never overlap.
     */
    public interface Listener {

        /**
         * The partition is this worker's: start its work on another thread, and return. After an exception, which is logged, the partition is revoked.
         * If the lease is lost meanwhile, this method is interrupted, because {@link #onRevoked} has to wait for it.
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

    private Partitions(LeaseClient client, LeaseSpec spec, int count, PartitionWork work) {
        requireCount(count);
        DerivedKeys keys = new DerivedKeys(spec, Kind.PARTITIONS);
        this.client = client;
        this.spec = spec;
        this.rounds = new RepeatingTask(client, this::round, this::end);
        this.assignments = new Assignments(client, spec, work, rounds::runSoon);
        this.workers = new Workers(client, keys, count);
        this.balancer = new Balancer(client, keys, count, workers, assignments);
    }

    private static void requireCount(int count) {
        if (count < 1 || count > MAX_PARTITIONS) {
            throw new IllegalArgumentException(count + " partitions; there must be 1 to " + MAX_PARTITIONS);
        }
    }

    /**
     * Joins the workers, and runs the task for each partition that this one gets. Blocks for the requests of that, but not for any partition. If the back
     * end does not answer, the worker joins later.
     *
     * @param client not closed by the worker. Close the worker first, so that its partitions are revoked before they are released
     * @param spec its key is the name. All else holds for the lease of each partition
     * @param count from 1 to {@value #MAX_PARTITIONS}; the same in all workers. It can change while no worker runs
     * @throws IllegalArgumentException naming the value and the limit
     * @throws CountMismatchException if a living worker counts on another number. The call waits for a heartbeat of that one, for half its ttl at most. If
     *     none comes, the worker joins when that one is known to be dead. A worker that finds a living one only later logs it, and takes no partition
     */
    public static Partitions start(LeaseClient client, LeaseSpec spec, int count, Task task)
            throws InterruptedException {
        return new Partitions(client, spec, count, new PartitionTasks(task)).join();
    }

    /** As {@link #start(LeaseClient, LeaseSpec, int, Task)}, but tells a listener of each partition. */
    public static Partitions start(LeaseClient client, LeaseSpec spec, int count, Listener listener)
            throws InterruptedException {
        return new Partitions(client, spec, count, PartitionWork.of(listener)).join();
    }

    private Partitions join() throws InterruptedException {
        try {
            Deadline joining = Waits.unlimited(client);
            boolean unused = workers.update();
            workers.awaitAgreement(joining);
        } catch (LeaseUnavailableException | LeaseOutcomeUnknownException e) {
            failed(e);
        } catch (InterruptedException | RuntimeException e) {
            workers.leave();
            throw e;
        }
        rounds.start(balancer.period());
        return this;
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
        return Collections.unmodifiableSortedMap(assignments.owned());
    }

    /** Returns the pause until the next round; nothing after the last one. */
    private Optional<Duration> round() {
        if (assignments.isDrained()) {
            return Optional.empty();
        }
        try {
            Duration pause = isClosing ? roundWhileClosing() : roundAtWork();
            lastError = "";
            return Optional.of(pause);
        } catch (CountMismatchException e) {
            assignments.revokeAll();
            failed(e);
        } catch (InterruptedException | RuntimeException e) {
            failed(e);
        }
        return Optional.of(balancer.period());
    }

    private Duration roundAtWork() throws InterruptedException {
        if (departures.equals(
                Watch.NONE)) { // a client that connects in the background learns late what its store can do
            departures = workers.onDeparture(rounds::runSoon);
        }
        return balancer.round();
    }

    private Duration roundWhileClosing() throws InterruptedException {
        if (!hasWaitedForStop) {
            hasWaitedForStop = true;
            return QUICK_STOP;
        }
        workers.beginToLeave();
        boolean unused = workers.update();
        return balancer.period();
    }

    private void failed(Exception error) {
        String text = error instanceof LeaseException ? error.getClass().getName() : error.toString();
        if (!client.isClosed() && !lastError.equals(text)) {
            lastError = text;
            LOG.warn("the worker of '{}' tries again in each round, after {}", spec.key(), error.toString());
        }
    }

    /** After the last round, and when the client closes. */
    private void end() {
        departures.close();
        CompletableFuture<Void> unused = assignments.drain().thenRun(this::leave);
    }

    private void leave() {
        try {
            if (workers.leave()) {
                workers.announceChange();
            }
        } catch (InterruptedException | RuntimeException e) {
            LOG.debug("the other workers of '{}' notice one round later that this one has left", spec.key(), e);
        } finally {
            ended.complete(null);
        }
    }

    /** Begins to revoke all partitions, side by side, and to leave the workers. Completes when that is done. */
    public CompletionStage<Void> closeAsync() {
        isClosing = true;
        CompletableFuture<Void> unused = assignments.drain().thenRun(rounds::runSoon);
        rounds.runSoon();
        return ended.minimalCompletionStage();
    }

    /**
     * Revokes all partitions and leaves the workers. Waits for their work for as long as that takes, except that an interrupt ends the waiting (and
     * stays set), and that a call from inside a task or the listener does not wait.
     *
     * <p>It also stops waiting for work that cannot return: work that is inside {@code System.exit}, or that waits for a lock of the thread which closes. The keys of
     * those partitions are then left to expire, also if you close the client next.
     */
    @Override
    public void close() {
        CompletionStage<Void> unused = closeAsync();
        try {
            if (!assignments.isOwnThread() && !CallbackWait.await(ended, assignments::awaitedThreads)) {
                assignments.abandon();
                workers.abandon();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
