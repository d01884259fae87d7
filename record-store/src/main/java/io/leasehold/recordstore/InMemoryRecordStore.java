package io.leasehold.recordstore;

import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseRecord;
import io.leasehold.Watch;
import io.leasehold.internal.Internal;
import io.leasehold.spi.LeaseRules;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Keeps records in the memory of this JVM: the store of {@code local:} and of the test doubles. No call blocks, and watchers are told on
 * the thread that writes.
 *
 * @hidden
 */
@Internal
public final class InMemoryRecordStore implements RecordStore {

    private final Table table;
    private final LeaseClock clock;
    private final Set<Watch> watches = ConcurrentHashMap.newKeySet();

    /**
     * The records that several clients share, each through a store of its own.
     *
     * @hidden
     */
    public static final class Table {
        private final Map<String, Row> rows = new ConcurrentHashMap<>();
        private final Map<String, List<Changes>> watchers = new ConcurrentHashMap<>();
        /** Counts the writes of all keys. So a record that is created again never gets an old version. */
        private final AtomicLong versions = new AtomicLong();

        /** Held while the record of the cleanup is written, and while a key is created that depends on it. */
        private final Object cleanup = new Object();

        /** A table without records. */
        public Table() {}

        /**
         * Counts the watches that are open.
         *
         * @return of all clients
         */
        public int watches() {
            return watchers.values().stream().mapToInt(List::size).sum();
        }
    }

    private record Row(LeaseRecord record, Version version, LeaseClock clock, long writtenAt) {}

    /**
     * A store over a table.
     *
     * @param table shared with other clients
     * @param clock of this client. It tells how old records are that were written by the same clock
     */
    public InMemoryRecordStore(Table table, LeaseClock clock) {
        this.table = table;
        this.clock = clock;
    }

    private Stored stored(Row row) {
        // readings of two clocks cannot be compared
        long age = row.clock().equals(clock) ? clock.nanoTime() - row.writtenAt() : 0;
        return new Stored(row.record(), row.version(), Duration.ofNanos(Math.max(0, age)));
    }

    @Override
    public Optional<Stored> read(String key, Duration timeout) {
        return Optional.ofNullable(table.rows.get(key)).map(this::stored);
    }

    @Override
    public Written compareAndSet(String key, Version expected, LeaseRecord record, Duration timeout) {
        return write(key, expected, record, true);
    }

    @Override
    public boolean canCreate(String key) {
        return true;
    }

    @Override
    public Written create(String key, LeaseRecord record, Version cleanup, Duration timeout) {
        Written answer;
        synchronized (table.cleanup) {
            Optional<Stored> current = read(LeaseAdmin.CLEANUP, timeout);
            answer = current.map(Stored::version).equals(Optional.of(cleanup))
                    ? apply(key, Version.ABSENT, record, true)
                    : new Written(Optional.empty(), read(key, timeout).or(() -> current));
        }
        return tell(record, answer);
    }

    private Written write(String key, Version expected, LeaseRecord record, boolean keepsAge) {
        if (!key.equals(LeaseAdmin.CLEANUP)) {
            return tell(record, apply(key, expected, record, keepsAge));
        }
        Written answer;
        synchronized (table.cleanup) {
            answer = apply(key, expected, record, keepsAge);
        }
        return tell(record, answer);
    }

    private Written apply(String key, Version expected, LeaseRecord record, boolean keepsAge) {
        Version next = Version.of(table.versions.incrementAndGet());
        Row now = table.rows.compute(key, (same, current) -> {
            if (!expected.equals(current == null ? Version.ABSENT : current.version())) {
                return current;
            }
            return current != null && keepsAge && LeaseRules.keepsAge(current.record(), record)
                    ? new Row(record, next, current.clock(), current.writtenAt())
                    : new Row(record, next, clock, clock.nanoTime());
        });
        if (now == null || !now.version().equals(next)) {
            return now == null ? Written.REFUSED : Written.refusedFor(stored(now));
        }
        return new Written(Optional.of(next), Optional.of(stored(now)));
    }

    /** Tells the watchers of a write that was applied. Its answer has the record that was written, which the caller does not get. */
    private Written tell(LeaseRecord record, Written answer) {
        if (answer.version().isEmpty()) {
            return answer;
        }
        table.watchers
                .getOrDefault(record.key(), List.of())
                .forEach(watcher -> watcher.wrote(answer.current()::orElseThrow));
        return Written.as(answer.version().get());
    }

    @Override
    public boolean delete(String key, Version expected, Duration timeout) {
        Row current = table.rows.get(key);
        return current != null && current.version().equals(expected) && table.rows.remove(key, current);
    }

    /** Stores a record whatever was there before. */
    public void put(LeaseRecord record) {
        Written answer;
        do {
            Version current =
                    read(record.key(), Duration.ZERO).map(Stored::version).orElse(Version.ABSENT);
            answer = write(record.key(), current, record, false);
        } while (answer.version().isEmpty());
    }

    @Override
    public List<String> keys(String prefix, Duration timeout) {
        return table.rows.keySet().stream()
                .filter(key -> key.startsWith(prefix))
                .toList();
    }

    @Override
    public Watch watch(String key, Changes changes) {
        table.watchers.compute(key, (same, watchers) -> {
            List<Changes> all = watchers == null ? new CopyOnWriteArrayList<>() : watchers;
            all.add(changes);
            return all;
        });
        Watch watch = new Watch() {
            @Override
            public void close() {
                watches.remove(this);
                table.watchers.computeIfPresent(key, (same, all) -> {
                    all.remove(changes);
                    return all.isEmpty() ? null : all;
                });
            }
        };
        watches.add(watch);
        read(key, Duration.ZERO).ifPresentOrElse(now -> changes.wrote(() -> now), changes::mayHaveChanged);
        return watch;
    }

    @Override
    public void close() {
        watches.forEach(Watch::close);
    }
}
