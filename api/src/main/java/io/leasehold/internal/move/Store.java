package io.leasehold.internal.move;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseException;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseUnavailableException;

/**
 * One of the two stores of a move. Errors name it, because the application cannot tell otherwise which one is down.
 *
 * @param name begins a message
 */
public record Store(String name, LeaseClient client) {

    /** A request that blocks. */
    interface Request<T> {
        T of(LeaseClient client) throws InterruptedException;
    }

    <T> T ask(Request<T> request) throws InterruptedException {
        try {
            return request.of(client);
        } catch (LeaseException e) {
            throw named(e);
        }
    }

    RuntimeException named(RuntimeException error) {
        if (error instanceof LeaseUnavailableException) {
            return new LeaseUnavailableException(name + ": " + error.getMessage(), error);
        }
        return error instanceof LeaseOutcomeUnknownException
                ? new LeaseOutcomeUnknownException(name + ": " + error.getMessage(), error)
                : error;
    }
}
