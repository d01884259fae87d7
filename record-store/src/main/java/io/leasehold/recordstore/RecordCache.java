package io.leasehold.recordstore;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.leasehold.LeaseRecord;
import io.leasehold.recordstore.RecordStore.Version;
import java.util.Optional;

/** The last record that this provider has seen of each key. An entry that is evicted costs one read. Thread-safe. */
final class RecordCache {

    private final OwnAttempts attempts;
    private final Cache<String, Known> records;

    /** The records that name a lease of this process. Other keys never push them out. */
    private final Cache<String, Known> ownRecords;

    /** A record and its version. */
    record Known(LeaseRecord record, Version version) {}

    RecordCache(RecordStoreProvider.Builder settings, OwnAttempts attempts) {
        this.attempts = attempts;
        this.records = bounded(settings.rememberedKeys);
        this.ownRecords = bounded(settings.rememberedLeases);
    }

    /** A cache that needs no thread. */
    static <K, V> Cache<K, V> bounded(int entries) {
        if (entries < 1) {
            throw new IllegalArgumentException("cannot remember " + entries + " keys; the minimum is 1");
        }
        return Caffeine.newBuilder()
                .maximumSize(entries)
                .executor(Runnable::run)
                .build();
    }

    Optional<Known> recall(String key) {
        Known own = ownRecords.getIfPresent(key);
        return Optional.ofNullable(own == null ? records.getIfPresent(key) : own);
    }

    void learn(LeaseRecord record, Version version) {
        boolean isOwn = record.leaseId()
                .filter(id -> attempts.issued(id) || attempts.waited(id))
                .isPresent();
        if (isOwn) {
            attempts.named(record);
        }
        (isOwn ? ownRecords : records).put(record.key(), new Known(record, version));
        (isOwn ? records : ownRecords).invalidate(record.key());
    }

    void forget(String key) {
        ownRecords.invalidate(key);
        records.invalidate(key);
    }
}
