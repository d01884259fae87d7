package io.leasehold.client;

import io.leasehold.LeaseId;
import io.leasehold.LeaseRecord;
import io.leasehold.spi.WriteLeaseProvider.LeaseGuard;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Knows which keys this client has only just been granted, until their release is answered. The next caller of such a key sends nothing: its join would
 * get in the way of the release, which can take it along instead. Thread-safe.
 */
final class ShortHolds {

    /** After so long, the release may be far away, and the next caller asks by itself. */
    private static final Duration LONGEST = Duration.ofMillis(80);

    /** A caller with less time needs the store's answer now. */
    private static final Duration LEAST_TIME_LEFT = LONGEST.multipliedBy(4);

    private final Map<String, HeldLease> leases = new ConcurrentHashMap<>();
    private final ProviderConnection provider;
    private final ValidityClock clock;

    /** A lease of this client, and for how much longer its release is awaited. */
    record Hold(LeaseRecord record, Duration left) {}

    ShortHolds(ProviderConnection provider, ValidityClock clock) {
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
        return lease != null && left > 0 && mayTakeAlong(caller)
                ? Optional.of(new Hold(recordOf(lease), Duration.ofNanos(left)))
                : Optional.empty();
    }

    boolean mayTakeAlong(PendingAcquire caller) {
        return caller.place.get() == null
                && !caller.result.isDone()
                && !caller.waitsOutHolder()
                && caller.timeLeft() > LEAST_TIME_LEFT.toNanos()
                && provider.canReleaseAndJoin();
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
                .attributes(Acquirer.published(lease.spec))
                .build();
    }
}
