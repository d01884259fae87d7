package io.leasehold.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseRecord;
import io.leasehold.recordstore.RecordStore.Stored;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.recordstore.json.Json;
import io.leasehold.recordstore.json.RecordCodec;
import io.leasehold.recordstore.spi.KeyNames;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.Arrays;
import java.util.Optional;
import java.util.regex.Pattern;

/** A Lease of Kubernetes, as the envelope of a record. {@code docs/RECORD.md} defines the form. */
record LeaseObject(Json json) {

    /** The annotation with the record, and the label of all Leases that have one. */
    static final String RECORD = "leasehold.io/record";

    static final String KEY = "leasehold.io/key";

    /** Differs in each write. The server gives a write that changes nothing no new version. */
    private static final String REPLACES = "leasehold.io/replaces";

    private static final String TRANSITIONS = "leaseTransitions";
    private static final String HASHED = "lh--";
    private static final int LONGEST_NAME = 253;
    private static final int LONGEST_HASHED_NAME = 80;
    private static final Pattern PART_OF_NAME = Pattern.compile("[a-z0-9]([-a-z0-9]*[a-z0-9])?");

    static String nameOf(String key) {
        return isOwnName(key) ? key : HASHED + KeyNames.hashed(key, LONGEST_HASHED_NAME - HASHED.length());
    }

    /** Whether the key names its Lease as it is. Only then can other electors use the same Lease. */
    static boolean isOwnName(String key) {
        return key.length() <= LONGEST_NAME
                && !key.startsWith(HASHED)
                && Arrays.stream(key.split("\\.", -1)).allMatch(PART_OF_NAME.asMatchPredicate());
    }

    /** Serves as a new object, and as a merge patch that keeps the labels and annotations of others. */
    static LeaseObject of(String key, Version expected, LeaseRecord record) {
        boolean isNew = expected.equals(Version.ABSENT);
        Json lease = Json.object().put("apiVersion", "coordination.k8s.io/v1").put("kind", "Lease");
        Json metadata = lease.putObject("metadata").put("name", nameOf(key));
        if (!isNew) {
            metadata.put("resourceVersion", expected.text());
        }
        metadata.putObject("labels").put(RECORD, "1");
        metadata.putObject("annotations")
                .put(KEY, key)
                .put(RECORD, new String(RecordCodec.encode(record), UTF_8))
                .put(REPLACES, expected.text());
        if (!ElectorSpec.namesOtherElector(record)) {
            Json spec = ElectorSpec.write(record, lease.putObject("spec"));
            if (isNew) {
                spec.put(TRANSITIONS, 0); // other electors count on from here
            }
        }
        return new LeaseObject(lease);
    }

    /** Sets {@code spec.leaseTransitions}, unless the spec is another elector's. */
    void countTransitions(int transitions) {
        if (json.has("spec")) {
            json.path("spec").put(TRANSITIONS, transitions);
        }
    }

    int transitions() {
        return (int) json.path("spec", TRANSITIONS).asLong(0);
    }

    /** Who holds the Lease or held it last, as {@code holderIdentity} would name it. Empty if nobody has, or the Lease cannot be read. */
    Optional<String> lastHolder() {
        try {
            LeaseRecord record = record(key());
            return spec().repeats(record) ? ElectorSpec.identityOf(record) : Optional.of(spec().holder());
        } catch (InvalidLeaseRecordException | DateTimeException e) {
            return Optional.empty(); // whoever needs the record reports it
        }
    }

    String name() {
        return json.path("metadata", "name").asText();
    }

    Version version() {
        return new Version(json.path("metadata", "resourceVersion").asText());
    }

    /** The version as the number of the write among all writes of Leases; 0 if it is no number that a token can hold. */
    long revision() {
        return Revisions.parse(version().text()).orElse(0);
    }

    /**
     * A number above each generation of an earlier Lease of this name; 0 without a {@link #revision}. The revision grows with each write, and the time of
     * the API server grows although a new cluster begins its revisions again.
     */
    long firstGeneration() {
        Json created = json.path("metadata", "creationTimestamp"); // in whole seconds, so it is rounded up
        long seconds = created.isTextual() ? Instant.parse(created.asText()).getEpochSecond() + 1 : 0;
        return revision() == 0 ? 0 : revision() + Math.max(0, seconds) * 1_000_000;
    }

    String key() {
        String key = annotation(KEY).orElse(name());
        if (!nameOf(key).equals(name())) {
            throw new InvalidLeaseRecordException(
                    "Lease " + name(), KEY, annotation(KEY).orElse("nothing"), "the key that has this name");
        }
        return key;
    }

    private Optional<String> annotation(String name) {
        return Optional.of(json.path("metadata", "annotations", name))
                .filter(Json::isTextual)
                .map(Json::asText);
    }

    /** Whether another elector holds the Lease, and no record tells of a grant. */
    boolean lacksGrant(String key) {
        return spec().isHeld() && record(key).generation() == 0;
    }

    /**
     * The record, with what other electors have done since it was written.
     *
     * @param lowestTerm of the store; only counts if the Lease {@link #lacksGrant}
     */
    Stored stored(String key, long lowestTerm) {
        LeaseRecord record = record(key);
        ElectorSpec spec = spec();
        if (annotation(RECORD).isPresent() && spec.repeats(record)) {
            return withVersion(record);
        }
        if (!spec.isHeld()) {
            return withVersion(ElectorSpec.released(record));
        }
        // the other elector has made the first grant, so it has to be above those of a deleted Lease
        LeaseRecord before = record.generation() > 0
                ? record
                : record.toBuilder()
                        .term(Math.max(record.term(), lowestTerm))
                        .generation(Math.max(0, firstGeneration() - 1))
                        .build();
        return withVersion(spec.held(before));
    }

    /** The note lets the next write tell whether it is a heartbeat. */
    private Stored withVersion(LeaseRecord record) {
        return new Stored(record, version().noting(record));
    }

    /** The same for a caller that cannot read the lowest term. It throws if that counts. */
    Stored storedAlone(String key) {
        if (lacksGrant(key)) {
            throw new IllegalStateException("another elector has made the first grant of '" + key + "'");
        }
        return stored(key, 1);
    }

    private LeaseRecord record(String key) {
        return annotation(RECORD)
                .map(text -> RecordCodec.decode(key, text.getBytes(UTF_8)))
                .orElseGet(() -> LeaseRecord.neverUsed(key));
    }

    private ElectorSpec spec() {
        return ElectorSpec.read(json.path("spec"));
    }
}
