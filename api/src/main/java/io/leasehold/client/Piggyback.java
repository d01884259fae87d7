package io.leasehold.client;

import io.leasehold.Capability;
import io.leasehold.Durations;
import io.leasehold.LeaseId;
import io.leasehold.LeaseRecord;
import io.leasehold.ProviderTraits;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult;
import io.leasehold.spi.WriteLeaseProvider.Join;
import io.leasehold.spi.WriteLeaseProvider.LeaseGuard;
import io.leasehold.spi.WriteLeaseProvider.ReleaseAndJoinResult;
import io.leasehold.spi.WriteLeaseProvider.ReleaseRequest;
import io.leasehold.spi.WriteLeaseProvider.ReleaseResult;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Sends the first request of a waiting caller together with this client's release of the same key: one write frees the key and joins its queue.
 *
 * <p>A join of its own would collide with the release. So while the client's lease is young, the next caller sends nothing. Thread-safe.
 */
final class Piggyback {

    /** Longer local turns gain little, and other clients would wait as many times longer. */
    private static final Duration MAX_LOCAL_TIME = Duration.ofMillis(80);

    /** Where waiters poll rarely, local turns may last for so many polls instead. */
    private static final int MAX_POLLS_OVERTAKEN = 2;

    /** After so long, the release may be far away, and the next caller asks by itself. */
    private static final Duration LONGEST = Duration.ofMillis(80);

    /** A caller with less time needs the store's answer now. */
    private static final Duration LEAST_TIME_LEFT = LONGEST.multipliedBy(4);

    private final Map<String, HeldLease> leases = new ConcurrentHashMap<>();
    private final ProviderConnection provider;
    private final ValidityClock clock;
    private final int maxLocalTurns;
    private final Function<String, Optional<? extends Callers>> callersOf;

    /** The callers of this client that wait for one key. A reserved attempt gets exactly one outcome, and is never sent again. */
    interface Callers {

        /** Begins the try of the first caller, if that one rests and {@link Piggyback#mayCarry} it. */
        Optional<Attempt> reserveFirst();

        void answered(Attempt attempt, AcquireResult result);

        void failed(Attempt attempt, Throwable cause);
    }

    /**
     * The turns that this client has had at a key in a row, each granted by the release of the one before.
     *
     * @param sinceNanos when the first of them was granted
     */
    record LocalTurns(long count, long sinceNanos) {}

    /** A lease of this client, and for how much longer its release is awaited. */
    record Hold(LeaseRecord record, Duration left) {}

    Piggyback(
            ProviderConnection provider,
            ValidityClock clock,
            int maxLocalTurns,
            Function<String, Optional<? extends Callers>> callersOf) {
        this.maxLocalTurns = maxLocalTurns;
        this.callersOf = callersOf;
        this.provider = provider;
        this.clock = clock;
    }

    void began(HeldLease lease) {
        leases.put(lease.fence.key(), lease);
    }

    void ended(String key, LeaseId leaseId) {
        leases.computeIfPresent(key, (same, lease) -> lease.fence.leaseId().equals(leaseId) ? null : lease);
    }

    /** Empty if the caller is to ask the store now. */
    Optional<Hold> awaitedBy(PendingAcquire caller) {
        HeldLease lease = leases.get(caller.spec.key());
        long left = lease == null ? 0 : LONGEST.toNanos() - (clock.nanoTime() - lease.grantedAt);
        return lease != null && left > 0 && mayCarry(caller)
                ? Optional.of(new Hold(recordOf(lease), Duration.ofNanos(left)))
                : Optional.empty();
    }

    boolean mayCarry(PendingAcquire caller) {
        return caller.place.get() == null
                && !caller.result.isDone()
                && !caller.waitsOutHolder()
                && caller.timeLeft() > LEAST_TIME_LEFT.toNanos()
                && provider.canReleaseAndJoin();
    }

    /**
     * Releases a lease together with the request of the next caller.
     *
     * @param onReleased runs before that caller gets its answer
     * @return false if there is no such caller; then nothing was sent
     */
    boolean release(HeldLease lease, ReleaseRequest request, Duration timeout, Consumer<ReleaseResult> onReleased)
            throws InterruptedException {
        Optional<? extends Callers> waiting = callersOf.apply(request.key());
        Optional<Attempt> reserved = waiting.flatMap(Callers::reserveFirst);
        if (reserved.isEmpty()) {
            return false;
        }
        Callers callers = waiting.orElseThrow();
        Attempt next = reserved.get();
        LocalTurns turns = lease.localTurns;
        long sent = clock.nanoTime();
        ReleaseAndJoinResult both;
        try {
            both = provider.releaseAndJoin(request, new Join(next.request, mayOvertake(turns)), timeout);
        } catch (InterruptedException | RuntimeException | Error e) {
            callers.failed(next, e);
            throw e;
        }
        next.caller.turns.joinedAfter(clock.nanoTime() - sent);
        onReleased.accept(both.release());
        if (both.next() instanceof AcquireResult.Granted) {
            next.caller.localTurns = new LocalTurns(turns.count() + 1, turns.sinceNanos());
        }
        callers.answered(next, both.next());
        return true;
    }

    /** The turn of another client costs a notification, a read or a poll. So the application may allow a few local turns first. */
    private boolean mayOvertake(LocalTurns turns) {
        return turns.count() < maxLocalTurns
                && clock.nanoTime() - turns.sinceNanos() < maxLocalTime().toNanos();
    }

    private Duration maxLocalTime() {
        ProviderTraits traits = provider.traits();
        return traits.capabilities().contains(Capability.PUSH_WATCH)
                ? MAX_LOCAL_TIME
                : Durations.max(MAX_LOCAL_TIME, traits.pollInterval().multipliedBy(MAX_POLLS_OVERTAKEN));
    }

    /** What the store would show of the lease, without its waiters. */
    private static LeaseRecord recordOf(HeldLease lease) {
        LeaseGuard guard = lease.guard;
        return new LeaseRecord.Builder(guard.key())
                .term(guard.token().term())
                .grantedTerm(guard.token().term())
                .generation(guard.token().generation())
                .leaseId(guard.leaseId())
                .holder(guard.holder())
                .ttl(guard.ttl())
                .acquiredAt(guard.expiresAt().minus(guard.ttl()))
                .expiresAt(guard.expiresAt())
                .attributes(RecordAttributes.of(lease.spec))
                .build();
    }
}
