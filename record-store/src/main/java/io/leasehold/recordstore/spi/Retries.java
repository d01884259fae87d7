package io.leasehold.recordstore.spi;

import io.leasehold.LeaseClock;
import io.leasehold.spi.Backoff;
import io.leasehold.spi.Deadline;
import java.time.Duration;
import java.util.function.Predicate;

/**
 * Repeats a request within its caller's timeout while the server says "try again". The pauses grow, and are random so that clients drift apart.
 *
 * <p>A store may repeat a read, and a write that the server has surely not applied. It never repeats a write of a record whose outcome is unknown.
 */
public final class Retries {

    private Retries() {}

    /** Sends a request once. */
    @FunctionalInterface
    public interface Request<A> {
        /**
         * Waits for the answer.
         *
         * @param left how long this may take
         */
        A within(Duration left) throws InterruptedException;
    }

    /**
     * Blocks until the request succeeds, fails for good, or has no time for another try. Then it throws the last error. The timeout counts on the
     * machine's clock, as those of threads and sockets do.
     *
     * @param mayRepeat whether an error may pass, and the request may be sent again after it
     */
    public static <A> A within(Duration timeout, Predicate<RuntimeException> mayRepeat, Request<A> request)
            throws InterruptedException {
        Deadline deadline = new Deadline(timeout, LeaseClock.system());
        Backoff backoff = Backoff.ofRequest();
        for (Duration left = deadline.timeout(); ; left = deadline.left()) {
            try {
                return request.within(left);
            } catch (RuntimeException e) {
                if (!mayRepeat.test(e) || !backoff.sleepWithin(deadline)) {
                    throw e;
                }
            }
        }
    }
}
