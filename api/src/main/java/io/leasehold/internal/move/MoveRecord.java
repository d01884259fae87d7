package io.leasehold.internal.move;

import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseId;
import io.leasehold.LeaseRecord;
import io.leasehold.UnsafeBackendException;
import io.leasehold.internal.AttributeSize;
import java.util.HashMap;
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
 * @param source the {@link StoreAddress} of the old store; empty if it is not known
 * @param before the last finished move of this store. It still counts until this one is switched
 */
public record MoveRecord(
        String id, boolean isTarget, Step step, long term, String source, Optional<MoveRecord> before) {

    /** The new store's term is a multiple of this, and leaves the old store half as many to use up until the switch. */
    public static final long TERM_STEP = 1_000;

    /** The key of the record. */
    public static final String KEY = "leasehold/move";

    /** The attribute of a lease in the old store whose holder has the key in the new one too. It names the move and the lease there. */
    public static final String ALSO_HELD = AttributeSize.MARK_OF_MOVE;

    /** Ends a message about an old store that does not know the move. */
    public static final String IF_SOURCE_IS_LOST =
            "If the old store has lost its data, close it with 'leasehold move --switch --without-old-store TTL'";

    /** How far the move is. */
    public enum Step {
        /** The move is taken back, or its beginning is not complete. Clients that still have both stores go on as in {@link #BOTH}. */
        ABORTED,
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
        return in(record.attributes(), "", in(record.attributes(), "before.", Optional.empty()));
    }

    private static Optional<MoveRecord> in(Map<String, String> attributes, String prefix, Optional<MoveRecord> before) {
        String aborted = attributes.get(prefix + "aborted");
        return Optional.ofNullable(aborted == null ? attributes.get(prefix + "move") : aborted)
                .map(id -> new MoveRecord(
                        id,
                        field(attributes, prefix + "store", "old|new").equals("new"),
                        aborted == null
                                ? Step.valueOf(field(attributes, prefix + "step", "BOTH|SWITCHING|SWITCHED"))
                                : Step.ABORTED,
                        Long.parseLong(field(attributes, prefix + "term", "[1-9][0-9]{1,17}")),
                        StoreAddress.join(
                                attributes.getOrDefault(prefix + "source", ""),
                                attributes.getOrDefault(prefix + "address", "")),
                        before));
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
        Map<String, String> attributes = new HashMap<>();
        attributes.put("store", isTarget ? "new" : "old");
        attributes.put("term", Long.toString(term));
        if (step == Step.ABORTED) {
            attributes.put("aborted", id);
        }
        // an aborted move is stored as no move, or as one that keeps clients out of a closed store
        if (step != Step.ABORTED || staysClosed()) {
            attributes.put("move", id);
            attributes.put("step", (oldLeads() ? Step.BOTH : step).name());
        }
        if (!source.isEmpty()) {
            attributes.put("source", StoreAddress.hashOf(source));
        }
        if (!StoreAddress.nameOf(source).isEmpty()) {
            attributes.put("address", StoreAddress.nameOf(source));
        }
        before.ifPresent(move -> move.attributes().forEach((name, value) -> attributes.put("before." + name, value)));
        return attributes;
    }

    /** {@return the same move at another step} */
    public MoveRecord at(Step next) {
        return new MoveRecord(id, isTarget, next, term, source, next == Step.SWITCHED ? Optional.empty() : before);
    }

    /** {@return the same move with that address of the old store, unless it has one} A stored move may lack it. */
    public MoveRecord from(String address) {
        return source.isEmpty() ? new MoveRecord(id, isTarget, step, term, address, before) : this;
    }

    /** {@return the last move of this store that was switched} */
    public Optional<MoveRecord> lastFinished() {
        return step == Step.SWITCHED ? Optional.of(this) : before;
    }

    /** {@return whether this is the old store's record of the move that the new store's record describes} */
    public boolean leadsTo(MoveRecord target) {
        return !isTarget && target.isTarget && id.equals(target.id);
    }

    /** {@return whether the old store gives the tokens} */
    public boolean oldLeads() {
        return step == Step.BOTH || step == Step.ABORTED;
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
        return !isTarget && !oldLeads();
    }

    /** The way back to a closed store was aborted. */
    private boolean staysClosed() {
        return isTarget
                && step == Step.ABORTED
                && before.filter(MoveRecord::isClosed).isPresent();
    }

    private boolean isReserved() {
        return needsOldStore() && step != Step.ABORTED;
    }

    /** {@return whether a client may use this store alone} A higher lowest term than the move's own opens every store. */
    public boolean isOpen(long lowestTerm) {
        if (isReserved() || staysClosed()) {
            return lowestTerm > term;
        }
        return !isClosed() || lowestTerm > closingTerm();
    }

    /**
     * Refuses a client of this store alone that has skipped a step.
     *
     * @throws UnsafeBackendException naming the remedy
     */
    public void requireOpen(long lowestTerm) {
        if (!isOpen(lowestTerm) && isReserved()) {
            throw new UnsafeBackendException(
                    "this store",
                    "a move to it that is not switched yet, so others may hold keys in the old store alone",
                    "the old store and this one as the one to move to, until 'leasehold move --switch' has succeeded. If the move is a mistake, run 'leasehold move --abort'");
        }
        if (!isOpen(lowestTerm)) {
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
