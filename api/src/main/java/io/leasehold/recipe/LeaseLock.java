package io.leasehold.recipe;

import io.leasehold.Fence;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseLostException;
import io.leasehold.LeaseSpec;
import io.leasehold.recipe.internal.locks.LocalLock;
import io.leasehold.recipe.internal.locks.LockTable;
import io.leasehold.spi.Deadline;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * A lease behind the methods of a fair {@link ReentrantLock}, for code that wants a {@link Lock}. Each method treats interrupts,
 * timeouts and repeated locking as a {@code ReentrantLock} does. Threads that share one {@code LeaseLock} get it in the order of their
 * calls. The lease excludes all others: other {@code LeaseLock} objects, clients and processes.
 *
 * <p>What a lease adds:
 *
 * <ul>
 *   <li>The methods that acquire send requests, and throw what {@link LeaseClient#acquire(LeaseSpec)} throws. The calling thread then
 *       holds the lock as often as before.
 *   <li>The lease can end while a thread holds the lock. Locking again and the last {@link #unlock()} then throw
 *       {@link LeaseLostException}. Until then the thread notices nothing, so pass the {@link #fence()} with each write to a gate.
 *       Prefer {@link Lease} where you can: it says when it ends.
 *   <li>Another thread, also one that waits already, may take the lock if its {@link LeaseSpec#atMostFor} is over, or if its
 *       lease was revoked. That thread needs a new lease. The former owner keeps its old fence, and must still unlock before it can lock again. After any
 *       other loss, such as in an outage of the store, the other threads wait until the owner unlocks.
 *   <li>If the owner's thread ends without unlocking, the lock stays taken until it is one ttl old, or until its lease is over. Then another thread may take it.
 * </ul>
 */
public final class LeaseLock implements Lock {

    private final LockTable table;
    private final LeaseClient client;
    private final LeaseSpec spec;

    LeaseLock(LockTable table, LeaseClient client, LeaseSpec spec) {
        this.table = table;
        this.client = client;
        this.spec = spec;
    }

    /**
     * A new lock over a key. Unlock the same object that you have locked, or use {@link LeaseLocks}.
     *
     * @param client not closed by the lock
     */
    public static LeaseLock of(LeaseClient client, LeaseSpec spec) {
        return new LeaseLock(new LockTable(client), client, spec);
    }

    /** Waits until the calling thread holds the lock. An interrupt does not end the wait, and is kept. */
    @Override
    public void lock() {
        boolean unused = table.lock(
                spec,
                local -> {
                    local.lock();
                    return true;
                },
                () -> uninterruptibly(() -> Optional.of(client.acquire(spec))));
    }

    /**
     * Waits until the calling thread holds the lock.
     *
     * @throws InterruptedException if the thread is interrupted, also before the call; this call has then not locked
     */
    @Override
    public void lockInterruptibly() throws InterruptedException {
        requireNotInterrupted();
        boolean unused = table.lock(
                spec,
                local -> {
                    local.lockInterruptibly();
                    return true;
                },
                () -> Optional.of(client.acquire(spec)));
    }

    /**
     * Locks if nobody else holds the lock or the lease. An interrupt changes nothing, and is kept.
     *
     * @return whether the calling thread holds the lock now
     */
    @Override
    public boolean tryLock() {
        return table.lock(spec, LocalLock::tryLock, () -> uninterruptibly(() -> client.tryAcquire(spec)));
    }

    /**
     * Waits for a limited time until the calling thread holds the lock.
     *
     * @param time how long to wait at most, for other threads of this process and for other holders together; zero or less tries once
     * @param unit of {@code time}
     * @return whether the calling thread holds the lock now
     * @throws InterruptedException if the thread is interrupted, also before the call; this call has then not locked
     */
    @Override
    public boolean tryLock(long time, TimeUnit unit) throws InterruptedException {
        requireNotInterrupted();
        Deadline wait = Deadline.ofWait(Duration.ofNanos(Math.max(0, unit.toNanos(time))), LeaseClock.system());
        return table.lock(
                spec, local -> local.tryLock(wait.left().toNanos()), () -> client.tryAcquire(spec, wait.left()));
    }

    static void requireNotInterrupted() throws InterruptedException {
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
    }

    /** An interrupt, also one from before the call, waits until the request is over. */
    static Optional<Lease> uninterruptibly(LockTable.Request<InterruptedException> request) {
        boolean interrupted = Thread.interrupted(); // file: would refuse the request, and local: would not
        try {
            while (true) {
                try {
                    return request.send();
                } catch (InterruptedException e) {
                    interrupted = true;
                }
            }
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /**
     * Undoes one acquisition; the last one releases the lease. A release that gets no answer is logged: the key is then free when the
     * ttl has passed.
     *
     * @throws IllegalMonitorStateException if the calling thread does not hold the lock
     * @throws LeaseLostException at the last one, if the lease was lost while the lock was held: others may have held it meanwhile.
     *     The lock is not held any more
     */
    @Override
    public void unlock() {
        table.unlock(spec.key());
    }

    /**
     * What to pass to the resource with each write.
     *
     * @return the fence of the lease behind the lock
     * @throws IllegalMonitorStateException if the calling thread does not hold the lock
     */
    public Fence fence() {
        return table.lease(spec.key()).fence();
    }

    /**
     * How often the calling thread holds the lock. The lease may be over nevertheless.
     *
     * @return zero if it does not
     */
    public int holdCount() {
        return table.holdCount(spec.key());
    }

    /** Two objects are the same lock if one {@link LeaseLocks} has given both for one key. */
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof LeaseLock lock
                && table.equals(lock.table)
                && spec.key().equals(lock.spec.key());
    }

    @Override
    public int hashCode() {
        return Objects.hash(table, spec.key());
    }

    /**
     * Not offered: waiting would have to release the lease, and nobody could signal across processes.
     *
     * @throws UnsupportedOperationException always
     */
    @Override
    public Condition newCondition() {
        throw new UnsupportedOperationException("a lock over a lease has no conditions");
    }
}
