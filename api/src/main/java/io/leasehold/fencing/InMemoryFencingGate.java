package io.leasehold.fencing;

import io.leasehold.Fence;
import io.leasehold.FencingToken;
import io.leasehold.LeaseClient;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** One lock and one fence per key. A slot leaves the map only under its lock. */
final class InMemoryFencingGate implements FencingGate, Pruning.Entries {

    private final ConcurrentMap<String, Slot> slots = new ConcurrentHashMap<>();
    private volatile Floors floors = Floors.NONE;

    private static final class Slot {
        private final ReentrantLock lock = new ReentrantLock();
        private volatile @Nullable Fence highest;
        private boolean isRemoved; // guarded by the lock
    }

    @Override
    public <T extends @Nullable Object> T write(Fence fence, Callable<T> write) throws Exception {
        Slot slot = lock(fence);
        try {
            GateCheck.require(fence, slot.highest, floors);
            slot.highest = fence;
            return write.call();
        } finally {
            if (slot.highest == null) {
                remove(fence.key(), slot);
            }
            slot.lock.unlock();
        }
    }

    private Slot lock(Fence fence) throws InterruptedException {
        while (true) {
            Slot slot = slots.computeIfAbsent(fence.key(), key -> new Slot());
            if (slot.lock.isHeldByCurrentThread()) {
                throw GateCheck.reentered(fence);
            }
            slot.lock.lockInterruptibly();
            if (!slot.isRemoved) {
                return slot;
            }
            slot.lock.unlock();
        }
    }

    private boolean remove(String key, Slot slot) {
        slot.isRemoved = true;
        return slots.remove(key, slot);
    }

    @Override
    public void enter(Fence fence) throws Exception {
        FencingGate.super.enter(fence);
    }

    @Override
    public long prune(LeaseClient leases, String prefix) throws Exception {
        return Pruning.run(this, leases, prefix);
    }

    @Override
    public void forEach(Consumer<Fence> visitor) {
        for (Slot slot : slots.values()) {
            Fence highest = slot.highest;
            if (highest != null) {
                visitor.accept(highest);
            }
        }
    }

    @Override
    public synchronized void raiseFloor(String prefix, FencingToken floor) {
        floors = floors.raisedTo(prefix, floor);
    }

    /** A key whose write still runs stays for the next call. */
    @Override
    public long removeIf(Predicate<Fence> isPruned) {
        long removed = 0;
        for (Slot slot : slots.values()) {
            if (!slot.lock.isHeldByCurrentThread() && slot.lock.tryLock()) {
                try {
                    Fence highest = slot.highest;
                    if (highest != null && isPruned.test(highest) && remove(highest.key(), slot)) {
                        removed++;
                    }
                } finally {
                    slot.lock.unlock();
                }
            }
        }
        return removed;
    }
}
