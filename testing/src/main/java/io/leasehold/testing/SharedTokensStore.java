package io.leasehold.testing;

import io.leasehold.LeaseClock;
import io.leasehold.LeaseRecord;
import io.leasehold.Watch;
import io.leasehold.recordstore.InMemoryRecordStore;
import io.leasehold.recordstore.RecordStore;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** Gives each grant a token above those of all such stores in this JVM. Tokens follow the real time, so they are also above those of an earlier run. */
record SharedTokensStore(InMemoryRecordStore records) implements RecordStore {

    private static final AtomicLong LAST_GENERATION = new AtomicLong();

    @Override
    public Life life(String key) {
        long nowMicros = TimeUnit.MILLISECONDS.toMicros(LeaseClock.system().wallMillis());
        return new Life("", LAST_GENERATION.updateAndGet(last -> Math.max(last + 1, nowMicros)), 0);
    }

    @Override
    public Optional<Stored> read(String key, Duration timeout) {
        return records.read(key, timeout);
    }

    @Override
    public Written compareAndSet(String key, Version expected, LeaseRecord record, Duration timeout) {
        return records.compareAndSet(key, expected, record, timeout);
    }

    @Override
    public boolean canCreate(String key) {
        return records.canCreate(key);
    }

    @Override
    public Written create(String key, LeaseRecord record, Version cleanup, Duration timeout) {
        return records.create(key, record, cleanup, timeout);
    }

    @Override
    public boolean delete(String key, Version expected, Duration timeout) {
        return records.delete(key, expected, timeout);
    }

    @Override
    public Iterable<String> keys(String prefix, Duration timeout) {
        return records.keys(prefix, timeout);
    }

    @Override
    public Watch watch(String key, Changes changes) {
        return records.watch(key, changes);
    }

    @Override
    public void close() {
        records.close();
    }
}
