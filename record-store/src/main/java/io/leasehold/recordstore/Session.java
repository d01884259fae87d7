package io.leasehold.recordstore;

import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.recordstore.RecordStore.Life;
import io.leasehold.spi.LeaseRules;
import java.time.Duration;
import java.time.Instant;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;

/**
 * Keeps many leases alive with one write. The record of each of them names the session and a slot in it. Such a lease lasts for its ttl after
 * each write of its own record, and as long as the session is alive and keeps the slot.
 *
 * <p>If the session keeps a slot, it was written after the record that names the slot. So if it is silent for the ttl, all its leases are over.
 *
 * <p>A session is stored as a record that names no lease. Only its owner counts the beat up and says which slots it keeps. Whoever changes
 * somebody else's lease first adds its slot to {@code look}, or ends the session if it is silent. Then the owner's next heartbeat is refused, and
 * it looks. {@code docs/RECORD.md} has the rules for programs in other languages.
 *
 * @param key of the session's record
 * @param ttl of all its leases
 * @param beat the count of heartbeats; 0 if the owner has not written it yet
 * @param keeps the slots whose leases last as long as heartbeats come
 * @param look the slots whose leases somebody has changed, or is about to change
 * @param isOver whether it was ended; then for ever
 * @param expiresAt when its leases end without a further heartbeat, by the owner's wall clock, for people
 */
record Session(String key, Duration ttl, long beat, BitSet keeps, BitSet look, boolean isOver, Instant expiresAt) {

    private static final String KEEPS = "keeps";
    private static final String LOOK = "look";
    private static final String OVER = "over";

    /** The longest text of {@code keeps}. With that of {@code look}, it fits into a record. */
    private static final int LONGEST_KEEPS = 4_000;

    private static final int LONGEST_LOOK = 2_000;

    /** A record with a holder is that of an application, from before such keys were refused. */
    static boolean isSession(LeaseRecord record) {
        return record.key().startsWith(LeaseAdmin.SESSIONS) && record.holder().isEmpty();
    }

    static String requireNoSession(String key) {
        if (LeaseSpec.requireKey(key).startsWith(LeaseAdmin.SESSIONS)) {
            throw new IllegalArgumentException("'" + key + "' is the key of a session, not of a lease");
        }
        return key;
    }

    /** Whether any set of so many slots, up to that one, can be kept. That is 1,000 at first. */
    static boolean fits(int count, int highestSlot) {
        return count * (Integer.toString(highestSlot).length() + 1) <= LONGEST_KEEPS;
    }

    static boolean fits(BitSet keeps) {
        return text(keeps).length() <= LONGEST_KEEPS;
    }

    /** One that its owner has not written yet. */
    static Session unwritten(String key, Duration ttl) {
        return new Session(key, ttl, 0, new BitSet(), new BitSet(), false, Instant.EPOCH);
    }

    /** Of the session that the record of a lease names. */
    static String keyOf(LeaseRecord lease) {
        return LeaseAdmin.SESSIONS
                + lease.session().substring(0, lease.session().indexOf('#'));
    }

    /** Of the lease in its session. */
    static int slotOf(LeaseRecord lease) {
        return Integer.parseInt(lease.session().substring(lease.session().indexOf('#') + 1));
    }

    /** What a lease's record says to name a slot of this session. */
    static String name(String session, int slot) {
        return session.substring(LeaseAdmin.SESSIONS.length()) + "#" + slot;
    }

    static Session of(LeaseRecord record) {
        Map<String, String> texts = record.attributes();
        return new Session(
                record.key(),
                record.ttl(),
                record.generation(),
                slots(texts.getOrDefault(KEEPS, "")),
                slots(texts.getOrDefault(LOOK, "")),
                texts.containsKey(OVER),
                record.expiresAt());
    }

    /**
     * As it is stored. The beat is the record's generation: so a store whose servers replace each other refuses a heartbeat that was meant for a former
     * server, as it refuses a grant. The next server may have missed the grants of some leases.
     */
    LeaseRecord record(Life life) {
        Map<String, String> texts = new HashMap<>();
        texts.put(KEEPS, text(keeps));
        texts.put(LOOK, text(look));
        texts.values().removeIf(String::isEmpty);
        if (isOver) {
            texts.put(OVER, "yes");
        }
        return life.sign(new LeaseRecord.Builder(key)
                .generation(beat)
                .ttl(ttl)
                .expiresAt(expiresAt)
                .attributes(texts)
                .build());
    }

    /** The same as {@link LeaseRules#signOfLife} says of its record. */
    String signOfLife() {
        return LeaseRules.signOfLife(
                        new LeaseRecord.Builder(key).generation(beat).build())
                .orElseThrow();
    }

    /** Whether its heartbeats extend the lease of that record. */
    boolean keeps(LeaseRecord lease) {
        return keeps.get(slotOf(lease));
    }

    /** The record with the time at which the lease ends, if this session has extended it since. For people. */
    LeaseRecord shown(LeaseRecord lease) {
        boolean isExtended =
                !isOver && !lease.session().isEmpty() && keeps(lease) && expiresAt.isAfter(lease.expiresAt());
        return isExtended ? lease.toBuilder().expiresAt(expiresAt).build() : lease;
    }

    /** The owner has to look at the lease in that slot before it believes in it again. */
    Session warnedOf(int slot) {
        BitSet more = (BitSet) look.clone();
        more.set(slot);
        if (text(more).length() > LONGEST_LOOK) {
            more.set(more.nextSetBit(0), more.length()); // too many warnings only cost heartbeats
        }
        return new Session(key, ttl, beat, keeps, more, false, expiresAt);
    }

    /** It was silent for its ttl: the owner believes in none of these leases any more. */
    Session ended() {
        return new Session(key, ttl, beat, keeps, new BitSet(), true, expiresAt);
    }

    /** As {@code 0-9999,10003}. */
    private static String text(BitSet slots) {
        StringBuilder text = new StringBuilder();
        int from = slots.nextSetBit(0);
        while (from >= 0) {
            int end = slots.nextClearBit(from);
            text.append(text.isEmpty() ? "" : ",").append(from);
            if (end - from > 1) {
                text.append('-').append(end - 1);
            }
            from = slots.nextSetBit(end);
        }
        return text.toString();
    }

    private static BitSet slots(String text) {
        BitSet slots = new BitSet();
        for (String range : text.isEmpty() ? new String[0] : text.split(",", -1)) {
            String[] ends = range.split("-", -1);
            slots.set(Integer.parseInt(ends[0]), Integer.parseInt(ends[ends.length - 1]) + 1);
        }
        return slots;
    }
}
