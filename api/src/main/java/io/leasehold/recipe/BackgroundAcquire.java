package io.leasehold.recipe;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.recipe.Wait.Step;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Runs an acquire that blocks on a thread of the client. If its future ends earlier, the thread is interrupted, and a late lease is released. */
final class BackgroundAcquire {

    private final CompletableFuture<Lease> result = new CompletableFuture<>();
    private @Nullable Thread running;

    private BackgroundAcquire() {}

    static CompletableFuture<Lease> start(LeaseClient client, Step<Lease> acquire) {
        BackgroundAcquire call = new BackgroundAcquire();
        CompletableFuture<Lease> unused = call.result.whenComplete((lease, error) -> call.interrupt());
        CompletableFuture<Void> unusedToo = client.schedule(() -> call.run(acquire), Duration.ZERO)
                .exceptionally(closed -> {
                    call.result.completeExceptionally(closed);
                    return null;
                });
        return call.result;
    }

    private void run(Step<Lease> acquire) {
        try {
            Lease lease;
            try {
                begin();
                lease = acquire.run();
            } finally {
                end();
            }
            if (!result.complete(lease)) {
                lease.close();
            }
        } catch (InterruptedException | RuntimeException | Error e) {
            result.completeExceptionally(e);
        }
    }

    private synchronized void begin() throws InterruptedException {
        if (result.isDone()) {
            throw new InterruptedException();
        }
        running = Thread.currentThread();
    }

    /** The thread goes on to other work, which the interrupt must not reach. */
    private synchronized void end() {
        running = null;
        Thread.interrupted();
    }

    private synchronized void interrupt() {
        if (running != null) {
            running.interrupt();
        }
    }
}
