package io.leasehold.recipe.internal.permits;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.internal.AsyncAcquire;
import io.leasehold.spi.Causes;
import io.leasehold.spi.Deadline;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Takes the steps of an acquire on the threads of the client, and holds none between them. If its future ends earlier, a late lease is released. */
public final class BackgroundAcquire {

    /** So long beyond the timeout a step waits for its turn: a timeout of zero still tries once. */
    private static final Duration ONE_TRY = Duration.ofSeconds(5);

    private final LeaseClient client;
    private final Deadline wait;
    private final PermitCall call;
    private final CompletableFuture<Lease> result = new AsyncAcquire();
    private volatile CompletableFuture<Void> pause = new CompletableFuture<>();

    private BackgroundAcquire(LeaseClient client, Deadline wait, PermitCall call) {
        this.client = client;
        this.wait = wait;
        this.call = call;
    }

    /** Does not block. */
    public static CompletableFuture<Lease> start(LeaseClient client, Deadline wait, PermitCall call) {
        BackgroundAcquire acquire = new BackgroundAcquire(client, wait, call);
        AsyncAcquire.observe(acquire.result, (lease, error) -> acquire.pause.cancel(false));
        acquire.step();
        return acquire.result;
    }

    private void step() {
        CompletableFuture<Void> unused = BackgroundSteps.run(
                        client, this::stepIfWanted, wait.left().plus(ONE_TRY))
                .thenAccept(lease -> lease.ifPresentOrElse(this::succeed, this::rest))
                .exceptionally(this::fail);
    }

    private Optional<Lease> stepIfWanted() throws InterruptedException {
        if (result.isDone()) {
            throw new CancellationException();
        }
        return call.step();
    }

    private void rest() {
        CompletableFuture<Void> next = call.pause();
        pause = next;
        if (result.isDone()) {
            next.cancel(false);
        }
        CompletableFuture<Void> unused = next.thenRun(this::step).exceptionally(this::fail);
    }

    private void succeed(Lease lease) {
        if (!result.complete(lease)) {
            try (lease) {
                lease.holdAtLeastFor(Duration.ZERO);
            }
        }
    }

    /** May run on the thread that has cancelled the future, which must not block. */
    private @Nullable Void fail(Throwable error) {
        Throwable cause = Causes.unwrapped(error);
        CompletableFuture<Void> unused = client.schedule(call::end, Duration.ZERO)
                .whenComplete((done, closed) -> result.completeExceptionally(cause));
        return null;
    }
}
