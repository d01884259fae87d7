package io.leasehold.internal;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.leasehold.Lease;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The result of {@code acquireAsync}. It is cancelled when all its {@linkplain AcquireStage stages} are. A client withdraws a cancelled call in the
 * background, and a recipe that closes can wait for that here.
 */
public final class AsyncAcquire extends AcquireStage<Lease> {

    private final Supplier<CompletableFuture<?>> withdrawal;

    /** Is set before any stage learns of it. */
    private volatile @Nullable Lease granted;

    @GuardedBy("this")
    private boolean isUnwanted;

    /** For a call that has given up all that it had when it fails. */
    public AsyncAcquire() {
        this(() -> CompletableFuture.completedFuture(null));
    }

    public AsyncAcquire(Supplier<CompletableFuture<?>> withdrawal) {
        this.withdrawal = withdrawal;
    }

    @Override
    public boolean complete(Lease lease) {
        synchronized (this) {
            if (isUnwanted || granted != null || isDone()) {
                return false;
            }
            granted = lease;
        }
        return super.complete(lease);
    }

    @Override
    AsyncAcquire call() {
        return this;
    }

    boolean hasOpenLease() {
        Lease lease = granted;
        return lease != null && lease.isHeld();
    }

    /** Refuses a lease from now on. False if it has come already. */
    @Override
    synchronized boolean leave() {
        isUnwanted = granted == null;
        return isUnwanted;
    }

    /**
     * Completes when a call that has ended without a lease has neither a place in the queue nor a grant, or when the store has failed to confirm that.
     * It is complete for any other future.
     */
    public static CompletableFuture<?> withdrawn(CompletableFuture<?> call) {
        return call instanceof AsyncAcquire known && call.isCompletedExceptionally()
                ? known.withdrawal.get()
                : CompletableFuture.completedFuture(null);
    }
}
