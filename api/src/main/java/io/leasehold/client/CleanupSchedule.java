package io.leasehold.client;

import io.leasehold.Capability;
import io.leasehold.Durations;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseAdmin.Forgotten;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseException;
import io.leasehold.ProviderTraits;
import io.leasehold.spi.CleanupProgress;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decides when a client deletes the records of keys that nobody uses. */
final class CleanupSchedule {

    static final Duration SHORTEST_RETENTION = Duration.ofHours(1);
    static final Duration DEFAULT_RETENTION = Duration.ofDays(30);

    private static final Logger LOG = LoggerFactory.getLogger(LeaseClient.class);
    private static final int PASSES = 3;
    private static final Duration HOUR = Duration.ofHours(1);
    private static final Duration DAY = Duration.ofDays(1);

    /** Shortens a pause to five to ten minutes, for the one check that follows the client's first release. */
    private static final int EARLY_DIVISOR = 12;

    private final ProviderConnection provider;
    private final ClientThreads threads;
    private final ValidityClock clock;
    private final RandomGenerator random;
    private final Duration retention;
    private volatile @Nullable Long cleanedNanos;

    CleanupSchedule(
            ProviderConnection provider,
            ClientThreads threads,
            ValidityClock clock,
            RandomGenerator random,
            Duration retention) {
        this.provider = provider;
        this.threads = threads;
        this.clock = clock;
        this.random = random;
        this.retention = retention;
    }

    /** The schedule ends with the client's threads. */
    void start() {
        ProviderTraits traits = provider.traits();
        if (traits.capabilities().contains(Capability.FORGETS_KEYS)
                || traits.withdrawn().containsKey(Capability.FORGETS_KEYS)) { // perhaps not connected yet
            Duration pause = nextPause();
            cleanAfter(pause);
            // checks once earlier, since a process may not live for an hour. A plain 'exec' has ended by then
            CompletableFuture<Void> unused = provider.firstRelease.thenRun(
                    () -> threads.requestAfter(pause.dividedBy(EARLY_DIVISOR), () -> clean(1, () -> {})));
        }
    }

    /** One to two hours, so that clients that start together do not ask together. */
    private Duration nextPause() {
        return HOUR.plusSeconds((long) (HOUR.toSeconds() * random.nextDouble()));
    }

    /** Asks after each pause whether another client has deleted old keys within the last day. So one of many clients does it. */
    private void cleanAfter(Duration pause) {
        threads.requestAfter(pause, () -> clean(1, () -> cleanAfter(nextPause())));
    }

    /**
     * Where the store tells no ages, the first pass only begins to observe the leases and sessions of dead clients. The second deletes them, and the
     * third those leases whose session the second has deleted before it came to them.
     */
    private void clean(int pass, Runnable afterwards) {
        try {
            if (provider.traits().capabilities().contains(Capability.FORGETS_KEYS) && (pass > 1 || isDue())) {
                Forgotten forgotten = provider.admin().orElseThrow().forget("", retention, DAY);
                if (forgotten.keys() > 0) {
                    LOG.info("forgot {} keys that nobody has used for {}", forgotten.keys(), Durations.text(retention));
                }
                if (pass < PASSES && !forgotten.retryAfter().isZero()) {
                    Duration pause = Durations.min(HOUR, forgotten.retryAfter().plusSeconds(1));
                    threads.requestAfter(pause, () -> clean(pass + 1, afterwards));
                    return;
                }
                cleanedNanos = clock.nanoTime();
            }
        } catch (LeaseException e) {
            LOG.info("keys that nobody uses could not be forgotten; trying again in an hour: {}", e.toString());
        } catch (UnsupportedOperationException e) {
            LOG.debug("the store has withdrawn FORGETS_KEYS during the cleanup", e);
        } catch (InterruptedException e) {
            return; // the client is closed
        }
        afterwards.run();
    }

    private boolean isDue() throws InterruptedException {
        Long cleaned = cleanedNanos;
        return (cleaned == null || clock.nanoTime() - cleaned >= DAY.toNanos())
                && provider.inspect(LeaseAdmin.CLEANUP)
                        .map(cleanup -> CleanupProgress.isDue(cleanup, retention, clock.wallTime()))
                        .orElse(true);
    }
}
