package io.leasehold.spring;

import io.leasehold.Lease;
import java.util.concurrent.atomic.AtomicInteger;

/** Closes a lease when the last one who needs it has let go: the method, what it has returned, and the caller's transactions. */
final class Holding {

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

    void release() {
        if (users.decrementAndGet() == 0) {
            try {
                lease.close();
            } finally {
                onClosed.run();
            }
        }
    }
}
