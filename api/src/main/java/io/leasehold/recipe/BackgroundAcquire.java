package io.leasehold.recipe;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.recipe.Wait.Step;
import java.time.Duration;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * An acquire of several steps that holds no thread between them. It is repeated as {@link Wait#retrying} says. If its future ends earlier, no further step
 * begins, and a late lease is released.
 */
final class BackgroundAcquire {

    /** So long beyond the timeout a step waits for its turn: a timeout of zero still tries once. */
    private static final Duration ONE_TRY = Duration.ofSeconds(5);

    private final LeaseClient client;
    private final Wait wait;
    private final Function<BackgroundAcquire, CompletableFuture<Lease>> attempt;
    private final UnaryOperator<Lease> begin;
    private final CompletableFuture<Lease> result = new CompletableFuture<>();
    private volatile CompletableFuture<?> awaited = new CompletableFuture<>();

    private BackgroundAcquire(
            LeaseClient client,
            Wait wait,
            Function<BackgroundAcquire, CompletableFuture<Lease>> attempt,
            UnaryOperator<Lease> begin) {
        this.client = client;
        this.wait = wait;
        this.attempt = attempt;
        this.begin = begin;
    }

    /**
     * Does not block.
     *
     * @param attempt blocks only inside {@link #run}, and leaves nothing behind if it fails
     * @param begin gets the lease if the caller still wants it
     */
    static CompletableFuture<Lease> start(
            LeaseClient client,
            Wait wait,
            Function<BackgroundAcquire, CompletableFuture<Lease>> attempt,
            UnaryOperator<Lease> begin) {
        BackgroundAcquire call = new BackgroundAcquire(client, wait, attempt, begin);
        CompletableFuture<Lease> unused = call.result.whenComplete((lease, error) -> call.awaited.cancel(false));
        call.attempt(Wait.FIRST_PAUSE);
        return call.result;
    }

    private void attempt(Duration pause) {
        CompletableFuture<Void> unused = attempt.apply(this)
                .thenAccept(lease -> {
                    if (result.isDone() || !result.complete(begin.apply(lease))) {
                        lease.close();
                    }
                })
                .exceptionally(error -> {
                    retry(causeOf(error), pause);
                    return null;
                });
    }

    private void retry(Throwable error, Duration pause) {
        if (!(error instanceof RuntimeException failure)) {
            result.completeExceptionally(error);
            return;
        }
        try {
            CompletableFuture<Void> unused = await(wait.timerAfter(failure, pause))
                    .whenComplete((done, closed) -> {
                        if (closed == null) {
                            attempt(Wait.pauseAfter(pause));
                        } else {
                            result.completeExceptionally(closed);
                        }
                    });
        } catch (RuntimeException last) {
            result.completeExceptionally(last);
        }
    }

    /** What a stage has thrown, as a later stage gets it. */
    private static Throwable causeOf(Throwable error) {
        return error instanceof CompletionException && error.getCause() != null ? error.getCause() : error;
    }

    /** Runs a step that blocks for its requests, but waits for nobody. */
    <T> CompletableFuture<T> run(Step<T> step) {
        Step<T> ifWanted = () -> {
            if (result.isDone()) {
                throw new CancellationException();
            }
            return step.run();
        };
        return BackgroundSteps.run(client, ifWanted, wait.left().plus(ONE_TRY));
    }

    /** Cancels the future if the caller goes away. Its actions then run on the caller's thread, and must not block. */
    <T> CompletableFuture<T> await(CompletableFuture<T> future) {
        awaited = future;
        if (result.isDone()) {
            future.cancel(false);
        }
        return future;
    }

    /** Ends as the future does, after a cleanup that may block. A closed client needs none. */
    <T> CompletableFuture<T> withCleanup(CompletableFuture<T> future, Runnable cleanup) {
        return future.handle((value, error) -> cleanup)
                .thenCompose(task -> client.schedule(task, Duration.ZERO))
                .exceptionally(closed -> null)
                .thenCompose(done -> future);
    }
}
