package io.leasehold.mongodb;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.recordstore.RecordStore.Stored;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.recordstore.json.RecordCodec;
import java.util.Optional;
import org.bson.Document;

/** The document of one key: {@code {_id: KEY, version: RANDOM, record: JSON}}. It has no date, so no TTL index can expire it. */
final class LeaseDocument {

    static final String KEY = "_id";

    private static final String VERSION = "version";
    private static final String RECORD = "record";

    private LeaseDocument() {}

    static Document of(String key, Version version, LeaseRecord record) {
        return having(key, version).append(RECORD, new String(RecordCodec.encode(record), UTF_8));
    }

    /** The filter of a conditional write. */
    static Document having(String key, Version version) {
        return new Document(KEY, key).append(VERSION, version.text());
    }

    /** A conditional statement for the command {@code update}. */
    static Document update(String key, Version expected, Document change) {
        return new Document("q", having(key, expected)).append("u", change);
    }

    static Stored read(String key, Document document) {
        LeaseRecord record = RecordCodec.decode(key, text(key, document, RECORD).getBytes(UTF_8));
        return new Stored(record, new Version(text(key, document, VERSION)));
    }

    private static String text(String key, Document document, String field) {
        if (document.get(field) instanceof String text && !text.isEmpty()) {
            return text;
        }
        throw new InvalidLeaseRecordException(
                key, field, "a document without that string", "a document that Leasehold has written");
    }

    /** Empty for the document of another application whose id cannot be a key. */
    static Optional<String> keyOf(Document document) {
        try {
            return document.get(KEY) instanceof String key ? Optional.of(LeaseSpec.requireKey(key)) : Optional.empty();
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }
}
