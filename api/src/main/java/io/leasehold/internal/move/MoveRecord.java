package io.leasehold.internal.move;

import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseId;
import io.leasehold.LeaseRecord;
import io.leasehold.UnsafeBackendException;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * What a store says about the last move that it took part in. It is kept in the attributes of the key {@value #KEY}, whose term is above the store's
 * lowest term, so that the cleanup keeps it.
 *
 * @param id the same in both stores
 * @param isTarget whether this is the new store
 * @param term the lowest term of the new store. It is above all terms of the old one, which is closed with the term below it
 */
public record MoveRecord(String id, boolean isTarget, Step step, long term) {

    /** The key of the record. */
    public static final String KEY = "leasehold/move";

    /** The attribute of a lease in the old store whose holder has the key in the new one too. It names the move and the lease there. */
    public static final String ALSO_HELD = "leasehold.move";

    /** How far the move is. */
    public enum Step {
        /** The old store decides and gives the tokens. */
        BOTH,
        /** The new store gives the tokens, and the old one is being closed. */
        SWITCHING,
        /** The new store decides alone. */
        SWITCHED
    }

    /**
     * Reads the attributes.
     *
     * @return empty if the key says nothing about a move
     * @throws InvalidLeaseRecordException if it does so in a form that this version does not know
     */
    public static Optional<MoveRecord> in(LeaseRecord record) {
        Map<String, String> attributes = record.attributes();
        String id = attributes.get("move");
        if (id == null) {
            return Optional.empty();
        }
        return Optional.of(new MoveRecord(
                id,
                field(attributes, "store", "old|new").equals("new"),
                Step.valueOf(field(attributes, "step", "BOTH|SWITCHING|SWITCHED")),
                Long.parseLong(field(attributes, "term", "[1-9][0-9]{1,17}"))));
    }

    private static String field(Map<String, String> attributes, String name, String form) {
        String value = attributes.getOrDefault(name, "");
        if (!value.matches(form)) {
            throw new InvalidLeaseRecordException(KEY, "attribute " + name, value, form);
        }
        return value;
    }

    /** {@return what {@link #in} reads} */
    public Map<String, String> attributes() {
        return Map.of("move", id, "store", isTarget ? "new" : "old", "step", step.name(), "term", Long.toString(term));
    }

    /** {@return the lowest term of the old store from the switch on} */
    public long closingTerm() {
        return term - 1;
    }

    /** {@return whether a client that moves to this store needs the old one too} */
    public boolean needsOldStore() {
        return isTarget && step != Step.SWITCHED;
    }

    /** {@return whether this is an old store that the move has closed} */
    public boolean isClosed() {
        return !isTarget && step != Step.BOTH;
    }

    /**
     * Refuses a client of this store alone that has skipped a step. A higher lowest term than the move's own ends that.
     *
     * @throws UnsafeBackendException naming the remedy
     */
    public void requireOpen(long lowestTerm) {
        if (needsOldStore() && lowestTerm <= term) {
            throw new UnsafeBackendException(
                    "this store",
                    "a move to it that is not switched yet, so others may hold keys in the old store alone",
                    "the old store and this one as the one to move to, until 'leasehold move --switch' has succeeded");
        }
        if (isClosed() && lowestTerm <= closingTerm()) {
            throw new UnsafeBackendException(
                    "this store",
                    "that 'leasehold move' has closed it, and its leases are in another one now",
                    "the URI of the new store");
        }
    }

    /** {@return the value of {@link #ALSO_HELD}} */
    public String mark(LeaseId inNewStore) {
        return id + " " + inNewStore;
    }

    /** {@return the lease in the new store that these attributes of the old one name; empty if their holder does not take part in this move} */
    public Optional<LeaseId> markIn(Map<String, String> attributes) {
        return Optional.ofNullable(attributes.get(ALSO_HELD))
                .filter(mark -> mark.matches(Pattern.quote(id) + " [0-9a-f]{32}"))
                .map(mark -> LeaseId.parse(mark.substring(id.length() + 1)));
    }
}
