package io.leasehold.recipe.internal.locks;

import java.util.concurrent.locks.AbstractQueuedSynchronizer;

/**
 * A fair lock between the threads of this process, which any thread may unlock. It is not re-entrant. Unlike a semaphore it has an owner, so thread dumps
 * and a recipe's {@code close()} can tell who waits for whom.
 */
public final class LocalLock extends AbstractQueuedSynchronizer {

    private static final long serialVersionUID = 1L;

    LocalLock() {}

    public void lock() {
        acquire(1);
    }

    public void lockInterruptibly() throws InterruptedException {
        acquireInterruptibly(1);
    }

    /** Overtakes the threads that wait, as a {@code ReentrantLock} does. */
    public boolean tryLock() {
        boolean isLocked = compareAndSetState(0, 1);
        if (isLocked) {
            setExclusiveOwnerThread(Thread.currentThread());
        }
        return isLocked;
    }

    public boolean tryLock(long nanos) throws InterruptedException {
        return tryAcquireNanos(1, nanos);
    }

    void unlock() {
        release(1);
    }

    @Override
    protected boolean tryAcquire(int unused) {
        return !hasQueuedPredecessors() && tryLock();
    }

    @Override
    protected boolean tryRelease(int unused) {
        setExclusiveOwnerThread(null);
        setState(0);
        return true;
    }
}
