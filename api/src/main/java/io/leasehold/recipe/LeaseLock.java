package io.leasehold.recipe;

import io.leasehold.Fence;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseLostException;
import io.leasehold.LeaseSpec;
import java.time.Duration;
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
 * </ul>
 */
public final class LeaseLock implements Lock {

    private final ReentrantLock local = new ReentrantLock(true);
    private final LeaseClient client;
    private final LeaseSpec spec;
    private final LeaseClock clock = LeaseClock.system();
    private @Nullable Lease lease; // guarded by local

    private LeaseLock(LeaseClient client, LeaseSpec spec) {
        this.client = client;
        this.spec = spec;
    }

    /**
     * A lock over a key.
     *
     * @param client not closed by the lock
     */
    public static LeaseLock of(LeaseClient client, LeaseSpec spec) {
        return new LeaseLock(client, spec);
    }

    interface Request<E extends Exception> {
        Optional<Lease> send() throws E;
    }

    /** Waits until the calling thread holds the lock. An interrupt does not end the wait, and is kept. */
    @Override
    public void lock() {
        local.lock();
        holdOrUnlock(() -> uninterruptibly(() -> Optional.of(client.acquire(spec))));
    }

    /**
     * Waits until the calling thread holds the lock.
     *
     * @throws InterruptedException if the thread is interrupted, also before the call; this call has then not locked
     */
    @Override
    public void lockInterruptibly() throws InterruptedException {
        local.lockInterruptibly();
        holdOrUnlock(() -> Optional.of(client.acquire(spec)));
    }

    /**
     * Locks if nobody else holds the lock or the lease. An interrupt changes nothing, and is kept.
     *
     * @return whether the calling thread holds the lock now
     */
    @Override
    public boolean tryLock() {
        return local.tryLock() && holdOrUnlock(() -> uninterruptibly(() -> client.tryAcquire(spec)));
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
        long timeout = Math.max(0, unit.toNanos(time));
        long start = clock.nanoTime();
        if (!local.tryLock(timeout, TimeUnit.NANOSECONDS)) {
            return false;
        }
        return holdOrUnlock(() ->
                client.tryAcquire(spec, Duration.ofNanos(Math.max(0, timeout - (clock.nanoTime() - start)))));
    }

    /** An interrupt, also one from before the call, waits until the request is over. */
    static Optional<Lease> uninterruptibly(Request<InterruptedException> request) {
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

    /** With the local lock held: makes sure of the lease, or undoes the local lock. */
    private <E extends Exception> boolean holdOrUnlock(Request<E> request) throws E {
        boolean held = false;
        try {
            Lease current = lease;
            if (local.getHoldCount() > 1 && current != null) {
                current.requireHeld(Duration.ZERO);
                held = true;
            } else {
                Optional<Lease> granted = request.send();
                granted.ifPresent(fresh -> lease = fresh);
                held = granted.isPresent();
            }
            return held;
        } finally {
            if (!held) {
                local.unlock();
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
        Lease current = requireLease();
        if (local.getHoldCount() > 1) {
            local.unlock();
            return;
        }
        try (current) {
            lease = null;
            current.requireHeld(Duration.ZERO);
        } finally {
            local.unlock();
        }
    }

    /**
     * What to pass to the resource with each write.
     *
     * @return the fence of the lease behind the lock
     * @throws IllegalMonitorStateException if the calling thread does not hold the lock
     */
    public Fence fence() {
        return requireLease().fence();
    }

    /**
     * How often the calling thread holds the lock. The lease may be over nevertheless.
     *
     * @return zero if it does not
     */
    public int holdCount() {
        return local.getHoldCount();
    }

    private Lease requireLease() {
        Lease current = lease;
        if (!local.isHeldByCurrentThread() || current == null) {
            throw new IllegalMonitorStateException(
                    "thread " + Thread.currentThread().getName() + " does not hold the lock of '" + spec.key() + "'");
        }
        return current;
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
