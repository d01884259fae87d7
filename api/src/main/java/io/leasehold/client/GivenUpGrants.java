package io.leasehold.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.leasehold.HolderId;
import io.leasehold.LeaseId;
import io.leasehold.LeaseRecord;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.SequencedSet;
import org.jspecify.annotations.NullMarked;

/**
 * The lease ids whose release this client has left to the background. No work runs under them, so a record that names one is no reason to refuse a caller
 * of this client. An id stays after its release is confirmed, because an answer with an older record may be on its way. Thread-safe.
 */
@NullMarked
final class GivenUpGrants {

    private static final int MAX_IDS = 10_000;

    /** The oldest first. */
    @GuardedBy("this")
    private final SequencedSet<LeaseId> ids = new LinkedHashSet<>();

    synchronized void add(LeaseId id) {
        ids.addLast(id);
        if (ids.size() > MAX_IDS) {
            ids.removeFirst();
        }
    }

    /** Whether the last grant of the key is one of these, be it released by now or not. */
    boolean hasLastGrant(LeaseRecord record, HolderId holder) {
        return record.holder().equals(Optional.of(holder))
                && record.leaseId().or(record::lastReleased).filter(this::has).isPresent();
    }

    /** Whether such a grant is all that keeps the attempt from the key. If others wait, the key is theirs next. */
    boolean blocksOnly(Attempt attempt, LeaseRecord record) {
        return record.namesLease()
                && hasLastGrant(record, attempt.caller.holder)
                && record.queue().stream()
                        .map(LeaseRecord.Waiter::leaseId)
                        .allMatch(id -> has(id) || id.equals(attempt.request.leaseId()));
    }

    private synchronized boolean has(LeaseId id) {
        return ids.contains(id);
    }
}
