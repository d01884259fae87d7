package io.leasehold.raft.member;

/**
 * A member was not ready in time. <b>Decision:</b> wait longer, or look at what is missing. The message says how far the member got: it knows no
 * leader, or has not caught up with the leader that it knows, or has stopped for good.
 */
public final class RaftNotReadyException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    RaftNotReadyException(String message) {
        super(message);
    }
}
