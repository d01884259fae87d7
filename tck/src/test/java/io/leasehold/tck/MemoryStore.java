package io.leasehold.tck;

import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseRecord;
import io.leasehold.Watch;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.RecordStore.Changes;
import io.leasehold.recordstore.RecordStore.Stored;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.recordstore.RecordStore.Written;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;

/** A correct store over a server in memory that can stand still. Each {@link BrokenStore} overrides a part of it. */
class MemoryStore implements RecordStore {

    final Server server;
    private final LeaseClock clock;

    /** What the server keeps under a name. */
    record Row(LeaseRecord record, long version, long writtenAt) {}

    record Watcher(String key, MemoryStore client, Changes changes) {}

    /** Answers one request after the other. While it stands still, requests wait, and it does them all when it goes on. */
    static final class Server {
        final Map<String, Row> rows = new ConcurrentHashMap<>();
        final List<Watcher> watchers = new CopyOnWriteArrayList<>();
        private final List<FutureTask<?>> waiting = new ArrayList<>();
        private boolean paused;
        private long writes;

        synchronized void pause() {
            paused = true;
        }

        synchronized void resume() {
            paused = false;
            waiting.forEach(FutureTask::run);
            waiting.clear();
        }

        private synchronized void take(FutureTask<?> request) {
            if (paused) {
                waiting.add(request);
            } else {
                request.run();
            }
        }

        <T> T ask(Duration timeout, Callable<T> request) throws Exception {
            FutureTask<T> task = new FutureTask<>(request);
            take(task);
            try {
                return task.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
            } catch (ExecutionException e) {
                throw e.getCause() instanceof Exception known ? known : e;
            }
        }
    }

    MemoryStore(Server server, LeaseClock clock) {
        this.server = server;
        this.clock = clock;
    }

    @Override
    public Optional<Stored> read(String key, Duration timeout) throws Exception {
        return server.ask(timeout, () -> find(key));
    }

    @Override
    public Written compareAndSet(String key, Version expected, LeaseRecord record, Duration timeout) throws Exception {
        return server.ask(timeout, () -> {
            Version now = find(key).map(Stored::version).orElse(Version.ABSENT);
            return now.equals(expected) ? Written.as(put(key, record)) : Written.REFUSED;
        });
    }

    @Override
    public boolean canCreate(String key) {
        return true;
    }

    @Override
    public Written create(String key, LeaseRecord record, Version cleanup, Duration timeout) throws Exception {
        return server.ask(timeout, () -> {
            boolean isCurrent = find(LeaseAdmin.CLEANUP).map(Stored::version).equals(Optional.of(cleanup));
            return isCurrent && find(key).isEmpty() ? Written.as(put(key, record)) : Written.REFUSED;
        });
    }

    @Override
    public boolean delete(String key, Version expected, Duration timeout) throws Exception {
        return server.ask(timeout, () -> {
            boolean isExpected = find(key).map(Stored::version).equals(Optional.of(expected));
            return isExpected && server.rows.remove(name(key)) != null;
        });
    }

    Optional<Stored> find(String key) {
        return Optional.ofNullable(server.rows.get(name(key))).map(this::stored);
    }

    Stored stored(Row row) {
        return new Stored(row.record(), Version.of(row.version()), age(row));
    }

    Duration age(Row row) {
        return Duration.ofNanos(clock.nanoTime() - row.writtenAt());
    }

    Version put(String key, LeaseRecord record) {
        Row row = new Row(kept(record), newVersion(record), clock.nanoTime());
        server.rows.put(name(key), row);
        server.watchers.stream().filter(watcher -> watcher.key().equals(key)).forEach(watcher -> tell(watcher, row));
        return Version.of(row.version());
    }

    void tell(Watcher watcher, Row row) {
        watcher.changes().wrote(() -> stored(row));
    }

    long newVersion(LeaseRecord record) {
        return ++server.writes;
    }

    String name(String key) {
        return key;
    }

    LeaseRecord kept(LeaseRecord record) {
        return record;
    }

    @Override
    public List<String> keys(String prefix, Duration timeout) {
        return server.rows.values().stream()
                .map(row -> row.record().key())
                .filter(key -> key.startsWith(prefix))
                .toList();
    }

    @Override
    public Watch watch(String key, Changes changes) {
        Watcher watcher = new Watcher(key, this, changes);
        server.watchers.add(watcher);
        changes.mayHaveChanged();
        return () -> server.watchers.remove(watcher);
    }

    @Override
    public void close() {}
}
