package io.leasehold.recordstore;

import io.leasehold.Durations;
import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.recordstore.RecordStore.Stored;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.spi.Deadline;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Reads all records of a store in pages of 1,000, because there may be more keys than memory. Thread-safe. */
final class RecordScan {

    private static final int KEYS_PER_PAGE = 1_000;

    /** So many are read within one timeout, also from a store that needs a request for each. */
    private static final int KEYS_PER_INSPECTION = 256;

    private final RecordStore store;
    private final Protocol protocol;

    /** A record, and the session that keeps its lease. */
    record Row(Stored stored, Optional<Session> session) {
        LeaseRecord record() {
            return stored.record();
        }

        /** The record with the heartbeats of its session. */
        LeaseRecord shown() {
            return session.map(snapshot -> snapshot.shown(record())).orElse(record());
        }
    }

    /** What is done with a part of the keys. */
    @FunctionalInterface
    interface Page {
        void of(List<String> keys) throws InterruptedException;
    }

    RecordScan(Protocol protocol) {
        this.store = protocol.store;
        this.protocol = protocol;
    }

    /** The parameters are those of {@link RecordStore#scanKeys}. */
    void forEachPage(
            String prefix, Supplier<Duration> timeouts, Consumer<InvalidLeaseRecordException> nameless, Page action)
            throws InterruptedException {
        String failure = "the keys of '" + prefix + "' could not be listed";
        try (Listing listing = answerOf(
                failure,
                () -> protocol.retries.send(
                        timeouts.get(), left -> Listing.of(store.scanKeys(prefix, timeouts, nameless))))) {
            Iterator<String> keys = listing.keys();
            if (!listing.firstPage().isEmpty()) {
                action.of(listing.firstPage());
            }
            while (answerOf(failure, keys::hasNext)) {
                action.of(answerOf(failure, () -> nextPage(keys)));
            }
        }
    }

    /** A listing can begin again until its first page is used. Later, only the store knows where to go on. */
    private record Listing(Stream<String> all, Iterator<String> keys, List<String> firstPage) implements AutoCloseable {

        static Listing of(Stream<String> all) {
            try {
                Iterator<String> keys = all.iterator();
                return new Listing(all, keys, nextPage(keys));
            } catch (RuntimeException e) {
                all.close();
                throw e;
            }
        }

        @Override
        public void close() {
            all.close();
        }
    }

    static List<String> nextPage(Iterator<String> keys) {
        Set<String> page = new LinkedHashSet<>(); // a store may give a key twice
        while (page.size() < KEYS_PER_PAGE && keys.hasNext()) {
            page.add(keys.next());
        }
        return List.copyOf(page);
    }

    /** Sends a request that changes no lease. */
    static <T> T answerOf(String failure, Callable<T> request) throws InterruptedException {
        try {
            return request.call();
        } catch (InterruptedException | LeaseException e) {
            if (Thread.interrupted()) { // an iterator cannot throw InterruptedException
                throw new InterruptedException();
            }
            throw e;
        } catch (Exception e) {
            throw new LeaseUnavailableException(failure + ": " + e, e);
        }
    }

    /** Does for many keys what {@link Protocol#inspect} does for one. So a later acquire needs no read, and waits less for a dead holder. */
    List<LeaseRecord> inspect(List<String> keys, Duration timeout) throws InterruptedException {
        keys.forEach(LeaseSpec::requireKey);
        List<LeaseRecord> records = new ArrayList<>();
        for (int from = 0; from < keys.size(); from += KEYS_PER_INSPECTION) {
            List<String> page = keys.subList(from, Math.min(keys.size(), from + KEYS_PER_INSPECTION));
            Set<String> absent = new HashSet<>(page);
            List<Row> rows = answerOf(
                    "the records could not be read",
                    () -> read(page, new Deadline(timeout, protocol.clock), unreadable -> {
                        throw unreadable;
                    }));
            for (Row row : rows) {
                absent.remove(row.record().key());
                protocol.records.learn(row.record(), row.stored().version());
                protocol.expiry.saw(row.stored());
                if (!Protocol.isUnused(row.record())) {
                    records.add(row.shown());
                }
            }
            absent.forEach(key -> protocol.records.learn(LeaseRecord.neverUsed(key), Version.ABSENT));
        }
        return records;
    }

    /** Leaves out the records that have vanished since their keys were listed. */
    List<Row> read(List<String> keys, Deadline deadline, Consumer<InvalidLeaseRecordException> unreadable)
            throws InterruptedException {
        List<Stored> found = new ArrayList<>();
        for (Map.Entry<String, CompletableFuture<Optional<Stored>>> answer :
                ask(keys, deadline).entrySet()) {
            try {
                await(answer.getKey(), answer.getValue(), deadline).ifPresent(found::add);
            } catch (InvalidLeaseRecordException e) {
                unreadable.accept(e);
            }
        }
        Map<String, CompletableFuture<Optional<Stored>>> sessions = ask(
                found.stream()
                        .map(Stored::record)
                        .filter(record -> !record.session().isEmpty())
                        .map(Session::keyOf)
                        .distinct()
                        .toList(),
                deadline);
        Map<String, Optional<Session>> seen = new HashMap<>();
        List<Row> rows = new ArrayList<>();
        for (Stored stored : found) {
            LeaseRecord record = stored.record();
            String name = record.session().isEmpty() ? "" : Session.keyOf(record);
            if (!name.isEmpty() && !seen.containsKey(name)) {
                seen.put(name, sessionOf(record, Objects.requireNonNull(sessions.get(name)), deadline));
            }
            rows.add(new Row(stored, seen.getOrDefault(name, Optional.empty())));
        }
        return rows;
    }

    /** A damaged session hides no lease. It counts as alive, and is reported under its own key. */
    private Optional<Session> sessionOf(
            LeaseRecord lease, CompletableFuture<Optional<Stored>> answer, Deadline deadline)
            throws InterruptedException {
        try {
            return Optional.of(protocol.expiry.sawSession(lease, await(Session.keyOf(lease), answer, deadline)));
        } catch (InvalidLeaseRecordException e) {
            return Optional.empty();
        }
    }

    private Map<String, CompletableFuture<Optional<Stored>>> ask(List<String> keys, Deadline deadline)
            throws InterruptedException {
        Map<String, CompletableFuture<Optional<Stored>>> answers = new LinkedHashMap<>();
        keys.forEach(key -> answers.put(key, new CompletableFuture<>()));
        if (keys.isEmpty()) {
            return answers;
        }
        store.readAll(keys, deadline.left(), new RecordStore.Answers<>() {
            @Override
            public void answered(String key, Optional<Stored> answer) {
                Objects.requireNonNull(answers.get(key)).complete(answer);
            }

            @Override
            public void failed(String key, Exception cause) {
                Objects.requireNonNull(answers.get(key)).completeExceptionally(cause);
            }
        });
        return answers;
    }

    private Optional<Stored> await(String key, CompletableFuture<Optional<Stored>> answer, Deadline deadline)
            throws InterruptedException {
        try {
            return answer.get(deadline.left().toNanos(), TimeUnit.NANOSECONDS);
        } catch (ExecutionException e) {
            Exception failure = e.getCause() instanceof Exception cause ? cause : e;
            return answerOf(
                    "a record could not be read",
                    () -> protocol.retries.repeat(failure, deadline.left(), left -> store.read(key, left)));
        } catch (TimeoutException e) {
            throw new LeaseUnavailableException(
                    "the records were not read within " + Durations.rounded(deadline.timeout()), e);
        }
    }
}
