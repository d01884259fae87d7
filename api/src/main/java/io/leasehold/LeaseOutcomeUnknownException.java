package io.leasehold;

import org.jspecify.annotations.Nullable;

/**
 * No answer came, so the request may or may not have taken effect. The caller holds no lease, and may try again.
 *
 * <p>After an acquire, the client gives the attempt up in the background. After a release, it repeats the release in
 * the background. If that fails too, the key stays taken until its ttl has passed.
 */
public final class LeaseOutcomeUnknownException extends LeaseException {

    private static final long serialVersionUID = 1L;

    public LeaseOutcomeUnknownException(String message) {
        super(message);
    }

    public LeaseOutcomeUnknownException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
