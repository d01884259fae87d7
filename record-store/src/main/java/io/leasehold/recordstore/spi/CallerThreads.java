package io.leasehold.recordstore.spi;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.leasehold.Durations;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseScheduler;
import io.leasehold.spi.Deadline;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Lets a {@link RequestRunner} send a call on its caller's thread, which saves two thread switches. Thread-safe.
 *
 * <p>Such a caller is blocked in the driver, and can leave early only if its connection is closed. So this class admits only calls that will probably be
 * answered at once. One timer polls all of these callers for their timeouts and interrupts.
 */
final class CallerThreads {

    /** An interrupted caller also waits at least this long for its answer, because that saves the connection. */
    private static final Duration POLL_PERIOD = Duration.ofMillis(50);

    private static final Duration MAX_ANSWER_TIME = POLL_PERIOD.dividedBy(2);

    /** A server may answer reads at once and writes late. Without this pause, each interrupted write would cost a login there. */
    private static final Duration PAUSE_AFTER_ABORT = Duration.ofSeconds(10);

    private final LeaseClock clock;
    private final LeaseScheduler timers;

    @GuardedBy("this")
    private final List<Caller> blocked = new ArrayList<>();

    @GuardedBy("this")
    private boolean isPolling;

    private volatile long pausedUntilNanos;

    private static final class Caller {
        final Thread thread = Thread.currentThread();
        final Deadline deadline;
        final Runnable abort;

        Caller(Deadline deadline, Runnable abort) {
            this.deadline = deadline;
            this.abort = abort;
        }

        boolean mustLeave() {
            return deadline.isOver()
                    || (thread.isInterrupted() && deadline.elapsed().compareTo(POLL_PERIOD) >= 0);
        }
    }

    CallerThreads(LeaseClock clock, LeaseScheduler timers) {
        this.clock = clock;
        this.timers = timers;
        this.pausedUntilNanos = clock.nanoTime();
    }

    /**
     * Whether the current thread should send its call itself. A virtual thread does not: an interrupt would close its socket at once, before the request
     * can be cancelled in the server.
     *
     * @param lastAnswerTook on the call's connection; zero if that has had no answer yet
     */
    boolean admits(Duration timeout, Duration lastAnswerTook) {
        return !lastAnswerTook.isZero()
                && lastAnswerTook.compareTo(MAX_ANSWER_TIME) <= 0
                && timeout.compareTo(RequestRunner.MIN_SILENCE) > 0
                && clock.nanoTime() - pausedUntilNanos >= 0
                && !Thread.currentThread().isVirtual();
    }

    /**
     * Runs the sending on the current thread, and leaves its interrupt flag alone.
     *
     * @param abort makes the sending return. It must not block, and may run several times, also after the sending has ended
     */
    void run(Runnable sending, Deadline deadline, Runnable abort) {
        Caller caller = new Caller(deadline, abort);
        synchronized (this) {
            blocked.add(caller);
            if (!isPolling) {
                isPolling = true;
                timers.schedule(this::poll, POLL_PERIOD);
            }
        }
        try {
            sending.run();
        } finally {
            synchronized (this) {
                blocked.remove(caller);
            }
        }
    }

    private void poll() {
        List<Caller> leaving = new ArrayList<>();
        synchronized (this) {
            Duration next = POLL_PERIOD;
            for (Caller caller : blocked) {
                if (caller.mustLeave()) {
                    leaving.add(caller);
                    pausedUntilNanos = clock.nanoTime() + PAUSE_AFTER_ABORT.toNanos();
                } else {
                    next = Durations.min(next, caller.deadline.left());
                }
            }
            isPolling = !blocked.isEmpty();
            if (isPolling) {
                timers.schedule(this::poll, next);
            }
        }
        leaving.forEach(caller -> caller.abort.run());
    }
}
