package io.leasehold.recordstore;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.leasehold.Durations;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseId;
import io.leasehold.ProviderTraits;
import io.leasehold.spi.Deadline;
import io.leasehold.spi.WriteLeaseProvider.LeaseGuard;
import io.leasehold.spi.WriteLeaseProvider.SharedHeartbeat;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Finds a {@link Session} of this process for each lease. A lease gets a slot with a heartbeat of its own, so short leases never see a session. From
 * then on the session's heartbeats extend it. If somebody has changed a lease, its slot is never used again: the lease sends a heartbeat of its own,
 * and may get another slot with it.
 *
 * <p>Thread-safe. Its monitor also guards each {@link OwnSession}, and is free while a request is under way.
 */
final class OwnSessions {

    /** On a cluster, a session has to be on the same server as its leases. So many names are tried. */
    private static final int MOST_NAMES = 10_000;

    private static final Duration LONGEST_DELETE = Duration.ofSeconds(1);
    /** Ends before the client sends a second try of the heartbeat that waits for it. It doubles with each failure. */
    private static final Duration FIRST_CREATION = Duration.ofMillis(2_500);

    /** On a slow store, the rest of a heartbeat's timeout must suffice for the write of the lease. */
    private static final int CREATION_PART_OF_TIMEOUT = 7;

    private static final double NANOS_PER_SECOND = 1e9;

    /** What has not been used of the reads of so many seconds may still be used. */
    private static final int SECONDS_OF_SAVED_CHECKS = 60;

    private final RecordStore store;
    private final LeaseClock clock;
    private final OwnAttempts attempts;
    final IdempotentRetries retries;
    final boolean hasOneServer;
    private final double checksPerSecond;

    @GuardedBy("this")
    private final Map<Group, List<OwnSession>> sessions = new HashMap<>();

    /** The session whose slot a lease has, or had last. */
    @GuardedBy("this")
    private final Map<LeaseId, OwnSession> homes = new HashMap<>();

    @GuardedBy("this")
    private double savedChecks;

    @GuardedBy("this")
    private long savedAtNanos;

    @GuardedBy("this")
    private int members;

    @GuardedBy("this")
    private Duration longestCreation = FIRST_CREATION;

    /** Leases that can share a session. A server that takes over may have missed some of them. */
    record Group(Duration ttl, String life) {}

    /** A slot that one heartbeat is about to name. */
    record Slot(OwnSession session, int number) {
        String name() {
            return Session.name(session.key, number);
        }
    }

    OwnSessions(RecordStoreProvider.Builder settings, OwnAttempts attempts, IdempotentRetries retries) {
        this.retries = retries;
        this.store = settings.store;
        this.clock = settings.context.clock();
        this.hasOneServer = settings.hasOneServer;
        this.attempts = attempts;
        this.checksPerSecond = settings.checksPerSecond;
        this.savedAtNanos = clock.nanoTime();
    }

    /** The caller calls {@link #unreserve} when its heartbeat has ended. */
    synchronized Slot reserve(LeaseGuard lease) {
        Group group = new Group(lease.ttl(), store.life(lease.key()).name());
        List<OwnSession> known = sessions.get(group);
        OwnSession session = known == null
                ? open(group)
                : known.stream().filter(OwnSession::hasRoom).findFirst().orElseGet(() -> open(group));
        return new Slot(session, session.reserve());
    }

    @GuardedBy("this")
    private OwnSession open(Group group) {
        sessions.values().forEach(all -> all.removeIf(OwnSession::isDisposable)); // the cleanup deletes their records
        sessions.values().removeIf(List::isEmpty);
        String key = randomKey();
        for (int i = 0; i < MOST_NAMES && !store.life(key).name().equals(group.life()); i++) {
            key = randomKey();
        }
        OwnSession session = new OwnSession(this, store, clock, attempts, group, key);
        sessions.computeIfAbsent(group, any -> new ArrayList<>()).add(session);
        return session;
    }

    synchronized Duration timeToCreate(Duration ofHeartbeat) {
        return Durations.min(longestCreation, ofHeartbeat.dividedBy(CREATION_PART_OF_TIMEOUT));
    }

    synchronized void created(boolean isAnswered) {
        longestCreation = isAnswered
                ? FIRST_CREATION
                : Durations.min(longestCreation.multipliedBy(2), ProviderTraits.LARGEST_TTL);
    }

    private static String randomKey() {
        return LeaseAdmin.SESSIONS + LeaseId.random();
    }

    synchronized void unreserve(Slot slot) {
        slot.session().unreserve();
    }

    /** The record of a lease surely names that slot. Returns what extends the lease from now on. */
    synchronized Optional<SharedHeartbeat> join(LeaseGuard lease, Slot slot) {
        if (!slot.session().admit(lease, slot.number())) {
            return Optional.empty();
        }
        homes.put(lease.leaseId(), slot.session());
        return Optional.of(slot.session());
    }

    /** No session extends the lease any more. */
    synchronized void drop(LeaseId lease) {
        OwnSession home = homes.get(lease);
        if (home != null) {
            home.drop(lease);
        }
    }

    /** Whether a session of this process extends the lease. */
    synchronized boolean isMember(LeaseId lease) {
        OwnSession home = homes.get(lease);
        return home != null && home.isMember(lease);
    }

    /** A write was applied after which no record names the slot that the lease had. */
    synchronized void unnamed(LeaseId lease) {
        OwnSession home = homes.remove(lease);
        if (home != null) {
            home.unnamed(lease);
        }
    }

    /** A session keeps no slot for the lease any more. */
    synchronized void forget(LeaseId lease, OwnSession session) {
        homes.remove(lease, session);
    }

    synchronized void countMembers(int change) {
        members += change;
    }

    /** How many of the wanted records a session may read now. Each session gets its share of the limit, by its number of leases. */
    synchronized int allowedChecks(int wanted, int ownMembers) {
        if (Double.isInfinite(checksPerSecond)) {
            return wanted;
        }
        long now = clock.nanoTime();
        savedChecks = Math.min(
                checksPerSecond * SECONDS_OF_SAVED_CHECKS,
                savedChecks + checksPerSecond * (now - savedAtNanos) / NANOS_PER_SECOND);
        savedAtNanos = now;
        int share = (int) Math.ceil(savedChecks * ownMembers / Math.max(1, members));
        int allowed = Math.min(Math.min(wanted, share), (int) savedChecks);
        savedChecks -= allowed;
        return allowed;
    }

    /** Deletes the records of sessions that no lease needs any more. Those of clients that were killed stay until the cleanup finds them. */
    void close() {
        Deadline deadline = new Deadline(LONGEST_DELETE, clock);
        for (OwnSession session : all()) {
            session.deleteIfUnused(deadline);
        }
    }

    private synchronized List<OwnSession> all() {
        return sessions.values().stream().flatMap(List::stream).toList();
    }
}
