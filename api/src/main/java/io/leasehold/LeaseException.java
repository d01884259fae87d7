package io.leasehold;

import org.jspecify.annotations.Nullable;

/**
 * The base class of Leasehold's exceptions, which are unchecked. Each subclass asks for another reaction of the caller,
 * and has accessors for the facts behind its message. A wrong argument throws {@link IllegalArgumentException} instead,
 * and a call on a closed client throws {@link IllegalStateException}.
 */
public abstract class LeaseException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    LeaseException(String message) {
        super(message);
    }

    LeaseException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
