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
final class UncommittedKeys {

    private static final Duration MAX_WAIT = Duration.ofSeconds(5);

    private final Releaser releaser;
    private final ClientThreads threads;

    /** Empty under a test's clock, which may never reach the limit. */
    private final Optional<ThreadLeases> framework;

    private final Map<String, Kept> byKey = new ConcurrentHashMap<>();

    /** A transaction has one callback for all its keys, so that a long batch needs no memory for those that are free again. */
    private final Map<CompletableFuture<Void>, Set<Kept>> byTransaction = new ConcurrentHashMap<>();

    UncommittedKeys(Releaser releaser, ClientThreads threads, LeaseClock clock) {
        this.releaser = releaser;
        this.threads = threads;
        this.framework = clock instanceof RunningClock ? ThreadLeases.OF_FRAMEWORK : Optional.empty();
    }

    /** One key that waits for the transactions of a thread. */
    final class Kept {
        final HeldLease lease;
        private final Thread thread = Thread.currentThread();
        private final Set<Kept> ofTransaction;
        private volatile LeaseScheduler.Timer limit = () -> {};

        private Kept(HeldLease lease, Set<Kept> ofTransaction) {
            this.lease = lease;
            this.ofTransaction = ofTransaction;
        }

        /** Blocks. A release may be repeated, so it does no harm if the limit and the transaction end together. */
        void free() {
            limit.cancel();
            try {
                releaser.close(lease);
            } finally {
                ofTransaction.remove(this);
                byKey.remove(lease.fence.key(), this);
            }
        }

        /** A new lease of the same thread has taken its place in the record. */
        void replaced() {
            lease.isFreed = true;
            KeyCache.freed(lease.fence.leaseId());
            free();
        }
    }

    /** Ends the lease, and frees its key later. False if the caller is to free it now. */
    boolean keep(HeldLease lease) {
        Optional<CompletableFuture<Void>> end = framework.flatMap(ThreadLeases::endOfTransactions);
        if (end.isEmpty() || !mayKeep(lease)) {
            return false;
        }
        Kept known = byKey.get(lease.fence.key());
        if (known != null && known.lease.equals(lease)) {
            return true;
        }
        Kept kept = new Kept(lease, keysOf(end.get()));
        kept.ofTransaction.add(kept);
        byKey.put(
                lease.fence.key(),
                kept); // must precede the end: a client that closes finds the lease in one of both places
        lease.end(LossReason.RESIGNED);
        kept.limit = threads.scheduler.schedule(() -> threads.release(kept::free), MAX_WAIT);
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
        return Optional.ofNullable(byKey.get(key)).filter(kept -> kept.thread.equals(Thread.currentThread()));
    }

    List<HeldLease> leases() {
        return byKey.values().stream().map(kept -> kept.lease).toList();
    }
}
