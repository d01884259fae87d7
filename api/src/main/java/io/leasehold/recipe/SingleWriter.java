package io.leasehold.recipe;

import io.leasehold.Fence;
import io.leasehold.FencingToken;
import io.leasehold.HolderId;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.LeaseLostException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.LossReason;
import io.leasehold.recipe.internal.Waits;
import io.leasehold.recipe.internal.election.RunningWrites;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One of many processes that read the same data, of which exactly one may write. It opens as a reader, is promoted when the key is
 * granted to it, and is a reader again when the lease is lost; it then waits for its next promotion.
 *
 * <p>The promotion comes some time after {@link #open}, even if the key is free. So a program that only wants to write waits for it:
 *
 * <pre>{@code
 * try (SingleWriter orders = SingleWriter.open(leases, LeaseSpec.of("orders-db"))) {
 *     if (!orders.awaitPromotion(Duration.ofSeconds(30))) {
 *         throw new TimeoutException("this process is still a reader");
 *     }
 *     orders.write(fence -> gate.write(fence, () -> insert(order)));
 * }
 * }</pre>
 *
 * <p>A service does not wait: it serves reads at once, and prepares its writes in {@link Listener#onPromoted}. If a write depends on what you have
 * read, enter the gate there, before you read.
 *
 * <p>A writer that is paused and overtaken cannot know it: pass the fence to a {@link io.leasehold.fencing.FencingGate} at the data.
 * Writes of several threads of one process are not serialised here; the gate or the data does that.
 *
 * <p>When it gives the right up, and before it is promoted again after a loss, it waits until the writes under way have returned.
 * Thread-safe.
 */
public final class SingleWriter implements AutoCloseable {

    private final RunningWrites writes = new RunningWrites();
    private final LeaderElection election;
    private volatile boolean hasWritten;

    // the two waits of the election's thread for the writes; each is done unless that thread is in it
    private volatile CompletableFuture<Object> waitBeforeListener = CompletableFuture.completedFuture(true);
    private volatile CompletableFuture<Void> waitAfterListener = CompletableFuture.completedFuture(null);

    private SingleWriter(LeaseClient client, LeaseSpec spec, WorkGuard guard, Listener listener) {
        this.election = new LeaderElection(client, spec, guard, new Promotion(client, spec.ttl(), listener));
    }

    /** What changes with the right to write. */
    public interface Listener {

        /**
         * This process becomes the writer: enter the gate here, and recover what a predecessor left. {@link SingleWriter#write}
         * refuses until this returns. Runs on the election's thread, which is interrupted if the right is lost meanwhile. An
         * exception, which is logged, gives the right up; this process asks for it again one second later.
         *
         * <p>If this method or the first write blocks or keeps failing for a ttl, a warning names the previous holder.
         *
         * @throws Exception gives the right up
         */
        default void onPromoted(Fence fence) throws Exception {}

        /**
         * This process is a reader again. Follows every {@link #onPromoted} exactly once, also one that threw.
         *
         * <p>While the lease is held, this call waits until the writes under way have returned, for one ttl at most. When the lease is lost, it comes at
         * once. So writes may still be under way in those two cases: if you close an engine here, share a lock with them.
         *
         * @param token the token of the grant that ended
         * @param reason RESIGNED if this process gave it up
         */
        default void onDemoted(FencingToken token, LossReason reason) {}
    }

    /** A write under a fence. */
    @FunctionalInterface
    public interface Write<T extends @Nullable Object, E extends Exception> {

        /**
         * Writes.
         *
         * @param fence to pass to the data's gate
         * @throws E whatever fails
         */
        T run(Fence fence) throws E;
    }

    /**
     * Opens as a reader.
     *
     * @param client not closed by this
     * @param spec what is written; its attributes, such as an address to send writes to, are published for the readers
     * @return a reader that is promoted when the key is granted
     * @throws IllegalArgumentException naming the value and the limit; nothing was sent
     */
    public static SingleWriter open(LeaseClient client, LeaseSpec spec) {
        return open(client, spec, new Listener() {});
    }

    /**
     * Opens as a reader and follows its promotions.
     *
     * @param client not closed by this
     * @param listener told of promotions and demotions
     * @return a reader that is promoted when the key is granted
     * @throws IllegalArgumentException naming the value and the limit; nothing was sent
     */
    public static SingleWriter open(LeaseClient client, LeaseSpec spec, Listener listener) {
        return openGuarded(client, spec, LeaderElection.UNGUARDED, listener);
    }

    /**
     * As {@link #open(LeaseClient, LeaseSpec, Listener)}, with a guard such as the watchdog.
     *
     * @param guard watches over each promotion, from before {@link Listener#onPromoted} until {@link Listener#onDemoted} and all writes have returned
     */
    public static SingleWriter openGuarded(LeaseClient client, LeaseSpec spec, WorkGuard guard, Listener listener) {
        SingleWriter opened = new SingleWriter(client, spec, guard, listener);
        opened.election.begin();
        return opened;
    }

    /**
     * Whether {@link #write} would run now. Computed from the clock, without I/O.
     *
     * @return false for a reader
     */
    public boolean isWriter() {
        return writes.isAdmitting();
    }

    /**
     * Blocks until this process is the writer, which is after {@link Listener#onPromoted} has returned. This is for tests and one-off programs. What a
     * service does as the writer belongs in its listener, which is told of each promotion and demotion. After {@link #resign()} or {@link #handOver},
     * first wait for that result: until then, this process may still be the writer.
     *
     * <p>False means that this process is a standby, which is no error: it stays a reader, and can be promoted at any time until you close it. So do
     * not let a service wait here before it reports that it is ready.
     *
     * <p>The wait counts on the client's clock, and sends no request. A call from the listener or from inside a write does not wait, because the next
     * promotion follows them.
     *
     * @param maxWait zero does not wait
     * @return true as soon as {@link #isWriter()} is; false when the time is over, or when this object or its client is closed
     * @throws IllegalArgumentException if the time is negative
     * @throws InterruptedException if the thread is interrupted while it has to wait; this process still asks for the key
     */
    public boolean awaitPromotion(Duration maxWait) throws InterruptedException {
        return election.candidate.await(this::isWriter, maxWait, !isInsideWrite());
    }

    private boolean isInsideWrite() {
        return writes.threads().contains(Thread.currentThread());
    }

    /**
     * Who writes, with its attributes, as last seen. No I/O.
     *
     * @return empty if nobody was seen to write
     */
    public Optional<LeaseRecord> writer() {
        return election.leader();
    }

    /**
     * Runs a write if this process is the writer. No I/O of its own.
     *
     * @param write gets the fence; runs on the calling thread
     * @return what the write returned; the lease may have ended meanwhile, which only the data's gate can judge
     * @throws LeaseHeldByOtherException if this process is only a reader; the record is that of the writer as last seen, and names no
     *     lease if none was seen. Its {@code retryAfter()} is what remains of that lease. The write was not run
     * @throws LeaseLostException if this process was the writer until now. The write was not run
     * @throws E what the write threw
     */
    public <T extends @Nullable Object, E extends Exception> T write(Write<T, E> write) throws E {
        Supplier<LeaseHeldByOtherException> refusal = election.candidate::refusal;
        Lease lease = writes.enter().orElseThrow(refusal);
        try {
            lease.requireHeld(Duration.ZERO);
            if (hasWritten) {
                return write.run(lease.fence());
            }
            T result = election.candidate.blockedStart.<T, E>watch(
                    lease, "its first write", () -> write.run(lease.fence()));
            hasWritten = true;
            return result;
        } finally {
            writes.leave();
        }
    }

    /**
     * Gives the right to write up and waits for the next promotion.
     *
     * @return as {@link LeaderElection#resign()}
     */
    public CompletionStage<Boolean> resign() {
        return election.resign();
    }

    /**
     * Gives the right to write up in favour of a named process.
     *
     * @param successor the holder id of the successor's client or spec
     * @return as {@link LeaderElection#handOver}
     */
    public CompletionStage<Boolean> handOver(HolderId successor) {
        return election.handOver(successor);
    }

    /**
     * Gives the right to write up and waits for no more. Returns when the writes under way and the listener have returned and the key
     * was freed; an interrupt ends the waiting. From inside a write it must not be called: the one would wait for the other.
     * As {@link LeaderElection#close} does, it stops waiting for a write or a listener that is inside {@code System.exit}, and leaves the key to expire.
     * A reader waits until its place in the queue is gone, for five seconds at most.
     *
     * @throws IllegalStateException if called from inside a write; nothing was closed
     */
    @Override
    public void close() {
        if (isInsideWrite()) {
            throw new IllegalStateException(
                    "the single writer of '" + election.key() + "' cannot be closed inside a write of its own");
        }
        election.candidate.close(this::awaitedWrites, () -> waitBeforeListener.complete(true));
    }

    private Collection<Thread> awaitedWrites() {
        return waitBeforeListener.isDone() && waitAfterListener.isDone() ? List.of() : writes.threads();
    }

    private final class Promotion implements LeaderElection.Listener {
        private final LeaseClient client;
        private final Duration ttl;
        private final Listener listener;

        Promotion(LeaseClient client, Duration ttl, Listener listener) {
            this.client = client;
            this.ttl = ttl;
            this.listener = listener;
        }

        @Override
        public void onElected(Lease lease) throws Exception {
            election.candidate.blockedStart.watch(lease, "onPromoted", () -> {
                listener.onPromoted(lease.fence());
                return true;
            });
            try {
                hasWritten = false;
                writes.admitUnder(lease);
                election.candidate.waits.wake();
                election.candidate.awaitEnd();
            } finally {
                letWritesEnd(lease);
            }
        }

        /** The wait has a limit, because a write may end only when the listener closes what it waits for. */
        private void letWritesEnd(Lease lease) {
            CompletableFuture<Void> drained = writes.drain();
            CompletableFuture<Void> limit = Waits.timer(client, ttl);
            waitBeforeListener = CompletableFuture.anyOf(
                    drained, lease.ended().toCompletableFuture(), limit.exceptionally(clientClosed -> null));
            waitBeforeListener.join();
            limit.cancel(false);
        }

        /** The key is freed, and the next promotion begins, when the writes have returned. */
        @Override
        public void onDeposed(FencingToken token, LossReason reason) {
            try {
                listener.onDemoted(token, reason);
            } finally {
                waitAfterListener = writes.drain();
                waitAfterListener.join();
            }
        }
    }
}
