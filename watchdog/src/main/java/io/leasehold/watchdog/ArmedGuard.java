package io.leasehold.watchdog;

import io.leasehold.Durations;
import io.leasehold.Lease;
import io.leasehold.Watch;
import io.leasehold.spi.DaemonThreads;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a {@link KillTimer} at the end of one lease's validity, and tells the work to stop before. It polls on a thread of its own, because the client's
 * events queue behind the application's listeners. If that thread fails, the timer stays where it is.
 */
final class ArmedGuard implements Watch {

    private static final Logger LOG = LoggerFactory.getLogger(Watchdog.class);

    private static final Duration POLL_PERIOD = Duration.ofMillis(20);

    /** The timer is early by as long as it took to read the lease. */
    private static final Duration MAX_READING_TIME = Duration.ofMillis(10);

    private final Lease lease;
    private final UnaryOperator<Duration> graceOfValidity;
    private final Runnable stop;
    private final KillTimer timer = new KillTimer();
    private volatile boolean isClosed;

    /** The most that has remained of the lease. One thread at a time uses it. */
    private Duration validity = Duration.ZERO;

    private ArmedGuard(Lease lease, UnaryOperator<Duration> graceOfValidity, Runnable stop) {
        this.lease = lease;
        this.graceOfValidity = graceOfValidity;
        this.stop = stop;
    }

    static ArmedGuard arm(Lease lease, UnaryOperator<Duration> graceOfValidity, Runnable stop) {
        lease.requireHeld(graceOfValidity.apply(Duration.ZERO));
        ArmedGuard guard = new ArmedGuard(lease, graceOfValidity, stop);
        try {
            Duration unused = guard.moveTimer();
            lease.requireHeld(Duration.ZERO); // a lease that has ended meanwhile has not set the timer
            DaemonThreads.start("leasehold-guard-" + lease.key(), guard::follow);
            return guard;
        } catch (RuntimeException | Error e) {
            guard.close();
            throw e;
        }
    }

    /** Goes on after the work was told to stop: if heartbeats are confirmed again, it has more time. */
    private void follow() {
        boolean hasAsked = false;
        while (!isClosed) {
            Duration remaining = moveTimer();
            if (!hasAsked && remaining.minus(POLL_PERIOD).compareTo(graceOfValidity.apply(validity)) <= 0) {
                hasAsked = true;
                DaemonThreads.start("leasehold-guard-stop-" + lease.key(), () -> askToStop(remaining));
            }
            if (remaining.isZero()) {
                return;
            }
            LockSupport.parkNanos(POLL_PERIOD.toNanos());
        }
    }

    /** Returns what remains of the lease. */
    private Duration moveTimer() {
        Duration now;
        Duration remaining;
        do { // again after a pause, which would kill a process whose lease has outlasted it
            now = KillTimer.now(); // must precede the lease: a pause between them may not postpone the kill
            remaining = lease.remaining();
        } while (KillTimer.now().minus(now).compareTo(MAX_READING_TIME) > 0);
        if (!remaining.isZero()) { // after a revocation, others still wait until the former end
            timer.killAt(now.plus(remaining));
            validity = Durations.max(validity, remaining);
        }
        return remaining;
    }

    private void askToStop(Duration remaining) {
        if (isClosed) {
            return;
        }
        // on another thread, because a log that blocks may not use up the grace period
        DaemonThreads.start(
                "leasehold-guard-log",
                () -> LOG.warn(
                        "the watchdog tells the work of '{}' to stop, because its lease {}. If the work does not stop in time, the kernel kills"
                                + " this process with exit code 137",
                        lease.key(),
                        remaining.isZero() ? "has ended" : "ends in " + Durations.rounded(remaining)));
        try {
            if (!isClosed) {
                stop.run();
            }
        } catch (RuntimeException | Error e) {
            LOG.error("the stop callback of '{}' failed; the watchdog stays armed", lease.key(), e);
        }
    }

    @Override
    public void close() {
        isClosed = true;
        timer.close();
    }
}
