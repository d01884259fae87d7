package io.leasehold.tck.internal.harness;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaseClock;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseScheduler;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderContext;
import io.leasehold.Watch;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.RecordStore.Answers;
import io.leasehold.recordstore.RecordStore.Changes;
import io.leasehold.recordstore.RecordStore.Life;
import io.leasehold.recordstore.RecordStore.Stored;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.recordstore.RecordStore.Written;
import io.leasehold.tck.KitTime;
import io.leasehold.tck.LeaseProviderFixture;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Calls the store under test as one process would. If a call throws, or answers what no store may answer, the test fails with a message about
 * the store.
 */
public final class KitStore implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(KitStore.class);

    public static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final LeaseScheduler timers;
    private final RecordStore store;

    /** Ends the test if the provider is not built over a store. */
    public KitStore(LeaseProviderFixture fixture, LeaseClock clock) {
        timers = clock.newScheduler("tck-store");
        try {
            ProviderContext context = ProviderContext.of(clock, timers);
            store = answer("opening the store", () -> fixture.store(context))
                    .orElseThrow(() -> new NotDeclared("a record store"));
        } catch (RuntimeException | Error e) {
            timers.close();
            throw e;
        }
    }

    private static <T> T answer(String call, Callable<@Nullable T> store) {
        T answer;
        try {
            answer = store.call();
        } catch (Exception e) {
            throw new AssertionError(call + " failed: " + e, e);
        }
        if (answer == null) {
            throw new AssertionError(call + " returned null");
        }
        return answer;
    }

    /** The store itself, for calls that may fail. */
    public RecordStore unchecked() {
        return store;
    }

    /** Whether the store has code of its own for a method. A default only calls other methods, which are tested by themselves. */
    public boolean overrides(String method) {
        return Stream.of(store.getClass().getMethods())
                .anyMatch(own -> own.getName().equals(method) && own.getDeclaringClass() != RecordStore.class);
    }

    public Optional<Stored> read(String key) {
        Optional<Stored> answer = answer("read of '" + key + "'", () -> store.read(key, TIMEOUT));
        answer.ifPresent(found -> {
            assertThat(found.record().key())
                    .as("the key of the record that a read of '%s' found", key)
                    .isEqualTo(key);
            assertThat(found.version())
                    .as("the version that a read of '%s' found together with a record", key)
                    .isNotEqualTo(Version.ABSENT);
            assertThat(found.age()).as("the age of the record of '%s'", key).isGreaterThanOrEqualTo(Duration.ZERO);
        });
        return answer;
    }

    /** Reads a record that must be there. */
    public Stored find(String key) {
        return read(key)
                .orElseThrow(() ->
                        new AssertionError("the store finds no record of '" + key + "', which was written before"));
    }

    /** The server epoch that a grant of this key must name, or else the store may refuse it. Empty if the store has none. */
    public Optional<String> epoch(String key) {
        Life life = life(key);
        return life.equals(Life.ENDLESS) ? Optional.empty() : Optional.of(life.id());
    }

    public Life life(String key) {
        Optional<Stored> unused = read(key); // a store learns the epoch from its server's answers
        return answer("life of '" + key + "'", () -> store.life(key));
    }

    public boolean canGrantIfIdle(String key) {
        Life unused = life(key);
        return answer("canGrantIfIdle of '" + key + "'", () -> store.canGrantIfIdle(key));
    }

    public Written grantIfIdle(LeaseRecord grant, Version known) {
        return answer("grantIfIdle of '" + grant.key() + "'", () -> store.grantIfIdle(grant, known, TIMEOUT));
    }

    public Future<Object> startGrantIfIdle(LeaseRecord grant) {
        return ConcurrentStart.start(() -> store.grantIfIdle(grant, Version.ABSENT, TIMEOUT));
    }

    Written compareAndSet(Version expected, LeaseRecord record) {
        Written answer = answer(
                "compareAndSet of '" + record.key() + "'",
                () -> store.compareAndSet(record.key(), expected, record, TIMEOUT));
        assertThat(answer.version())
                .as("the version that the store returned for a write of '%s'", record.key())
                .isNotEqualTo(Optional.of(Version.ABSENT));
        return answer;
    }

    /** Writes what must be applied, because nobody else writes this key. */
    public Version write(Version expected, LeaseRecord record) {
        return compareAndSet(expected, record).version().orElseThrow(() -> {
            boolean applied = showsSoon(record, Duration.ZERO);
            String refusal = expected.equals(Version.ABSENT)
                    ? "the store refused the first write of '%s'. Does another key share its record? Keys must be compared byte for byte. Likely cause: a collation or an encoding that ignores case, accents or spaces"
                            .formatted(record.key())
                    : "the store returned version %s for '%s' and then refused a write that expects it"
                            .formatted(expected.text(), record.key());
            return new AssertionError(
                    refusal + (applied ? ". Yet it applied that write: does the driver repeat writes?" : ""));
        });
    }

    /** Writes while others do. Then a server may also fail, and the write is in doubt; so false does not mean that it was refused. */
    public boolean isApplied(Version expected, LeaseRecord record) {
        return tryWrite(expected, record).isPresent();
    }

    /** As {@link #isApplied}, and returns the new version. */
    public Optional<Version> tryWrite(Version expected, LeaseRecord record) {
        try {
            return store.compareAndSet(record.key(), expected, record, TIMEOUT).version();
        } catch (Exception e) {
            LOG.debug("a write of '{}' is in doubt", record.key(), e);
            return Optional.empty();
        }
    }

    /** Writes what must be refused. */
    public void requireRefused(Version expected, LeaseRecord record, Version actual) {
        Written answer = compareAndSet(expected, record);
        assertThat(answer.version())
                .as(
                        "'%s' has %s, so the store must refuse a write that expects %s; it returned the version",
                        record.key(), words(actual), words(expected))
                .isEmpty();
        answer.current()
                .ifPresent(current -> assertThat(current.version())
                        .as("the version of '%s', as the store tells it with a refusal", record.key())
                        .isEqualTo(actual));
    }

    private static String words(Version version) {
        return version.equals(Version.ABSENT) ? "no record" : "version " + version.text();
    }

    public Set<String> keys(String prefix) {
        return answer("keys('" + prefix + "')", () -> {
            Set<String> keys = new HashSet<>();
            store.keys(prefix, TIMEOUT).forEach(keys::add);
            return keys;
        });
    }

    /** Scans as a slow caller does, who pauses after the first key. */
    public Set<String> scanKeys(String prefix, Duration pageTimeout, Runnable pause) {
        return answer("scanKeys for a caller who pauses for longer than the timeout of a page", () -> {
            Set<String> keys = new HashSet<>();
            try (Stream<String> scan = store.scanKeys(prefix, () -> pageTimeout, nameless -> {})) {
                scan.forEachOrdered(key -> {
                    if (keys.isEmpty()) {
                        pause.run();
                    }
                    keys.add(key);
                });
            }
            return keys;
        });
    }

    public boolean delete(String key, Version expected) {
        return answer("delete of '" + key + "'", () -> store.delete(key, expected, TIMEOUT));
    }

    public void deleteAll(Map<String, Version> expected) {
        answer("deleteAll of " + expected.size() + " keys", () -> {
            store.deleteAll(expected, TIMEOUT);
            return true;
        });
    }

    public boolean canCreate(String key) {
        return answer("canCreate of '" + key + "'", () -> store.canCreate(key));
    }

    public Written create(LeaseRecord record, Version cleanup) {
        return answer("create of '" + record.key() + "'", () -> store.create(record.key(), record, cleanup, TIMEOUT));
    }

    public Watch watch(String key, Changes changes) {
        return answer("watch of '" + key + "'", () -> store.watch(key, changes));
    }

    /** Collects the notifications of a watch. */
    public static final class Notifications implements Changes {
        public final AtomicInteger count = new AtomicInteger();
        public final Map<Version, Stored> records = new ConcurrentHashMap<>();

        @Override
        public void mayHaveChanged() {
            count.incrementAndGet();
        }

        @Override
        public void wrote(Callable<Stored> now) {
            try {
                Stored stored = now.call();
                records.put(stored.version(), stored);
            } catch (Exception e) {
                LOG.debug("a waiter would read the record now", e);
            }
            mayHaveChanged();
        }
    }

    /** Reads many records in one call, and waits until each read has an answer. The answers are in the order of the keys. */
    public List<Optional<Stored>> readAll(List<String> keys, Duration timeout) {
        Map<String, Optional<Stored>> found = new ConcurrentHashMap<>();
        Map<String, Exception> failures = new ConcurrentHashMap<>();
        Answers<Optional<Stored>> answers = new Answers<>() {
            @Override
            public void answered(String key, Optional<Stored> answer) {
                found.putIfAbsent(key, answer);
            }

            @Override
            public void failed(String key, Exception cause) {
                failures.putIfAbsent(key, cause);
            }
        };
        answer("readAll", () -> {
            store.readAll(keys, TIMEOUT, answers);
            return true;
        });
        KitTime.real().passUntil(timeout, () -> found.size() + failures.size() >= keys.size());
        List<Optional<Stored>> read = new ArrayList<>();
        for (String key : keys) {
            Optional<Stored> answer = found.get(key);
            if (answer == null) {
                throw new AssertionError(
                        "of many requests, the one for '" + key + "' got no answer", failures.get(key));
            }
            read.add(answer);
        }
        return read;
    }

    public Future<Object> startRead(String key, Duration timeout) {
        return ConcurrentStart.start(() -> store.read(key, timeout));
    }

    public Future<Object> startWrite(Version expected, LeaseRecord record, Duration timeout) {
        return ConcurrentStart.start(() -> store.compareAndSet(record.key(), expected, record, timeout));
    }

    /** How the store says of a write that surely nothing changed. Empty if the store does not say so. */
    public static Optional<String> refusal(Future<Object> write) throws InterruptedException {
        try {
            return write.get() instanceof Written written && written.version().isEmpty()
                    ? Optional.of("the write was refused")
                    : Optional.empty();
        } catch (ExecutionException e) {
            return e.getCause() instanceof LeaseUnavailableException nothing
                    ? Optional.of(nothing.toString())
                    : Optional.empty();
        }
    }

    /** Whether the store shows this record soon, also if it has to connect again first. */
    public boolean showsSoon(LeaseRecord record, Duration soon) {
        return KitTime.real().passUntil(soon, () -> {
            try {
                return store.read(record.key(), TIMEOUT)
                        .filter(now -> now.record().equals(record))
                        .isPresent();
            } catch (Exception e) { // not connected yet
                return false;
            }
        });
    }

    @Override
    public void close() {
        try {
            answer("close", () -> {
                store.close();
                return true;
            });
        } finally {
            timers.close();
        }
    }
}
