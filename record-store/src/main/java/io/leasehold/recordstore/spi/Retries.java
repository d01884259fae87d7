package io.leasehold.recordstore.spi;

import io.leasehold.LeaseClock;
import io.leasehold.spi.Backoff;
import io.leasehold.spi.Deadline;
import java.lang.reflect.UndeclaredThrowableException;
import java.time.Duration;
import java.util.function.Predicate;

/**
 * Repeats a request within its caller's timeout while the server says "try again". The pauses grow, and are random so that clients drift apart.
 *
 * <p>The provider repeats reads of records itself. A store uses this for its opening, for the pages of a list, and for a write that the server has surely
 * not applied. It never repeats a write of a record whose outcome is unknown.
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
        try {
            return request.within(deadline.timeout());
        } catch (RuntimeException first) {
            try {
                return Backoff.ofRequest()
                        .retry(
                                first,
                                deadline,
                                error -> error instanceof RuntimeException unchecked && mayRepeat.test(unchecked),
                                () -> request.within(deadline.left()));
            } catch (InterruptedException | RuntimeException e) {
                throw e;
            } catch (Exception e) {
                throw new UndeclaredThrowableException(e);
            }
        }
    }
}
