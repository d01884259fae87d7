package io.leasehold.recordstore;

import com.github.benmanes.caffeine.cache.Cache;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseId;
import io.leasehold.LeaseRecord;
import io.leasehold.ProviderTraits;
import java.time.Duration;

/** When this provider's own attempts joined a queue, and when their grants and heartbeats were sent. Thread-safe. */
final class OwnAttempts {

    private static final long LONG_AGO_NANOS = ProviderTraits.LARGEST_TTL.toNanos();

    private final LeaseClock clock;
    private final Cache<LeaseId, Long> heartbeats;

    /** When own attempts joined a queue. All who stand behind them joined later. */
    private final Cache<LeaseId, Long> waiting;

    /** The own leases whose key another holder had just before. */
    private final Cache<LeaseId, Boolean> afterOthers;

    OwnAttempts(RecordStoreProvider.Builder settings) {
        this.clock = settings.context.clock();
        this.heartbeats = RecordCache.bounded(settings.rememberedLeases);
        this.waiting = RecordCache.bounded(settings.rememberedLeases);
        this.afterOthers = RecordCache.bounded(settings.rememberedKeys);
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

    boolean waited(LeaseId leaseId) {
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
}
