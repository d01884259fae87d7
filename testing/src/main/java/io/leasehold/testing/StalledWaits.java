package io.leasehold.testing;

import io.leasehold.Durations;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseScheduler;
import io.leasehold.internal.AsyncAcquire;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * Ends the waits with a timeout for which the test does not advance the clock. When such a wait has lasted for some real time, this advances the clock to
 * its timeout. Thread-safe.
 */
final class StalledWaits implements AutoCloseable {

    /** A test that frees the key or advances the clock on another thread has at least this long to do so. */
    private static final Duration PATIENCE = Duration.ofSeconds(5);

    /** Shorter, because one call may wait for several such tasks in a row. */
    private static final Duration PATIENCE_FOR_DUE_TASK = Duration.ofSeconds(1);

    /** Recipes pass a century for a wait without a timeout. */
    private static final Duration ENDLESS = Duration.ofDays(365);

    private final ManualClock clock;
    private final LeaseScheduler timers;
    private volatile long advancedTo;

    StalledWaits(ManualClock clock, LeaseClock realTime) {
        this.clock = clock;
        this.timers = realTime.newScheduler("leasehold-test-waits");
    }

    /**
     * Watches a wait until its future completes.
     *
     * @param isHopeless whether only the test can free the key. Otherwise the holder may be at work, and gets the whole timeout in real time
     */
    void watch(Duration timeout, boolean isHopeless, CompletableFuture<?> ended) {
        if (!timeout.isNegative() && timeout.compareTo(ENDLESS) < 0) {
            Duration patience = isHopeless ? PATIENCE : Durations.max(PATIENCE, timeout);
            check(clock.nanoTime() + timeout.toNanos(), patience, ended);
        }
    }

    /** Watches one of the many pauses of a recipe. After the first one that has stalled, each takes its length in real time. */
    void watchPause(Duration pause, CompletableFuture<?> ended) {
        if (clock.nanoTime() <= advancedTo && !pause.isNegative() && pause.compareTo(PATIENCE) < 0) {
            check(clock.nanoTime() + pause.toNanos(), pause, ended);
        } else {
            watch(pause, false, ended);
        }
    }

    /**
     * Watches a wait for an election. Unless that is hopeless, the clock advances in steps, because the election's thread needs real time to act on a grant.
     */
    void watchElection(Duration timeout, boolean isHopeless, CompletableFuture<?> ended) {
        if (timeout.compareTo(ENDLESS) < 0) {
            // each later step is one PATIENCE long, so the last one ends at the timeout
            Duration firstStep = Duration.ofNanos((timeout.toNanos() - 1) % PATIENCE.toNanos() + 1);
            watch(isHopeless ? timeout : firstStep, isHopeless, ended);
        }
    }

    /** Runs a task that is due already if the test does not, and lets no time pass. Closing partitions waits for such tasks. */
    void watchDueTask(CompletableFuture<?> ended) {
        LeaseScheduler.Timer timer = timers.schedule(() -> clock.advance(Duration.ZERO), PATIENCE_FOR_DUE_TASK);
        AsyncAcquire.observe(ended, (result, error) -> timer.cancel());
    }

    private void check(long deadline, Duration patience, CompletableFuture<?> ended) {
        long before = clock.nanoTime();
        LeaseScheduler.Timer timer = timers.schedule(
                () -> {
                    long now = clock.nanoTime();
                    if (ended.isDone()) {
                        return;
                    } else if (now == before || now == advancedTo) { // else the test advances the clock itself
                        advancedTo = Math.max(now, deadline);
                        clock.advance(Duration.ofNanos(advancedTo - now));
                    }
                    // a call may stay beyond its timeout, for a holder that seems to be dead
                    check(Math.max(deadline, clock.nanoTime() + PATIENCE.toNanos()), PATIENCE, ended);
                },
                patience);
        AsyncAcquire.observe(ended, (result, error) -> timer.cancel());
    }

    /** The next test gets the whole patience again. */
    void reset() {
        advancedTo = 0;
    }

    @Override
    public void close() {
        timers.close();
    }
}
