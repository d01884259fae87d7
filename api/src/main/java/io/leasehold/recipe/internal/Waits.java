package io.leasehold.recipe.internal;

import io.leasehold.Durations;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseLostException;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.internal.InGracePeriod;
import io.leasehold.internal.Stay;
import io.leasehold.internal.shutdown.RecipeWait;
import io.leasehold.spi.Backoff;
import io.leasehold.spi.Deadline;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/**
 * Pauses and retries of a recipe's call, on the client's clock.
 *
 * <p>A deadline limits only waiting and further tries. Every call finishes one whole try, so a longer wait never does worse than a wait of zero.
 */
public final class Waits {

    public static final Duration FOREVER = Duration.ofDays(36_500);

    private static final Duration FIRST_PAUSE = Duration.ofMillis(50);
    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(1);

    /** What blocks, and leaves nothing behind if it throws. */
    public interface Step<T> {
        T run() throws InterruptedException;
    }

    private Waits() {}

    /** For the requests of a whole try, and to measure how long something takes. */
    public static Deadline unlimited(LeaseClient client) {
        return Deadline.ofWait(FOREVER, client.clock());
    }

    /** Whether the caller has named a time and that has passed. It should then not block for releases. */
    public static boolean hasTimedOut(Deadline wait) {
        return !wait.timeout().isZero() && wait.isOver();
    }

    /** Repeats a step until the deadline while the store does not answer, or while leases are lost before the application has them. */
    public static <T> T retrying(LeaseClient client, LeaseSpec spec, Deadline wait, Step<T> step)
            throws InterruptedException {
        Backoff backoff = newBackoff();
        while (true) {
            RecipeWait running = RecipeWait.begin(client, () -> {});
            try (running) {
                return step.run();
            } catch (RuntimeException e) {
                await(timer(client, pauseAfter(e, spec, wait, backoff)));
            }
        }
    }

    public static Backoff newBackoff() {
        return Backoff.withoutJitter(FIRST_PAUSE, LONGEST_PAUSE);
    }

    /** The pause until a step that has failed is repeated. Throws what the caller gets if it is not. */
    public static Duration pauseAfter(RuntimeException error, LeaseSpec spec, Deadline wait, Backoff backoff) {
        Optional<InGracePeriod> grace = Stay.of(spec).forGracePeriod(error);
        if (grace.isPresent()) {
            return Durations.min(backoff.next(), grace.get().left());
        }
        boolean isLoss = error instanceof LeaseLostException;
        boolean mayPass =
                isLoss || error instanceof LeaseUnavailableException || error instanceof LeaseOutcomeUnknownException;
        if (mayPass && !wait.isOver()) {
            return Durations.min(backoff.next(), wait.left());
        }
        throw isLoss ? new LeaseUnavailableException("nothing is held, because " + error.getMessage(), error) : error;
    }

    /** Completes after that time. Whoever completes it earlier ends the pause. */
    public static CompletableFuture<Void> timer(LeaseClient client, Duration pause) {
        return client.schedule(() -> {}, pause);
    }

    /**
     * Blocks until a {@link #timer} completes.
     *
     * @throws IllegalStateException if the client closes
     */
    public static void await(CompletableFuture<Void> timer) throws InterruptedException {
        try {
            timer.get();
        } catch (ExecutionException e) {
            throw new IllegalStateException("the client is closed", e);
        } finally {
            timer.cancel(false);
        }
    }
}
