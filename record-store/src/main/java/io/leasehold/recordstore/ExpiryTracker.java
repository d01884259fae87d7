package io.leasehold.recordstore;

import io.leasehold.Durations;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseRecord;
import io.leasehold.recordstore.RecordStore.Life;
import io.leasehold.recordstore.RecordStore.Stored;
import io.leasehold.recordstore.RecordStoreProvider.HolderWitness;
import io.leasehold.recordstore.RecordStoreProvider.Observations;
import io.leasehold.spi.LeaseRules;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * Decides how long the lease of another holder still lasts, from how long this provider has seen it unchanged. An observation that is evicted costs one
 * more ttl before a takeover. Thread-safe.
 */
final class ExpiryTracker {

    private static final Duration LEAST = Duration.ofMillis(1);

    /** How much later each waiter may take a lease that is over than the one in front of it. */
    private static final Duration HEAD_START = Duration.ofMillis(20);

    private final RecordStore store;
    private final LeaseClock clock;
    private final Observations observations;
    private volatile HolderWitness witness;

    ExpiryTracker(RecordStoreProvider.Builder settings) {
        this.store = settings.store;
        this.clock = settings.context.clock();
        this.observations = settings.observations.orElseGet(
                () -> Observations.inMemory(settings.context.clock(), settings.rememberedKeys));
        this.witness = settings.witness;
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
                : session.map(snapshot -> silentFor(record, sign.get(), snapshot))
                        .orElse(Duration.ZERO);
        Duration left = lasts(record).plus(HEAD_START.multipliedBy(inFront)).minus(silence);
        boolean isProvablyGone = record.namesLease()
                && record.process().filter(witness::isProvablyGone).isPresent();
        if (left.isNegative() || left.isZero() || isProvablyGone) {
            return Duration.ZERO;
        }
        return Durations.max(LEAST, left);
    }

    /** A server that has taken over or recovered may have lost the heartbeat that made a whole lease of a claim. */
    private Duration lasts(LeaseRecord record) {
        return store.life(record.key()).hasGranted(record) ? record.lasts() : record.ttl();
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
        return session.beat() == 0 ? Durations.min(ofSession, ofRecord) : ofRecord;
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
            Duration unused = unchangedFor(stored.record().key(), sign, agreedAge(stored));
        });
    }

    /**
     * The age that the store tells, as far as a second clock agrees with it. The server's clock may have stepped before this client first heard of it.
     * For that time, the wall clocks of the holder and of this client are the second clock. They can only delay a takeover.
     */
    private Duration agreedAge(Stored stored) {
        LeaseRecord record = stored.record();
        Life life = store.life(record.key());
        if (life.equals(Life.ENDLESS)) {
            return stored.age();
        }
        Duration sinceFirstAnswer = Duration.ofNanos(clock.nanoTime() - life.seenNanos());
        Duration byWallClocks =
                Duration.between(record.expiresAt().minus(record.lasts()), Instant.ofEpochMilli(clock.wallMillis()));
        return Durations.min(stored.age(), Durations.max(sinceFirstAnswer, byWallClocks));
    }

    /** The store has just shown the session that keeps a lease, or that there is none. */
    Session sawSession(LeaseRecord lease, Optional<Stored> stored) {
        Session session = stored.map(found -> Session.of(found.record()))
                .orElseGet(() -> Session.unwritten(Session.keyOf(lease), lease.ttl()));
        Duration unused = silentFor(session, stored.map(this::agreedAge).orElse(Duration.ZERO));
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
