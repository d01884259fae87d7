package io.leasehold.simulation;

import io.leasehold.Lease;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;

/** Lets a task of one machine wait for a future in virtual time. */
record VirtualWaits(VirtualTime time, Machine machine) {

    Lease join(CompletableFuture<Lease> lease) throws Throwable {
        await(lease);
        try {
            return lease.join();
        } catch (CompletionException e) {
            throw e.getCause();
        }
    }

    CompletableFuture<Void> virtual(CompletableFuture<Void> real) {
        CompletableFuture<Void> virtual = new CompletableFuture<>() {
            @Override
            public Void get() throws InterruptedException, ExecutionException {
                await(this);
                return super.get();
            }
        };
        CompletableFuture<Void> unused = real.whenComplete((done, error) -> {
            boolean unusedToo = error == null ? virtual.complete(null) : virtual.completeExceptionally(error);
        });
        unused = virtual.whenComplete((done, error) -> real.cancel(false));
        return virtual;
    }

    private void await(CompletableFuture<?> future) {
        time.await(wake -> {
            CompletableFuture<?> unused =
                    future.whenComplete((value, error) -> time.after(0, () -> machine.whenAwake(wake)));
        });
    }
}
