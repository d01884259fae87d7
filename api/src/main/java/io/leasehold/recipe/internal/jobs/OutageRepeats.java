package io.leasehold.recipe.internal.jobs;

import io.leasehold.Capability;
import io.leasehold.Durations;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseException;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderTraits;
import io.leasehold.internal.StoreTraits;
import io.leasehold.internal.shutdown.ShutdownHook;
import io.leasehold.spi.Deadline;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Asks again for one scheduled run while the store is away, because nobody else would: a scheduler only logs the error. Used by one thread, once. */
@NullMarked
public final class OutageRepeats {

    private static final Logger LOG = LoggerFactory.getLogger(LeaseClient.class);

    private static final Duration LONGEST = Duration.ofMinutes(3);
    private static final Duration IF_NEXT_IS_UNKNOWN = Duration.ofSeconds(30);
    private static final Duration PAUSE = Duration.ofMillis(500);

    private final LeaseClient client;
    private final Deadline end;
    private final CompletableFuture<?> frameworkStops;

    /** Asks the store once for the lease of the run. */
    public interface Attempt {
        Optional<Lease> acquire() throws InterruptedException;
    }

    /**
     * Counts from the scheduled time, so that all jobs of that time together keep a scheduler's thread for no longer. Ends halfway to the next run at the
     * latest, so that a late run does not crowd that one out.
     *
     * @param late how long ago the run was due
     * @param untilNext the time from this run to the next one, if that is known
     */
    public OutageRepeats(LeaseClient client, Duration late, Optional<Duration> untilNext) {
        Duration whole = untilNext
                .map(period -> Durations.min(LONGEST, period.dividedBy(2)))
                .orElse(IF_NEXT_IS_UNKNOWN);
        Duration left = late.isNegative() ? whole : whole.minus(late);
        this.client = client;
        this.end = new Deadline(Durations.max(Duration.ZERO, left), client.clock());
        this.frameworkStops = JobMemory.of(client).nextStop();
    }

    /** Blocks. Makes the first attempt however late it is, and throws the error of the last one. */
    public Optional<Lease> acquire(Attempt attempt) throws InterruptedException {
        while (true) {
            try {
                return attempt.acquire();
            } catch (LeaseUnavailableException | LeaseOutcomeUnknownException e) {
                if (!mayRepeat() || !pauseAfter(e) || !mayRepeat()) {
                    throw e;
                }
            }
        }
    }

    private boolean mayRepeat() {
        return !frameworkStops.isDone() && !client.isClosed() && !end.isOver() && !isKnownToForget(client.traits());
    }

    /** A store that restarts empty has forgotten a run that another instance has begun. */
    private static boolean isKnownToForget(ProviderTraits traits) {
        return StoreTraits.areKnown(traits) && !traits.capabilities().contains(Capability.SURVIVES_RESTART);
    }

    /** False if the client closes or the JVM shuts down. A framework may wait for this job before it closes the client, so the JVM's hook must tell. */
    @SuppressWarnings("try") // why: the hook only has to be there during the pause
    private boolean pauseAfter(LeaseException outage) throws InterruptedException {
        LOG.debug("a scheduled run asks again: {}", outage.toString());
        CompletableFuture<Void> pause = client.schedule(() -> {}, Durations.min(PAUSE, end.left()));
        try (ShutdownHook hook = new ShutdownHook(() -> pause.completeExceptionally(outage))) {
            Object unused = CompletableFuture.anyOf(pause, frameworkStops).get();
            return true;
        } catch (ExecutionException | IllegalStateException e) { // a JVM that shuts down takes no more hooks
            return false;
        } finally {
            pause.cancel(false);
        }
    }
}
