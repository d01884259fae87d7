package io.leasehold.spi;

import io.leasehold.Durations;
import io.leasehold.Fence;
import io.leasehold.FencingToken;
import io.leasehold.HolderId;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseException;
import io.leasehold.LeaseId;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseProvider;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.LossReason;
import io.leasehold.ProviderTraits;
import io.leasehold.Watch;
import io.leasehold.internal.AttributeSize;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Grants, extends and ends leases on one server. The smallest provider wraps the server's own locks:
 *
 * <pre>{@code
 * class MyLocks extends LockServiceProvider {
 *     protected OptionalLong acquire(String key, LeaseId id, Duration ttl) { return server.tryLock(key, id, ttl); }
 *     protected boolean heartbeat(String key, LeaseId id, Duration ttl) { return server.extendIfOwner(key, id, ttl); }
 *     protected void release(String key, LeaseId id) { server.unlockIfOwner(key, id); }
 * }
 * }</pre>
 *
 * <p>Extend {@link LockServiceProvider} for locks, fences and elections. Implement {@code RecordStore} for all features, if the
 * server can compare and set. Implement this interface yourself only if your server can keep a whole {@link LeaseRecord} and apply {@link LeaseRules} to it
 * in one atomic step. The TCK (the artifact {@code leasehold-tck}) tests all three against the contract.
 *
 * <p><b>An answer of the back end is a result; the lack of an answer is an exception.</b> Every call ends within its
 * timeout, in a result, in {@link LeaseUnavailableException} (surely nothing changed) or in
 * {@link LeaseOutcomeUnknownException} (it may have happened); anything not recognised is the latter. The driver's own
 * retries are off for writes.
 *
 * <p>A provider promises that nobody else is granted a key before the granted ttl has passed since it applied the last
 * heartbeat, and that no token is given twice. The client computes how long the holder may consider its lease valid.
 *
 * <p>Thread-safe. Calls may run at the same time, also for one key.
 */
public interface WriteLeaseProvider extends LeaseProvider {

    /**
     * Tries once to take the key for a new lease id. While a lease is valid, every other attempt is refused. Of several
     * attempts for a free key, exactly one is granted. Its token is greater than that of every earlier grant, also
     * after a release or an expiry. A request with a lower term than the published one is fenced, and a higher term is
     * published even if the key is held.
     *
     * <p>Repeating the same request gives the same token and counts one generation. A request whose seen generation has
     * moved on changes nothing.
     *
     * @param request what is asked for; validated before any traffic
     * @throws InterruptedException if the thread is interrupted; the outcome is then unknown
     * @throws LeaseUnavailableException if surely nothing changed
     * @throws LeaseOutcomeUnknownException if the grant may have been made
     */
    AcquireResult acquire(AcquireRequest request, Duration timeout) throws InterruptedException;

    /**
     * As {@link #acquire}, for an attempt that was never sent and that is not given up before this call ends. So a free key of the request's term may be
     * granted whatever generation the request has seen, which saves a round trip. If the request reaches the back end after the attempt was given up, it
     * must still change nothing. The default calls {@link #acquire}.
     */
    default AcquireResult acquireFirst(AcquireRequest request, Duration timeout) throws InterruptedException {
        return acquire(request, timeout);
    }

    /**
     * Extends a lease by its ttl, counted from when the back end applies it. Token and lease id stay; a lease that
     * expired or was taken is never revived. If an answer is overdue, the client sends further heartbeats of the lease while it waits.
     *
     * @param beat the grant, and the caller's current term
     * @throws InterruptedException if the thread is interrupted; the outcome is then unknown
     * @throws LeaseUnavailableException if surely nothing changed
     * @throws LeaseOutcomeUnknownException if the extension may have been made
     */
    HeartbeatResult heartbeat(Heartbeat beat, Duration timeout) throws InterruptedException;

    /**
     * Frees the key if the lease id holds it. Term and generation stay. A repetition is harmless, and never frees the
     * next holder's key. Of a lease id that the record does not name it makes sure that a delayed acquire with that id
     * cannot be granted any more.
     *
     * @throws InterruptedException if the thread is interrupted; the outcome is then unknown
     * @throws LeaseUnavailableException if surely nothing changed
     * @throws LeaseOutcomeUnknownException if the release may have been made
     */
    ReleaseResult release(ReleaseRequest request, Duration timeout) throws InterruptedException;

    /**
     * Tells how many requests the provider can have under way at once, for example the size of its connection pool. A client then lets its acquires,
     * releases and reads use three quarters of them, and leaves the rest to heartbeats. It asks once, when it connects. Does not block.
     *
     * @return empty, which is the default, if the client is to send every call at once
     */
    default OptionalInt maxConcurrentRequests() {
        return OptionalInt.empty();
    }

    /**
     * Tells whether this is a {@link LockServiceProvider}, or passes its calls on to one. The client then refuses what needs a stored record. The default is
     * false. Does not block.
     */
    default boolean isLockService() {
        return false;
    }

    /** Tells whether {@link #releaseAndJoin} works. The default is false. Does not block. */
    default boolean canReleaseAndJoin() {
        return false;
    }

    /**
     * Puts the client's next caller into the queue and releases a lease, in one atomic step. The record is what {@link #acquire} and then
     * {@link #release} would have left. If the caller gets no place, the lease is released all the same.
     *
     * @throws InterruptedException if the thread is interrupted; the outcome is then unknown
     * @throws LeaseUnavailableException if surely nothing changed
     * @throws LeaseOutcomeUnknownException if both may have happened. The client then releases both lease ids, each by itself
     */
    default ReleaseAndJoinResult releaseAndJoin(ReleaseRequest release, Join next, Duration timeout)
            throws InterruptedException {
        throw new UnsupportedOperationException(getClass().getName() + " cannot release and join in one step");
    }

    /**
     * Reads the record and changes nothing. The answer shows everything that was answered to any client before the
     * call, so it may come neither from a cache nor from a replica that lags.
     *
     * @return empty if the key was never used
     * @throws LeaseUnavailableException if no answer came
     */
    Optional<LeaseRecord> inspect(String key, Duration timeout) throws InterruptedException;

    /**
     * Reads many records, each as {@link #inspect} does. They need not be a snapshot. The default reads one after the other; override it if the back
     * end can save round trips.
     *
     * @param keys distinct keys
     * @param timeout for each request
     * @return the records of the keys that have one, in the order of the keys
     * @throws LeaseUnavailableException if an answer did not come
     */
    default List<LeaseRecord> inspectAll(List<String> keys, Duration timeout) throws InterruptedException {
        List<LeaseRecord> records = new ArrayList<>();
        for (String key : keys) {
            inspect(key, timeout).ifPresent(records::add);
        }
        return records;
    }

    /**
     * Asks to be notified that the record of a key may have changed. A hint, never a grant: it fires once when live and
     * after every reconnect, may fire for nothing and may miss. Returns at once; the default never fires.
     *
     * @param mayHaveChanged called on any thread; short and does not block
     */
    default Watch watch(String key, Runnable mayHaveChanged) {
        return Watch.NONE;
    }

    /**
     * Asks to be notified that a key may have become free, for whoever waits for it. As {@link #watch}, but a back end
     * that can tell may leave out what cannot have freed the key and raised no term: a grant, a heartbeat. Among many
     * waiters a grant would otherwise make each of them ask once more in vain. The default leaves nothing out.
     *
     * @param mayBeFree called on any thread; short and does not block
     */
    default Watch watchFree(String key, Runnable mayBeFree) {
        return watch(key, mayBeFree);
    }

    /**
     * Asks to be notified when the turn of an attempt has come that this provider has put into the queue of a key. As
     * {@link #watch}, but a back end that can notify a single waiter leaves out everything else. It then names a
     * {@linkplain LeaseRecord.Waiter#mailbox() mailbox} in the attempt's place, so that the first waiter watches the heartbeats
     * separately. The default is {@link #watchFree}.
     *
     * @param mayBeMyTurn called on any thread; short and does not block
     */
    default Watch watchTurn(String key, Runnable mayBeMyTurn) {
        return watchFree(key, mayBeMyTurn);
    }

    /**
     * What operators may do. Never on the hot path.
     *
     * @return empty if this back end cannot list its keys
     */
    default Optional<LeaseAdmin> admin() {
        return Optional.empty();
    }

    /**
     * What deletes the records of short-lived keys. Their grants have the attribute {@link LeaseSpec#SHORT_LIVED}. Does not block.
     *
     * @return empty if this provider keeps them as it keeps all others
     */
    default Optional<Sweeper> sweeper() {
        return Optional.empty();
    }

    /**
     * One attempt to acquire. A repeated attempt is the same request, to the bit.
     *
     * @param key what to lease
     * @param leaseId new for every attempt
     * @param seenGeneration the generation the caller last saw for the key, 0 for never used: if it has moved on, nothing changes
     * @param ttl how long the lease lasts without a heartbeat, at most {@link ProviderTraits#LARGEST_TTL}
     * @param term the caller's current term, at least 1
     * @param reclaim whether the same holder may take its own live lease
     * @param attributes small texts to publish with the lease, at most {@value #MAX_ATTRIBUTE_BYTES} UTF-8 bytes in all
     * @param turn whether the attempt waits in the record's queue
     * @param patience how long its caller waits
     */
    record AcquireRequest(
            String key,
            LeaseId leaseId,
            long seenGeneration,
            HolderId holder,
            Duration ttl,
            long term,
            Reclaim reclaim,
            Map<String, String> attributes,
            Turn turn,
            Patience patience) {

        /**
         * How long a caller waits. {@link LeaseRules} decides by it who gets a place in the queue.
         *
         * @param left of the caller's timeout
         * @param turns how many turns the caller can expect to see in that time. It gets a place only if fewer waiters are in front of it
         * @param missedTurns how many grants the caller has seen go to others
         * @param waitsOutHolder whether it only stays because the holder seems to be dead, see {@link LeaseSpec#waitOutDeadHolder}. Also true
         *     if it may take a {@link LeaseSpec#minimumHold} that should have ended after its own ttl
         */
        public record Patience(Duration left, long turns, long missedTurns, boolean waitsOutHolder) {
            /** Of a caller without a timeout that has waited for long. It takes any place that there is. */
            public static final Patience ENDLESS =
                    new Patience(ProviderTraits.LARGEST_TTL.multipliedBy(2), Long.MAX_VALUE, Long.MAX_VALUE, false);
        }

        /** How an attempt waits. A provider without {@link io.leasehold.Capability#FAIR_QUEUE} takes all of these as {@link #NONE}. */
        public enum Turn {
            /** It does not wait: it is granted the key now, or refused. */
            NONE,
            /** The first request of an attempt that waits: if it is refused, it may get a place in the queue. */
            JOIN,
            /** A later request of the same attempt. It never gets a new place, because the attempt may have been given up. */
            AWAIT,
            /** As {@link #AWAIT}. If its turn has come, the same write counts as the first heartbeat, so that the whole ttl begins now. */
            CONFIRM;

            /**
             * Tells whether the attempt has a place already, or the key.
             *
             * @return false for its first request
             */
            public boolean isLater() {
                return this == AWAIT || this == CONFIRM;
            }
        }

        /** The most UTF-8 bytes of all names and values of the attributes together. */
        public static final int MAX_ATTRIBUTE_BYTES = 512;

        /** Whether the same holder may take its own live lease. */
        public enum Reclaim {
            /** A live lease is refused to everybody, also to a holder of the same name. */
            NEVER,
            /**
             * A restarted process with a stable, configured holder id takes its own live lease at once, with a new
             * generation that fences the old one. Two processes with that holder id can then hold the key at the same
             * time. Tokens still grow, so a gate still refuses the older one.
             *
             * <p>A provider must not ignore this: the client also keeps a {@link LeaseSpec#minimumHold} by taking its own lease again.
             */
            OWN_HOLDER
        }

        /**
         * Validates the request.
         *
         * @throws IllegalArgumentException naming the value and the limit
         */
        public AcquireRequest {
            key = LeaseSpec.requireKey(key);
            if (seenGeneration < 0) {
                throw new IllegalArgumentException("seen generation is " + seenGeneration + "; the minimum is 0");
            }
            if (ttl.isNegative() || ttl.isZero()) {
                throw new IllegalArgumentException("ttl is " + Durations.text(ttl) + "; it must be positive");
            }
            if (ttl.compareTo(ProviderTraits.LARGEST_TTL) > 0) {
                throw new IllegalArgumentException("ttl is " + Durations.text(ttl) + "; the largest is "
                        + Durations.text(ProviderTraits.LARGEST_TTL));
            }
            if (term < 1) {
                throw new IllegalArgumentException("term is " + term + "; the minimum is 1");
            }
            attributes = Map.copyOf(attributes);
            requireSmall(attributes);
        }

        /**
         * An attempt with endless patience.
         *
         * @throws IllegalArgumentException naming the value and the limit
         */
        public AcquireRequest(
                String key,
                LeaseId leaseId,
                long seenGeneration,
                HolderId holder,
                Duration ttl,
                long term,
                Reclaim reclaim,
                Map<String, String> attributes,
                Turn turn) {
            this(key, leaseId, seenGeneration, holder, ttl, term, reclaim, attributes, turn, Patience.ENDLESS);
        }

        /**
         * An attempt that does not wait.
         *
         * @throws IllegalArgumentException naming the value and the limit
         */
        public AcquireRequest(
                String key,
                LeaseId leaseId,
                long seenGeneration,
                HolderId holder,
                Duration ttl,
                long term,
                Reclaim reclaim,
                Map<String, String> attributes) {
            this(key, leaseId, seenGeneration, holder, ttl, term, reclaim, attributes, Turn.NONE);
        }

        /** The same attempt with another ttl. */
        public AcquireRequest withTtl(Duration other) {
            return new AcquireRequest(
                    key, leaseId, seenGeneration, holder, other, term, reclaim, attributes, turn, patience);
        }

        /** The same attempt, waiting in another way. */
        public AcquireRequest withTurn(Turn other) {
            return new AcquireRequest(
                    key, leaseId, seenGeneration, holder, ttl, term, reclaim, attributes, other, patience);
        }

        private static void requireSmall(Map<String, String> attributes) {
            int bytes = AttributeSize.of(attributes);
            if (bytes > MAX_ATTRIBUTE_BYTES) {
                throw new IllegalArgumentException(
                        "attributes have " + bytes + " UTF-8 bytes; the limit is " + MAX_ATTRIBUTE_BYTES);
            }
        }
    }

    /** The back end's answer to an acquire. */
    sealed interface AcquireResult {

        /**
         * The key was granted at some instant during the call.
         *
         * @param lasts how long nobody else is granted the key unless a heartbeat follows: the ttl, or less if a release made the grant
         */
        record Granted(LeaseGuard guard, Duration lasts) implements AcquireResult {
            /** A grant that lasts for its ttl. */
            public Granted(LeaseGuard guard) {
                this(guard, guard.ttl());
            }
        }

        /**
         * Somebody else holds the key, or it is reserved for somebody else.
         *
         * @param record who
         * @param retryAfter how long that lasts at least if no further heartbeat comes; above zero
         */
        record HeldByOther(LeaseRecord record, Duration retryAfter) implements AcquireResult {}

        /**
         * The request's term is behind the published one; nothing changed.
         *
         * @param attempted the request's term
         * @param current the published term
         */
        record Fenced(long attempted, long current) implements AcquireResult {}

        /**
         * This attempt can never be granted: its lease id was released, has expired or was taken away, or the generation moved on
         * from the one it saw. Nothing changed; try again with a new lease id and the generation of the record.
         *
         * @param record the record as it is
         */
        record Spent(LeaseRecord record) implements AcquireResult {}
    }

    /**
     * The back end's answer to a grant. Immutable; a heartbeat answers with a new one.
     *
     * @param key what is leased
     * @param leaseId the proof of ownership
     * @param token the grant's place in the order of grants; the same for the life of the lease
     * @param ttl how long nobody else is granted after each heartbeat; the back end may have rounded it up, never down
     * @param expiresAt by a wall clock, for people
     */
    record LeaseGuard(
            String key, LeaseId leaseId, HolderId holder, FencingToken token, Duration ttl, Instant expiresAt) {

        /** What the resource needs to know. */
        public Fence fence() {
            return new Fence(key, token, leaseId);
        }
    }

    /**
     * A request to extend one lease. It carries no ttl: a grant's ttl never changes.
     *
     * @param guard the grant to extend
     * @param currentTerm the term of the caller's database now, at least 1; above the grant's, the lease is fenced
     * @param mayBeShared whether the client holds so many leases that it would rather extend them with a {@link SharedHeartbeat}
     */
    record Heartbeat(LeaseGuard guard, long currentTerm, boolean mayBeShared) {

        /**
         * Validates the term.
         *
         * @throws IllegalArgumentException if it is below 1
         */
        public Heartbeat {
            if (currentTerm < 1) {
                throw new IllegalArgumentException("term is " + currentTerm + "; the minimum is 1");
            }
        }

        /** A heartbeat for one lease alone. */
        public Heartbeat(LeaseGuard guard, long currentTerm) {
            this(guard, currentTerm, false);
        }
    }

    /** The back end's answer to a heartbeat. */
    sealed interface HeartbeatResult {

        /**
         * The lease was extended.
         *
         * @param guard the same grant with its new expiry
         * @param sharedBy extends the lease from now on, together with others; only if the heartbeat allowed it
         */
        record StillHeld(LeaseGuard guard, Optional<SharedHeartbeat> sharedBy) implements HeartbeatResult {

            /** The lease goes on to need heartbeats of its own. */
            public StillHeld(LeaseGuard guard) {
                this(guard, Optional.empty());
            }
        }

        /**
         * The lease is over and nothing changed.
         *
         * @param observed the record found; empty if there is none
         */
        record Lost(LossReason reason, Optional<LeaseRecord> observed) implements HeartbeatResult {}

        /**
         * The term moved on from the lease's; nothing changed.
         *
         * @param attempted the term of the lease
         * @param current the higher of the published and the caller's term
         */
        record Fenced(long attempted, long current) implements HeartbeatResult {}
    }

    /**
     * Keeps many leases of one client alive with one request. A provider gives it with the answer to a lease's own heartbeat, see
     * {@link HeartbeatResult.StillHeld#sharedBy}. From then on it extends that lease, until the lease leaves. Leases that share one get equal objects.
     */
    interface SharedHeartbeat {

        /**
         * Extends all its leases by their ttl. The client has one call at a time under way, unless {@link #mayOverlap} is true. Blocks until there is an answer.
         *
         * @param timeout how long this may take
         * @return the leases that it does not extend any more: somebody may have changed them, so each needs a heartbeat of its own. They are
         *     returned again until they leave
         * @throws LeaseException if there is no answer; then nobody knows whether the leases were extended
         */
        Collection<LeaseId> send(Duration timeout) throws InterruptedException;

        /**
         * Tells whether {@link #send} may be called while earlier calls still wait for their answers. Then the client keeps its leases with slower
         * answers. The default is false. Does not block.
         */
        default boolean mayOverlap() {
            return false;
        }

        /**
         * Reads the records of some of its leases, to notice a change by somebody who did not follow the protocol. The client calls this after each
         * confirmed {@link #send}, one call at a time. The next heartbeat does not wait for it. The default reads nothing.
         *
         * @param timeout how long each read may take
         * @return as {@link #send}; what is found later comes with the next call of either method
         */
        default Collection<LeaseId> check(Duration timeout) throws InterruptedException {
            return List.of();
        }

        /**
         * No longer extends a lease. Called for each lease that ends, and before a lease sends heartbeats of its own again. Does not block.
         *
         * @param lease one of those that share this, or one that has left
         */
        void leave(LeaseId lease);
    }

    /**
     * A request to end one lease id, granted or given up.
     *
     * @param successor a holder for whom the key stays reserved for one ttl (the hand-over). A provider must refuse all others meanwhile
     */
    record ReleaseRequest(String key, LeaseId leaseId, Optional<HolderId> successor) {

        /**
         * Checks the key.
         *
         * @throws IllegalArgumentException as {@link LeaseSpec#requireKey} says
         */
        public ReleaseRequest {
            key = LeaseSpec.requireKey(key);
        }

        /** A release for whoever comes first. */
        public ReleaseRequest(String key, LeaseId leaseId) {
            this(key, leaseId, Optional.empty());
        }
    }

    /**
     * The first request of a caller that waits, as it travels with a release.
     *
     * @param request for the key that is released, with {@link AcquireRequest.Turn#JOIN}
     * @param overtakes whether it takes the first place in the queue, and so gets the key, instead of the last
     */
    record Join(AcquireRequest request, boolean overtakes) {}

    /**
     * The back end's answer to {@link #releaseAndJoin}.
     *
     * @param next what {@link AcquireRequest.Turn#AWAIT} would be answered now; {@link AcquireResult.Spent} if the caller got no place. A grant that
     *     must be confirmed before it is used lasts for less than its ttl
     */
    record ReleaseAndJoinResult(ReleaseResult release, AcquireResult next) {}

    /** The back end's answer to a release. Either way the lease id holds nothing any more. */
    sealed interface ReleaseResult {

        /**
         * The key was freed by this request or by an earlier one with this lease id.
         *
         * @param handedOn whether the same write granted the key to the first waiter
         */
        record Released(boolean handedOn) implements ReleaseResult {
            /** The key is free. */
            public Released() {
                this(false);
            }
        }

        /**
         * The lease id did not hold the key; nobody was freed.
         *
         * @param observed the record found; empty if there was none
         */
        record NotHeld(Optional<LeaseRecord> observed) implements ReleaseResult {}
    }
}
