package io.leasehold.raft.member;

import org.jspecify.annotations.Nullable;

/** A command is not in the log and never will be: surely nothing changed. */
final class NotProposedException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    NotProposedException(String message) {
        this(message, null);
    }

    NotProposedException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
