package io.leasehold.watchdog;

import io.leasehold.Durations;
import io.leasehold.Lease;
import io.leasehold.LeaseLostException;
import io.leasehold.LossReason;
import io.leasehold.Watch;
import io.leasehold.spi.DaemonThreads;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a {@link KillTimer} at the end of one lease's validity, and tells the work to stop before. It polls on a thread of its own, because the client's
 * events queue behind the application's listeners. If that thread fails, the timer stays where it is. After an {@link OutOfMemoryError}, each step
 * but the application's callback is tried again.
 */
final class ArmedGuard implements Watch {

    private static final Logger LOG = LoggerFactory.getLogger(Watchdog.class);

    private static final Duration POLL_PERIOD = Duration.ofMillis(20);

    /** The timer is early by as long as it took to read the lease. */
    private static final Duration MAX_READING_TIME = Duration.ofMillis(10);

    private final Lease lease;
    private final UnaryOperator<Duration> graceOfValidity;
    private final Runnable stop;
    private final KillTimer timer;
    private volatile boolean isClosed;

    // made ahead, because the heap may be full when they are needed
    private final Thread stopper;
    private final Thread warner;

    // written only by the thread that polls
    private boolean hasAsked;
    private boolean hasWarned;
    private Duration remainingWhenAsked = Duration.ZERO;

    /** The most that has remained of the lease. One thread at a time uses it. */
    private Duration validity = Duration.ZERO;

    /** Where the timer stands, since the boot. One thread at a time uses it. */
    private Duration killAt = Duration.ZERO;

    private ArmedGuard(Lease lease, UnaryOperator<Duration> graceOfValidity, Runnable stop) {
        this.lease = lease;
        this.graceOfValidity = graceOfValidity;
        this.stop = stop;
        this.stopper = DaemonThreads.of("leasehold-guard-stop-" + lease.key(), this::askToStop);
        // another thread, because a log that blocks may not use up the grace period
        this.warner = DaemonThreads.of("leasehold-guard-log", this::warn);
        this.timer = new KillTimer();
    }

    static ArmedGuard arm(Lease lease, UnaryOperator<Duration> graceOfValidity, Runnable stop) {
        lease.requireHeld(graceOfValidity.apply(Duration.ZERO));
        ArmedGuard guard = new ArmedGuard(lease, graceOfValidity, stop);
        try {
            LockSupport.parkNanos(0); // links the pause after a full heap, which needs memory the first time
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
        while (!isClosed) {
            try {
                Duration remaining = moveTimer();
                askIfDue(remaining);
                if (remaining.isZero()) {
                    killAfterGraceIfExpired();
                    return;
                }
            } catch (OutOfMemoryError e) {
                // The next poll tries again. If the heap stays full, the timer kills in time.
            }
            pause();
        }
    }

    private static void pause() {
        LockSupport.parkNanos(POLL_PERIOD.toNanos());
    }

    /** A thread whose start has failed can be started again. */
    private void askIfDue(Duration remaining) {
        if (!hasAsked && !isClosed && remaining.minus(POLL_PERIOD).compareTo(graceOfValidity.apply(validity)) <= 0) {
            remainingWhenAsked = remaining;
            stopper.start();
            hasAsked = true;
        }
        if (hasAsked && !hasWarned) {
            warner.start();
            hasWarned = true;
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
            killAt = now.plus(remaining);
            timer.killAt(killAt);
            validity = Durations.max(validity, remaining);
        }
        return remaining;
    }

    /** A step of the wall clock can end the validity before the timer is due. Others may then get the key, and do not wait until the former end. */
    private void killAfterGraceIfExpired() {
        try {
            lease.requireHeld(Duration.ZERO);
        } catch (LeaseLostException e) {
            if (e.reason() == LossReason.EXPIRED) {
                timer.killAt(Durations.min(killAt, KillTimer.now().plus(graceOfValidity.apply(validity))));
            }
        }
    }

    private void askToStop() {
        try {
            if (!isClosed) {
                stop.run();
            }
        } catch (RuntimeException | Error e) {
            report(e);
        }
    }

    private void report(Throwable failure) {
        do {
            try {
                LOG.error("the stop callback of '{}' failed; the watchdog stays armed", lease.key(), failure);
                return;
            } catch (OutOfMemoryError e) {
                pause();
            }
        } while (!isClosed);
    }

    private void warn() {
        do {
            try {
                LOG.warn(
                        "the watchdog tells the work of '{}' to stop, because its lease {}. If the work does not stop in time, the kernel kills"
                                + " this process with exit code 137",
                        lease.key(),
                        remainingWhenAsked.isZero() ? "has ended" : "ends in " + Durations.rounded(remainingWhenAsked));
                return;
            } catch (OutOfMemoryError e) {
                pause();
            }
        } while (!isClosed);
    }

    @Override
    public void close() {
        isClosed = true;
        timer.close();
    }
}
