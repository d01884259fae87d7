package io.leasehold.cli.show;

import com.fasterxml.jackson.databind.EnumNamingStrategies;
import com.fasterxml.jackson.databind.annotation.EnumNaming;
import io.leasehold.Durations;
import io.leasehold.FencingToken;
import io.leasehold.HolderId;
import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseId;
import io.leasehold.LeaseRecord;
import io.leasehold.spi.LeaseRules;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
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

    /** How many changes are remembered: so many losses, and as many others. */
    static final int MAX_CHANGES = 1_000;

    /** The attribute in which {@code exec} stores its {@code --at-most-for}. A release does not say why it came. */
    public static final String LIMIT = "leasehold.atMostFor";

    private static final Duration SLOW = Duration.ofSeconds(10);

    /** Also of keys whose records are damaged now: they may be readable again. */
    private final Map<String, Seen> seen = new HashMap<>();

    private final Map<String, InvalidLeaseRecordException> unreadable = new HashMap<>();

    /** The keys that the poll under way has shown. */
    private final Set<String> shown = new HashSet<>();

    private final Deque<Change> losses = new ArrayDeque<>();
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
     * @param beatNanos the first poll that showed its last heartbeat
     * @param beforeNanos the poll before that one: the heartbeat was sent later
     * @param isLost whether the loss of this lease has been reported
     * @param readNanos the last poll that showed it
     */
    public record Seen(
            LeaseRecord record,
            Instant since,
            long beatNanos,
            long beforeNanos,
            boolean isLost,
            Instant readAt,
            long readNanos) {}

    /**
     * All that was known after the last page.
     *
     * @param hasAllKeys false until the first poll has ended
     */
    public record Result(
            List<Seen> keys,
            List<InvalidLeaseRecordException> unreadable,
            List<Change> losses,
            List<Change> others,
            Map<Long, Integer> lossesPerMinute,
            List<Outage> outages,
            Optional<Instant> firstPoll,
            Optional<Instant> lastPoll,
            boolean hasAllKeys) {

        /** A lease does not become overdue while other keys are read. */
        public RecordView view(Seen key, Instant now) {
            return new RecordView(key.record(), now.minus(Duration.between(key.readAt(), lastPoll.orElse(now))));
        }
    }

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

    /** Takes some records of the poll under way. */
    public synchronized void saw(
            List<LeaseRecord> records, List<InvalidLeaseRecordException> damaged, Instant now, long nanos) {
        answered(now, nanos);
        for (LeaseRecord record : records) {
            Seen before = seen.get(record.key());
            if (before == null && hasSeenAll) {
                before = new Seen(LeaseRecord.neverUsed(record.key()), now, nanos, nanos, false, now, lastPollNanos);
            }
            seen.put(record.key(), before == null ? found(record, now, nanos) : compare(before, record, now, nanos));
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
            if (!shown.contains(key)
                    && before.record().namesLease()
                    && !LeaseRules.isMinimumHold(before.record())
                    && !before.isLost()) {
                report(now, Kind.DELETED, before.record(), "its record was deleted");
            }
        });
        seen.keySet().retainAll(shown);
        unreadable.keySet().retainAll(shown);
        shown.clear();
        lastPollNanos = pollNanos;
        hasSeenAll = true;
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

    /** What was lost before the first poll is not reported. */
    private static Seen found(LeaseRecord record, Instant now, long nanos) {
        Duration left = Duration.between(now, record.expiresAt());
        boolean isLost = !new RecordView(record, now).stateInJson().equals("held");
        long beforeNanos = isLost ? nanos : nanos - record.lasts().minus(left).toNanos();
        return new Seen(record, now, nanos, beforeNanos, isLost, now, nanos);
    }

    private Seen compare(Seen before, LeaseRecord record, Instant now, long nanos) {
        LeaseRecord old = before.record();
        boolean isLost = before.isLost();
        boolean isSameLease = record.leaseId().equals(old.leaseId()) && record.generation() == old.generation();
        if (old.namesLease() && !isLost) {
            isLost = reportEnd(before, record, now, nanos);
        }
        if (LeaseRules.isMinimumHold(record) && !isSameLease) {
            report(
                    now,
                    Kind.RELEASED,
                    record,
                    "a minimum hold keeps the key taken for " + Durations.rounded(record.ttl()));
        } else if (record.generation() > old.generation()) {
            boolean isNext = record.generation() == old.generation() + 1 || old.generation() == 0;
            report(
                    now,
                    Kind.GRANTED,
                    record,
                    "token " + token(record) + (isNext ? "" : "; those after " + token(old) + " were not seen"));
            if (!record.namesLease()) {
                report(now, Kind.RELEASED, record, "between two looks");
            }
        }
        boolean isSilent =
                isSameLease && record.beat() == old.beat() && record.expiresAt().equals(old.expiresAt());
        return new Seen(
                record,
                isSameLease && record.revoked().equals(old.revoked()) ? before.since() : now,
                isSilent ? before.beatNanos() : nanos,
                isSilent ? before.beforeNanos() : before.readNanos(),
                isSameLease && isLost,
                now,
                nanos);
    }

    private static String token(LeaseRecord record) {
        return record.token().map(FencingToken::toString).orElse("-");
    }

    /** Whether the holder has lost its lease, as far as the records show. */
    private boolean reportEnd(Seen before, LeaseRecord record, Instant now, long nanos) {
        LeaseRecord old = before.record();
        Optional<LeaseId> lease = old.leaseId();
        Optional<LeaseRecord.Revocation> revoked =
                record.revoked().filter(act -> Optional.of(act.leaseId()).equals(lease));
        long silent = nanos - before.beatNanos();
        if (revoked.isPresent()) {
            String successor =
                    record.reservedFor().map(to -> "; handed over to " + to).orElse("");
            report(
                    now,
                    LeaseRules.isMinimumHold(old) ? Kind.RELEASED : Kind.REVOKED,
                    old,
                    "by " + revoked.get().who() + ": " + revoked.get().why() + successor);
        } else if (LeaseRules.isMinimumHold(old)
                || (LeaseRules.isMinimumHold(record) && record.holder().equals(old.holder()))) {
            return false; // nobody works under a minimum hold, so its end is no loss
        } else if (record.leaseId().equals(lease)) {
            boolean isFenced = record.term() > record.grantedTerm();
            boolean isExpired = record.beat() == old.beat()
                    && record.expiresAt().equals(old.expiresAt())
                    && silent >= record.lasts().toNanos();
            if (isFenced) {
                report(
                        now,
                        Kind.FENCED,
                        old,
                        "term " + record.term() + " was published, and its term is " + old.term());
            } else if (isExpired) {
                report(now, Kind.EXPIRED, old, noHeartbeatFor(silent));
            }
            return isFenced || isExpired;
        } else if (hasEndedAtLimit(before, now)) {
            report(
                    now,
                    Kind.EXPIRED,
                    old,
                    "it has ended at about its limit of " + old.attributes().get(LIMIT) + " (--at-most-for)");
        } else if (record.generation() == old.generation()
                || record.lastReleased().equals(lease)) {
            String successor =
                    record.reservedFor().map(to -> "handed over to " + to).orElse("");
            report(now, Kind.RELEASED, old, successor);
        } else {
            reportTakenOver(before, record, now, nanos);
        }
        return true;
    }

    /**
     * Somebody else was granted the key, and the record does not say how the lease before ended. Nobody can take a lease before it was silent for its
     * ttl, and a holder sends five heartbeats in that time.
     */
    private void reportTakenOver(Seen before, LeaseRecord record, Instant now, long nanos) {
        LeaseRecord old = before.record();
        long ttl = old.lasts().toNanos();
        long silentAtLeast = before.readNanos() - before.beatNanos();
        if (nanos - before.beforeNanos() < ttl) {
            report(now, Kind.RELEASED, old, "");
        } else if (silentAtLeast >= ttl / 2) {
            String next = record.holder().map(HolderId::text).orElse("somebody");
            report(now, Kind.EXPIRED, old, noHeartbeatFor(silentAtLeast) + "; taken over by " + next);
        } else {
            report(now, Kind.ENDED, old, "released or expired, between two looks");
        }
    }

    /** Whether the lease was still seen just before its limit, and is gone after it. */
    private static boolean hasEndedAtLimit(Seen before, Instant now) {
        return Optional.ofNullable(before.record().attributes().get(LIMIT))
                .filter(text -> text.matches("[0-9]{1,9}s"))
                .map(text -> before.record().acquiredAt().plus(Durations.parse(text)))
                .filter(limit ->
                        limit.isBefore(now) && before.readAt().plusSeconds(3).isAfter(limit))
                .isPresent();
    }

    private static String noHeartbeatFor(long nanos) {
        return "no heartbeat for " + Durations.text(Duration.ofNanos(nanos).truncatedTo(ChronoUnit.SECONDS));
    }

    private void report(Instant now, Kind kind, LeaseRecord lease, String detail) {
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
