package io.leasehold.internal;

import io.leasehold.Lease;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/** A lease whose {@link Lease#close} inside a framework's transaction keeps the key until that transaction has ended. */
@NullMarked
public interface KeptUntilCommit {

    /** A client of such leases. */
    interface Client {
        /** Frees a key that waits for a transaction of the calling thread, because that thread is about to ask for it. Blocks. */
        void freeKeyOfThisThread(String key);
    }

    /** As {@link Lease#close}, but the key waits only for a transaction in which an earlier lease of it was closed. */
    void closeWithoutWrites();

    /** Completes when the key's release has been tried. */
    CompletableFuture<Void> keyFreed();

    /** For a lease under which no transaction has anything left to commit. */
    static void closeWithoutWrites(Lease lease) {
        if (lease instanceof KeptUntilCommit known) {
            known.closeWithoutWrites();
        } else {
            lease.close();
        }
    }

    /** For a lease that is closed. It is complete for one of another implementation. */
    static CompletableFuture<Void> keyFreed(Lease lease) {
        return lease instanceof KeptUntilCommit known ? known.keyFreed() : CompletableFuture.completedFuture(null);
    }
}
