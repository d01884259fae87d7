package io.leasehold.recipe;

import io.leasehold.Fence;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.LeaseSpec;
import io.leasehold.recipe.internal.Waits;
import io.leasehold.recipe.internal.locks.OwnerPoll;
import io.leasehold.spi.Deadline;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;

/**
 * {@link ReadWriteLeases} behind the methods of a {@link ReadWriteLock}. Get it from {@link ReadWriteLeases#asLock()}, and share it between threads.
 *
 * <pre>{@code
 * LeaseReadWriteLock orders =
 *         ReadWriteLeases.of(leases, LeaseSpec.of("orders-db")).asLock();
 * orders.writeLock().lock();
 * try {
 *     gate.write(orders.fence(), () -> update());
 * } finally {
 *     orders.writeLock().unlock();
 * }
 * }</pre>
 *
 * <p>A thread may lock again what it holds, and may take the read lock while it holds the write lock. If it then unlocks the write lock, it has
 * downgraded: no writer comes in between. It cannot upgrade. While it holds only the read lock, the write lock's {@code tryLock} returns false at once,
 * and its {@code lock} throws {@link IllegalMonitorStateException}.
 *
 * <p>Both locks treat interrupts, errors of the store and an owner that has died as {@link LeaseLock} does, and report a lost lease in the same way. Only
 * the leases keep threads apart, so another thread may lock after any loss. The locks have no conditions.
 */
public final class LeaseReadWriteLock implements ReadWriteLock {

    private final String name;
    private final Duration ttl;
    private final LeaseClient client;
    private final ReadLock read;
    private final WriteLock write;
    private final OwnerPoll poll;

    /** Waits for a lease. */
    interface Acquire {
        Lease acquire(Duration timeout) throws InterruptedException;
    }

    /** Gets a read lease for the holder of the write lease. */
    interface AcquireUnder {
        Lease acquire(Lease write) throws InterruptedException;
    }

    /** A thread's lease, and how often it has locked it. */
    private record Hold(Lease lease, Deadline firstTtl, int count) {

        Hold plus(int locks) {
            return new Hold(lease, firstTtl, count + locks);
        }
    }

    LeaseReadWriteLock(LeaseClient client, LeaseSpec spec, Acquire read, Acquire write, AcquireUnder readUnder) {
        this.name = spec.key();
        this.ttl = spec.ttl();
        this.client = client;
        this.read = new ReadLock(read, readUnder);
        this.write = new WriteLock(write);
        this.poll = new OwnerPoll(client, () -> {
            this.read.releaseDeadOwners();
            this.write.releaseDeadOwners();
        });
    }

    @Override
    public Lock readLock() {
        return read;
    }

    @Override
    public Lock writeLock() {
        return write;
    }

    /**
     * What to pass to the resource with each write.
     *
     * @throws IllegalMonitorStateException if the calling thread does not hold the write lock
     */
    public Fence fence() {
        return write.requireHold().lease().fence();
    }

    /** How often the calling thread holds the read lock. Its lease may be over nevertheless. */
    public int readHoldCount() {
        return read.hold().map(Hold::count).orElse(0);
    }

    /** How often the calling thread holds the write lock. Its lease may be over nevertheless. */
    public int writeHoldCount() {
        return write.hold().map(Hold::count).orElse(0);
    }

    private final class ReadLock extends ThreadLock {
        private final Acquire alone;
        private final AcquireUnder underWrite;

        ReadLock(Acquire alone, AcquireUnder underWrite) {
            super("read");
            this.alone = alone;
            this.underWrite = underWrite;
        }

        @Override
        Lease acquire(Duration timeout) throws InterruptedException {
            Optional<Hold> writing = write.hold();
            return writing.isPresent() ? underWrite.acquire(writing.get().lease()) : alone.acquire(timeout);
        }

        @Override
        boolean wouldWaitForItself() {
            return false;
        }
    }

    private final class WriteLock extends ThreadLock {
        private final Acquire alone;

        WriteLock(Acquire alone) {
            super("write");
            this.alone = alone;
        }

        @Override
        Lease acquire(Duration timeout) throws InterruptedException {
            if (wouldWaitForItself()) {
                throw new IllegalMonitorStateException(
                        "thread " + Thread.currentThread().getName() + " holds the read lock of '" + name
                                + "', and cannot upgrade it; unlock it first");
            }
            return alone.acquire(timeout);
        }

        @Override
        boolean wouldWaitForItself() {
            return hold().isEmpty() && read.hold().isPresent();
        }
    }

    /** Each thread that holds it has a lease of its own. */
    private abstract class ThreadLock implements Lock {
        private final String purpose;
        private final Map<Thread, Hold> holds = new ConcurrentHashMap<>();

        ThreadLock(String purpose) {
            this.purpose = purpose;
        }

        /** For a thread that does not hold this lock. */
        abstract Lease acquire(Duration timeout) throws InterruptedException;

        abstract boolean wouldWaitForItself();

        @Override
        public void lock() {
            Optional<Lease> unused = LeaseLock.uninterruptibly(() -> Optional.of(enter(Waits.FOREVER)));
        }

        @Override
        public void lockInterruptibly() throws InterruptedException {
            LeaseLock.requireNotInterrupted();
            Lease unused = enter(Waits.FOREVER);
        }

        @Override
        public boolean tryLock() {
            return LeaseLock.uninterruptibly(() -> tryEnter(Duration.ZERO)).isPresent();
        }

        @Override
        public boolean tryLock(long time, TimeUnit unit) throws InterruptedException {
            LeaseLock.requireNotInterrupted();
            return tryEnter(Duration.ofNanos(Math.max(0, unit.toNanos(time)))).isPresent();
        }

        private Optional<Lease> tryEnter(Duration timeout) throws InterruptedException {
            try {
                return wouldWaitForItself() ? Optional.empty() : Optional.of(enter(timeout));
            } catch (LeaseHeldByOtherException e) {
                return Optional.empty();
            }
        }

        private Lease enter(Duration timeout) throws InterruptedException {
            Optional<Hold> former = hold();
            former.ifPresent(hold -> hold.lease().requireHeld(Duration.ZERO));
            Lease lease = former.isPresent() ? former.get().lease() : acquireBesideOwners(timeout);
            holds.put(
                    Thread.currentThread(),
                    former.map(hold -> hold.plus(1))
                            .orElseGet(() -> new Hold(lease, Deadline.ofWait(ttl, client.clock()), 1)));
            return lease;
        }

        private Lease acquireBesideOwners(Duration timeout) throws InterruptedException {
            poll.beginWait();
            try {
                return acquire(timeout);
            } finally {
                poll.endWait();
            }
        }

        void releaseDeadOwners() {
            holds.forEach((thread, hold) -> {
                if (OwnerPoll.isAbandoned(thread, hold.lease(), hold.firstTtl()) && holds.remove(thread, hold)) {
                    OwnerPoll.awaitBriefly(hold.lease().releaseAsync());
                }
            });
        }

        @Override
        public void unlock() {
            Hold hold = requireHold();
            if (hold.count() > 1) {
                holds.put(Thread.currentThread(), hold.plus(-1));
                return;
            }
            holds.remove(Thread.currentThread());
            try (Lease lease = hold.lease()) {
                lease.requireHeld(Duration.ZERO);
            }
        }

        Optional<Hold> hold() {
            return Optional.ofNullable(holds.get(Thread.currentThread()));
        }

        Hold requireHold() {
            return hold().orElseThrow(() -> new IllegalMonitorStateException("thread "
                    + Thread.currentThread().getName() + " does not hold the " + purpose + " lock of '" + name + "'"));
        }

        @Override
        public Condition newCondition() {
            throw new UnsupportedOperationException("a lock over a lease has no conditions");
        }
    }
}
