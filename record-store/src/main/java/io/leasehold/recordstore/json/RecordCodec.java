package io.leasehold.recordstore.json;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamReadFeature;
import io.leasehold.HolderId;
import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseId;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseRecord.Revocation;
import io.leasehold.LeaseRecord.Waiter;
import io.leasehold.spi.CleanupProgress;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * Writes and reads records as JSON, for stores that keep bytes. The manual's page on the record format defines the
 * form. What cannot be understood is refused, and the error names the field.
 */
public final class RecordCodec {

    /** The most bytes that a record may have. */
    public static final int MAX_BYTES = 8192;

    private static final int SCHEMA = 1;

    /** Of a lease that a session keeps. A program that ignores the session would take the lease too early. */
    private static final int SCHEMA_WITH_SESSION = 2;

    /** Of the cleanup, once it deletes raised terms. A program that ignores the store's lowest term would give such a key a lower token. */
    private static final int SCHEMA_WITH_FORGOTTEN_TERMS = 3;

    private static final Pattern SESSION = Pattern.compile("[0-9a-f]{32}#[0-9]{1,9}");

    /** The field of the older form that has the key. */
    private static final String LEGACY_KEY = "database_key";

    private static final int USUAL_CHARS = 512;
    private static final int MAX_DEPTH = 8;
    private static final int MAX_DIGITS = 32;
    private static final JsonFactory JSON = JsonFactory.builder()
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxNestingDepth(MAX_DEPTH)
                    .maxNumberLength(MAX_DIGITS)
                    .build())
            .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
            .build();

    private RecordCodec() {}

    /**
     * Writes a record.
     *
     * @param record to be stored
     * @return at most {@value #MAX_BYTES} bytes of JSON
     * @throws IllegalArgumentException if it would be longer, or has a text that UTF-8 cannot carry
     */
    public static byte[] encode(LeaseRecord record) {
        StringWriter writer = new StringWriter(USUAL_CHARS);
        try (JsonGenerator json = JSON.createGenerator(writer)) {
            write(record, json);
        } catch (IOException e) {
            throw new UncheckedIOException("a writer in memory failed", e);
        }
        String text = writer.toString();
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        boolean isAscii = bytes.length == text.length();
        if (!isAscii && !StandardCharsets.UTF_8.newEncoder().canEncode(text)) {
            throw new IllegalArgumentException("the record of '" + record.key() + "' has no UTF-8 form");
        }
        if (bytes.length > MAX_BYTES) {
            throw new IllegalArgumentException("the record of '" + record.key() + "' would have " + bytes.length
                    + " bytes; the limit is " + MAX_BYTES);
        }
        return bytes;
    }

    /**
     * Without a tree, because every write of a record comes this way. What nobody decides by is left out if it has its usual value. What
     * others decide by is always there: if its name was damaged, a held key must not look free.
     */
    private static void write(LeaseRecord record, JsonGenerator json) throws IOException {
        json.writeStartObject();
        json.writeNumberField("schema", schema(record));
        json.writeStringField("key", record.key());
        json.writeStringField("term", Long.toString(record.term()));
        if (record.grantedTerm() != record.term()) {
            json.writeStringField("grantedTerm", Long.toString(record.grantedTerm()));
        }
        json.writeStringField("generation", Long.toString(record.generation()));
        json.writeStringField("leaseId", record.leaseId().map(LeaseId::toString).orElse(""));
        writeText("holder", record.holder().map(HolderId::text).orElse(""), json);
        json.writeNumberField("ttlMs", record.ttl().toMillis());
        writeNumber("claimMs", record.claim().toMillis(), json);
        json.writeStringField("beat", Long.toString(record.beat()));
        writeNumber("acquiredAtMs", record.acquiredAt().toEpochMilli(), json);
        writeNumber("expiresAtMs", record.expiresAt().toEpochMilli(), json);
        writeText("lastReleased", record.lastReleased().map(LeaseId::toString).orElse(""), json);
        writeText("incarnation", record.incarnation(), json);
        writeText("reservedFor", record.reservedFor().map(HolderId::text).orElse(""), json);
        if (record.revoked().isPresent()) {
            write(record.revoked().get(), json);
        }
        writeText("process", record.process().orElse(""), json);
        writeText("mailbox", record.mailbox(), json);
        writeText("session", record.session(), json);
        writeAttributes(record.attributes(), json);
        if (!record.queue().isEmpty()) {
            json.writeArrayFieldStart("queue");
            for (Waiter waiter : record.queue()) {
                write(waiter, json);
            }
            json.writeEndArray();
        }
        json.writeEndObject();
    }

    private static int schema(LeaseRecord record) {
        return CleanupProgress.hasForgottenTerms(record) ? SCHEMA_WITH_FORGOTTEN_TERMS : schema(record.session());
    }

    private static int schema(String session) {
        return session.isEmpty() ? SCHEMA : SCHEMA_WITH_SESSION;
    }

    private static void writeNumber(String name, long number, JsonGenerator json) throws IOException {
        if (number != 0) {
            json.writeNumberField(name, number);
        }
    }

    private static void writeText(String name, String text, JsonGenerator json) throws IOException {
        if (!text.isEmpty()) {
            json.writeStringField(name, text);
        }
    }

    private static void writeAttributes(Map<String, String> attributes, JsonGenerator json) throws IOException {
        if (!attributes.isEmpty()) {
            json.writeObjectFieldStart("attributes");
            for (Map.Entry<String, String> attribute : new TreeMap<>(attributes).entrySet()) {
                json.writeStringField(attribute.getKey(), attribute.getValue());
            }
            json.writeEndObject();
        }
    }

    private static void write(Waiter waiter, JsonGenerator json) throws IOException {
        json.writeStartObject();
        json.writeStringField("leaseId", waiter.leaseId().toString());
        json.writeStringField("holder", waiter.holder().text());
        json.writeNumberField("ttlMs", waiter.ttl().toMillis());
        writeText("process", waiter.process().orElse(""), json);
        writeText("mailbox", waiter.mailbox(), json);
        writeAttributes(waiter.attributes(), json);
        json.writeEndObject();
    }

    private static void write(Revocation act, JsonGenerator json) throws IOException {
        json.writeObjectFieldStart("revoked");
        json.writeStringField("leaseId", act.leaseId().toString());
        json.writeStringField("who", act.who());
        json.writeStringField("why", act.why());
        json.writeNumberField("atMs", act.at().toEpochMilli());
        json.writeEndObject();
    }

    /**
     * Reads a record.
     *
     * @param key whose record it must be
     * @throws InvalidLeaseRecordException if a field cannot be understood
     */
    public static LeaseRecord decode(String key, byte[] bytes) {
        return decode(key, bytes, Optional.empty());
    }

    /**
     * Reads a record that may also have the older form, which states no ttl.
     *
     * @param key whose record it must be
     * @param legacyTtl the ttl of records of the older form: at least the longest that any of their writers used. Without it they are
     *     refused
     * @throws InvalidLeaseRecordException if a field cannot be understood
     */
    public static LeaseRecord decode(String key, byte[] bytes, Optional<Duration> legacyTtl) {
        Fields fields = new Fields(key, "", parse(key, bytes));
        if (fields.has(LEGACY_KEY) && !fields.has("schema")) {
            return legacyRecord(key, fields, legacyTtl);
        }
        int schema = key.equals(LeaseAdmin.CLEANUP)
                ? schema(new LeaseRecord.Builder(key)
                        .session(fields.textOr("session"))
                        .attributes(fields.texts("attributes"))
                        .build())
                : schema(fields.textOr("session"));
        fields.requireSame(
                "schema", Long.toString(schema), Long.toString(fields.integer("schema", 0, Integer.MAX_VALUE)));
        fields.requireSame("key", key, fields.text("key"));
        return checked(key, fields, record(key, fields));
    }

    private static Map<?, ?> parse(String key, byte[] bytes) {
        if (bytes.length > MAX_BYTES) {
            throw new InvalidLeaseRecordException(
                    key, "record", bytes.length + " bytes", "at most " + MAX_BYTES + " bytes");
        }
        try {
            String text = StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes))
                    .toString();
            if (readTree(text) instanceof Map<?, ?> json) {
                return json;
            }
            throw new InvalidLeaseRecordException(key, "record", Fields.shortened(text), "a JSON object");
        } catch (CharacterCodingException e) {
            throw new InvalidLeaseRecordException(key, "record", "bytes that are not UTF-8", "a JSON object in UTF-8");
        } catch (JsonProcessingException e) {
            String raw = new String(bytes, StandardCharsets.UTF_8);
            String found = Fields.shortened(raw) + " (" + e.getOriginalMessage() + ")";
            throw new InvalidLeaseRecordException(key, "record", found, "a JSON object without duplicate names");
        } catch (IOException e) {
            throw new UncheckedIOException("a reader in memory failed", e);
        }
    }

    private static Object readTree(String text) throws IOException {
        try (JsonParser parser = JSON.createParser(text)) {
            return JsonTrees.read(parser);
        }
    }

    private static LeaseRecord record(String key, Fields fields) {
        long term = fields.count("term", 1);
        LeaseRecord.Builder record = new LeaseRecord.Builder(key)
                .term(term)
                .grantedTerm(fields.has("grantedTerm") ? fields.count("grantedTerm", 1) : term)
                .generation(fields.count("generation", 0))
                .ttl(Duration.ofMillis(fields.integer("ttlMs", 0, Integer.MAX_VALUE)))
                .claim(fields.duration("claimMs"))
                .beat(fields.count("beat", 0))
                .acquiredAt(fields.has("acquiredAtMs") ? fields.instant("acquiredAtMs") : Instant.EPOCH)
                .expiresAt(fields.has("expiresAtMs") ? fields.instant("expiresAtMs") : Instant.EPOCH)
                .incarnation(fields.textOr("incarnation"))
                .mailbox(fields.textOr("mailbox"))
                .session(fields.textOr("session"))
                .attributes(fields.texts("attributes"))
                .queue(fields.objects("queue").stream().map(RecordCodec::waiter).toList());
        fields.requireText("leaseId");
        fields.leaseId("leaseId").ifPresent(record::leaseId);
        fields.holder("holder").ifPresent(record::holder);
        fields.leaseId("lastReleased").ifPresent(record::lastReleased);
        fields.holder("reservedFor").ifPresent(record::reservedFor);
        fields.process().ifPresent(record::process);
        if (fields.has("revoked")) {
            record.revoked(revocation(fields.object("revoked")));
        }
        return record.build();
    }

    private static Waiter waiter(Fields waiter) {
        return new Waiter(
                waiter.leaseId("leaseId").orElseThrow(() -> waiter.invalid("leaseId", "\"\"", "a lease id")),
                waiter.holder("holder").orElseThrow(() -> waiter.invalid("holder", "\"\"", "a holder")),
                Duration.ofMillis(waiter.integer("ttlMs", 1, Integer.MAX_VALUE)),
                waiter.process(),
                waiter.textOr("mailbox"),
                waiter.texts("attributes"));
    }

    private static Revocation revocation(Fields act) {
        act.requireText("leaseId");
        LeaseId leaseId = act.leaseId("leaseId").orElseThrow(() -> act.invalid("leaseId", "\"\"", "a lease id"));
        return new Revocation(leaseId, act.text("who"), act.text("why"), act.instant("atMs"));
    }

    private static LeaseRecord checked(String key, Fields fields, LeaseRecord record) {
        if (record.grantedTerm() > record.term()) {
            throw new InvalidLeaseRecordException(
                    key, "grantedTerm", Long.toString(record.grantedTerm()), "at most the term, " + record.term());
        }
        if (!record.session().isEmpty() && !SESSION.matcher(record.session()).matches()) {
            throw new InvalidLeaseRecordException(key, "session", record.session(), "an id and a number behind #");
        }
        if (record.namesLease()) {
            fields.count("generation", 1);
            fields.integer("ttlMs", 1, Integer.MAX_VALUE);
            if (record.holder().isEmpty()) {
                throw new InvalidLeaseRecordException(key, "holder", "\"\"", "the holder of the lease named");
            }
        }
        return record;
    }

    /**
     * Reads RedDB's writer-lease objects. They name no lease id and no ttl, and their expiry is a wall-clock time that nothing here
     * believes: such a key counts as held until {@code expires_at_ms}, taken as the beat, was unchanged for the {@code legacyTtl}.
     */
    private static LeaseRecord legacyRecord(String key, Fields fields, Optional<Duration> legacyTtl) {
        fields.requireSame(LEGACY_KEY, key, fields.text(LEGACY_KEY));
        HolderId holder =
                fields.holder("holder_id").orElseThrow(() -> fields.invalid("holder_id", "\"\"", "the holder's id"));
        long term = fields.has("term") ? fields.integer("term", 1, Long.MAX_VALUE) : 1;
        LeaseRecord.Builder record = new LeaseRecord.Builder(key)
                .term(term)
                .grantedTerm(term)
                .generation(fields.integer("generation", 1, Long.MAX_VALUE))
                .holder(holder)
                .beat(fields.integer("expires_at_ms", 0, Fields.MAX_EXACT))
                .acquiredAt(fields.instant("acquired_at_ms"))
                .expiresAt(fields.instant("expires_at_ms"))
                .ttl(legacyTtl.orElseThrow(() -> new InvalidLeaseRecordException(
                        key, "ttlMs", "a record of the older form, which states no ttl", "a legacy ttl")));
        return record.leaseId(legacyId(record.build())).build();
    }

    /** The same for every reader, and for as long as the grant lasts: a refresh moves only {@code expires_at_ms}. */
    private static LeaseId legacyId(LeaseRecord record) {
        String grant = String.join(
                "\n",
                record.key(),
                record.holder().orElseThrow().text(),
                Long.toString(record.term()),
                Long.toString(record.generation()),
                Long.toString(record.acquiredAt().toEpochMilli()));
        try {
            MessageDigest sha256 = MessageDigest.getInstance("SHA-256");
            ByteBuffer hash = ByteBuffer.wrap(sha256.digest(grant.getBytes(StandardCharsets.UTF_8)));
            return new LeaseId(hash.getLong(), hash.getLong());
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("every Java platform has SHA-256", e);
        }
    }
}
