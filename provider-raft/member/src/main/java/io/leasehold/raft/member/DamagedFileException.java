package io.leasehold.raft.member;

import io.leasehold.raft.member.internal.storage.FileDamageException;

/** A file of a member is not what the member has written. The message names it. {@link RaftRepair} mends the member. */
public final class DamagedFileException extends IllegalStateException {

    private static final long serialVersionUID = 1;

    /** Takes the place of the internal exception. As a cause, that would only repeat the message. */
    DamagedFileException(FileDamageException damage) {
        super(damage.getMessage());
        setStackTrace(damage.getStackTrace());
        for (Throwable suppressed : damage.getSuppressed()) {
            addSuppressed(suppressed);
        }
    }
}
