package io.leasehold.spring;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.recipe.LeaseLock;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;

/** One {@link LeaseLock} for each key that a thread of this process holds or waits for. */
final class LocksByKey {

    private final LeaseClient client;
    private final String prefix;
    private final Map<String, Used> used = new ConcurrentHashMap<>();

    /** Counts holds and waits. */
    private record Used(LeaseLock lock, int uses) {}

    LocksByKey(LeaseClient client, String prefix) {
        this.client = client;
        this.prefix = prefix;
        LeaseSpec unused = LeaseSpec.of(hashed(""));
    }

    Lock of(String name) {
        try {
            return new View(this, LeaseSpec.of(prefix + name).key());
        } catch (IllegalArgumentException e) { // the name comes from a message, and may be any text
            return new View(this, hashed(name));
        }
    }

    private String hashed(String name) {
        return prefix + "#" + UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8));
    }

    private interface Attempt<E extends Exception> {
        boolean on(LeaseLock lock) throws E;
    }

    private <E extends Exception> boolean acquire(String key, Attempt<E> attempt) throws E {
        Used one = used.merge(
                key,
                new Used(LeaseLock.of(client, LeaseSpec.of(key)), 1),
                (known, fresh) -> new Used(known.lock, known.uses + 1));
        boolean isHeld = false;
        try {
            isHeld = attempt.on(one.lock);
            return isHeld;
        } finally {
            if (!isHeld) {
                endUse(key);
            }
        }
    }

    private void release(String key) {
        Used one = used.get(key);
        if (one == null || one.lock.holdCount() == 0) {
            throw new IllegalMonitorStateException(
                    "thread " + Thread.currentThread().getName() + " does not hold the lock of '" + key + "'");
        }
        try {
            one.lock.unlock();
        } finally {
            endUse(key);
        }
    }

    private void endUse(String key) {
        used.computeIfPresent(key, (same, one) -> one.uses == 1 ? null : new Used(one.lock, one.uses - 1));
    }

    /** Any number of these can stand for one lock. */
    private record View(LocksByKey locks, String key) implements Lock {

        @Override
        public void lock() {
            boolean unused = locks.acquire(key, lock -> {
                lock.lock();
                return true;
            });
        }

        @Override
        public void lockInterruptibly() throws InterruptedException {
            boolean unused = locks.acquire(key, lock -> {
                lock.lockInterruptibly();
                return true;
            });
        }

        @Override
        public boolean tryLock() {
            return locks.acquire(key, LeaseLock::tryLock);
        }

        @Override
        public boolean tryLock(long time, TimeUnit unit) throws InterruptedException {
            return locks.acquire(key, lock -> lock.tryLock(time, unit));
        }

        @Override
        public void unlock() {
            locks.release(key);
        }

        @Override
        public Condition newCondition() {
            throw new UnsupportedOperationException("a lock over a lease has no conditions");
        }
    }
}
