package io.leasehold.internal.shutdown;

import io.leasehold.Lease;
import org.jspecify.annotations.Nullable;

/** A lease that knows which thread works under it. A client that closes frees its key unasked only if that thread cannot be at work. */
public interface ThreadBound {

    /** With null, any thread may work under the lease. */
    void bindTo(@Nullable Thread worker);

    boolean isBoundTo(Thread thread);

    /** Whether the client has closed while that thread may have been at work, and has left the key to expire. */
    boolean isLeft();

    /** Does nothing to a lease of another implementation. */
    static void bind(Lease lease, @Nullable Thread worker) {
        if (lease instanceof ThreadBound known) {
            known.bindTo(worker);
        }
    }

    static boolean isBoundToThisThread(Lease lease) {
        return lease instanceof ThreadBound known && known.isBoundTo(Thread.currentThread());
    }

    /** For a blocking call that is about to return the lease. */
    static Lease bindToThisThread(Lease lease) {
        bind(lease, Thread.currentThread());
        return lease;
    }
}
