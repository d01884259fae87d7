package io.leasehold.recordstore;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseId;
import io.leasehold.LeaseRecord;
import io.leasehold.ProviderTraits;
import io.leasehold.recordstore.RecordStore.Life;
import io.leasehold.recordstore.RecordStore.Stored;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.recordstore.RecordStoreProvider.HolderWitness;
import io.leasehold.recordstore.RecordStoreProvider.Observations;
import io.leasehold.spi.LeaseRules;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * What this client has seen of each key: the last record, when the heartbeats of its own leases were sent, and since when the leases of others are
 * unchanged. It decides from this how long a lease still lasts. If something is forgotten, it costs one read, or one more ttl before a takeover.
 * Thread-safe.
 */
final class Memory {

    private static final Duration LEAST = Duration.ofMillis(1);

    /** How much later each waiter may take a lease that is over than the one in front of it. */
    private static final Duration HEAD_START = Duration.ofMillis(20);

    private static final long LONG_AGO_NANOS = ProviderTraits.LARGEST_TTL.toNanos();

    final LeaseClock clock;
    private final RecordStore store;
    private final Observations observations;
    private volatile HolderWitness witness;
    private final Cache<String, Known> records;

    /** The records that name a lease of this process. Other keys never push them out. */
    private final Cache<String, Known> ownRecords;

    private final Cache<LeaseId, Long> heartbeats;

    /** When own attempts joined a queue. All who stand behind them joined later. */
    private final Cache<LeaseId, Long> waiting;

    /** The own leases whose key another holder had just before. */
    private final Cache<LeaseId, Boolean> afterOthers;

    /** A record and its version. */
    record Known(LeaseRecord record, Version version) {}

    Memory(RecordStoreProvider.Builder settings) {
        this.clock = settings.context.clock();
        this.store = settings.store;
        this.observations =
                settings.observations.orElseGet(() -> Observations.inMemory(clock, settings.rememberedKeys));
        this.witness = settings.witness;
        this.records = cache(settings.rememberedKeys);
        this.ownRecords = cache(settings.rememberedLeases);
        this.heartbeats = cache(settings.rememberedLeases);
        this.waiting = cache(settings.rememberedLeases);
        this.afterOthers = cache(settings.rememberedKeys);
    }

    /** A cache that needs no thread. */
    static <K, V> Cache<K, V> cache(int entries) {
        if (entries < 1) {
            throw new IllegalArgumentException("cannot remember " + entries + " keys; the least is 1");
        }
        return Caffeine.newBuilder()
                .maximumSize(entries)
                .executor(Runnable::run)
                .build();
    }

    /** No holder depends on it. */
    Instant wallTime() {
        return Instant.ofEpochMilli(clock.wallMillis());
    }

    Optional<Known> recall(String key) {
        Known own = ownRecords.getIfPresent(key);
        return Optional.ofNullable(own == null ? records.getIfPresent(key) : own);
    }

    void learn(LeaseRecord record, Version version) {
        boolean isOwn = record.leaseId().filter(id -> issued(id) || waited(id)).isPresent();
        (isOwn ? ownRecords : records).put(record.key(), new Known(record, version));
        (isOwn ? records : ownRecords).invalidate(record.key());
    }

    void forget(String key) {
        ownRecords.invalidate(key);
        records.invalidate(key);
    }

    /**
     * A grant to this lease id is about to be sent. A repeated request does not make the attempt younger.
     *
     * @param hasWaiters whether the grant takes over a queue, whose waiters may have joined at any time
     */
    void attempted(LeaseId leaseId, long sentNanos, boolean hasWaiters) {
        heartbeats.asMap().putIfAbsent(leaseId, sentNanos);
        if (hasWaiters) {
            waiting.asMap().putIfAbsent(leaseId, sentNanos - LONG_AGO_NANOS);
        }
    }

    /** Somebody else has the key. If the attempt has sent a grant, that was refused, and its time has not begun. */
    void notGranted(LeaseId leaseId) {
        heartbeats.invalidate(leaseId);
    }

    /** A grant or heartbeat that was sent at that time was applied. */
    void applied(LeaseId leaseId, long sentNanos) {
        heartbeats.asMap().merge(leaseId, sentNanos, (known, sent) -> sent - known > 0 ? sent : known);
    }

    /** Whether the last confirmed heartbeat of a lease of this process was sent before that time. */
    boolean appliedBefore(LeaseId leaseId, long nanos) {
        Long sent = heartbeats.getIfPresent(leaseId);
        return sent != null && sent - nanos < 0;
    }

    void ended(LeaseId leaseId) {
        heartbeats.invalidate(leaseId);
        waiting.invalidate(leaseId);
        afterOthers.invalidate(leaseId);
    }

    /** An attempt of this process is about to take a place in a queue. */
    void waits(LeaseId leaseId, long sentNanos) {
        waiting.put(leaseId, sentNanos);
    }

    /** As {@link #waits}, for an attempt that takes the first place. Those behind it may have joined at any time. */
    void overtakes(LeaseId leaseId) {
        waits(leaseId, clock.nanoTime() - LONG_AGO_NANOS);
    }

    void followsOther(LeaseId leaseId) {
        afterOthers.put(leaseId, true);
    }

    /** Whether another holder had the key just before this lease. */
    boolean followedOther(LeaseId leaseId) {
        return afterOthers.asMap().containsKey(leaseId);
    }

    /** Whether all waiters of an own lease have surely joined within that time. */
    boolean hasQueueFormedWithin(LeaseRecord own, Duration time) {
        LeaseId id = own.leaseId().orElseThrow();
        Long since = waiting.getIfPresent(id);
        if (since == null && own.beat() == 0) {
            since = heartbeats.getIfPresent(id); // the key was free
        }
        return since != null && clock.nanoTime() - since < time.toNanos();
    }

    /** Whether the record grants the key to an attempt of this process that has waited. */
    boolean isTurn(LeaseRecord record) {
        return !record.claim().isZero() && record.leaseId().filter(this::waited).isPresent();
    }

    /** Whether an attempt of this process stands in the queue of the record. */
    boolean hasPlace(LeaseRecord record) {
        return record.queue().stream().anyMatch(waiter -> waited(waiter.leaseId()));
    }

    boolean isFirst(LeaseRecord record) {
        return !record.queue().isEmpty() && waited(record.queue().get(0).leaseId());
    }

    private boolean waited(LeaseId leaseId) {
        return waiting.asMap().containsKey(leaseId);
    }

    /** Whether this process asked for that lease. */
    boolean issued(LeaseId leaseId) {
        return heartbeats.getIfPresent(leaseId) != null;
    }

    /** How much of the ttl of an own lease is left since its last confirmed heartbeat was sent; the whole ttl if that is not known. */
    Duration ownRemaining(LeaseId leaseId, Duration ttl) {
        Long sent = heartbeats.getIfPresent(leaseId);
        if (sent == null) {
            return ttl;
        }
        Duration left = ttl.minusNanos(clock.nanoTime() - sent);
        return left.isNegative() ? Duration.ZERO : left;
    }

    /**
     * How long somebody else's lease, reservation or session still lasts: until this client knows that its {@link LeaseRules#signOfLife} was unchanged
     * for the ttl of the record (rule 5.4). It knows this from its own monotonic clock, and from how old the store says that the record is.
     *
     * @param session the one that the record names, as it was read after the record. If it was not read, it counts as alive
     * @param inFront how many waiters are in front of the contender
     * @return zero if there is none or it is over, else at least 1 ms
     */
    Duration remaining(LeaseRecord record, Optional<Session> session, int inFront) {
        Optional<String> sign = LeaseRules.signOfLife(record);
        if (sign.isEmpty()) {
            return Duration.ZERO;
        }
        Duration silence = record.session().isEmpty()
                ? unchangedFor(record.key(), sign.get(), Duration.ZERO)
                : session.map(keeper -> silentFor(record, sign.get(), keeper)).orElse(Duration.ZERO);
        Duration left = lasts(record).plus(HEAD_START.multipliedBy(inFront)).minus(silence);
        boolean isProvablyGone = record.namesLease()
                && record.process().filter(witness::isProvablyGone).isPresent();
        if (left.isNegative() || left.isZero() || isProvablyGone) {
            return Duration.ZERO;
        }
        return left.compareTo(LEAST) < 0 ? LEAST : left;
    }

    /** A server that has taken over or recovered may have lost the heartbeat that made a whole lease of a claim. */
    private Duration lasts(LeaseRecord record) {
        Life life = store.life(record.key());
        boolean isOfFormerLife = !life.id().isEmpty() && life.leastGeneration(record) > record.generation();
        return isOfFormerLife ? record.ttl() : record.lasts();
    }

    /**
     * How long nobody has extended a lease that names a session. If the session keeps its slot, it has been written after the record, so only the
     * session counts. A session without a heartbeat may have been deleted a moment ago, so both count then.
     */
    private Duration silentFor(LeaseRecord record, String sign, Session session) {
        Duration ofSession = silentFor(session, Duration.ZERO);
        if (session.keeps(record)) {
            return session.isOver() ? record.ttl().plus(ofSession) : ofSession;
        }
        Duration ofRecord = unchangedFor(record.key(), sign, Duration.ZERO);
        return session.beat() == 0 && ofSession.compareTo(ofRecord) < 0 ? ofSession : ofRecord;
    }

    private Duration silentFor(Session session, Duration age) {
        return unchangedFor(session.key(), session.signOfLife(), age);
    }

    /**
     * What was seen of a record on one server says nothing about its copy on the next one, which may lack heartbeats. So a contender begins again
     * after a takeover, and the holder keeps its time.
     */
    private Duration unchangedFor(String key, String mark, Duration age) {
        String life = store.life(key).name();
        return observations.unchangedFor(key, life.isEmpty() ? mark : mark + " on " + life, age);
    }

    /** The store has just shown this record. */
    void saw(Stored stored) {
        LeaseRules.signOfLife(stored.record()).ifPresent(sign -> {
            Duration unused = unchangedFor(stored.record().key(), sign, stored.age());
        });
    }

    /** The store has just shown the session that keeps a lease, or that there is none. */
    Session sawSession(LeaseRecord lease, Optional<Stored> stored) {
        Session session = stored.map(found -> Session.of(found.record()))
                .orElseGet(() -> Session.unwritten(Session.keyOf(lease), lease.ttl()));
        Duration unused = silentFor(session, stored.map(Stored::age).orElse(Duration.ZERO));
        return session;
    }

    /** Whether the session has been silent for so long that its owner considers none of its leases valid any more. */
    boolean isSilent(Session session) {
        return session.beat() > 0 && silentFor(session, Duration.ZERO).compareTo(session.ttl()) >= 0;
    }

    /** From now on, no holder counts as gone before its ttl has passed. */
    void dropWitness() {
        witness = HolderWitness.NONE;
    }

    /** What a contender needs to prove that this process is gone. */
    Optional<String> identity() {
        return witness.identity();
    }
}
