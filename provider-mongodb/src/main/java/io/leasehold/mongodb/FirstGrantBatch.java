package io.leasehold.mongodb;

import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseRecord;
import io.leasehold.recordstore.RecordStore.Version;
import java.util.List;
import java.util.UUID;
import org.bson.Document;

/**
 * Makes the statements of one ordered {@code update} that grants a new key. The server stops at the first error, and waits for a majority once. A
 * transaction would have to write the cleanup's document to compare it, so all first grants would conflict.
 *
 * <p>The cleanup's document is written before a key is deleted. So the comparison after the empty record notices every earlier deletion, and the version
 * of the empty record notices every later one.
 */
final class FirstGrantBatch {

    private FirstGrantBatch() {}

    /** The grant was written if each statement has matched or inserted one document. */
    static List<Document> of(String key, LeaseRecord grant, Version next, Version cleanup) {
        Version ofEmpty = new Version(UUID.randomUUID().toString());
        LeaseRecord empty = LeaseRecord.neverUsed(key).toBuilder()
                .expiresAt(grant.acquiredAt()) // tells the cleanup how old it is
                .build();
        return List.of(
                failUnlessCleanupHas(cleanup), // so that the usual refusal writes nothing
                LeaseDocument.update(key, ofEmpty, LeaseDocument.of(key, ofEmpty, empty))
                        .append("upsert", true),
                failUnlessCleanupHas(cleanup),
                LeaseDocument.update(key, ofEmpty, LeaseDocument.of(key, next, grant)));
    }

    /** A match changes nothing. Otherwise the insert would have to change the id of its filter, which the server refuses. */
    private static Document failUnlessCleanupHas(Version expected) {
        Document anotherId = new Document("$setOnInsert", new Document(LeaseDocument.KEY, 0));
        return LeaseDocument.update(LeaseAdmin.CLEANUP, expected, anotherId).append("upsert", true);
    }
}
