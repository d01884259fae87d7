package io.leasehold.raft.member.internal.consensus;

import org.jspecify.annotations.Nullable;

/** Reports that a command is not in the log and never will be, so nothing has changed. */
public final class NotProposedException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    public NotProposedException(String message) {
        this(message, null);
    }

    public NotProposedException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
