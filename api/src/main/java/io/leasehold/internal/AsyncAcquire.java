package io.leasehold.internal;

import io.leasehold.Lease;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** The result of {@code acquireAsync}. A client withdraws a cancelled call in the background, and a recipe that closes can wait for that here. */
public final class AsyncAcquire extends CompletableFuture<Lease> {

    private final Supplier<CompletableFuture<?>> withdrawal;

    public AsyncAcquire(Supplier<CompletableFuture<?>> withdrawal) {
        this.withdrawal = withdrawal;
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
