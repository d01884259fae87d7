package io.leasehold.recipe.internal.election;

import io.leasehold.Durations;
import io.leasehold.HolderId;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.LeaseLostException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.LossReason;
import io.leasehold.Watch;
import io.leasehold.internal.AsyncAcquire;
import io.leasehold.internal.Observation;
import io.leasehold.internal.lockservice.NotOffered;
import io.leasehold.internal.shutdown.Abandonable;
import io.leasehold.internal.shutdown.CallbackWait;
import io.leasehold.recipe.LeaderElection;
import io.leasehold.recipe.LeaderElection.Listener;
import io.leasehold.recipe.WorkGuard;
import io.leasehold.spi.DaemonThreads;
import io.leasehold.spi.Deadline;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The thread of a {@link LeaderElection}: it asks for the key, leads, frees the key and asks again. Thread-safe. */
public final class Candidate {

    private static final Logger LOG = LoggerFactory.getLogger(LeaderElection.class);
    private static final Duration UNLIMITED = Duration.ofNanos(Long.MAX_VALUE);

    /** From an error to the next request. It gives other candidates time to take over. */
    private static final Duration PAUSE = Duration.ofSeconds(1);

    private static final long PAUSE_NANOS = PAUSE.toNanos();
    private static final Duration SHORTEST_RETRY = Duration.ofMillis(50);

    /** How long a standby that closes waits for the store at most, as a client does. */
    private static final Duration MAX_WITHDRAWAL = Duration.ofSeconds(5);

    public final BlockedStart blockedStart;
    public final LeadershipWaits waits;
    private final LeaseClient client;
    private final LeaseSpec spec;
    private final WorkGuard guard;
    private final Listener listener;
    private final Thread thread;
    private final CompletableFuture<Void> closed = new CompletableFuture<>();
    private final CompletableFuture<Void> finished = new CompletableFuture<>();
    private CompletableFuture<Lease> request = new CompletableFuture<>(); // replaced before the thread starts
    private boolean hasWarnedOfReturn; // used by the election's thread only
    private String lastError = ""; // used by the election's thread only
    private boolean hasFailed; // used by the election's thread only
    private volatile @Nullable Leadership leadership;
    private volatile Watch watch = Watch.NONE;

    /** Keeps the election in memory while it runs, for those who refer to it weakly. */
    public volatile @Nullable LeaderElection handle;

    private volatile Observation seen;

    public Candidate(LeaseClient client, LeaseSpec spec, WorkGuard guard, Listener listener) {
        Objects.requireNonNull(guard, "guard is null").requireGuardable(spec);
        this.client = client;
        this.blockedStart = new BlockedStart(client, spec.ttl());
        this.waits = new LeadershipWaits(client, closed);
        this.spec = spec.onHeldByOther(blockedStart::see);
        this.guard = guard;
        this.listener = listener;
        this.thread = DaemonThreads.of("leasehold-election-" + spec.key(), this::campaign);
        this.seen = new Observation(LeaseRecord.neverUsed(spec.key()), 0);
    }

    /** Asks for the key, and starts the thread. */
    public void begin() {
        request = client.acquireAsync(spec, UNLIMITED);
        try {
            watch = client.isLockService() ? Watch.NONE : client.watch(spec.key(), this::see);
            thread.start();
        } catch (RuntimeException | Error e) { // "unable to create native thread", for example
            watch.close();
            withdraw(request);
            throw e;
        }
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // why: a watch makes one call at a time
    private void see(LeaseRecord record) {
        seen = seen.next(record, client.clock().nanoTime());
        blockedStart.see(record);
    }

    private void campaign() {
        LockSupport.parkNanos(0); // links the call in the handler below, which a full heap would not allow
        for (boolean isFirst = true; isFirst || !closed.isDone(); isFirst = false) {
            try {
                ask(isFirst);
            } catch (Throwable e) { // of the handler itself, while the heap is full
                Thread.interrupted();
                LockSupport.parkNanos(PAUSE_NANOS);
            }
        }
        try {
            if (hasFailed) {
                withdraw(request);
            }
            awaitWithdrawal();
        } finally {
            finished.complete(null);
        }
    }

    /** The process may exit next. If its place stayed in the queue, the key would be granted to it, and nobody would lead. */
    private void awaitWithdrawal() {
        try {
            Object unused = new Deadline(Durations.min(MAX_WITHDRAWAL, spec.ttl()), LeaseClock.system())
                    .await(AsyncAcquire.withdrawn(request));
        } catch (InterruptedException | CompletionException e) {
            LOG.info("the store has not confirmed that this process has left the queue of '{}'", spec.key());
        }
    }

    /** Asks for the key once, waits for it and leads. An error ends neither the thread nor the election. */
    private void ask(boolean isFirst) {
        try {
            if (hasFailed) {
                withdraw(request); // it may still wait, or have a lease that nobody uses
            }
            hasFailed = true;
            if (!isFirst) {
                request = client.acquireAsync(spec, UNLIMITED);
            }
            CompletableFuture<Lease> asked = request;
            CompletableFuture.anyOf(asked.handle((lease, error) -> true), closed)
                    .join();
            if (closed.isDone()) {
                withdraw(asked);
            } else {
                lead(asked.join());
            }
            hasFailed = false;
        } catch (CompletionException e) {
            failed(e.getCause() == null ? e : e.getCause());
        } catch (RuntimeException | Error e) {
            failed(e);
        }
    }

    private static void withdraw(CompletableFuture<Lease> asked) {
        if (!asked.cancel(true) && !asked.isCompletedExceptionally()) {
            asked.join().close();
        }
    }

    private void failed(Throwable error) {
        if (client.isClosed()) {
            LOG.info("the election for '{}' ends because its client was closed", spec.key());
            closed.complete(null);
            return;
        }
        if (!lastError.equals(error.toString())) {
            lastError = error.toString();
            LOG.warn(
                    "the candidate for '{}' asks again every {} s, after {}", spec.key(), PAUSE.toSeconds(), lastError);
        }
        pause(PAUSE);
    }

    private void pause(Duration length) {
        try {
            closed.get(length.toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException | InterruptedException | ExecutionException e) {
            LOG.trace("the pause is over; an interrupt that the listener's code has left shortens it", e);
        }
    }

    private void lead(Lease lease) {
        lastError = "";
        Leadership current = new Leadership(lease);
        leadership = current;
        Duration pause;
        try {
            waits.wake();
            pause = current.run();
        } catch (RuntimeException | Error e) { // nobody may hold the key without leading
            lease.close();
            throw e;
        } finally {
            leadership = null;
            current.freed.complete(false);
        }
        pause(pause);
    }

    /** From the grant until the key is free. It ends once: by a loss, by a call such as resign(), or when the listener returns. */
    private final class Leadership {

        private final Lease lease;
        private final CompletableFuture<Boolean> freed = new CompletableFuture<>();

        /** Completes when the leadership ends, with the successor if there is one. */
        private final CompletableFuture<Optional<HolderId>> over = new CompletableFuture<>();

        Leadership(Lease lease) {
            this.lease = lease;
        }

        /** Calls the listener, then frees the key. Returns the pause until the next request. */
        Duration run() {
            CompletableFuture<LossReason> ended = lease.ended().toCompletableFuture();
            CompletableFuture<Void> unused = ended.thenRun(() -> end(Optional.empty()));
            Duration pause = Duration.ZERO;
            try {
                if (lease.isHeld() && !closed.isDone()) {
                    pause = work(ended);
                }
            } finally {
                stopInterrupts();
            }
            free();
            return pause;
        }

        @SuppressWarnings("try") // why: the guard is not used, only open
        private Duration work(CompletableFuture<LossReason> ended) {
            try (Watch guarded = guard.guard(lease, () -> end(Optional.empty()))) {
                Duration pause = elected();
                stopInterrupts();
                deposed(lease.isHeld() ? LossReason.RESIGNED : ended.join());
                return pause;
            }
        }

        /** An interrupt from the leadership, or from the listener's code, must not fail the release. */
        private void stopInterrupts() {
            end(Optional.empty());
            Thread.interrupted();
        }

        private Duration elected() {
            Deadline shortest = new Deadline(PAUSE, LeaseClock.system());
            boolean hasReturned = false;
            try {
                listener.onElected(lease);
                hasReturned = !over.isDone() && lease.isHeld();
            } catch (InterruptedException e) {
                LOG.debug("the leader of '{}' was interrupted and returned", lease.key());
            } catch (Exception | Error e) {
                LOG.error("the leader of '{}' failed", lease.key(), e);
                return PAUSE;
            }
            boolean hasReleased = lease.state() == Lease.LeaseState.RELEASED && !client.isClosed();
            if ((!hasReturned && !hasReleased) || shortest.isOver()) {
                return Duration.ZERO;
            }
            warnOfReturn();
            return shortest.left();
        }

        private void warnOfReturn() {
            if (!hasWarnedOfReturn) {
                hasWarnedOfReturn = true;
                LOG.warn(
                        "onElected of '{}' has returned or closed its lease at once, which gives the leadership up. Work that it has started elsewhere is not protected."
                                + " Block in onElected, or use LeaderElection.start(client, spec, onStart, onStop)",
                        lease.key());
            }
        }

        private void deposed(LossReason reason) {
            try {
                listener.onDeposed(lease.token(), reason);
            } catch (RuntimeException | Error e) {
                LOG.error("onDeposed of '{}' failed", lease.key(), e);
            }
        }

        private void free() {
            try {
                boolean held = lease.isHeld();
                Optional<HolderId> successor = over.join();
                if (held && successor.isPresent()) {
                    lease.handOver(successor.get());
                } else { // also a lease that was lost: its work has ended now
                    lease.release();
                }
                freed.complete(held);
            } catch (LeaseLostException e) {
                lease.close();
                freed.complete(false);
            } catch (InterruptedException | RuntimeException e) {
                LOG.warn(
                        "the release of '{}' was not confirmed; the key is free after its ttl: {}",
                        lease.key(),
                        e.toString());
                freed.completeExceptionally(e);
            }
        }

        /** Ends the leadership and interrupts the listener. False if it was over already; then the interrupt has come already, too. */
        private synchronized boolean end(Optional<HolderId> successor) {
            boolean isFirst = over.complete(successor);
            if (isFirst) {
                thread.interrupt();
            }
            return isFirst;
        }

        CompletionStage<Boolean> giveUp(Optional<HolderId> next) {
            boolean first = end(next);
            return freed.thenApply(held -> first && held);
        }
    }

    public boolean isLeader() {
        Leadership current = leadership;
        return current != null && current.lease.isHeld();
    }

    /** Blocks until the condition holds. The election's thread only gets the present answer, because it would wait for itself. */
    public boolean await(BooleanSupplier leads, Duration maxWait, boolean mayBlock) throws InterruptedException {
        return waits.await(leads, maxWait, mayBlock && Thread.currentThread() != thread);
    }

    public Optional<LeaseRecord> leader() {
        NotOffered.requireRecords(client, "asking who leads");
        return Optional.of(seen.record()).filter(LeaseRecord::namesLease);
    }

    /** What somebody is told who needs the leadership now. Its time is never zero, or a caller that obeys it would spin. */
    public LeaseHeldByOtherException refusal() {
        if (client.isLockService()) {
            return new LeaseHeldByOtherException(NotOffered.unknownHolder(spec.key(), spec.ttl()), spec.ttl());
        }
        Observation last = seen;
        boolean isTaken =
                last.record().namesLease() || last.record().reservedFor().isPresent();
        Duration remaining = isTaken ? last.remaining(client.clock()) : Duration.ZERO;
        return new LeaseHeldByOtherException(last.record(), Durations.max(remaining, SHORTEST_RETRY));
    }

    /** Completes when the key is free, with false if this process did not lead. */
    public CompletionStage<Boolean> giveUp(Optional<HolderId> successor) {
        Leadership current = leadership;
        return current == null ? CompletableFuture.completedStage(false) : current.giveUp(successor);
    }

    /** The listener of an election with two callbacks. */
    public void leadBetween(LeaderElection.Callback onStart, LeaderElection.Callback onStop, Lease lease)
            throws Exception {
        try {
            blockedStart.watch(lease, "onStart", () -> {
                onStart.run(lease);
                return true;
            });
            awaitEnd();
        } finally {
            Objects.requireNonNull(leadership).stopInterrupts();
            try {
                onStop.run(lease);
            } catch (Exception | Error e) {
                LOG.error("onStop of '{}' failed", lease.key(), e);
            }
        }
    }

    /** For a listener that leads without doing anything: returns when its leadership ends, although an interrupt was lost. */
    public void awaitEnd() throws InterruptedException, ExecutionException {
        Leadership current = leadership;
        if (current != null) {
            Optional<HolderId> unused = current.over.get();
        }
    }

    /**
     * Ends the election, and waits for its thread.
     *
     * @param awaited gives the threads that the listener is waiting for, if it is
     * @param skipWait is called if those can never return. True if the listener now goes on without them
     */
    public void close(Supplier<Collection<Thread>> awaited, BooleanSupplier skipWait) {
        closed.complete(null);
        giveUp(Optional.empty());
        watch.close();
        if (Thread.currentThread() == thread) {
            return;
        }
        try {
            while (!CallbackWait.await(finished, () -> callers(awaited.get()))) {
                if (!skipWait.getAsBoolean()) {
                    Optional.ofNullable(leadership).ifPresent(current -> Abandonable.abandon(current.lease));
                    return;
                }
            }
            thread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private Collection<Thread> callers(Collection<Thread> awaited) {
        return awaited.isEmpty() ? List.of(thread) : awaited;
    }
}
