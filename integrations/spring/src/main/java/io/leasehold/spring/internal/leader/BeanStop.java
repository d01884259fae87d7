package io.leasehold.spring.internal.leader;

import io.leasehold.Durations;
import io.leasehold.LeaseClock;
import io.leasehold.spi.Deadline;
import io.leasehold.spring.LeaderOnly;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.Lifecycle;
import org.springframework.context.SmartLifecycle;

/** Stops one {@link LeaderOnly} bean as Spring does. A {@link SmartLifecycle} may return at once, and call back when its work has ended. */
public final class BeanStop {

    private static final Logger LOG = LoggerFactory.getLogger(LeaderOnly.class);

    private final Lifecycle bean;
    private final CompletableFuture<?> stopped;
    private final Deadline deadline;

    private BeanStop(Lifecycle bean, CompletableFuture<?> stopped, Duration timeout) {
        this.bean = bean;
        this.stopped = stopped;
        this.deadline = new Deadline(timeout, LeaseClock.system()); // as Spring's, also if a test's clock is paused
    }

    /** Blocks for as long as the bean's method does. Throws nothing, so that a bean that fails keeps no other running. */
    public static BeanStop begin(Lifecycle bean, ShutdownTimeout timeout) {
        try {
            if (bean.isRunning()) {
                if (bean instanceof SmartLifecycle smart) {
                    CompletableFuture<Boolean> stopped = new CompletableFuture<>();
                    smart.stop(() -> stopped.complete(true));
                    return new BeanStop(bean, stopped, timeout.of(smart));
                }
                bean.stop();
            }
        } catch (RuntimeException | Error e) {
            LOG.error("{} did not stop, although this instance does not lead", bean, e);
        }
        return new BeanStop(bean, CompletableFuture.completedFuture(true), Duration.ZERO);
    }

    /** Waits for the callback, and warns if the timeout ends first. */
    public void await() {
        if (!isInTime(stopped)) {
            LOG.warn(
                    "{} has not reported the end of its work within {}, so it may overlap with the next leader."
                            + " If it needs longer, raise spring.lifecycle.timeout-per-shutdown-phase",
                    bean,
                    Durations.text(deadline.timeout()));
        }
    }

    /** Waits for the callback, the timeout or the given event, whichever comes first. */
    void awaitUnless(CompletableFuture<?> event) {
        boolean unused = isInTime(CompletableFuture.anyOf(stopped, event));
    }

    /** An interrupt does not end the wait, because the key would be freed beside the work. */
    private boolean isInTime(CompletableFuture<?> event) {
        boolean wasInterrupted = false;
        try {
            while (true) {
                try {
                    Object unused = deadline.await(event);
                    return true;
                } catch (InterruptedException e) {
                    wasInterrupted = true;
                } catch (CompletionException timedOut) {
                    return false;
                }
            }
        } finally {
            if (wasInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
