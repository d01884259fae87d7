package io.leasehold.simulation;

import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseRecord;
import io.leasehold.Watch;
import io.leasehold.recordstore.RecordStore.Origin;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.recordstore.json.RecordCodec;
import io.leasehold.spi.LeaseRules;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** The store's server. It keeps what the production codec has encoded, and can restart, or fail over to a replica that lacks the last writes. */
final class Server {

    /** In {@link Version#note}: waiters have joined beside the record whom the writer of this version has not seen. */
    private static final String UNSEEN = "?";

    static final String NOTE = LeaseAdmin.SESSIONS + "life-0";

    private final World world;
    private final Map<String, Row> rows = new LinkedHashMap<>();
    private final Map<String, List<Watcher>> watchers = new HashMap<>();
    private final Deque<Undo> recent = new ArrayDeque<>();
    private long versions;
    private int epoch = 1;
    private long startMicros;
    private long clockOffsetMicros;
    private long highestMicros;
    private long highestLostGeneration;
    private long agesFromMicros;
    private int stepsBack;
    private double downUntil = -1;
    private Predicate<String> locked = key -> false;
    private boolean mayHaveLost;
    private Optional<Row> noteAtLoss = Optional.empty();

    /** Whether a new client can tell that the last epoch may lack writes. */
    boolean tellsLoss = true;

    /** Whether the server knows when its epoch began. Redis and MySQL do not after a takeover. */
    boolean tellsBegin = true;

    /** How long it had run before it replaced the former one. A new client takes its start for the beginning of the epoch. */
    double secondsBeforeTakeover;

    long requests;

    /**
     * A record in the store.
     *
     * @param beside the waiters that have joined beside it, by lease id
     */
    record Row(LeaseRecord own, long version, String epoch, long writtenMicros, Map<String, LeaseRecord> beside) {

        LeaseRecord record() {
            LeaseRecord all = own;
            for (LeaseRecord joined : beside.values()) {
                all = LeaseRules.withJoined(all, joined);
            }
            return all;
        }

        Version versionWithNote() {
            return new Version(Long.toString(version), String.join(" ", beside.keySet()));
        }
    }

    /** Gets the row that was written. Empty if something may have been missed. The mailbox is empty for a watch of all writes. */
    record Watcher(String mailbox, Consumer<Optional<Row>> notification) {}

    private record Undo(double at, String key, Optional<Row> before) {}

    Server(World world) {
        this.world = world;
    }

    String epoch() {
        return "epoch " + epoch;
    }

    long startMicros() {
        return startMicros;
    }

    long micros() {
        return Machine.START_MILLIS * 1_000 + world.time.nanos() / 1_000 + clockOffsetMicros;
    }

    /** Sets the clock forward or back. A step forward misleads a new client whose wall clock is wrong too, as the guarantees say. So ages begin again then. */
    void stepClock(double seconds) {
        stepClockAlone(seconds);
        if (seconds >= 0) {
            agesFromMicros = micros();
        }
    }

    /** As {@link #stepClock}, in a world whose other clocks are right. */
    void stepClockAlone(double seconds) {
        highestMicros = Math.max(highestMicros, micros());
        clockOffsetMicros += (long) (seconds * 1e6);
        if (seconds < 0) {
            stepsBack++;
        }
    }

    int stepsBack() {
        return stepsBack;
    }

    long agesFromMicros() {
        return agesFromMicros;
    }

    /** Whether the clock has shown a later time before. If writes are lost then, tokens can repeat, as the guarantees say. */
    boolean isClockBehind() {
        return micros() < highestMicros;
    }

    /** How far the clock can be set back before it is behind a token that was lost. Then tokens can repeat, too. */
    double secondsSinceLostToken() {
        return Math.max(0, (micros() - highestLostGeneration - 1) / 1e6);
    }

    /** Another server, whose clock differs by so many seconds, takes these writes. Then this one is the primary again. */
    void letStandIn(double clockOffset, Runnable writes) {
        epoch++;
        clockOffsetMicros += (long) (clockOffset * 1e6);
        writes.run();
        clockOffsetMicros -= (long) (clockOffset * 1e6);
        epoch--;
    }

    /** Whether its next epoch or the present one has a grace period. */
    boolean mayHaveLost() {
        return mayHaveLost;
    }

    boolean isUp() {
        return world.time.now() >= downUntil;
    }

    /** Writes of these keys get no answer, as if an open transaction had locked their rows. */
    void lock(Predicate<String> keys) {
        locked = keys;
    }

    boolean isLocked(String key) {
        return locked.test(key);
    }

    Optional<Row> row(String key) {
        return Optional.ofNullable(rows.get(key));
    }

    /** The row before the last write of the key, if that was recent. */
    Optional<Row> formerRow(String key) {
        return recent.stream()
                .filter(undo -> undo.key().equals(key))
                .reduce((older, newer) -> newer)
                .map(Undo::before)
                .orElseGet(() -> row(key));
    }

    LeaseRecord record(String key) {
        return row(key).map(Row::record).orElseGet(() -> LeaseRecord.neverUsed(key));
    }

    List<String> keys(String prefix) {
        return rows.keySet().stream().filter(key -> key.startsWith(prefix)).toList();
    }

    List<String> sessions() {
        return keys(LeaseAdmin.SESSIONS).stream()
                .filter(key -> !key.equals(NOTE))
                .toList();
    }

    boolean has(String key, Version expected) {
        return row(key).map(Row::version).orElse(0L) == expected.number();
    }

    /** Returns the new version, or nothing for a refusal. */
    Optional<Version> write(Version expected, LeaseRecord sent, long knownStart) {
        return write(expected, sent, knownStart, false);
    }

    Optional<Version> write(Version expected, LeaseRecord sent, long knownStart, boolean ignoresStart) {
        String key = sent.key();
        LeaseRecord before = record(key);
        boolean isGrant = sent.generation() != before.generation() && !isWriteBack(before, sent);
        boolean isForOtherEpoch =
                world.scenario.hasEpochs && isGrant && !sent.incarnation().equals(epoch());
        boolean isBeforeStart = !ignoresStart
                && isGrant
                && (knownStart != startMicros || (sent.namesLease() && sent.generation() < knownStart));
        if (!has(key, expected) || expected.note().equals(UNSEEN) || isForOtherEpoch || isBeforeStart) {
            return Optional.empty();
        }
        LeaseRecord record = RecordCodec.decode(key, RecordCodec.encode(sent));
        Map<String, LeaseRecord> beside =
                new LinkedHashMap<>(row(key).map(Row::beside).orElse(Map.of()));
        beside.keySet().removeAll(List.of(expected.note().split(" ", -1)));
        long written = row(key).filter(row -> row.epoch().equals(epoch()) && LeaseRules.keepsAge(before, record))
                .map(Row::writtenMicros)
                .orElse(micros());
        Row next = new Row(record, ++versions, epoch(), written, beside);
        replace(key, Optional.of(next));
        if (world.scenario.notifies == Scenario.Notifies.EVERYBODY && isLocalTurn(before, record)) {
            world.count("late notifications of local turns");
            world.time.after(0.01, () -> notifyWatchers(next)); // as on PostgreSQL, where later ones can overtake it
        } else {
            notifyWatchers(next);
        }
        return Optional.of(new Version(Long.toString(next.version()), beside.isEmpty() ? "" : UNSEEN));
    }

    /** Whether a holder writes a grant again that the server has lost. */
    static boolean isWriteBack(LeaseRecord before, LeaseRecord after) {
        return after.generation() != before.generation() && after.namesLease() && after.beat() > 0;
    }

    /** As a promoted standby, or as a server that has restarted, which a new client cannot tell from a first start. */
    Origin origin(boolean knewFormerLife) {
        boolean isLossPossible = mayHaveLost && (tellsLoss || knewFormerLife);
        long began = tellsBegin ? micros() - (long) ((world.time.now() - downUntil) * 1e6) : micros();
        return isLossPossible
                ? new Origin(Origin.Loss.POSSIBLE, began, micros())
                : new Origin(Origin.Loss.UNKNOWN, began - (long) (secondsBeforeTakeover * 1e6), micros());
    }

    Optional<Version> create(LeaseRecord sent, Version cleanup, long knownStart) {
        if (!has(LeaseAdmin.CLEANUP, cleanup)) {
            world.count("first grants refused for an old floor");
            return Optional.empty();
        }
        return write(Version.ABSENT, sent, knownStart);
    }

    /** Adds the last waiter beside the record if others wait in it, as the store for ZooKeeper does. The version stays. */
    Optional<Version> join(Version expected, LeaseRecord sent) {
        Row row = rows.get(sent.key());
        if (world.scenario.notifies != Scenario.Notifies.MAILBOX_WITH_HINTS
                || !has(sent.key(), expected)
                || row.own().queue().isEmpty()) {
            return write(expected, sent, startMicros);
        }
        LeaseRecord.Waiter waiter = sent.queue().get(sent.queue().size() - 1);
        String id = waiter.leaseId().toString();
        Map<String, LeaseRecord> beside = new LinkedHashMap<>(row.beside());
        beside.put(id, sent.toBuilder().queue(List.of(waiter)).build());
        replace(sent.key(), Optional.of(new Row(row.own(), row.version(), row.epoch(), row.writtenMicros(), beside)));
        world.count("joins beside the record");
        String note = expected.note().equals(UNSEEN) ? UNSEEN : (expected.note() + " " + id).trim();
        return Optional.of(new Version(expected.text(), note));
    }

    boolean delete(String key, Version expected) {
        boolean applies = rows.containsKey(key) && has(key, expected);
        if (applies) {
            replace(key, Optional.empty());
            world.count("records deleted");
        }
        return applies;
    }

    private void replace(String key, Optional<Row> next) {
        LeaseRecord before = record(key);
        while (!recent.isEmpty() && recent.getFirst().at() < world.time.now() - world.scenario.ttl) {
            recent.removeFirst();
        }
        recent.addLast(new Undo(world.time.now(), key, row(key)));
        put(key, next);
        world.written(before, next.map(Row::record));
    }

    private void put(String key, Optional<Row> row) {
        row.ifPresentOrElse(present -> rows.put(key, present), () -> rows.remove(key));
    }

    /** Somebody deletes a record with the server's own tools. */
    void deleteByHand(String key) {
        rows.remove(key);
        recent.removeIf(undo -> undo.key().equals(key));
    }

    Map<String, Row> copy() {
        return new LinkedHashMap<>(rows);
    }

    /** Another server takes its place, with these records. */
    void replaceWith(Map<String, Row> copy) {
        epoch++;
        mayHaveLost = false;
        recent.clear();
        rows.clear();
        rows.putAll(copy);
    }

    /** The server is down for a while, and comes back without the writes of the last {@code lost} seconds. Returns the keys that went back. */
    Set<String> restart(double down, double lost) {
        if (world.scenario.restartsAges) {
            agesFromMicros = micros() + (long) (down * 1e6);
        } else {
            epoch++;
        }
        return goDown(down, lost);
    }

    /** As {@link #restart}, but the server comes back without any record. */
    Set<String> restartEmpty(double down) {
        Set<String> keys = new LinkedHashSet<>(rows.keySet());
        keys.addAll(restart(down, world.scenario.ttl));
        rows.clear();
        noteAtLoss = Optional.empty();
        return keys;
    }

    /** As {@link #restart}, but the server keeps its epoch and only tells when it came back. */
    Set<String> recover(double down, double lost) {
        startMicros = micros() + (long) (down * 1e6);
        return goDown(down, lost);
    }

    /** By how many seconds the highest token is ahead of the clock, as it can be just after a jump. */
    double leadOfTokens() {
        long highest = rows.values().stream()
                .mapToLong(row -> row.own().generation())
                .max()
                .orElse(0);
        return Math.max(0, (highest - micros()) / 1e6);
    }

    private Set<String> goDown(double down, double lost) {
        // no client has noted the last loss, so only the server can tell of it
        mayHaveLost = lost > 0 || (mayHaveLost && row(NOTE).equals(noteAtLoss));
        Set<String> keys = new LinkedHashSet<>();
        while (!recent.isEmpty() && recent.getLast().at() > world.time.now() - lost) {
            Undo undo = recent.removeLast();
            long generation = record(undo.key()).generation();
            put(undo.key(), undo.before());
            if (generation > record(undo.key()).generation()) {
                highestLostGeneration = Math.max(highestLostGeneration, generation);
            }
            keys.add(undo.key());
        }
        recent.clear();
        noteAtLoss = row(NOTE);
        downUntil = world.time.now() + down;
        startMicros = Math.min(startMicros, micros() + (long) (down * 1e6)); // this may end an earlier outage early
        world.time.after(
                down,
                () -> new TreeMap<>(watchers)
                        .values()
                        .forEach(all ->
                                all.forEach(watcher -> watcher.notification().accept(Optional.empty()))));
        return keys;
    }

    Watch watch(String key, Watcher watcher) {
        watchers.computeIfAbsent(key, any -> new ArrayList<>()).add(watcher);
        return () -> watchers.computeIfPresent(key, (same, all) -> all.remove(watcher) && all.isEmpty() ? null : all);
    }

    int watches() {
        return watchers.size();
    }

    private static boolean isLocalTurn(LeaseRecord before, LeaseRecord after) {
        return !after.claim().isZero()
                && after.generation() > before.generation()
                && before.placeOf(after.leaseId().orElseThrow()).isEmpty();
    }

    private void notifyWatchers(Row written) {
        LeaseRecord record = written.own();
        if (world.scenario.notifies == Scenario.Notifies.EVERYBODY && record.namesLease() && record.beat() > 0) {
            return;
        }
        Optional<Row> row = Optional.of(written);
        for (Watcher watcher : watchers.getOrDefault(record.key(), List.of())) {
            if (watcher.mailbox().isEmpty() || watcher.mailbox().equals(record.mailbox())) {
                watcher.notification().accept(row);
            }
        }
    }
}
