package io.leasehold.recordstore;

import io.leasehold.Durations;
import io.leasehold.HolderId;
import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseAdmin.Forgotten;
import io.leasehold.LeaseException;
import io.leasehold.LeaseId;
import io.leasehold.LeaseRecord;
import io.leasehold.recordstore.RecordScan.Row;
import io.leasehold.recordstore.RecordStore.Stored;
import io.leasehold.spi.CleanupProgress;
import io.leasehold.spi.Deadline;
import io.leasehold.spi.LeaseRules;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult;
import io.leasehold.spi.WriteLeaseProvider.ReleaseRequest;
import io.leasehold.spi.WriteLeaseProvider.ReleaseResult;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One call of {@link LeaseAdmin#forget}. It deletes each page of records under the lease {@link LeaseAdmin#CLEANUP}. The attributes of that lease
 * tell other clients its {@link CleanupProgress}.
 */
final class Cleanup {

    static final HolderId HOLDER = HolderId.of("leasehold forget");

    /** Marks a record of the cleanup that no cleanup has held yet. A list then shows the keys of the applications, and no more. */
    static final Map<String, String> UNLISTED = Map.of("unlisted", "true");

    private static final Logger LOG = LoggerFactory.getLogger(Cleanup.class);
    private static final Duration LONGEST_STEP = Duration.ofSeconds(10);
    private static final Duration TTL = Duration.ofMinutes(1);
    /** A record with a raised term stays for ever, but its session must not. */
    private static final Duration LONGEST_KEPT_SESSION = Duration.ofHours(6);

    private static final Duration SOON = Duration.ofSeconds(1);

    private final Protocol protocol;
    private final RecordScan scan;
    private final String prefix;
    private final Duration idle;
    private final Instant began;
    private final Instant before;
    private final Deadline deadline;

    /** The sessions that are over. They are deleted last, when it is known which of them are still named. */
    private final Set<String> deadSessions = new LinkedHashSet<>();

    /** The sessions of records that stay. If one vanished, those who wait for its lease would begin to count the ttl again. */
    private final Set<String> namedSessions = new HashSet<>();

    private long forgotten;
    private boolean hasRecords;
    private Duration retryAfter = Duration.ZERO;

    Cleanup(Protocol protocol, RecordScan scan, String prefix, Duration idle, Duration timeout) {
        this.protocol = protocol;
        this.scan = scan;
        this.prefix = prefix;
        this.idle = idle;
        this.began = protocol.wallTime();
        this.before = began.minus(idle);
        this.deadline = new Deadline(timeout, protocol.clock);
    }

    Forgotten run() throws InterruptedException {
        scan.forEachPage(
                prefix, () -> deadline.required("listing the keys"), Cleanup::keep, page -> forget(page, false));
        deadSessions.removeAll(namedSessions);
        for (Iterator<String> sessions = deadSessions.iterator(); sessions.hasNext(); ) {
            forget(RecordScan.nextPage(sessions), true);
        }
        if (prefix.isEmpty() && hasRecords && retryAfter.isZero()) {
            Optional<LeaseId> lease =
                    acquire(lastCleanup(), List.of(), CleanupProgress.finished(idle, protocol.wallTime()));
            if (lease.isPresent()) {
                release(lease.get());
            }
        }
        return new Forgotten(forgotten, retryAfter);
    }

    private Duration step() {
        return Durations.min(deadline.required("the cleanup"), LONGEST_STEP);
    }

    private void retryAfter(Duration least) {
        retryAfter = Durations.max(retryAfter, least);
    }

    private void forget(List<String> page, boolean deletesSessions) throws InterruptedException {
        hasRecords = true;
        Deadline reading = new Deadline(step(), protocol.clock);
        List<Row> rows = scan.read(page, reading, Cleanup::keep);
        LeaseRecord last = lastCleanup();
        List<Row> over = rows.stream().filter(row -> isOver(row, last.term())).toList();
        List<LeaseRecord> keys = over.stream()
                .map(Row::record)
                .filter(record -> !Session.isSession(record)) // its generation counts heartbeats
                .toList();
        Deadline alone = new Deadline(TTL.dividedBy(2), protocol.clock); // begins before the lease does
        Optional<LeaseId> lease = acquire(
                last, keys, prefix.isEmpty() ? CleanupProgress.running(last, idle) : CleanupProgress.kept(last));
        Set<String> deleted = new HashSet<>();
        if (lease.isPresent()) {
            for (Row row : over) {
                if (Session.isSession(row.record())
                        && !deletesSessions
                        && row.record().expiresAt().isAfter(began.minus(LONGEST_KEPT_SESSION))) {
                    deadSessions.add(row.record().key());
                } else if (delete(row.stored(), lease.get(), alone)) {
                    deleted.add(row.record().key());
                }
            }
            release(lease.get());
        }
        forgotten += deleted.size();
        rows.stream()
                .map(Row::record)
                .filter(record -> !record.session().isEmpty() && !deleted.contains(record.key()))
                .map(Session::keyOf)
                .forEach(namedSessions::add);
    }

    private static void keep(InvalidLeaseRecordException unreadable) {
        LOG.debug("a record that cannot be read is kept", unreadable);
    }

    private LeaseRecord lastCleanup() throws InterruptedException {
        return protocol.inspect(LeaseAdmin.CLEANUP, step()).orElseGet(() -> LeaseRecord.neverUsed(LeaseAdmin.CLEANUP));
    }

    /** The wall clock only chooses. Whether a lease or a session is over is decided as for any contender, who would come after all waiters. */
    private boolean isOver(Row row, long lowestTerm) {
        LeaseRecord record = row.record();
        boolean isCandidate =
                LeaseRules.mayForget(record.toBuilder().queue(List.of()).build(), lowestTerm)
                        && !record.key().equals(LeaseAdmin.CLEANUP)
                        && !protocol.isOfAnotherLife(record) // it must go on refusing its old term
                        && !row.shown().expiresAt().isAfter(LeaseRules.isShortLived(record) ? began : before);
        if (!isCandidate) {
            return false;
        }
        protocol.expiry.saw(row.stored());
        Duration remaining =
                protocol.expiry.remaining(record, row.session(), record.queue().size());
        retryAfter(remaining);
        return remaining.isZero();
    }

    /** Its token is not below those of the keys that are deleted under it. A key that is used again begins above it. */
    private Optional<LeaseId> acquire(LeaseRecord last, List<LeaseRecord> deleted, Map<String, String> progress)
            throws InterruptedException {
        long leastGeneration =
                deleted.stream().mapToLong(LeaseRecord::generation).max().orElse(1);
        boolean forgetsTerms =
                CleanupProgress.hasForgottenTerms(last) || deleted.stream().anyMatch(record -> record.term() > 1);
        AcquireRequest request = new AcquireRequest(
                LeaseAdmin.CLEANUP,
                LeaseId.random(),
                last.generation(),
                HOLDER,
                TTL,
                last.term(),
                AcquireRequest.Reclaim.NEVER,
                forgetsTerms ? CleanupProgress.withForgottenTerms(progress) : progress);
        AcquireResult result = protocol.acquire(request, leastGeneration, step());
        if (result instanceof AcquireResult.Granted) {
            return Optional.of(request.leaseId());
        }
        retryAfter(result instanceof AcquireResult.HeldByOther other ? other.retryAfter() : SOON);
        return Optional.empty();
    }

    private void release(LeaseId lease) throws InterruptedException {
        ReleaseResult unused = protocol.release(new ReleaseRequest(LeaseAdmin.CLEANUP, lease), step());
    }

    private boolean delete(Stored stored, LeaseId lease, Deadline alone) throws InterruptedException {
        String key = stored.record().key();
        Duration left = Durations.min(step(), alone.left());
        if (left.isZero()) {
            retryAfter(SOON); // another client may have begun; this one goes on with the next page
            return false;
        }
        protocol.records.forget(key);
        String failure = "the record of '" + key + "' could not be deleted";
        try {
            return RecordScan.answerOf(
                    failure,
                    () -> protocol.retries.send(
                            left, timeout -> protocol.store.delete(key, stored.version(), timeout)));
        } catch (LeaseException e) {
            String reason = protocol.obstacleToForgetting().orElseThrow(() -> e);
            release(lease); // another client may be able to delete
            throw new UnsupportedOperationException("this client deletes no records: " + reason, e);
        }
    }
}
