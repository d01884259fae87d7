package io.leasehold.recipe.internal.locks;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseLostException;
import io.leasehold.LeaseSpec;
import io.leasehold.LossReason;
import io.leasehold.internal.KeptUntilCommit;
import io.leasehold.spi.Deadline;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * The locks that threads of this process hold or wait for, by key. Others take no memory. Thread-safe.
 *
 * <p>A thread takes the local lock and then the lease. It forfeits the local lock if it {@linkplain OwnerPoll#isAbandoned has ended},
 * if its {@code atMostFor} is over, or if its lease is revoked.
 * The next thread then asks the store, as another process would.
 */
public final class LockTable {

    private final LeaseClient client;
    private final Map<String, Entry> entries = new ConcurrentHashMap<>();

    /** Waits for the other threads of this process. */
    public interface LocalWait<E extends Exception> {
        boolean lock(LocalLock local) throws E;
    }

    /** Waits for other holders. */
    public interface Request<E extends Exception> {
        Optional<Lease> send() throws E;
    }

    public LockTable(LeaseClient client) {
        this.client = client;
    }

    private final class Entry {
        final LocalLock local = new LocalLock();

        /** Of the owner, and of former owners that have yet to unlock. */
        final Map<Thread, Hold> holds = new ConcurrentHashMap<>();

        final OwnerPoll poll = new OwnerPoll(client, () -> holds.values().forEach(Hold::passOnIfForfeited));

        /** The last hold that was unlocked. It keeps the local lock while its key waits for a transaction. */
        volatile @Nullable Hold unlocked;

        /** Counts holds and waits. Only the map's atomic updates use it. */
        int uses;
    }

    private final class Hold {
        final Thread thread = Thread.currentThread();
        final AtomicBoolean hasLocalLock = new AtomicBoolean(true);
        final String key;
        final Entry entry;
        final Lease lease;
        final Deadline firstTtl;
        final Optional<Deadline> limit;

        /** Only its own thread uses it. */
        int count = 1;

        Hold(LeaseSpec spec, Entry entry, Lease lease) {
            this.key = spec.key();
            this.entry = entry;
            this.lease = lease;
            this.firstTtl = Deadline.ofWait(spec.ttl(), client.clock());
            this.limit = spec.atMostFor().map(length -> Deadline.ofWait(length, client.clock()));
        }

        void passOnIfForfeited() {
            if (OwnerPoll.isAbandoned(thread, lease, firstTtl)) {
                endInBackground();
            } else if (hasLocalLock.get() && isForfeited()) {
                passOn(); // without a release: the work gets the same time to stop as against another process
            }
        }

        private boolean isForfeited() {
            try {
                lease.requireHeld(Duration.ZERO);
                return false;
            } catch (LeaseLostException e) {
                return e.reason() == LossReason.REVOKED
                        || limit.filter(Deadline::isOver).isPresent();
            }
        }

        void end() {
            if (entry.holds.remove(thread, this)) {
                try {
                    lease.close();
                } finally {
                    passOnWhenKeyIsFree();
                }
            }
        }

        /** Another thread that had the local lock would only wait for the key, and would keep this one from locking again. */
        private void passOnWhenKeyIsFree() {
            entry.unlocked = this;
            CompletableFuture<Void> unused = KeptUntilCommit.keyFreed(lease).thenRun(() -> {
                passOn();
                endUse(key);
            });
        }

        /** Whether the calling thread, which has unlocked this hold, now has its local lock again. */
        boolean takeBackLocalLock() {
            return thread.equals(Thread.currentThread()) && hasLocalLock.getAndSet(false);
        }

        private void endInBackground() {
            if (entry.holds.remove(thread, this)) {
                OwnerPoll.awaitBriefly(lease.releaseAsync().whenComplete((released, error) -> {
                    passOn();
                    endUse(key);
                }));
            }
        }

        private void passOn() {
            if (hasLocalLock.getAndSet(false)) {
                entry.local.unlock();
            }
        }
    }

    /** Takes the local lock and then the lease, unless this thread has it. After false or an exception, the thread holds the lock as often as before. */
    public <E extends Exception> boolean lock(LeaseSpec spec, LocalWait<E> localWait, Request<E> request) throws E {
        Optional<Hold> own = hold(spec.key());
        if (own.isPresent()) {
            own.get().lease.requireHeld(Duration.ZERO);
            own.get().count++;
            return true;
        }
        Entry entry = entries.compute(spec.key(), (same, known) -> {
            Entry used = known == null ? new Entry() : known;
            used.uses++;
            return used;
        });
        boolean isHeld = false;
        try {
            isHeld = lockLocally(entry, localWait) && holdOrUnlock(spec, entry, request);
            return isHeld;
        } finally {
            if (!isHeld) {
                endUse(spec.key());
            }
        }
    }

    private static <E extends Exception> boolean lockLocally(Entry entry, LocalWait<E> localWait) throws E {
        Hold last = entry.unlocked;
        if ((last != null && last.takeBackLocalLock()) || (entry.holds.isEmpty() && entry.local.tryAcquire(1))) {
            return true;
        }
        entry.poll.beginWait();
        try {
            return localWait.lock(entry.local);
        } finally {
            entry.poll.endWait();
        }
    }

    private <E extends Exception> boolean holdOrUnlock(LeaseSpec spec, Entry entry, Request<E> request) throws E {
        boolean isHeld = false;
        try {
            Optional<Lease> granted = request.send();
            granted.ifPresent(lease -> entry.holds.put(Thread.currentThread(), new Hold(spec, entry, lease)));
            isHeld = granted.isPresent();
            return isHeld;
        } finally {
            if (!isHeld) {
                entry.local.unlock();
            }
        }
    }

    /** Undoes one {@link #lock}. The last one releases the lease, and throws if that was lost. */
    public void unlock(String key) {
        Hold hold = requireHold(key);
        if (--hold.count == 0) {
            try {
                hold.lease.requireHeld(Duration.ZERO);
            } finally {
                hold.end();
            }
        }
    }

    private void endUse(String key) {
        entries.computeIfPresent(key, (same, entry) -> --entry.uses == 0 ? null : entry);
    }

    /** Throws {@link IllegalMonitorStateException} unless this thread holds the lock. */
    public Lease lease(String key) {
        return requireHold(key).lease;
    }

    public int holdCount(String key) {
        return hold(key).map(hold -> hold.count).orElse(0);
    }

    private Hold requireHold(String key) {
        return hold(key)
                .orElseThrow(() -> new IllegalMonitorStateException(
                        "thread " + Thread.currentThread().getName() + " does not hold the lock of '" + key + "'"));
    }

    private Optional<Hold> hold(String key) {
        return Optional.ofNullable(entries.get(key)).map(entry -> entry.holds.get(Thread.currentThread()));
    }
}
