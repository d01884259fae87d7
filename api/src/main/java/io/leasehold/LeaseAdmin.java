package io.leasehold;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * What operators may do to any lease. Each call ends within its timeout as those of a {@link LeaseClient} do and
 * throws the same exceptions.
 */
public interface LeaseAdmin {

    /**
     * The lease of the client that deletes records, see {@link #forget}. Its generation is at least that of every key that was forgotten. Its term
     * is the lowest of the store, see {@link #raiseLowestTerm}.
     */
    String CLEANUP = "leasehold/cleanup";

    /** How the keys of sessions begin. A session keeps many leases of one client alive; {@link #list} leaves them out. */
    String SESSIONS = "leasehold/session/";

    /**
     * Reads the records of the keys with that prefix, in key order, each as it was at some instant during the call. A free key is listed until its
     * record is deleted.
     *
     * @throws InvalidLeaseRecordException if one of them cannot be read
     */
    List<LeaseRecord> list(String prefix, Duration timeout) throws InterruptedException;

    /**
     * As {@link #list(String, Duration)}, but a record that cannot be read hides no other. The default is for back ends whose
     * records can always be read.
     *
     * @param unreadable called during the call, for each record that cannot be read
     */
    default List<LeaseRecord> list(String prefix, Duration timeout, Consumer<InvalidLeaseRecordException> unreadable)
            throws InterruptedException {
        return list(prefix, timeout);
    }

    /**
     * Reads the same records as {@link #list}, a page at a time, so there may be more of them than memory. They come in any order, and a key may
     * come twice. Blocks until the visitor has had the last page. The default passes the whole list as one page.
     *
     * @param timeout how long the back end may take for each page. The time that the visitor takes does not count
     * @param visitor called on the calling thread; what it throws ends the call
     */
    default void scan(String prefix, Duration timeout, Visitor visitor) throws InterruptedException {
        List<InvalidLeaseRecordException> unreadable = new ArrayList<>();
        List<LeaseRecord> records = list(prefix, timeout, unreadable::add);
        visitor.visit(records, unreadable);
    }

    /** Takes the pages of a {@link #scan}. */
    @FunctionalInterface
    interface Visitor {

        /**
         * Takes a page, which may be empty.
         *
         * @param unreadable the records that cannot be read. If the damage hides the key, the exception names the place of the record instead,
         *     and comes whatever the prefix is
         */
        void visit(List<LeaseRecord> records, List<InvalidLeaseRecordException> unreadable) throws InterruptedException;
    }

    /**
     * Takes a lease away. The holder loses it as REVOKED at its next heartbeat. Others are granted the key only after the ttl, so
     * two holders never overlap. If the order names a successor, the key is then reserved for it for one more ttl.
     *
     * @param order who does it, why, and how
     * @return the record with the revocation; empty if nobody held the key
     * @throws LeaseOutcomeUnknownException also if the key went to the next holder during the call. That one keeps its lease
     * @throws LeaseUnavailableException also if the key seems to be free during a grace period, because its holder may not have written it back yet
     */
    Optional<LeaseRecord> revoke(String key, RevokeOrder order, Duration timeout) throws InterruptedException;

    /**
     * Raises the term published for a key, which may never have been used. A holder with a lower term is fenced at its
     * next heartbeat. Specs that name no term do not follow it; for them, there is {@link #raiseLowestTerm}.
     *
     * @param term at least 1; a term at or below the published one changes nothing
     */
    LeaseRecord publishTerm(String key, long term, Duration timeout) throws InterruptedException;

    /**
     * Publishes a term for the whole store: for all its keys, and for those that were forgotten or never used. Call it after a restore,
     * with a term above every term that was ever used. Then no token repeats, also of a key that the backup lacks. Stop the holders first.
     * Specs that name no term use the new one from their next acquire on. Specs that name a lower one are refused.
     *
     * <p>Blocks while it reads every record, and writes those with a lower term. After an exception, some keys may have the term: call it again.
     *
     * @param term at least 1; the lowest term never goes down
     * @param timeout how long the back end may take for each page of records, and for each write
     * @param unreadable called during the call, for each record that cannot be read. It stays as it is, and its key is granted to nobody
     * @return the lowest term of the store, which is above {@code term} if it was so before
     * @throws UnsupportedOperationException if the provider keeps terms only for single keys
     */
    default long raiseLowestTerm(long term, Duration timeout, Consumer<InvalidLeaseRecordException> unreadable)
            throws InterruptedException {
        throw new UnsupportedOperationException("this provider keeps terms only for single keys");
    }

    /**
     * Deletes the records of keys that nobody has used for some time. A key that is used again later gets a higher token than before. Keys
     * that are held or reserved stay, and so do keys whose term is above the store's lowest term or has to be raised after a restore.
     *
     * <p>Only one client at a time does this, under the lease {@link #CLEANUP}. If an answer is lost, call it again.
     *
     * @param idle how long the last lease must be over, by the wall clocks of its holder and of this client. At least as long as a request
     *     can be under way
     * @return how many keys were forgotten
     * @throws UnsupportedOperationException if the provider does not declare {@link Capability#FORGETS_KEYS}
     * @throws LeaseUnavailableException if no answer came
     */
    default Forgotten forget(String prefix, Duration idle, Duration timeout) throws InterruptedException {
        throw new UnsupportedOperationException("this provider keeps the records of all keys");
    }

    /**
     * What {@link #forget} did.
     *
     * @param keys how many keys were forgotten
     * @param retryAfter when to call it again, because it cannot tell yet whether other leases are over, or because another client is at it;
     *     zero if all is done
     */
    record Forgotten(long keys, Duration retryAfter) {}

    /**
     * Reads the clock of the back end that decides there when leases end. Empty if it has none.
     *
     * @throws LeaseUnavailableException if no answer came
     */
    default Optional<Instant> serverTime(Duration timeout) throws InterruptedException {
        return Optional.empty();
    }

    /**
     * Says in a few sentences what an operator should change in the live back end, because it would end leases later.
     * {@code leasehold doctor} prints it.
     *
     * @throws LeaseUnavailableException if no answer came
     */
    default List<String> advice(Duration timeout) throws InterruptedException {
        return List.of();
    }

    /**
     * An audited order to take a lease away.
     *
     * @param who the operator; not blank, at most {@value #MAX_CHARACTERS} characters
     * @param why the reason; not blank, at most {@value #MAX_CHARACTERS} characters
     * @param successor for whom the key is reserved afterwards, as by {@link Lease#handOver}; empty to leave it to the next in the queue
     */
    record RevokeOrder(String who, String why, Urgency urgency, Optional<HolderId> successor) {
        /** The longest who, and the longest why; both are kept in the record. */
        public static final int MAX_CHARACTERS = 256;

        /**
         * Checks both texts.
         *
         * @throws IllegalArgumentException if one is blank or too long
         */
        public RevokeOrder {
            if (who.isBlank() || why.isBlank()) {
                throw new IllegalArgumentException("a revocation needs who ('" + who + "') and why ('" + why + "')");
            }
            requireShort("who", who);
            requireShort("why", why);
        }

        /** An order that names no successor. */
        public RevokeOrder(String who, String why, Urgency urgency) {
            this(who, why, urgency, Optional.empty());
        }

        private static void requireShort(String what, String text) {
            if (text.length() > MAX_CHARACTERS) {
                throw new IllegalArgumentException("a revocation's " + what + " has " + text.length()
                        + " characters; the limit is " + MAX_CHARACTERS);
            }
        }
    }

    /** Whether others must wait for the ttl of a revoked lease. */
    enum Urgency {
        /** They wait, so two holders never consider their leases valid at the same time. A minimum hold has no holder, and ends at once. */
        AFTER_TTL,
        /** They do not. Until the old holder's next heartbeat, two may consider their leases valid, and only a gate protects the resource. */
        NOW
    }
}
