package io.leasehold.recordstore;

import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseRecord;
import io.leasehold.Watch;
import io.leasehold.internal.Internal;
import io.leasehold.spi.LeaseRules;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/**
 * A store that can compare and set one small record per key. {@link RecordStoreProvider} makes a complete provider of it. Four methods
 * are required. Here a map stands for the server:
 *
 * <pre>{@code
 * class MapStore implements RecordStore {
 *     private final Map<String, Stored> server = new ConcurrentHashMap<>();
 *
 *     public Optional<Stored> read(String key, Duration timeout) {
 *         return Optional.ofNullable(server.get(key));
 *     }
 *
 *     public synchronized Written compareAndSet(String key, Version expected, LeaseRecord record, Duration timeout) {
 *         Version now = read(key, timeout).map(Stored::version).orElse(Version.ABSENT);
 *         if (!now.equals(expected)) return Written.REFUSED;
 *         Version next = Version.of(now.number() + 1);
 *         server.put(key, new Stored(record, next));
 *         return Written.as(next);
 *     }
 *
 *     public List<String> keys(String prefix, Duration timeout) {
 *         return server.keySet().stream().filter(key -> key.startsWith(prefix)).toList();
 *     }
 *
 *     public void close() {}
 * }
 * }</pre>
 *
 * <p>All other methods have defaults. Override those whose purpose fits your server:
 *
 * <ul>
 *   <li>What the store has, and what operators learn of it: {@link #features}, {@link #time}, {@link #advice}.
 *   <li>Notifications: {@link #watch}, {@link #mailbox}, {@link #watchMailbox}.
 *   <li>Deleting unused keys: {@link #delete}, {@link #deleteAll}, {@link #leastFirstGeneration}.
 *   <li>Many keys: {@link #readAll}, {@link #scanKeys}.
 *   <li>Fewer requests for a grant: {@link #peek}, {@link #create}, {@link #grantIfIdle}, {@link #join}.
 *   <li>Heartbeats: {@link #readForHeartbeat}, {@link #allowsSession}.
 *   <li>Servers that can lose a write in a failover: {@link #life}, {@link #showsUnconfirmedWrites}, {@link #confirm}.
 * </ul>
 *
 * <p>The store is linearizable per key: if several writes expect the same version, at most one is applied. Every write changes the
 * version, and a key never gets the same version twice. All methods are called from any thread. They may block until their timeout,
 * and they end when the thread is interrupted: they throw {@link InterruptedException}, or leave the thread interrupted.
 *
 * <p>Every method may throw anything. After a failed read, surely nothing changed. After a failed write, nobody knows whether it was
 * applied, unless the store throws {@link io.leasehold.LeaseUnavailableException}: then it was not. Switch off the driver's own
 * retries of writes. The provider repeats what is harmless, see {@link StoreFeatures.Builder#repeatAfter}.
 *
 * <p>A store of bytes writes records with {@code RecordCodec} of the module {@code leasehold-record-store}.
 */
public interface RecordStore extends AutoCloseable {

    // The four methods that every store implements

    /**
     * Reads the record of a key. The answer shows every write that was answered before the call, to any client. So it may not come
     * from a cache, from a replica that lags, or from a read that was under way before. Record and version come from one request.
     *
     * @return empty if the key was never written, and never because of an error
     * @throws Exception if there is no answer; surely nothing changed
     */
    Optional<Stored> read(String key, Duration timeout) throws Exception;

    /**
     * Writes the record if the key still has the expected version. The write is durable when the call returns.
     *
     * @param expected the version that was read before; {@link Version#ABSENT} for a key that was never written
     * @param record at most 8 KiB as JSON
     * @return the version that this write has made, and not one that was read afterwards; or a refusal, if the write was not applied
     * @throws Exception if there is no answer; the write may have been applied, see {@link RecordStore}
     */
    Written compareAndSet(String key, Version expected, LeaseRecord record, Duration timeout) throws Exception;

    /**
     * Finds the keys that have a record, for operators and for the cleanup. A list will do. If there may be millions of keys, the store reads
     * them in pages while somebody iterates.
     *
     * @param timeout how long the search may take, together with what is done with the keys
     * @return the keys, in any order. The iterator may throw as this method does, and may give a key twice
     * @throws Exception if there is no answer
     */
    Iterable<String> keys(String prefix, Duration timeout) throws Exception;

    /** Ends every thread, socket and file handle of the store. It may be called again. */
    @Override
    void close();

    // What they take and return

    /**
     * Tells which write of a key a record comes from. Only equality has a meaning.
     *
     * @param text chosen by the store; empty for a key that was never written
     * @param note what the store wants to get back with the next write of the key. It plays no part in equality
     */
    record Version(String text, String note) {
        /** The version of a key that was never written. */
        public static final Version ABSENT = new Version("");

        /** A version without a note. */
        public Version(String text) {
            this(text, "");
        }

        /**
         * Makes the version of a store that uses numbers.
         *
         * @param number at least 1; 0 for a key that was never written
         */
        public static Version of(long number) {
            return number == 0 ? ABSENT : new Version(Long.toString(number));
        }

        /**
         * Gives the number back.
         *
         * @return 0 for a key that was never written
         * @throws NumberFormatException if the store does not use numbers
         */
        public long number() {
            return text.isEmpty() ? 0 : Long.parseLong(text);
        }

        /** The same version with a note for {@link #keepsAge}. A store with ages calls this for each version that it returns. */
        public Version noting(LeaseRecord record) {
            return new Version(text, LeaseRules.signOfLife(record).orElse(""));
        }

        /** Whether the age goes on if that record is written on this version, see {@link LeaseRules#keepsAge}. */
        public boolean keepsAge(LeaseRecord next) {
            return LeaseRules.signOfLife(next).filter(note::equals).isPresent();
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Version version && version.text.equals(text);
        }

        @Override
        public int hashCode() {
            return text.hashCode();
        }
    }

    /**
     * A record, as it was read together with its version.
     *
     * @param version of the write that it comes from
     * @param age how long ago the store applied that write, by the store's own clock. It goes on through the writes for which
     *     {@link io.leasehold.spi.LeaseRules#keepsAge} is true. It may be too short, but never too long. A store without a clock says zero, and a
     *     contender then has to wait for one ttl
     * @param isAgePartial whether the age counts only from a restart of the server, so that the record may be much older. Without this mark, a restart would
     *     begin a minimum hold again
     */
    record Stored(LeaseRecord record, Version version, Duration age, boolean isAgePartial) {
        /** A record of a store that knows its whole age. */
        public Stored(LeaseRecord record, Version version, Duration age) {
            this(record, version, age, false);
        }

        /** A record of a store that has no clock. */
        public Stored(LeaseRecord record, Version version) {
            this(record, version, Duration.ZERO);
        }

        /** Says that a key has no record, where an empty answer would mean that the store does not tell. */
        public static Stored absent(String key) {
            return new Stored(LeaseRecord.neverUsed(key), Version.ABSENT);
        }

        /**
         * {@return the same record, with an age that counts only from a restart of the server}
         *
         * @hidden
         */
        @Internal
        public Stored withPartialAge() {
            return new Stored(record, version, age, true);
        }

        /**
         * {@return whether the store has told an age, and has not marked it as partial}
         *
         * @hidden
         */
        @Internal
        public boolean hasWholeAge() {
            return !age.isZero() && !isAgePartial;
        }
    }

    /**
     * The answer to a write.
     *
     * @param version the new version; empty if the store refused the write, because the key has another version than expected
     * @param current what the key has instead, if the store tells it with the refusal. That saves a read. After {@link #grantIfIdle}, also what it has written
     */
    record Written(Optional<Version> version, Optional<Stored> current) {
        /** The write was refused, and the store does not tell what the key has instead. */
        public static final Written REFUSED = new Written(Optional.empty(), Optional.empty());

        /**
         * The write was applied.
         *
         * @param version the new version
         */
        public static Written as(Version version) {
            return new Written(Optional.of(version), Optional.empty());
        }

        /**
         * The write was refused.
         *
         * @param current what the key has instead
         */
        public static Written refusedFor(Stored current) {
            return new Written(Optional.empty(), Optional.of(current));
        }
    }

    // Optional: what the store has, and what operators learn of it

    /**
     * Tells what this store has, now that it is connected. The default changes nothing. Called once, before the first request of a lease. Does not block.
     *
     * @param declared what the factory's stores have at best
     */
    default StoreFeatures features(StoreFeatures declared) {
        return declared;
    }

    /**
     * Reads the clock that {@link Stored#age} comes from, for operators.
     *
     * @return empty if the store has no clock
     * @throws Exception if there is no answer
     */
    default Optional<Instant> time(Duration timeout) throws Exception {
        return Optional.empty();
    }

    /**
     * Says what an operator should change in the live back end, see {@link io.leasehold.LeaseAdmin#advice}.
     *
     * @return empty if the store knows of nothing
     */
    default List<String> advice(Duration timeout) throws InterruptedException {
        return List.of();
    }

    // Optional: notifications, so that waiters need not poll

    /**
     * Asks to be told when a key changes. A store that cannot notify keeps the default, and waiters read the record now and then.
     * A store that can notify does so when the watch begins and after each reconnection. It reconnects until the watch is closed.
     *
     * @throws Exception if the key cannot be watched; waiters then read the record now and then
     */
    default Watch watch(String key, Changes changes) throws Exception {
        return Watch.NONE;
    }

    /**
     * Names the place where this store is told that the turn of one of its waiters has come. Other stores put it into
     * {@link LeaseRecord#mailbox()}, and the write of such a record also tells the mailbox. A store that cannot tell a single client
     * can keep the default, and its waiters watch the record.
     *
     * @return a short text; empty if there is no mailbox
     */
    default String mailbox() {
        return "";
    }

    /**
     * Asks to be told what comes to the mailbox for a key. A store without a mailbox tells every change of the key.
     *
     * @throws Exception as {@link #watch}
     */
    default Watch watchMailbox(String key, Changes changes) throws Exception {
        return watch(key, changes);
    }

    /** Is told of changes of one key. Its methods neither block nor throw. */
    @FunctionalInterface
    interface Changes {

        /** The key may have changed. This is only a hint: it may come for nothing, and some may be missing. */
        void mayHaveChanged();

        /**
         * The key was written. May come late, and not for every write.
         *
         * @param now gives what was written. If it fails, waiters read the record
         */
        default void wrote(Callable<Stored> now) {
            mayHaveChanged();
        }
    }

    // Optional: deleting unused keys

    /**
     * Deletes the record of a key if the key still has the expected version, in one step of the server. A store that implements this declares
     * {@link io.leasehold.Capability#FORGETS_KEYS} and never gives a new record of the key an old version.
     *
     * @param expected the version that was read before
     * @return whether the record was deleted; false if the key has another version
     * @throws Exception if there is no answer; the record may have been deleted
     */
    default boolean delete(String key, Version expected, Duration timeout) throws Exception {
        throw new UnsupportedOperationException(getClass().getName() + " cannot delete records");
    }

    /**
     * Deletes each of many records as {@link #delete} does. A record that has another version stays, and does not keep the others. The default deletes
     * one after the other, each with the whole timeout.
     *
     * @param expected at most {@value #MAX_DELETES} keys, with the versions that they must have
     * @throws Exception if there is no answer; any of the records may have been deleted
     */
    default void deleteAll(Map<String, Version> expected, Duration timeout) throws Exception {
        for (Map.Entry<String, Version> record : expected.entrySet()) {
            boolean unused = delete(record.getKey(), record.getValue(), timeout);
        }
    }

    /** The most keys of one call of {@link #deleteAll}. */
    int MAX_DELETES = 100;

    /**
     * Tells the least generation of a key's first grant. If one counter numbers the writes of all keys, return the highest number that this store has seen.
     * No generation is above the number of its write, so tokens then grow even if somebody deletes a record by hand. This needs
     * {@link io.leasehold.Capability#FORGETS_KEYS} and no {@link #create}, because then a write precedes the first grant. Does not block.
     *
     * @return 0 without such a counter. A key then begins at the client's time in microseconds. A counter that begins again with a new server needs that server's time added
     */
    default long leastFirstGeneration() {
        return 0;
    }

    // Optional: many keys

    /**
     * Reads many records, each as new as {@link #read} would show it. It may return before the answers have come. The default reads one key after the other.
     *
     * @param keys distinct keys
     * @param timeout how long the answers may take
     * @param answers is told once for each key
     */
    default void readAll(List<String> keys, Duration timeout, Answers<Optional<Stored>> answers)
            throws InterruptedException {
        for (String key : keys) {
            try {
                answers.answered(key, read(key, timeout));
            } catch (InterruptedException e) {
                throw e;
            } catch (Exception e) {
                answers.failed(key, e);
            }
        }
    }

    /**
     * Finds the same keys as {@link #keys}, for a caller that may take hours over them. The default is right if the timeout of {@code keys} counts
     * for each of its requests, or if it returns a list.
     *
     * @param timeouts tells how long the next request may take
     * @param nameless takes each record that is too damaged to tell its key, on the thread that reads the stream
     * @return the keys; the caller closes the stream
     * @throws Exception if there is no answer
     */
    default Stream<String> scanKeys(
            String prefix, Supplier<Duration> timeouts, Consumer<InvalidLeaseRecordException> nameless)
            throws Exception {
        return StreamSupport.stream(keys(prefix, timeouts.get()).spliterator(), false);
    }

    /**
     * Takes the answers to many requests. Any thread may call it, in any order; a second answer for a key is ignored.
     *
     * @param <A> what the store answers
     */
    interface Answers<A> {

        /**
         * The store answered.
         *
         * @param key of the request
         * @param answer what the single call would have returned
         */
        void answered(String key, A answer);

        /**
         * The store did not answer.
         *
         * @param key of the request
         * @param cause what the single call would have thrown
         */
        void failed(String key, Exception cause);
    }

    // Optional: fewer requests for a grant

    /**
     * Reads a record that may be old or not yet durable, if that is much cheaper than {@link #read}. It only supplies the version for a write, and no
     * answer rests on it. The default has no such read.
     *
     * @return empty if the store has no such read; {@link Stored#absent} if it finds no record
     * @throws Exception see {@link #read}
     */
    default Optional<Stored> peek(String key, Duration timeout) throws Exception {
        return Optional.empty();
    }

    /**
     * Tells whether {@link #create} works for this key. Then the first grant of the key is one request, and else up to four. Does not block.
     */
    default boolean canCreate(String key) {
        return false;
    }

    /**
     * Writes the first grant of a key if the key has no record and the record {@link LeaseAdmin#CLEANUP} still has the given version. Both must be
     * true at one instant: the token comes from that record, and is too low if the key was used and forgotten since. The write is as durable as that
     * of any grant.
     *
     * <p>A store may also run these steps in order, and stop at the first that fails: compare the cleanup's version, create {@link
     * LeaseRecord#neverUsed} with the grant's {@code acquiredAt} as its {@code expiresAt}, compare again, and write the grant on that record's version.
     *
     * @param cleanup the version of that record; never {@link Version#ABSENT}
     * @return the new version, or a refusal. A refusal may tell the record of the key or, if the key has none, the record of the cleanup
     * @throws Exception see {@link #compareAndSet}
     */
    default Written create(String key, LeaseRecord record, Version cleanup, Duration timeout) throws Exception {
        throw new UnsupportedOperationException(getClass().getName() + " cannot compare two records in one write");
    }

    /** Tells whether {@link #grantIfIdle} works for this key. Then one request grants a key that another client had last. Does not block. */
    default boolean canGrantIfIdle(String key) {
        return false;
    }

    /**
     * Writes a grant with the key's next generation, if the key has the known version or is idle. The write is as durable as that of any grant, and has
     * the same conditions on the {@linkplain #life server's life}. A key is <i>idle</i> if all of this is true:
     *
     * <ul>
     *   <li>Its record has a generation above 0, and names no lease, reservation or revocation.
     *   <li>It has the term and the incarnation of the grant, and its {@code lastReleased} is not the lease id of the grant.
     *   <li>This server has written it last, before a time that its clock had reached when this call began, and has reached now. So each later write
     *       stops a request that comes late or twice, as a version does.
     * </ul>
     *
     * <p>A store may refuse an idle key, for example one that was released a moment ago. That only costs a request.
     *
     * @param grant as it follows the known version. On another record, only its generation differs
     * @param known {@link Version#ABSENT} if the caller knows no version that the grant can follow. A key without a record is always refused
     * @return the new version and the record that was written, or a refusal. A refusal may tell the record, or {@link Stored#absent}
     * @throws Exception see {@link #compareAndSet}
     */
    default Written grantIfIdle(LeaseRecord grant, Version known, Duration timeout) throws Exception {
        throw new UnsupportedOperationException(getClass().getName() + " cannot count generations");
    }

    /**
     * Writes a record that only has one more waiter at the end of its queue than the record of the expected version. The default compares
     * and sets.
     *
     * <p>If somebody waits already, a store may add the waiter beside the record, so that it does not get into the way of the holder. Then the
     * version may stay as it is. {@link io.leasehold.spi.LeaseRules#withJoined} says what reads show from now on, also after
     * writes that did not know of the waiter.
     *
     * @return see {@link #compareAndSet}
     * @throws Exception see {@link #compareAndSet}
     */
    default Written join(String key, Version expected, LeaseRecord record, Duration timeout) throws Exception {
        return compareAndSet(key, expected, record, timeout);
    }

    // Optional: heartbeats

    /**
     * Reads for a heartbeat, which does so after a write that was refused or not answered. A store that keeps connections for heartbeats sends this
     * read the way of a {@linkplain Write#isHeartbeat heartbeat's write}. The default calls {@link #read}.
     *
     * @throws Exception see {@link #read}
     */
    default Optional<Stored> readForHeartbeat(String key, Duration timeout) throws Exception {
        return read(key, timeout);
    }

    /**
     * Tells whether a session may extend the lease of this key. If other programs judge the lease by its record alone, it must send its own heartbeats.
     * Does not block.
     */
    default boolean allowsSession(String key) {
        return true;
    }

    /** A write, as a store may pass it around. */
    record Write(String key, Version expected, LeaseRecord record) {

        /** Whether it only extends a lease or writes a session. If its outcome is unknown, the next one follows soon and nothing is lost. */
        public boolean isHeartbeat() {
            return key.startsWith(LeaseAdmin.SESSIONS)
                    || (record.namesLease() && record.beat() > 0 && !expected.keepsAge(record));
        }
    }

    // Optional: servers that can lose a write in a failover

    /**
     * Tells which life of the back end would apply a write now. Does not block. A store whose servers replace each other refuses a grant
     * if {@link LeaseRecord#incarnation()} is not the life of the server that has to write it, or if the generation is below its
     * {@link Life#start()}. It also refuses a session's heartbeat until it knows the server's present start. Then the caller asks again.
     *
     * @return {@link Life#ENDLESS} if no server can have missed a write
     */
    default Life life(String key) {
        return Life.ENDLESS;
    }

    /**
     * Tells how a life began, so that a grace period can follow one that may have lost grants. It is asked about once for each life. A store that
     * implements this applies a holder's write-back on any server: that write changes the generation, has a beat above 0, and names no life.
     *
     * @return empty if another life has answered
     * @throws Exception if there is no answer
     * @hidden
     */
    @Internal
    default Optional<Origin> origin(String key, Life life, Duration timeout) throws Exception {
        return Optional.of(Origin.withoutGracePeriod(""));
    }

    /**
     * Asks to be told when a server may have a new life. The listener does not block.
     *
     * @hidden
     */
    @Internal
    default void onNewLife(Runnable listener) {}

    /**
     * How a life began. Times are microseconds on the server's clock.
     *
     * @param began a time at which the life had begun. It may be too late. If it is too early, because the server ran before it replaced
     *     another, only a note tells of the loss. Zero if the server has lost nothing and has no note
     * @param now when the server told this, or earlier
     * @param timeline changes with each takeover and outlasts a restart; empty if the server has none. One that no client has noted shows a loss
     * @param whyNoGracePeriod for operators, with {@link Loss#IGNORED}; empty if there is nothing to say
     * @param note the note of the epoch, if the store has found it in the same request. That saves its read
     * @hidden
     */
    @Internal
    record Origin(Loss loss, long began, long now, String timeline, String whyNoGracePeriod, Optional<Stored> note) {

        /** Whether the life lacks grants of the one before. */
        public enum Loss {
            /** It may. */
            POSSIBLE,
            /** This client has no sign of that, but another one may have left a note. */
            UNKNOWN,
            /** The server does not tell, or the user does not want a grace period. */
            IGNORED
        }

        /** Without the note. */
        public Origin(Loss loss, long began, long now, String timeline, String whyNoGracePeriod) {
            this(loss, began, now, timeline, whyNoGracePeriod, Optional.empty());
        }

        /** Of a server that tells. */
        public Origin(Loss loss, long began, long now) {
            this(loss, began, now, "", "");
        }

        /** {@return the origin of a life that gets no grace period} */
        public static Origin withoutGracePeriod(String why) {
            return new Origin(Loss.IGNORED, 0, 0, "", why);
        }
    }

    /**
     * Tells whether other clients can see a write before it is as durable as this store promises, as on Redis with replicas. Then no client uses a
     * grant that it has only seen: it calls {@link #confirm} first. Does not block.
     */
    default boolean showsUnconfirmedWrites(String key) {
        return false;
    }

    /**
     * Writes a record that confirms the grant in the record of the expected version, before its holder uses it. The write must be as durable as that
     * of a grant. The default compares and sets.
     *
     * @return see {@link #compareAndSet}
     * @throws Exception see {@link #compareAndSet}. After {@link io.leasehold.LeaseUnavailableException}, the grant is not used
     */
    default Written confirm(String key, Version expected, LeaseRecord record, Duration timeout) throws Exception {
        return compareAndSet(key, expected, record, timeout);
    }

    /**
     * A server epoch, which this API calls a life of the back end. It ends when another server takes over, or when the server restarts: the next one may have missed the
     * last grants. Grants name their life in the record. So the next life can tell which generations it must leave out.
     *
     * @param id differs between any two lives; empty if the back end does not tell
     * @param floor above the generations that former lives have given, such as the time in microseconds
     * @param seenNanos since when this store has known of this life, on the client's clock
     * @param start the time in microseconds when the server last started or recovered, if it can do so and keep its id; else 0. The grants that
     *     it has lost are below this time, so all further ones must reach it
     */
    record Life(String id, long floor, long seenNanos, long start) {
        /** The only life of a back end that forgets nothing. */
        public static final Life ENDLESS = new Life("", 1, 0);

        /** More grants of one key than a server can have missed, and less than one second of {@link #floor}. */
        private static final long MISSED_GRANTS = 1_000_000;

        /** A life whose id changes whenever writes may have been lost. */
        public Life(String id, long floor, long seenNanos) {
            this(id, floor, seenNanos, 0);
        }

        /** The least generation of the next grant in this life. */
        public long leastGeneration(LeaseRecord last) {
            if (id.isEmpty()) {
                return floor;
            }
            long least = last.incarnation().equals(id) ? 1 : Math.max(floor, last.generation() + MISSED_GRANTS);
            return Math.max(least, start);
        }

        /**
         * {@return whether this life has made the record's last grant, so that it lacks no later one} True if the back end does not tell.
         *
         * @hidden
         */
        @Internal
        public boolean hasGranted(LeaseRecord last) {
            return id.isEmpty() || leastGeneration(last) <= last.generation();
        }

        /** Changes whenever the server may have lost writes; empty if the back end does not tell. */
        public String name() {
            return start == 0 ? id : id + " since " + start;
        }

        /** Names this life in the record of a grant. */
        public LeaseRecord sign(LeaseRecord granted) {
            return equals(ENDLESS)
                    ? granted
                    : granted.toBuilder().incarnation(id).build();
        }
    }
}
