package io.leasehold.client;

import io.leasehold.LeaseClock;
import io.leasehold.LeaseScheduler;
import io.leasehold.LossReason;
import io.leasehold.internal.DerivedKeyForm;
import io.leasehold.internal.RunningClock;
import io.leasehold.spi.Deadline;
import io.leasehold.spi.ThreadLeases;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;

/**
 * Keeps the key of a lease that was closed inside a transaction until that has ended, so that the next holder reads what it commits. The wait has a
 * limit, because the transaction may need a row or a key of the next holder. Thread-safe.
 */
@NullMarked
@SuppressWarnings({"UndefinedEquals", "CollectionUndefinedEquality"
}) // why: a transaction's end is only equal to itself
final class UncommittedKeys {

    private static final Duration MAX_WAIT = Duration.ofSeconds(5);

    private final Releaser releaser;
    private final ClientThreads threads;
    private final LeaseClock clock;

    /** Empty under a test's clock, which may never reach the limit. */
    private final Optional<ThreadLeases> framework;

    private final Map<String, Kept> byKey = new ConcurrentHashMap<>();

    /** A transaction has one callback for all its keys, so that a long batch needs no memory for those that are free again. */
    private final Map<CompletableFuture<Void>, Set<Kept>> byTransaction = new ConcurrentHashMap<>();

    UncommittedKeys(Releaser releaser, ClientThreads threads, LeaseClock clock) {
        this.releaser = releaser;
        this.threads = threads;
        this.clock = clock;
        this.framework = clock instanceof RunningClock ? ThreadLeases.OF_FRAMEWORK : Optional.empty();
    }

    /** What a key waits for. It passes from lease to lease if the thread takes the key again, so that neither its transaction nor its limit is forgotten. */
    record Wait(Thread thread, CompletableFuture<Void> end, Deadline limit) {

        private boolean isOfThisThread() {
            return thread.equals(Thread.currentThread());
        }
    }

    /** One key that waits for the transactions of a thread. */
    final class Kept {
        final HeldLease lease;
        private final Wait wait;
        private final Set<Kept> ofTransaction;
        private volatile LeaseScheduler.Timer timer = () -> {};

        private Kept(HeldLease lease, Wait wait) {
            this.lease = lease;
            this.wait = wait;
            this.ofTransaction = keysOf(wait.end());
        }

        /** Blocks. A release may be repeated, so it does no harm if the limit and the transaction end together. */
        void free() {
            timer.cancel();
            try {
                releaser.close(lease);
            } finally {
                ofTransaction.remove(this);
                byKey.remove(lease.fence.key(), this);
            }
        }

        /** A new lease of the same thread has taken its place in the record. */
        void replacedBy(HeldLease next) {
            next.earlierWait = wait;
            lease.isFreed = true;
            KeyCache.freed(lease.fence.leaseId());
            free();
        }
    }

    /** Ends the lease, and frees its key later. False if the caller is to free it now. */
    boolean keep(HeldLease lease) {
        return earlierWait(lease)
                .or(() -> framework
                        .flatMap(ThreadLeases::endOfTransactions)
                        .map(end -> new Wait(Thread.currentThread(), end, new Deadline(MAX_WAIT, clock))))
                .map(wait -> keep(lease, wait))
                .orElse(false);
    }

    /** As {@link #keep}, for a lease whose own work has nothing left to commit. */
    boolean keepForEarlierLease(HeldLease lease) {
        return earlierWait(lease).map(wait -> keep(lease, wait)).orElse(false);
    }

    /** An earlier transaction that is still open encloses the present one, and so ends later. */
    private static Optional<Wait> earlierWait(HeldLease lease) {
        return Optional.ofNullable(lease.earlierWait)
                .filter(wait -> wait.isOfThisThread() && !wait.end().isDone());
    }

    private boolean keep(HeldLease lease, Wait wait) {
        if (wait.limit().isOver() || !mayKeep(lease)) {
            return false;
        }
        String key = lease.fence.key();
        Kept known = byKey.get(key);
        if (known == null || !known.lease.equals(lease)) {
            Kept kept = new Kept(lease, wait);
            kept.ofTransaction.add(kept);
            byKey.put(key, kept); // must precede the end, so that a client that closes finds the lease
            lease.end(LossReason.RESIGNED);
            kept.timer = threads.scheduler.schedule(
                    () -> threads.release(kept::free), wait.limit().left());
        }
        return true;
    }

    /** Recipes pass their derived keys on at once. A long minimum hold keeps the key anyway, also through a crash. */
    private static boolean mayKeep(HeldLease lease) {
        return (lease.isHeld() || lease.endReason() == LossReason.RESIGNED)
                && !lease.released.isDone()
                && !lease.isFreed
                && !lease.isLeft
                && lease.holdLeft().compareTo(MAX_WAIT) < 0
                && DerivedKeyForm.match(lease.fence.key()).isEmpty();
    }

    private Set<Kept> keysOf(CompletableFuture<Void> end) {
        return byTransaction.computeIfAbsent(end, same -> {
            Set<Kept> keys = ConcurrentHashMap.newKeySet();
            CompletableFuture<Void> unused = end.thenRun(() -> {
                byTransaction.remove(end);
                free(List.copyOf(keys));
            });
            return keys;
        });
    }

    /** Blocks, so that the keys are free when the commit returns. */
    private void free(List<Kept> keys) {
        if (keys.size() == 1 || keys.stream().allMatch(kept -> kept.lease.isLeft || kept.lease.isFreed)) {
            keys.forEach(Kept::free);
            return;
        }
        try {
            Object unused = new Deadline(MAX_WAIT, LeaseClock.system())
                    .await(threads.releaseAll(keys.stream().map(kept -> kept::free)));
        } catch (CompletionException e) {
            // the releases go on in the background
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** The key, if it waits for a transaction of the calling thread. That thread must not wait for itself. */
    Optional<Kept> ofThisThread(String key) {
        return Optional.ofNullable(byKey.get(key)).filter(kept -> kept.wait.isOfThisThread());
    }

    List<HeldLease> leases() {
        return byKey.values().stream().map(kept -> kept.lease).toList();
    }
}
