package io.leasehold.recipe.internal.partitions;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.leasehold.Durations;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseScheduler;
import io.leasehold.LeaseSpec;
import io.leasehold.LossReason;
import io.leasehold.internal.SerialExecutor;
import io.leasehold.internal.shutdown.Abandonable;
import io.leasehold.recipe.Partitions;
import io.leasehold.recipe.internal.Waits;
import io.leasehold.spi.DaemonThreads;
import io.leasehold.spi.Deadline;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The partitions of one worker, from their grant until their work has ended and they are released. A loss stops the work without the worker's rounds,
 * which may hang in a request just then. Thread-safe.
 */
public final class Assignments {

    private static final Logger LOG = LoggerFactory.getLogger(Partitions.class);

    /** So long a callback holds up the next one at most. */
    private static final Duration MAX_HOLD_UP = Duration.ofMillis(20);

    /** All callbacks together hold up the last one for this part of the margin at most. */
    private static final int PART_OF_MARGIN = 4;

    private final LeaseClient client;
    private final LeaseSpec spec;
    private final PartitionWork work;
    private final Runnable onLoss;
    private final SerialExecutor callbacks;
    private final CompletableFuture<Void> drained = new CompletableFuture<>();

    /** The oldest first. */
    @GuardedBy("this")
    private final Map<Integer, Assignment> all = new LinkedHashMap<>();

    @GuardedBy("this")
    private boolean isStopping;

    @GuardedBy("this")
    private boolean hasEnded;

    /** The longest streak that has failed in this round, see {@link CircuitBreaker}. */
    @GuardedBy("this")
    private int failedStreak;

    /** The streak that the next assignment continues. */
    @GuardedBy("this")
    private int openStreak;

    /** Guarded by the enclosing object. */
    private static final class Assignment {
        final int partition;
        final Lease lease;
        final Deadline age;
        int streak;
        boolean hasStarted;
        boolean isStartInterrupted;

        /** The thread that is in a callback of this partition. */
        @Nullable
        Thread caller;

        /** One ttl from the moment when the partition began to go. */
        @Nullable
        Deadline revoked;

        Assignment(int partition, Lease lease, Deadline age) {
            this.partition = partition;
            this.lease = lease;
            this.age = age;
        }
    }

    /** Runs {@code onLoss}, which must not block, when a partition was lost and its work has ended. */
    public Assignments(LeaseClient client, LeaseSpec spec, PartitionWork work, Runnable onLoss) {
        this.client = client;
        this.spec = spec;
        this.work = work;
        this.onLoss = onLoss;
        this.callbacks = new SerialExecutor(this::runInBackground, this::afterMaxHoldUp);
    }

    /** A closed client has no threads, but the work must still be stopped. */
    private void runInBackground(Runnable task) {
        CompletableFuture<Void> unused = client.schedule(task, Duration.ZERO).exceptionally(closed -> {
            task.run();
            return null;
        });
    }

    private LeaseScheduler.Timer afterMaxHoldUp(Runnable task) {
        CompletableFuture<Void> timer = client.schedule(task, maxHoldUp());
        CompletableFuture<Void> unused = timer.exceptionally(error -> {
            if (!timer.isCancelled()) { // the client closes, and waits only briefly
                DaemonThreads.start("leasehold-partitions-stop", task);
            }
            return null;
        });
        return () -> timer.cancel(false);
    }

    private synchronized Duration maxHoldUp() {
        long margin = (long) (spec.ttl().toNanos() * spec.margin());
        return Durations.min(MAX_HOLD_UP, Duration.ofNanos(margin / PART_OF_MARGIN / Math.max(1, all.size())));
    }

    /** Starts the work of a partition that is not {@link #isBusy}. Blocks for the listener. */
    void assign(int partition, Lease lease) {
        Assignment assignment = new Assignment(partition, lease, Waits.unlimited(client));
        if (!add(assignment)) {
            lease.close();
            return;
        }
        CompletionStage<Void> unused = lease.ended().thenAccept(reason -> ended(assignment, reason));
        callbacks.executeHereIfIdle(() -> start(assignment));
    }

    /** The work of a lost partition cannot be stopped before its start has returned, so that is interrupted. */
    private void ended(Assignment assignment, LossReason reason) {
        synchronized (this) {
            if (reason != LossReason.RESIGNED && !assignment.hasStarted && assignment.caller != null) {
                assignment.isStartInterrupted = true;
                assignment.caller.interrupt();
            }
        }
        revoke(assignment, callbacks::execute);
    }

    private synchronized boolean add(Assignment assignment) {
        if (!isStopping) {
            all.put(assignment.partition, assignment);
            assignment.streak = openStreak;
            openStreak = 0;
        }
        return !isStopping;
    }

    private synchronized void enter(Assignment assignment) {
        assignment.caller = Thread.currentThread();
    }

    private synchronized void leave(Assignment assignment) {
        assignment.caller = null;
        if (assignment.isStartInterrupted) {
            assignment.isStartInterrupted = false;
            boolean unused = Thread.interrupted();
        }
    }

    private void start(Assignment assignment) {
        enter(assignment);
        if (!assignment.lease.isHeld()) { // it has waited behind other callbacks, and another worker may have begun
            leave(assignment);
            release(assignment);
            return;
        }
        try {
            work.start(assignment.partition, assignment.lease, isFailure -> giveUp(assignment, isFailure));
        } catch (Exception | Error e) {
            if (assignment.lease.state() == Lease.LeaseState.LOST) {
                LOG.debug("onAssigned of '{}' has ended with its partition", assignment.lease.key(), e);
            } else {
                LOG.error("onAssigned of '{}' failed; the partition is given up", assignment.lease.key(), e);
                giveUp(assignment, true);
            }
        }
        boolean isRevoked;
        synchronized (this) {
            leave(assignment);
            assignment.hasStarted = true;
            isRevoked = assignment.revoked != null;
        }
        if (isRevoked) {
            stop(assignment);
        }
    }

    private void giveUp(Assignment assignment, boolean isFailure) {
        synchronized (this) {
            hasEnded = true;
            if (isFailure) {
                int streak = CircuitBreaker.streakAfterFailure(assignment.streak, assignment.age.elapsed(), spec.ttl());
                failedStreak = Math.max(failedStreak, streak);
            }
        }
        revoke(assignment, callbacks::execute);
    }

    /** Gives up the partition that this worker has had for the shortest time. Blocks for the listener. */
    void revokeNewest() {
        List<Assignment> active = active();
        if (!active.isEmpty()) {
            revoke(active.get(active.size() - 1), callbacks::executeHereIfIdle);
        }
    }

    /** Begins to give up all partitions, side by side. */
    public void revokeAll() {
        active().forEach(assignment -> revoke(assignment, callbacks::execute));
    }

    private void revoke(Assignment assignment, Consumer<Runnable> caller) {
        synchronized (this) {
            if (assignment.revoked != null) {
                return;
            }
            assignment.revoked = Deadline.ofWait(spec.ttl(), client.clock());
            if (!assignment.hasStarted) {
                return; // its start goes on to stop it
            }
        }
        caller.accept(() -> stop(assignment));
    }

    private void stop(Assignment assignment) {
        CompletableFuture<Void> stopped;
        enter(assignment);
        try {
            stopped = work.stop(assignment.partition, assignment.lease);
        } catch (Exception | Error e) {
            LOG.error("onRevoked of '{}' failed", assignment.lease.key(), e);
            stopped = CompletableFuture.completedFuture(null);
        } finally {
            leave(assignment);
        }
        CompletableFuture<Void> unused = stopped.thenRun(() -> release(assignment));
    }

    private void release(Assignment assignment) {
        boolean isLost = assignment.lease.state() == Lease.LeaseState.LOST;
        CompletableFuture<Void> unused = assignment.lease.releaseAsync().whenComplete((done, error) -> {
            if (error != null) {
                LOG.debug("'{}' is free when its ttl has passed", assignment.lease.key(), error);
            }
            synchronized (this) {
                all.remove(assignment.partition);
            }
            if (isLost) {
                onLoss.run();
            }
            completeIfDrained();
        });
    }

    /** As {@link #revokeAll}, and takes no partition any more. Completes when all are released. */
    public CompletableFuture<Void> drain() {
        synchronized (this) {
            isStopping = true;
        }
        revokeAll();
        completeIfDrained();
        return drained;
    }

    private void completeIfDrained() {
        synchronized (this) {
            if (!isStopping || !all.isEmpty()) {
                return;
            }
        }
        drained.complete(null);
    }

    public boolean isDrained() {
        return drained.isDone();
    }

    private synchronized List<Assignment> active() {
        return all.values().stream()
                .filter(assignment -> assignment.revoked == null)
                .toList();
    }

    /** How many partitions this worker means to keep. */
    int size() {
        return active().size();
    }

    public SortedMap<Integer, Lease> owned() {
        SortedMap<Integer, Lease> held = new TreeMap<>();
        active().stream()
                .filter(assignment -> assignment.lease.isHeld())
                .forEach(assignment -> held.put(assignment.partition, assignment.lease));
        return held;
    }

    /** Whether the partition is this worker's, or its former work here has not ended. */
    synchronized boolean isBusy(int partition) {
        return all.containsKey(partition);
    }

    /** False while the worker stops, and after work has ended by itself until {@link #takeFailures} is called. */
    synchronized boolean takesMore() {
        return !isStopping && !hasEnded;
    }

    /** The longest streak of the work that has failed since the last call; zero if there is none. */
    synchronized int takeFailures() {
        int streak = failedStreak;
        openStreak = Math.max(openStreak, streak);
        hasEnded = false;
        failedStreak = 0;
        return streak;
    }

    /** Whether the work of a lost partition has gone on for a ttl. This worker cannot take that one again, so another has to. */
    synchronized boolean isStuck() {
        return all.values().stream()
                .anyMatch(assignment ->
                        assignment.revoked != null && assignment.revoked.isOver() && !assignment.lease.isHeld());
    }

    /** Whether this thread is in a callback or a task, which the end of the worker waits for. */
    public synchronized boolean isOwnThread() {
        return all.values().stream()
                .flatMap(assignment -> threadOf(assignment).stream())
                .anyMatch(Thread.currentThread()::equals);
    }

    /** The threads of the callbacks and tasks, if each partition that is left waits for one. */
    public synchronized Collection<Thread> awaitedThreads() {
        List<Thread> threads = all.values().stream()
                .flatMap(assignment -> threadOf(assignment).stream())
                .toList();
        return threads.size() == all.size() ? threads : List.of();
    }

    private Optional<Thread> threadOf(Assignment assignment) {
        return work.threadOf(assignment.partition).or(() -> Optional.ofNullable(assignment.caller));
    }

    /** Nobody waits for the work that is left, so a client that closes must not free its partitions. */
    public synchronized void abandon() {
        all.values().forEach(assignment -> Abandonable.abandon(assignment.lease));
    }
}
