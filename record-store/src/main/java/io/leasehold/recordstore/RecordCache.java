package io.leasehold.recordstore;

import io.leasehold.LeaseRecord;
import io.leasehold.internal.Caches;
import io.leasehold.recordstore.RecordStore.Version;
import java.util.Map;
import java.util.Optional;

/** The last record that this provider has seen of each key. An entry that is evicted costs one read. Thread-safe. */
final class RecordCache {

    private final OwnAttempts attempts;
    private final Map<String, Known> records;

    /** The records that name a lease of this process. Other keys never push them out. */
    private final Map<String, Known> ownRecords;

    /** A record and its version. */
    record Known(LeaseRecord record, Version version) {}

    RecordCache(RecordStoreProvider.Builder settings, OwnAttempts attempts) {
        this.attempts = attempts;
        this.records = Caches.bounded(settings.rememberedKeys);
        this.ownRecords = Caches.bounded(settings.rememberedLeases);
    }

    Optional<Known> recall(String key) {
        Known own = ownRecords.get(key);
        return Optional.ofNullable(own == null ? records.get(key) : own);
    }

    void learn(LeaseRecord record, Version version) {
        boolean isOwn = record.leaseId()
                .filter(id -> attempts.issued(id) || attempts.waited(id))
                .isPresent();
        if (isOwn) {
            attempts.named(record);
        }
        (isOwn ? ownRecords : records).put(record.key(), new Known(record, version));
        (isOwn ? records : ownRecords).remove(record.key());
    }

    void forget(String key) {
        ownRecords.remove(key);
        records.remove(key);
    }
}
