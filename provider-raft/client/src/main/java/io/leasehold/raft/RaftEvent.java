package io.leasehold.raft;

import io.leasehold.LeaseRecord;
import java.util.Optional;

/**
 * What a watcher is told.
 *
 * @param kind what happened
 * @param revision grows with every write of the group, of whatever key
 * @param key the key that changed; empty for {@link Kind#BEGUN} and {@link Kind#MISSED}
 * @param record what the key has now; empty if it was deleted
 */
public record RaftEvent(Kind kind, long revision, Optional<String> key, Optional<LeaseRecord> record) {

    /** What can happen. */
    public enum Kind {
        /** The watch has begun. Every change after this revision is told, in order. */
        BEGUN,
        /** A record was written. */
        WRITTEN,
        /** Nobody has written the record for as long as its lease lasts. */
        EXPIRED,
        /** A record was deleted. */
        DELETED,
        /** Some changes before this revision were not told: the connection broke, or the listener was too slow. Read what you need. */
        MISSED
    }
}
