package io.leasehold.cli.show;

import com.fasterxml.jackson.databind.EnumNamingStrategies;
import com.fasterxml.jackson.databind.annotation.EnumNaming;
import io.leasehold.Durations;
import io.leasehold.FencingToken;
import io.leasehold.HolderId;
import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseRecord;
import io.leasehold.spi.LeaseRules;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Compares the polls of all leases of a provider, and remembers for an hour what changed between two of them. A poll comes in pages, and may take
 * long. It costs the same, however many people see its result.
 *
 * <p>One thread polls. Any thread may ask for the result.
 */
public final class LeaseMonitor {

    /** How long changes are remembered. */
    static final Duration MEMORY = Duration.ofHours(1);

    /** How many changes are remembered: so many losses, as many unclear ends, and as many others. */
    static final int MAX_CHANGES = 1_000;

    /** The attribute in which {@code exec} stores its {@code --at-most-for}. A release does not say why it came. */
    public static final String LIMIT = "leasehold.atMostFor";

    private static final Duration SLOW = Duration.ofSeconds(10);

    /** Also of keys whose records are damaged now: they may be readable again. */
    private final Map<String, Seen> seen = new HashMap<>();

    /** Held leases that the server has lost. Their holders may write them back during the grace period. */
    private final Map<String, Seen> awaited = new HashMap<>();

    private final Map<String, InvalidLeaseRecordException> unreadable = new HashMap<>();

    /** When to read a key once more, just before its lease reaches its limit. */
    private final Map<String, Instant> lastLooks = new HashMap<>();

    /** The keys that the poll under way has shown. */
    private final Set<String> shown = new HashSet<>();

    private final Deque<Change> losses = new ArrayDeque<>();
    private final Deque<Change> unclearEnds = new ArrayDeque<>();
    private final Deque<Change> others = new ArrayDeque<>();

    /** By minutes since 1970. */
    private final TreeMap<Long, Integer> lossesPerMinute = new TreeMap<>();

    private final Deque<Outage> outages = new ArrayDeque<>();

    /** Of the first page of the last whole poll, and of the poll under way. */
    private long lastPollNanos;

    private long pollNanos;
    private boolean hasSeenAll;
    private @Nullable Instant firstPoll;
    private @Nullable Instant lastPoll;

    /** Made when somebody asks for it. */
    private @Nullable Result result;

    private @Nullable Instant running;
    private @Nullable Instant failingSince;
    private String failure = "";
    private Optional<GraceNotice> grace = Optional.empty();

    /** What happened to a lease. */
    @EnumNaming(EnumNamingStrategies.KebabCaseStrategy.class)
    enum Kind {
        GRANTED,
        RELEASED,
        /** It was over at the next poll, and nothing shows whether it was released. */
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

    /** Something that happened to the lease of a holder, at the time of the poll that showed it. */
    public record Change(Instant at, Kind kind, String key, String holder, String detail) {}

    /** A time without polls, because the provider did not answer. */
    public record Outage(Instant from, Instant until, String why) {}

    /**
     * What is known of a key.
     *
     * @param since when its last grant, release or revocation was seen
     * @param isLost whether the loss of this lease has been reported
     * @param readNanos the last poll that showed it
     * @param isHolderGone whether the process that it names had ended by then
     */
    public record Seen(
            LeaseRecord record,
            Instant since,
            Heartbeat heartbeat,
            boolean isLost,
            Instant readAt,
            long readNanos,
            boolean isHolderGone) {

        /** As it was read. A lease does not become overdue while the store is away, or while other keys are read. */
        public RecordView view() {
            return new RecordView(record, readAt, "", isHolderGone);
        }

        /** Whether somebody works under its lease, as far as the polls have shown. */
        private boolean isAtWork() {
            return record.namesLease() && !LeaseRules.isMinimumHold(record) && !isLost;
        }
    }

    /**
     * All that was known after the last page.
     *
     * @param hasAllKeys false until the first poll has ended
     */
    public record Result(
            List<Seen> keys,
            List<InvalidLeaseRecordException> unreadable,
            List<Change> losses,
            List<Change> unclearEnds,
            List<Change> others,
            Map<Long, Integer> lossesPerMinute,
            List<Outage> outages,
            Optional<Instant> firstPoll,
            Optional<Instant> lastPoll,
            boolean hasAllKeys) {}

    /** The provider is asked for a page. */
    public synchronized void begin(Instant now) {
        running = now;
    }

    /** The provider did not answer. */
    public synchronized void failed(String why) {
        if (failingSince == null) {
            failingSince = running;
        }
        failure = why;
        running = null;
        shown.clear();
    }

    /** Takes the server's answer about a grace period. It must be newer than the records that follow. */
    public synchronized void sawGracePeriod(Optional<GraceNotice> notice) {
        grace = notice;
    }

    public synchronized Optional<GraceNotice> gracePeriod() {
        return grace;
    }

    /** Takes some records of the poll under way. */
    public synchronized void saw(
            List<LeaseRecord> records, List<InvalidLeaseRecordException> damaged, Instant now, long nanos) {
        answered(now, nanos);
        for (LeaseRecord record : records) {
            seen.put(record.key(), follow(record, now, nanos));
            lastLooks.compute(
                    record.key(),
                    (key, old) ->
                            LeaseEnd.lastLookAt(record).filter(now::isBefore).orElse(null));
            unreadable.remove(record.key());
            shown.add(record.key());
        }
        for (InvalidLeaseRecordException record : damaged) {
            unreadable.put(record.key(), record);
            shown.add(record.key());
        }
    }

    /** The poll has shown all keys. Those that it has not shown are deleted. */
    public synchronized void sawAll(Instant now, long nanos) {
        answered(now, nanos);
        seen.forEach((key, before) -> {
            if (!shown.contains(key) && before.isAtWork()) {
                sawNoRecord(before, now, nanos);
            }
        });
        reportLeasesNotWrittenBack(now);
        seen.keySet().retainAll(shown);
        unreadable.keySet().retainAll(shown);
        shown.clear();
        lastPollNanos = pollNanos;
        hasSeenAll = true;
    }

    private void sawNoRecord(Seen before, Instant now, long nanos) {
        LeaseRecord old = before.record();
        if (mayBeOfFormerServer(before)) {
            awaited.put(old.key(), before);
        } else {
            LeaseEnd.Verdict verdict = LeaseEnd.ofDeletedRecord(before, now, nanos);
            report(now, verdict.kind(), old, verdict.detail());
        }
    }

    /** Whether the server may have lost what was read, because a grace period has begun since. */
    private boolean mayBeOfFormerServer(Seen before) {
        return grace.filter(notice -> notice.began().isAfter(before.readAt())).isPresent();
    }

    private void reportLeasesNotWrittenBack(Instant now) {
        for (Seen lost : List.copyOf(awaited.values())) {
            LeaseRecord old = lost.record();
            if (grace.filter(notice -> notice.holdsUp(old.ttl(), now)).isEmpty()) {
                awaited.remove(old.key());
                report(now, Kind.ENDED, old, "the server has lost it, and its holder was not seen to write it back");
            }
        }
    }

    private void answered(Instant now, long nanos) {
        outage(now).ifPresent(outages::addFirst);
        running = null;
        failingSince = null;
        if (shown.isEmpty()) {
            pollNanos = nanos;
        }
        firstPoll = firstPoll == null ? now : firstPoll;
        lastPoll = now;
        forget(now.minus(MEMORY));
        result = null;
    }

    /** The keys that were held when they were last read, before that time. Those that were read longest ago come first. */
    public synchronized List<String> heldKeysReadBefore(long nanos, int count) {
        return seen.values().stream()
                .filter(key -> key.record().namesLease() && !key.isLost() && key.readNanos() - nanos < 0)
                .sorted(Comparator.comparingLong(key -> key.readNanos() - nanos))
                .limit(count)
                .map(key -> key.record().key())
                .toList();
    }

    /** Held keys that are about to reach their limit. Each is returned once. Only a read now tells a job that was stopped from one that ended in time. */
    public synchronized List<String> takeKeysAtLimit(Instant now) {
        List<String> due = lastLooks.entrySet().stream()
                .filter(look -> !now.isBefore(look.getValue()))
                .map(Map.Entry::getKey)
                .toList();
        due.forEach(lastLooks::remove);
        return due;
    }

    private Seen follow(LeaseRecord record, Instant now, long nanos) {
        String key = record.key();
        Seen before = awaited.getOrDefault(key, seen.get(key));
        if (before == null) {
            LeaseRecord unused = LeaseRecord.neverUsed(key);
            Heartbeat none = Heartbeat.first(unused, nanos, now, nanos);
            return hasSeenAll
                    ? compare(new Seen(unused, now, none, false, now, lastPollNanos, false), record, now, nanos)
                    : found(record, now, nanos);
        } else if (grace.isPresent() && isOlder(record, before.record())) {
            if (before.isAtWork()) {
                awaited.put(key, before);
            }
            Seen older = found(record, now, nanos);
            // the end of a lease that the server brings back has been listed
            return new Seen(record, now, older.heartbeat(), true, now, nanos, older.isHolderGone());
        }
        awaited.remove(key);
        return compare(before, record, now, nanos);
    }

    /** Whether the record lacks the last grant or the last release of the other. */
    private static boolean isOlder(LeaseRecord record, LeaseRecord other) {
        return record.generation() < other.generation()
                || (record.generation() == other.generation() && record.namesLease() && !other.namesLease());
    }

    /** What was lost before the first poll is not reported. */
    private static Seen found(LeaseRecord record, Instant now, long nanos) {
        Duration left = Duration.between(now, record.expiresAt());
        RecordView view = new RecordView(record, now);
        boolean isLost = view.isOver() || !view.stateInJson().equals("held");
        long beforeNanos = isLost ? nanos : nanos - record.lasts().minus(left).toNanos();
        Heartbeat heartbeat = Heartbeat.first(record, beforeNanos, now, nanos);
        return new Seen(record, now, heartbeat, isLost, now, nanos, view.isHolderGone());
    }

    private Seen compare(Seen before, LeaseRecord record, Instant now, long nanos) {
        LeaseRecord old = before.record();
        boolean isLost = before.isLost();
        boolean isSameLease = record.leaseId().equals(old.leaseId()) && record.generation() == old.generation();
        LeaseEnd end = new LeaseEnd(before, record, now, nanos);
        if (old.namesLease() && !isLost) {
            Optional<LeaseEnd.Verdict> verdict = end.verdict();
            verdict.ifPresent(found -> report(now, found.kind(), old, found.detail()));
            isLost = verdict.isPresent();
        } else if (old.namesLease() && !record.revoked().equals(old.revoked())) {
            end.revocation()
                    .ifPresent(found -> list(now, found.kind(), old, found.detail())); // its loss has been counted
        }
        if (LeaseRules.isMinimumHold(record) && !isSameLease) {
            boolean isAfterLoss = isLost && record.generation() == old.generation() + 1;
            if (!isAfterLoss) {
                report(
                        now,
                        Kind.RELEASED,
                        record,
                        "a minimum hold keeps the key taken for " + Durations.rounded(record.ttl()));
            }
        } else if (record.generation() > old.generation()) {
            boolean isNext = record.generation() == old.generation() + 1 || old.generation() == 0;
            report(
                    now,
                    Kind.GRANTED,
                    record,
                    "token " + token(record) + (isNext ? "" : "; those after " + token(old) + " were not seen"));
            if (!record.namesLease()) {
                // no poll has shown this lease, so it is no sign of trouble
                boolean mayHaveLapsed =
                        Heartbeat.first(record, before.readNanos(), now, nanos).mayHaveLapsedBy(record, nanos);
                add(others, change(now, mayHaveLapsed ? Kind.ENDED : Kind.RELEASED, record, "between two looks"));
            }
        }
        return new Seen(
                record,
                isSameLease && record.revoked().equals(old.revoked()) ? before.since() : now,
                isSameLease
                        ? heartbeatOfSameLease(before, record, now, nanos)
                        : Heartbeat.first(record, before.readNanos(), now, nanos),
                isSameLease && isLost,
                now,
                nanos,
                new RecordView(record, now).isHolderGone());
    }

    private static Heartbeat heartbeatOfSameLease(Seen before, LeaseRecord record, Instant now, long nanos) {
        return Heartbeat.isBetween(before.record(), record)
                ? before.heartbeat().next(before.record(), before.readNanos(), record, now, nanos)
                : before.heartbeat();
    }

    private static String token(LeaseRecord record) {
        return record.token().map(FencingToken::toString).orElse("-");
    }

    private void report(Instant now, Kind kind, LeaseRecord lease, String detail) {
        list(now, kind, lease, detail);
        if (kind.isLoss()) {
            lossesPerMinute.merge(now.getEpochSecond() / 60, 1, Integer::sum);
        }
    }

    private void list(Instant now, Kind kind, LeaseRecord lease, String detail) {
        Change change = change(now, kind, lease, detail);
        if (kind == Kind.ENDED) {
            // a process that takes one key again and again would fill the list
            unclearEnds.removeIf(earlier -> earlier.equals(change(earlier.at(), kind, lease, detail)));
            add(unclearEnds, change);
        } else {
            add(kind.isLoss() ? losses : others, change);
        }
    }

    private static Change change(Instant at, Kind kind, LeaseRecord lease, String detail) {
        return new Change(
                at, kind, lease.key(), lease.holder().map(HolderId::text).orElse("-"), detail);
    }

    private static void add(Deque<Change> changes, Change change) {
        changes.addFirst(change);
        if (changes.size() > MAX_CHANGES) {
            changes.removeLast();
        }
    }

    private void forget(Instant before) {
        for (Deque<Change> changes : List.of(losses, unclearEnds, others)) {
            while (!changes.isEmpty() && changes.getLast().at().isBefore(before)) {
                changes.removeLast();
            }
        }
        lossesPerMinute.headMap(before.getEpochSecond() / 60).clear();
        while (!outages.isEmpty() && (outages.getLast().until().isBefore(before) || outages.size() > MAX_CHANGES)) {
            outages.removeLast();
        }
    }

    /** Since when the provider has not answered. A poll that takes long counts, too. */
    public synchronized Optional<Outage> outage(Instant now) {
        if (failingSince != null) {
            return Optional.of(new Outage(failingSince, now, failure));
        }
        return running != null && running.plus(SLOW).isBefore(now)
                ? Optional.of(new Outage(running, now, "no answer yet"))
                : Optional.empty();
    }

    public synchronized Result result() {
        if (result == null) {
            result = new Result(
                    seen.values().stream()
                            .filter(key -> !unreadable.containsKey(key.record().key()))
                            .toList(),
                    List.copyOf(unreadable.values()),
                    List.copyOf(losses),
                    List.copyOf(unclearEnds),
                    List.copyOf(others),
                    Map.copyOf(lossesPerMinute),
                    List.copyOf(outages),
                    Optional.ofNullable(firstPoll),
                    Optional.ofNullable(lastPoll),
                    hasSeenAll);
        }
        return result;
    }
}
