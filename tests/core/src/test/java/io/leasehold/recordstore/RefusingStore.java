package io.leasehold.recordstore;

import io.leasehold.Capability;
import io.leasehold.LeaseRecord;
import io.leasehold.ProviderContext;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;

/** Declares {@link Capability#FORGETS_KEYS}, and withdraws it at each deletion. */
public final class RefusingStore implements RecordStore {

    private final InMemoryRecordStore records;
    private final RecordStoreProvider provider;
    private final AtomicInteger deletions = new AtomicInteger();

    public RefusingStore(ProviderContext context) {
        records = new InMemoryRecordStore(new InMemoryRecordStore.Table(), context.clock());
        provider = RecordStoreProvider.over(this, context)
                .features(StoreFeatures.builder()
                        .capabilities(Capability.FORGETS_KEYS)
                        .build())
                .build();
    }

    public RecordStoreProvider provider() {
        return provider;
    }

    int deletions() {
        return deletions.get();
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
    public List<String> keys(String prefix, Duration timeout) {
        return records.keys(prefix, timeout);
    }

    @Override
    public boolean delete(String key, Version expected, Duration timeout) {
        deletions.incrementAndGet();
        provider.withdraw(Capability.FORGETS_KEYS, "no permission");
        throw new UnsupportedOperationException("no permission");
    }

    @Override
    public void close() {
        records.close();
    }
}
