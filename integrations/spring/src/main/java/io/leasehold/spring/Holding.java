package io.leasehold.spring;

import io.leasehold.Lease;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Closes a lease when the last one who needs it has let go: the method, what it has returned, nested calls, and the caller's transactions. */
final class Holding {

    private static final Logger LOG = LoggerFactory.getLogger(Leased.class);

    private final Lease lease;
    private final Runnable onClosed;
    private final AtomicInteger users = new AtomicInteger(1);

    /** The caller is the first user. */
    Holding(Lease lease, Runnable onClosed) {
        this.lease = lease;
        this.onClosed = onClosed;
    }

    Lease lease() {
        return lease;
    }

    /** Only for somebody who is a user already. */
    void retain() {
        users.incrementAndGet();
    }

    /** Makes the caller a user. False if the last one has let go. */
    boolean tryRetain() {
        return users.getAndUpdate(count -> count == 0 ? 0 : count + 1) > 0;
    }

    void release() {
        if (users.decrementAndGet() == 0) {
            try {
                lease.close();
            } finally {
                onClosed.run();
            }
        }
    }

    /** As {@link #release}, without blocking. The future never fails. */
    CompletableFuture<Void> releaseAsync() {
        if (users.decrementAndGet() > 0) {
            return CompletableFuture.completedFuture(null);
        }
        return lease.releaseAsync()
                .exceptionally(error -> {
                    LOG.warn(
                            "the release of {} was not confirmed; the key frees when its ttl has passed: {}",
                            lease.fence(),
                            error.toString());
                    return null;
                })
                .thenRun(onClosed)
                .copy(); // an action does not run if somebody has cancelled its stage before
    }
}
