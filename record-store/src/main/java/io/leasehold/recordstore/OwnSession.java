package io.leasehold.recordstore;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseException;
import io.leasehold.LeaseId;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseRecord;
import io.leasehold.recordstore.OwnSessions.Group;
import io.leasehold.recordstore.RecordStore.Life;
import io.leasehold.recordstore.RecordStore.Stored;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.recordstore.RecordStore.Write;
import io.leasehold.recordstore.RecordStore.Written;
import io.leasehold.spi.Deadline;
import io.leasehold.spi.WriteLeaseProvider.LeaseGuard;
import io.leasehold.spi.WriteLeaseProvider.SharedHeartbeat;
import java.time.Duration;
import java.time.Instant;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One {@link Session} of this process: its slots, its heartbeats, and the checks of its records. The monitor of {@link OwnSessions} guards it. */
final class OwnSession implements SharedHeartbeat {

    private static final Logger LOG = LoggerFactory.getLogger(OwnSession.class);

    /** So many slots a session gives in its life. */
    private static final int MOST_SLOTS = 100_000;

    /** Within so many heartbeats a session reads the record of each of its leases, because not everybody who changes one warns the session. */
    private static final int BEATS_PER_ROUND = 50;

    final String key;
    private final OwnSessions all;
    private final RecordStore store;
    private final LeaseClock clock;
    private final OwnAttempts attempts;
    private final Group group;
    private final Life life;

    /** The leases whose records surely name a slot. The first is checked next. */
    @GuardedBy("all")
    private final Map<LeaseId, Member> members = new LinkedHashMap<>();

    /** Those that the session extends no more. Their slots are kept as long as somebody may rely on them. */
    @GuardedBy("all")
    private final Map<LeaseId, Leaving> leaving = new HashMap<>();

    /** Former members, until the client lets them leave. */
    @GuardedBy("all")
    private final Set<LeaseId> dropped = new HashSet<>();

    /** The slots of members and of those that leave, and some that no record names any more: gaps would make the text longer. */
    @GuardedBy("all")
    private final BitSet keeps = new BitSet();

    @GuardedBy("all")
    private final BitSet changed = new BitSet();

    @GuardedBy("all")
    private Optional<Version> version = Optional.of(Version.ABSENT); // empty if it is not known

    /** When the last heartbeat was sent that was confirmed, and that still counts. */
    @GuardedBy("all")
    private OptionalLong extendedNanos = OptionalLong.empty();

    @GuardedBy("all")
    private long beat;
    /** The last that was confirmed; 0 if the session has no record yet. */
    @GuardedBy("all")
    private long writtenBeat;

    @GuardedBy("all")
    private int slots;

    @GuardedBy("all")
    private int reserved;

    @GuardedBy("all")
    private boolean isFailing;

    @GuardedBy("all")
    private boolean isOver;

    private record Member(String key, int slot, long term) {}

    private record Leaving(int slot, long extendedNanos) {}

    OwnSession(OwnSessions all, RecordStore store, LeaseClock clock, OwnAttempts attempts, Group group, String key) {
        this.all = all;
        this.store = store;
        this.clock = clock;
        this.attempts = attempts;
        this.group = group;
        this.key = key;
        this.life = store.life(key);
    }

    /** Whether one more slot fits into the record, wherever the gaps come to be. A session without an answer gets none: only its key may fail. */
    boolean hasRoom() {
        synchronized (all) {
            int taken = members.size() + leaving.size() + reserved;
            return !isOver && !isFailing && slots < MOST_SLOTS && Session.fits(taken + 1, slots);
        }
    }

    int reserve() {
        synchronized (all) {
            if (members.isEmpty()) {
                forgetExpired(clock.nanoTime());
            }
            reserved++;
            return slots++;
        }
    }

    void unreserve() {
        synchronized (all) {
            reserved--;
        }
    }

    /**
     * Writes the session before any record names it. Then a session that is missing was deleted, and never comes back. Otherwise an observer could see it
     * missing before its first heartbeat and after its deletion, and take the time between for silence.
     *
     * @param timeout of the heartbeat that wants to name it
     * @return false if it may not exist
     */
    boolean create(Duration timeout) throws InterruptedException {
        synchronized (all) {
            if (writtenBeat > 0) {
                return true;
            }
        }
        Session empty = new Session(
                key,
                group.ttl(),
                1,
                new BitSet(),
                new BitSet(),
                false,
                Instant.ofEpochMilli(clock.wallMillis()).plus(group.ttl()));
        try {
            Written answer = store.compareAndSet(key, Version.ABSENT, empty.record(life), all.timeToCreate(timeout));
            synchronized (all) {
                if (writtenBeat == 0) { // if it was refused, the heartbeat of another lease was faster
                    version = answer.version();
                    beat = 1;
                    writtenBeat = 1;
                }
                all.created(true);
            }
            return true;
        } catch (InterruptedException e) {
            throw e;
        } catch (Exception e) {
            LOG.debug("session '{}' could not be created; the lease sends its own heartbeat", key, e);
            synchronized (all) {
                if (writtenBeat == 0 && !isFailing) {
                    isFailing = true;
                    all.created(false);
                }
            }
            return false;
        }
    }

    boolean admit(LeaseGuard lease, int slot) {
        synchronized (all) {
            if (isOver || changed.get(slot) || !isOnOwnServer(lease.key())) {
                return false;
            }
            keeps.set(slot);
            members.put(
                    lease.leaseId(), new Member(lease.key(), slot, lease.token().term()));
            dropped.remove(lease.leaseId());
            all.countMembers(1);
            return true;
        }
    }

    private boolean isOnOwnServer(String anyKey) {
        return store.life(anyKey).name().equals(group.life());
    }

    boolean isMember(LeaseId lease) {
        synchronized (all) {
            return members.containsKey(lease);
        }
    }

    void unnamed(LeaseId lease) {
        synchronized (all) {
            remove(lease);
            leaving.remove(lease);
        }
    }

    /** Lets a lease leave, and tells the client with the next heartbeat. */
    void drop(LeaseId lease) {
        synchronized (all) {
            if (remove(lease)) {
                dropped.add(lease);
            }
        }
    }

    @GuardedBy("all")
    private void dropAll(Predicate<Member> which) {
        members.entrySet().stream()
                .filter(entry -> which.test(entry.getValue()))
                .map(Map.Entry::getKey)
                .toList()
                .forEach(this::drop);
    }

    @Override
    public void leave(LeaseId lease) {
        synchronized (all) {
            dropped.remove(lease);
            remove(lease);
        }
    }

    /** From now on, the session does not count for the lease. Its last heartbeat still does. */
    @GuardedBy("all")
    private boolean remove(LeaseId lease) {
        Member member = members.remove(lease);
        if (member == null) {
            return false;
        }
        all.countMembers(-1);
        if (extendedNanos.isPresent()) {
            attempts.applied(lease, extendedNanos.getAsLong());
            leaving.put(lease, new Leaving(member.slot(), extendedNanos.getAsLong()));
        } else {
            keeps.clear(member.slot());
            all.forget(lease, this);
        }
        return true;
    }

    @Override
    public boolean mayOverlap() {
        return true;
    }

    @Override
    public Collection<LeaseId> send(Duration timeout) throws InterruptedException {
        Deadline deadline = new Deadline(timeout, clock);
        String what = "the heartbeat of session '" + key + "'";
        long before = writtenBeat();
        boolean isAnswered = false;
        try {
            extend(deadline, what);
            isAnswered = true;
            return dropped();
        } catch (InterruptedException | LeaseException e) {
            throw e;
        } catch (Exception e) {
            throw new LeaseOutcomeUnknownException("no answer to " + what, e);
        } finally {
            synchronized (all) {
                isFailing = !isAnswered && writtenBeat == before;
            }
        }
    }

    private long writtenBeat() {
        synchronized (all) {
            return writtenBeat;
        }
    }

    /** Several calls may be under way, and their answers may come in any order. */
    private void extend(Deadline deadline, String what) throws Exception {
        while (true) {
            long confirmed;
            long sent = clock.nanoTime();
            Optional<Version> known;
            Optional<Write> write;
            synchronized (all) {
                confirmed = writtenBeat;
                known = version;
                write = known.flatMap(expected -> next(expected, sent));
            }
            if (known.isEmpty()) {
                learn(store.readForHeartbeat(key, deadline.required(what)), confirmed);
                continue;
            }
            if (write.isEmpty()) {
                return;
            }
            Written answer = all.retries.resend(
                    deadline.required(what),
                    left -> store.compareAndSet(
                            key, write.get().expected(), write.get().record(), left));
            if (answer.version().isPresent()) {
                applied(write.get().record().generation(), answer.version().get(), sent);
                return;
            }
            answer.current().ifPresent(current -> learn(Optional.of(current), confirmed));
        }
    }

    private void applied(long appliedBeat, Version written, long sent) {
        synchronized (all) {
            if (appliedBeat > writtenBeat) {
                version = Optional.of(written);
                extendedNanos = OptionalLong.of(sent);
                writtenBeat = appliedBeat;
            }
            if (!isOnOwnServer(key)) { // another request has learned of a crash, and so let this write pass
                end();
            }
        }
    }

    /**
     * Somebody has ended the session, or wants us to read some records. Another server may have missed some of them.
     *
     * @param confirmed the last beat that was confirmed when the request was sent
     */
    private void learn(Optional<Stored> found, long confirmed) {
        synchronized (all) {
            Session now = found.map(stored -> Session.of(stored.record()))
                    .orElseGet(() -> Session.unwritten(key, group.ttl()));
            boolean isLost = now.beat() < confirmed;
            if (isLost || now.beat() >= writtenBeat) { // else a newer answer has overtaken this one
                version = Optional.of(found.map(Stored::version).orElse(Version.ABSENT));
            }
            changed.or(now.look());
            BitSet warned = changed;
            dropAll(member -> warned.get(member.slot()));
            beat = Math.max(beat, now.beat());
            if (now.isOver() || isLost) {
                end();
            }
        }
    }

    @GuardedBy("all")
    private void end() {
        isOver = true;
        dropAll(member -> true);
    }

    /** Empty if there is no lease to extend. */
    private Optional<Write> next(Version expected, long now) {
        synchronized (all) {
            if (!isOnOwnServer(key)) {
                end();
            }
            if (!life.equals(Life.ENDLESS) && !all.hasOneServer) {
                dropAll(member -> !isOnOwnServer(member.key()));
            }
            forgetExpired(now);
            if (members.isEmpty()) {
                return Optional.empty();
            }
            if (!Session.fits(keeps)) {
                keeps.clear();
                members.values().forEach(member -> keeps.set(member.slot()));
                leaving.values().forEach(lease -> keeps.set(lease.slot()));
            }

            version = Optional.empty(); // until there is an answer
            Instant expiresAt = Instant.ofEpochMilli(clock.wallMillis()).plus(group.ttl());
            Session next =
                    new Session(key, group.ttl(), ++beat, (BitSet) keeps.clone(), new BitSet(), false, expiresAt);
            return Optional.of(new Write(key, expected, next.record(life)));
        }
    }

    /** After a silence of one ttl, no lease from before may be extended (rule 5.5). The session itself can go on, unless somebody has ended it. */
    @GuardedBy("all")
    private void forgetExpired(long now) {
        long ttl = group.ttl().toNanos();
        if (extendedNanos.isPresent() && now - extendedNanos.getAsLong() >= ttl) {
            dropAll(member -> true);
            extendedNanos = OptionalLong.empty();
        }
        for (Iterator<Map.Entry<LeaseId, Leaving>> each = leaving.entrySet().iterator(); each.hasNext(); ) {
            Map.Entry<LeaseId, Leaving> lease = each.next();
            if (now - lease.getValue().extendedNanos() >= ttl) {
                keeps.clear(lease.getValue().slot());
                all.forget(lease.getKey(), this);
                each.remove();
            }
        }
    }

    private Collection<LeaseId> dropped() {
        synchronized (all) {
            return List.copyOf(dropped);
        }
    }

    /** A lease whose record has changed is dropped. It sends a heartbeat of its own, and so learns what has happened. */
    @Override
    public Collection<LeaseId> check(Duration timeout) throws InterruptedException {
        Map<String, Map.Entry<LeaseId, Member>> asked = nextToCheck();
        if (!asked.isEmpty()) {
            store.readAll(List.copyOf(asked.keySet()), timeout, new RecordStore.Answers<>() {
                @Override
                public void answered(String leaseKey, Optional<Stored> answer) {
                    Map.Entry<LeaseId, Member> lease = Objects.requireNonNull(asked.get(leaseKey));
                    if (answer.filter(stored -> isUnchanged(stored.record(), lease))
                            .isEmpty()) {
                        dropIfMember(lease);
                    }
                }

                @Override
                public void failed(String leaseKey, Exception cause) {
                    if (cause instanceof InvalidLeaseRecordException) {
                        dropIfMember(Objects.requireNonNull(asked.get(leaseKey)));
                    }
                    LOG.debug("the record of '{}' could not be checked", leaseKey, cause);
                }
            });
        }
        return dropped();
    }

    private Map<String, Map.Entry<LeaseId, Member>> nextToCheck() {
        synchronized (all) {
            int wanted = (members.size() + BEATS_PER_ROUND - 1) / BEATS_PER_ROUND;
            Map<String, Map.Entry<LeaseId, Member>> next = new LinkedHashMap<>();
            for (int i = all.allowedChecks(wanted, members.size()); i > 0; i--) {
                LeaseId first = members.keySet().iterator().next();
                Member member = Objects.requireNonNull(members.remove(first));
                members.put(first, member);
                next.put(member.key(), Map.entry(first, member));
            }
            return next;
        }
    }

    private boolean isUnchanged(LeaseRecord record, Map.Entry<LeaseId, Member> lease) {
        return record.leaseId().equals(Optional.of(lease.getKey()))
                && record.session().equals(Session.name(key, lease.getValue().slot()))
                && record.term() == lease.getValue().term()
                && record.revoked()
                        .filter(act -> act.leaseId().equals(lease.getKey()))
                        .isEmpty();
    }

    private void dropIfMember(Map.Entry<LeaseId, Member> lease) {
        synchronized (all) {
            if (lease.getValue().equals(members.get(lease.getKey()))) {
                drop(lease.getKey());
            }
        }
    }

    @GuardedBy("all")
    private boolean isUnused() {
        if (!members.isEmpty() || reserved > 0) {
            return false;
        }
        forgetExpired(clock.nanoTime());
        return leaving.isEmpty();
    }

    /** Whether it has no lease, and will get none. */
    boolean isDisposable() {
        synchronized (all) {
            return isUnused() && (!hasRoom() || !isOnOwnServer(key));
        }
    }

    void deleteIfUnused(Deadline deadline) {
        Optional<Version> last;
        synchronized (all) {
            last = writtenBeat > 0 && isUnused() ? version : Optional.empty();
        }
        try {
            if (last.isPresent() && !deadline.left().isZero()) {
                boolean unused = store.delete(key, last.get(), deadline.left());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (Exception e) {
            LOG.debug("the record of session '{}' is left to the cleanup", key, e);
        }
    }
}
