package io.leasehold.cli;

import com.fasterxml.jackson.databind.EnumNamingStrategies;
import com.fasterxml.jackson.databind.annotation.EnumNaming;
import io.leasehold.Durations;
import io.leasehold.FencingToken;
import io.leasehold.HolderId;
import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseId;
import io.leasehold.LeaseRecord;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Looks at all leases of a provider again and again, and remembers for an hour what changed between two looks. A look costs the same, however many
 * people see its result.
 *
 * <p>One thread looks. Any thread may ask for the result.
 */
final class LeaseMonitor {

    /** How long changes are remembered. */
    static final Duration MEMORY = Duration.ofHours(1);

    /** How many changes are remembered: so many losses, and as many others. */
    static final int MAX_CHANGES = 1_000;

    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final Duration SLOW = Duration.ofSeconds(10);

    private Map<String, Seen> seen = Map.of();
    private final Deque<Change> losses = new ArrayDeque<>();
    private final Deque<Change> others = new ArrayDeque<>();

    /** By minutes since 1970. */
    private final TreeMap<Long, Integer> lossesPerMinute = new TreeMap<>();

    private final Deque<Outage> outages = new ArrayDeque<>();
    private long lastLookNanos;
    private Result result = new Result(
            List.of(), List.of(), List.of(), List.of(), Map.of(), List.of(), Optional.empty(), Optional.empty());

    private @Nullable Instant running;
    private @Nullable Instant failingSince;
    private String failure = "";

    /** What happened to a lease. */
    @EnumNaming(EnumNamingStrategies.KebabCaseStrategy.class)
    enum Kind {
        GRANTED,
        RELEASED,
        /** It was over at the next look, and nothing shows whether it was released. */
        ENDED,
        EXPIRED,
        REVOKED,
        FENCED,
        DELETED;

        /** Whether the holder lost the lease before it released it. */
        boolean isLoss() {
            return compareTo(EXPIRED) >= 0;
        }
    }

    /** Something that happened to the lease of a holder, at the time of the look that showed it. */
    record Change(Instant at, Kind kind, String key, String holder, String detail) {}

    /** A time without looks, because the provider did not answer. */
    record Outage(Instant from, Instant until, String why) {}

    /**
     * What is known of a key.
     *
     * @param since when its last grant, release or revocation was seen
     * @param beatNanos the first look that showed its last heartbeat
     * @param beforeNanos the look before that one: the heartbeat was sent later
     * @param isLost whether the loss of this lease has been told
     */
    record Seen(LeaseRecord record, Instant since, long beatNanos, long beforeNanos, boolean isLost) {}

    /** All that was known after the last look. */
    record Result(
            List<Seen> keys,
            List<InvalidLeaseRecordException> unreadable,
            List<Change> losses,
            List<Change> others,
            Map<Long, Integer> lossesPerMinute,
            List<Outage> outages,
            Optional<Instant> firstLook,
            Optional<Instant> lastLook) {}

    /** Reads all records. If that fails, the next look tries again. */
    void look(LeaseClient client, String prefix) throws InterruptedException {
        begin(Instant.now());
        List<InvalidLeaseRecordException> damaged = new ArrayList<>();
        List<LeaseRecord> records = client.admin().list(prefix, TIMEOUT, damaged::add);
        saw(records, damaged, Instant.now(), System.nanoTime());
    }

    synchronized void begin(Instant now) {
        running = now;
    }

    /** The provider did not answer. */
    synchronized void failed(String why) {
        if (failingSince == null) {
            failingSince = running;
        }
        failure = why;
        running = null;
    }

    synchronized void saw(
            List<LeaseRecord> records, List<InvalidLeaseRecordException> damaged, Instant now, long nanos) {
        outage(now).ifPresent(outages::addFirst);
        running = null;
        failingSince = null;
        boolean isFirst = result.firstLook().isEmpty();
        Map<String, Seen> next = new HashMap<>();
        for (LeaseRecord record : records) {
            Seen before = seen.getOrDefault(
                    record.key(), new Seen(LeaseRecord.neverUsed(record.key()), now, nanos, nanos, false));
            next.put(record.key(), isFirst ? found(record, now, nanos) : compare(before, record, now, nanos));
        }
        List<Seen> readable = List.copyOf(next.values());
        damaged.forEach(record -> Optional.ofNullable(seen.get(record.key()))
                .ifPresent(before -> next.put(record.key(), before))); // it may be readable again
        seen.forEach((key, before) -> {
            if (!next.containsKey(key) && before.record().namesLease() && !before.isLost()) {
                tell(now, Kind.DELETED, before.record(), "its record was deleted");
            }
        });
        seen = next;
        lastLookNanos = nanos;
        forget(now.minus(MEMORY));
        result = new Result(
                readable,
                List.copyOf(damaged),
                List.copyOf(losses),
                List.copyOf(others),
                Map.copyOf(lossesPerMinute),
                List.copyOf(outages),
                Optional.of(result.firstLook().orElse(now)),
                Optional.of(now));
    }

    /** What was lost before the first look is not told. */
    private static Seen found(LeaseRecord record, Instant now, long nanos) {
        Duration left = Duration.between(now, record.expiresAt());
        boolean isLost = !new RecordView(record, now).state().equals("held");
        long beforeNanos = isLost ? nanos : nanos - record.lasts().minus(left).toNanos();
        return new Seen(record, now, nanos, beforeNanos, isLost);
    }

    private Seen compare(Seen before, LeaseRecord record, Instant now, long nanos) {
        LeaseRecord old = before.record();
        boolean isLost = before.isLost();
        boolean isSameLease = record.leaseId().equals(old.leaseId()) && record.generation() == old.generation();
        if (old.namesLease() && !isLost) {
            isLost = tellEnd(before, record, now, nanos);
        }
        if (record.generation() > old.generation()) {
            boolean isNext = record.generation() == old.generation() + 1 || old.generation() == 0;
            tell(
                    now,
                    Kind.GRANTED,
                    record,
                    "token " + token(record) + (isNext ? "" : "; those after " + token(old) + " were not seen"));
            if (!record.namesLease()) {
                tell(now, Kind.RELEASED, record, "between two looks");
            }
        }
        boolean isSilent =
                isSameLease && record.beat() == old.beat() && record.expiresAt().equals(old.expiresAt());
        return new Seen(
                record,
                isSameLease && record.revoked().equals(old.revoked()) ? before.since() : now,
                isSilent ? before.beatNanos() : nanos,
                isSilent ? before.beforeNanos() : lastLookNanos,
                isSameLease && isLost);
    }

    private static String token(LeaseRecord record) {
        return record.token().map(FencingToken::toString).orElse("-");
    }

    /** Whether the holder has lost its lease, as far as the records show. */
    private boolean tellEnd(Seen before, LeaseRecord record, Instant now, long nanos) {
        LeaseRecord old = before.record();
        Optional<LeaseId> lease = old.leaseId();
        Optional<LeaseRecord.Revocation> revoked =
                record.revoked().filter(act -> Optional.of(act.leaseId()).equals(lease));
        long silent = nanos - before.beatNanos();
        if (revoked.isPresent()) {
            String successor =
                    record.reservedFor().map(to -> "; handed over to " + to).orElse("");
            tell(
                    now,
                    Kind.REVOKED,
                    old,
                    "by " + revoked.get().who() + ": " + revoked.get().why() + successor);
        } else if (record.leaseId().equals(lease)) {
            boolean isFenced = record.term() > record.grantedTerm();
            boolean isExpired = record.beat() == old.beat()
                    && record.expiresAt().equals(old.expiresAt())
                    && silent >= record.lasts().toNanos();
            if (isFenced) {
                tell(now, Kind.FENCED, old, "term " + record.term() + " was published, and its term is " + old.term());
            } else if (isExpired) {
                tell(now, Kind.EXPIRED, old, noHeartbeatFor(silent));
            }
            return isFenced || isExpired;
        } else if (record.generation() == old.generation()
                || record.lastReleased().equals(lease)) {
            String successor =
                    record.reservedFor().map(to -> "handed over to " + to).orElse("");
            tell(now, Kind.RELEASED, old, successor);
        } else {
            tellTakenOver(before, record, now, nanos);
        }
        return true;
    }

    /**
     * Somebody else was granted the key, and the record does not say how the lease before ended. Nobody can take a lease before it was silent for its
     * ttl, and a holder sends five heartbeats in that time.
     */
    private void tellTakenOver(Seen before, LeaseRecord record, Instant now, long nanos) {
        LeaseRecord old = before.record();
        long ttl = old.lasts().toNanos();
        long silentAtLeast = lastLookNanos - before.beatNanos();
        if (nanos - before.beforeNanos() < ttl) {
            tell(now, Kind.RELEASED, old, "");
        } else if (silentAtLeast >= ttl / 2) {
            String next = record.holder().map(HolderId::text).orElse("somebody");
            tell(now, Kind.EXPIRED, old, noHeartbeatFor(silentAtLeast) + "; taken over by " + next);
        } else {
            tell(now, Kind.ENDED, old, "released or expired, between two looks");
        }
    }

    private static String noHeartbeatFor(long nanos) {
        return "no heartbeat for " + Durations.text(Duration.ofNanos(nanos).truncatedTo(ChronoUnit.SECONDS));
    }

    private void tell(Instant now, Kind kind, LeaseRecord lease, String detail) {
        String holder = lease.holder().map(HolderId::text).orElse("-");
        Deque<Change> changes = kind.isLoss() ? losses : others;
        changes.addFirst(new Change(now, kind, lease.key(), holder, detail));
        if (changes.size() > MAX_CHANGES) {
            changes.removeLast();
        }
        if (kind.isLoss()) {
            lossesPerMinute.merge(now.getEpochSecond() / 60, 1, Integer::sum);
        }
    }

    private void forget(Instant before) {
        for (Deque<Change> changes : List.of(losses, others)) {
            while (!changes.isEmpty() && changes.getLast().at().isBefore(before)) {
                changes.removeLast();
            }
        }
        lossesPerMinute.headMap(before.getEpochSecond() / 60).clear();
        while (!outages.isEmpty() && (outages.getLast().until().isBefore(before) || outages.size() > MAX_CHANGES)) {
            outages.removeLast();
        }
    }

    /** Since when the provider has not answered. A look that takes long counts, too. */
    synchronized Optional<Outage> outage(Instant now) {
        if (failingSince != null) {
            return Optional.of(new Outage(failingSince, now, failure));
        }
        return running != null && running.plus(SLOW).isBefore(now)
                ? Optional.of(new Outage(running, now, "no answer yet"))
                : Optional.empty();
    }

    synchronized Result result() {
        return result;
    }
}
