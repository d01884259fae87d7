package io.leasehold.spring.internal.call;

import io.leasehold.Capability;
import io.leasehold.Durations;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderTraits;
import io.leasehold.spi.Deadline;
import io.leasehold.spring.Leased;
import io.leasehold.spring.internal.scope.TriggeredRun;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Asks again for a scheduled run while the store is away, because nobody else would: the scheduler only logs the error. Thread-safe. */
final class CronRetries {

    private static final Logger LOG = LoggerFactory.getLogger(Leased.class);

    /** Counts from the scheduled time, so that all jobs of that time together keep the scheduler's thread for no longer. */
    private static final Duration MAX_DELAY = Duration.ofSeconds(30);

    private static final Duration PAUSE = Duration.ofMillis(500);

    private final Set<Runnable> onStop = ConcurrentHashMap.newKeySet();
    private volatile boolean isStopping;

    /** Asks the store once for the lease of a run. */
    interface Attempt {
        Optional<Lease> acquire() throws InterruptedException;
    }

    void start() {
        isStopping = false;
    }

    /** Ends all pauses. Their runs fail with their last error. */
    void stop() {
        isStopping = true;
        onStop.forEach(Runnable::run);
    }

    boolean isStopping() {
        return isStopping;
    }

    /** Blocks. Makes the first attempt however late it is, and throws the error of the last one. */
    Optional<Lease> acquire(LeaseClient client, TriggeredRun run, Instant now, Attempt attempt)
            throws InterruptedException {
        Deadline repeats = new Deadline(timeForRepeats(run, now), client.clock());
        while (true) {
            try {
                return attempt.acquire();
            } catch (LeaseUnavailableException | LeaseOutcomeUnknownException e) {
                if (!mayRepeat(client, repeats)) {
                    throw e;
                }
                LOG.debug("{} asks again for its run of {}: {}", run.task(), run.time(), e.toString());
                pause(client, Durations.min(PAUSE, repeats.left()));
                if (!mayRepeat(client, repeats)) {
                    throw e;
                }
            }
        }
    }

    /** Ends halfway to the next run at the latest, so that a late run does not crowd it out. */
    private static Duration timeForRepeats(TriggeredRun run, Instant now) {
        Duration whole = run.next()
                .map(next -> Durations.min(
                        MAX_DELAY, Duration.between(run.time(), next).dividedBy(2)))
                .orElse(MAX_DELAY);
        Duration late = Durations.max(Duration.ZERO, Duration.between(run.time(), now));
        return Durations.max(Duration.ZERO, whole.minus(late));
    }

    private boolean mayRepeat(LeaseClient client, Deadline repeats) {
        return !isStopping && !repeats.isOver() && !isKnownToForget(client.traits());
    }

    /** A store that restarts empty has forgotten a run that another instance has begun. A client that is not connected yet withdraws every capability. */
    private static boolean isKnownToForget(ProviderTraits traits) {
        return traits.withdrawn().size() < Capability.values().length
                && !traits.capabilities().contains(Capability.SURVIVES_RESTART);
    }

    private void pause(LeaseClient client, Duration length) throws InterruptedException {
        CompletableFuture<Void> pause = client.schedule(() -> {}, length);
        Runnable end = () -> pause.complete(null);
        onStop.add(end);
        try {
            if (isStopping) { // stop() may have missed this pause
                end.run();
            }
            pause.get();
        } catch (ExecutionException e) {
            throw new IllegalStateException("the client is closed", e);
        } finally {
            onStop.remove(end);
        }
    }
}
