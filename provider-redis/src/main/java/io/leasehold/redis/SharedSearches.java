package io.leasehold.redis;

import io.leasehold.LeaseScheduler;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the searches of all who suspect that the master has been replaced, one at a time and with a pause between them. A search that is under way may
 * have its answers from before the suspicion, so all who ask meanwhile share one more. Thread-safe.
 */
final class SharedSearches {

    static final Duration PAUSE = Duration.ofMillis(200);

    private final Supplier<CompletableFuture<Address>> search;
    private final LeaseScheduler scheduler;
    private @Nullable CompletableFuture<Address> next;
    private boolean isBusy;

    /** Each {@code search} must end by itself. */
    SharedSearches(Supplier<CompletableFuture<Address>> search, LeaseScheduler scheduler) {
        this.search = search;
        this.scheduler = scheduler;
    }

    /** The result of a search that has not begun before this call. Does not block. */
    CompletableFuture<Address> next() {
        CompletableFuture<Address> result;
        synchronized (this) {
            result = next == null ? new CompletableFuture<>() : next;
            if (isBusy) {
                next = result;
                return result;
            }
            isBusy = true;
        }
        run(result);
        return result;
    }

    private void run(CompletableFuture<Address> result) {
        var unused = CompletableFuture.completedFuture(search)
                .thenCompose(Supplier::get)
                .whenComplete((found, error) -> {
                    if (error == null) {
                        result.complete(found);
                    } else {
                        result.completeExceptionally(error);
                    }
                    scheduler.schedule(this::afterPause, PAUSE);
                });
    }

    private void afterPause() {
        CompletableFuture<Address> wanted;
        synchronized (this) {
            wanted = next;
            next = null;
            isBusy = wanted != null;
        }
        if (wanted != null) {
            run(wanted);
        }
    }
}
