package io.leasehold.client;

import io.leasehold.LeaseClient;
import io.leasehold.client.HeldLease.Handle;
import java.lang.StackWalker.StackFrame;
import java.lang.ref.PhantomReference;
import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Notices leases whose handle the application dropped without releasing it, and logs where they were acquired (rule 12.3). */
final class LeakDetector {

    private static final Logger LOG = LoggerFactory.getLogger(LeaseClient.class);

    /**
     * A walk of the stack takes up to ten microseconds, which is longer than all the rest of an acquire in memory. So of a client that acquires more often
     * than that, the detector notes only the first calls of each second.
     */
    private static final int MOST_PER_SECOND = 100;

    private static final long NANOS_PER_SECOND = 1_000_000_000;

    /** Between the application and the walk lie a few frames of Leasehold. */
    private static final StackWalker WALKER = StackWalker.getInstance(Set.of(), 5);

    private final ReferenceQueue<Handle> dropped = new ReferenceQueue<>();
    private final AtomicInteger noted = new AtomicInteger();
    private volatile long second;

    static final class Tracked extends PhantomReference<Handle> {
        private final HeldLease lease;
        private final @Nullable StackFrame callSite;

        private Tracked(Handle handle, HeldLease lease, @Nullable StackFrame callSite, ReferenceQueue<Handle> queue) {
            super(handle, queue);
            this.lease = lease;
            this.callSite = callSite;
        }
    }

    /** Where the application called; null if too many calls were noted. Threads that race at the turn of a second note a few more or fewer. */
    @Nullable
    StackFrame callSite(long nanoTime) {
        long now = nanoTime / NANOS_PER_SECOND;
        if (now != second) {
            second = now;
            noted.set(0);
        }
        if (noted.get() >= MOST_PER_SECOND || noted.incrementAndGet() > MOST_PER_SECOND) {
            return null;
        }
        return WALKER.walk(
                frames -> frames.filter(frame -> !frame.getClassName().startsWith("io.leasehold."))
                        .findFirst()
                        .orElse(null));
    }

    void track(Handle handle, HeldLease lease, @Nullable StackFrame callSite) {
        noticeDropped(); // a client whose leases are all short sends no heartbeat, and the queue keeps released leases
        // in the heap
        lease.tracked = new Tracked(handle, lease, callSite, dropped);
    }

    /** The client calls this at each grant and before each heartbeat, and sends none for these leases. */
    void noticeDropped() {
        for (Reference<?> next = dropped.poll(); next != null; next = dropped.poll()) {
            if (next instanceof Tracked tracked && tracked.lease.isHeld()) {
                tracked.lease.isForgotten = true;
                LOG.warn(
                        "the lease of '{}' with token {}, acquired at {}, was dropped without release; it is kept"
                                + " alive no longer and ends when its ttl has passed",
                        tracked.lease.fence.key(),
                        tracked.lease.fence.token(),
                        tracked.callSite == null ? "an unknown place" : tracked.callSite);
            }
        }
    }
}
