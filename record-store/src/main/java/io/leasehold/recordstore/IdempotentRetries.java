package io.leasehold.recordstore;

import io.leasehold.LeaseClock;
import io.leasehold.LeaseException;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.spi.Backoff;
import io.leasehold.spi.Causes;
import io.leasehold.spi.Deadline;
import io.leasehold.spi.LinkageErrors;
import java.io.IOException;
import java.time.Duration;
import java.util.function.Predicate;

/**
 * Repeats requests that may arrive twice: reads, conditional deletions, and writes that grant and end nothing. The protocol already allows for a network
 * that delivers a request twice and loses an answer, and a repetition looks just like that. Timeouts count on the machine's clock, as the store's own do.
 * Thread-safe.
 */
final class IdempotentRetries {

    private final Predicate<Exception> mayRepeat;

    /** Only for heartbeats, which never pause. */
    private final LeaseClock clock;

    /** Sends a request once. */
    @FunctionalInterface
    interface Request<A> {
        A within(Duration left) throws Exception;
    }

    IdempotentRetries(Predicate<Exception> mayRepeat, LeaseClock clock) {
        this.clock = clock;
        this.mayRepeat = mayRepeat;
    }

    /** Blocks until the request succeeds, fails for good, or has no time for another try. Then it throws the last error. */
    <A> A send(Duration timeout, Request<A> request) throws Exception {
        Deadline deadline = new Deadline(timeout, LeaseClock.system());
        try {
            return request.within(timeout);
        } catch (Exception e) {
            return repeat(e, deadline, request);
        }
    }

    /**
     * Sends a heartbeat's write, and once more if its connection broke. That is two round trips faster than a read and a new try. If both writes arrive,
     * the store refuses the second.
     */
    <A> A resend(Duration timeout, Request<A> write) throws Exception {
        Deadline deadline = new Deadline(timeout, clock);
        try {
            return write.within(timeout);
        } catch (Exception first) {
            if (!Causes.include(first, IOException.class)
                    || !mayPass(first)
                    || !mayRepeat.test(first)
                    || deadline.isOver()) {
                throw first;
            }
            try {
                return write.within(deadline.left());
            } catch (LeaseUnavailableException second) {
                throw first; // the first write may have been applied
            }
        }
    }

    /** As {@link #send}, for a request whose first try has failed elsewhere. */
    <A> A repeat(Exception failure, Duration left, Request<A> request) throws Exception {
        return repeat(failure, new Deadline(left, LeaseClock.system()), request);
    }

    private <A> A repeat(Exception failure, Deadline deadline, Request<A> request) throws Exception {
        return Backoff.ofRequest()
                .retry(
                        failure,
                        deadline,
                        error -> mayPass(error) && mayRepeat.test(error),
                        () -> request.within(deadline.left()));
    }

    /** While the store is down, the client paces the calls itself, and a caller that only tries gets its answer at once. */
    private static boolean mayPass(Exception error) {
        boolean isFinal = error instanceof LeaseException
                ? !(error instanceof LeaseUnavailableException || error instanceof LeaseOutcomeUnknownException)
                : error instanceof InterruptedException
                        || error instanceof IllegalArgumentException
                        || error instanceof IllegalStateException
                        || error instanceof UnsupportedOperationException
                        || error instanceof NullPointerException;
        return !isFinal && !Causes.isUnreachable(error) && !LinkageErrors.isCauseOf(error);
    }
}
