package io.leasehold.client;

import io.leasehold.LeaseClient;
import io.leasehold.spi.Sweeper;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the provider's {@link Sweeper} when records of short-lived keys are due. A client without such keys has no timer and sends nothing for it. */
final class SweepSchedule {

    private static final Logger LOG = LoggerFactory.getLogger(LeaseClient.class);
    private static final int PARALLEL_SWEEPS = 4;
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final Duration PAUSE_AFTER_FAILURE = Duration.ofSeconds(5);

    private final ProviderConnection provider;
    private final ClientThreads threads;
    private final Semaphore sweeps = new Semaphore(PARALLEL_SWEEPS);
    private final AtomicBoolean hasTimer = new AtomicBoolean();
    private final AtomicBoolean isFailing = new AtomicBoolean();

    SweepSchedule(ProviderConnection provider, ClientThreads threads) {
        this.provider = provider;
        this.threads = threads;
    }

    /** Starts a sweep or a timer if one is needed. Does not block. */
    void update() {
        Optional<Duration> dueIn = provider.sweeper().flatMap(Sweeper::dueIn);
        if (dueIn.isEmpty()) {
            return;
        }
        if (!dueIn.get().isZero()) {
            if (hasTimer.compareAndSet(false, true)) {
                threads.requestAfter(dueIn.get(), () -> {
                    hasTimer.set(false);
                    update();
                });
            }
        } else if (sweeps.tryAcquire()) {
            threads.request(() -> {
                if (sweep(false)) {
                    ended();
                } else {
                    threads.requestAfter(PAUSE_AFTER_FAILURE, this::ended);
                }
            });
        }
    }

    private void ended() {
        sweeps.release();
        update();
    }

    /** Sweeps until nothing is due. False after a failure. */
    private boolean sweep(boolean isClosing) {
        try {
            Sweeper sweeper = provider.sweeper().orElseThrow();
            while (sweeper.sweep(isClosing, TIMEOUT)) {
                isFailing.set(false);
            }
            return true;
        } catch (RuntimeException e) {
            if (!isFailing.getAndSet(true)) {
                LOG.info("the records of short-lived keys stay until a later try: {}", e.toString());
            }
            return false;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /** The tasks that delete all records that still wait, for a client that closes. */
    Stream<Runnable> lastSweeps() {
        int tasks = provider.sweeper().flatMap(Sweeper::dueIn).isPresent() ? PARALLEL_SWEEPS : 0;
        return Stream.<Runnable>generate(() -> () -> sweep(true)).limit(tasks);
    }
}
