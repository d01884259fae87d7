package io.leasehold;

import org.jspecify.annotations.Nullable;

/** The store could not be reached or refused the request, and surely nothing changed there. It is safe to try again. */
public final class LeaseUnavailableException extends LeaseException {

    private static final long serialVersionUID = 1L;

    public LeaseUnavailableException(String message) {
        super(message);
    }

    public LeaseUnavailableException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
