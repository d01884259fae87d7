package io.leasehold.recordstore.spi;

import io.leasehold.LeaseScheduler;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Limits how many connections the calls open at a time. A paused server would otherwise get a login for each waiting call. Heartbeats need no permit. The
 * monitor of its {@link RequestRunner} guards it.
 */
final class LoginLimiter {

    static final int MAX_LOGINS = 4;

    /** A slow login keeps its permit for this much longer. After a stall, the open connections work off the backlog meanwhile. */
    private static final Duration PAUSE_AFTER_SLOW_LOGIN = Duration.ofSeconds(1);

    /** A login that takes longer may never end, so it loses its permit. It still counts for the bound on connections. */
    private static final Duration HUNG_LOGIN = Duration.ofSeconds(10);

    private final LeaseScheduler timers;
    private final Consumer<Runnable> underMonitor;
    private int logins;
    private boolean isClosed;

    /** A timer releases a permit through {@code underMonitor}, which then serves the calls that wait for one. */
    LoginLimiter(LeaseScheduler timers, Consumer<Runnable> underMonitor) {
        this.timers = timers;
        this.underMonitor = underMonitor;
    }

    boolean hasFreePermit() {
        return logins < MAX_LOGINS;
    }

    Login begin() {
        logins++;
        Login login = new Login();
        login.releaseLoginPermitAfter(HUNG_LOGIN);
        return login;
    }

    /** Sets no further timer, because the scheduler is about to close. */
    void close() {
        isClosed = true;
    }

    final class Login {
        private boolean holdsLoginPermit = true;
        private LeaseScheduler.@Nullable Timer release;

        void end(boolean wasSlow) {
            releaseLoginPermitAfter(wasSlow ? PAUSE_AFTER_SLOW_LOGIN : Duration.ZERO);
        }

        private void releaseLoginPermitAfter(Duration delay) {
            if (release != null) {
                release.cancel();
            }
            if (holdsLoginPermit && (delay.isZero() || isClosed)) {
                holdsLoginPermit = false;
                logins--;
            } else if (holdsLoginPermit) {
                release =
                        timers.schedule(() -> underMonitor.accept(() -> releaseLoginPermitAfter(Duration.ZERO)), delay);
            }
        }
    }
}
