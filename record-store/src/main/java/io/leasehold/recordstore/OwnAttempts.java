package io.leasehold.recordstore;

import io.leasehold.LeaseClock;
import io.leasehold.LeaseId;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.ProviderTraits;
import io.leasehold.internal.Caches;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** When this provider's own attempts joined a queue, and when their grants and heartbeats were sent. An attempt is kept until it has ended. Thread-safe. */
final class OwnAttempts {

    private static final long LONG_AGO_NANOS = ProviderTraits.LARGEST_TTL.toNanos();

    /**
     * What is known of one lease id.
     *
     * @param sent when its last confirmed heartbeat was sent, or else its first grant
     * @param joined when it joined a queue. All who stand behind it joined later
     * @param followsOther whether another holder had the key just before
     * @param record the last one that named it
     */
    private record Own(
            @Nullable Long sent,
            @Nullable Long joined,
            boolean followsOther,
            boolean isShortLived,
            @Nullable LeaseRecord record) {
        static final Own NEW = new Own(null, null, false, false, null);

        Own sentAt(@Nullable Long nanos) {
            return new Own(nanos, joined, followsOther, isShortLived, record);
        }

        Own joinedAt(long nanos) {
            return new Own(sent, nanos, followsOther, isShortLived, record);
        }
    }

    private final LeaseClock clock;
    private final Map<LeaseId, Own> all;

    OwnAttempts(RecordStoreProvider.Builder settings) {
        this.clock = settings.context.clock();
        this.all = Caches.bounded(settings.rememberedLeases);
    }

    private Own of(LeaseId leaseId) {
        return all.getOrDefault(leaseId, Own.NEW);
    }

    private void change(LeaseId leaseId, UnaryOperator<Own> change) {
        all.compute(leaseId, (same, own) -> change.apply(own == null ? Own.NEW : own));
    }

    /** A request of the attempt is about to be decided. Returns whether nothing was known of it. */
    boolean begins(AcquireRequest request) {
        return request.attributes().containsKey(LeaseSpec.SHORT_LIVED)
                ? all.putIfAbsent(request.leaseId(), new Own(null, null, false, true, null)) == null
                : !all.containsKey(request.leaseId());
    }

    boolean isShortLived(LeaseId leaseId) {
        return of(leaseId).isShortLived;
    }

    /**
     * A grant to this lease id is about to be sent. A repeated request does not make the attempt younger.
     *
     * @param hasWaiters whether the grant takes over a queue, whose waiters may have joined at any time
     */
    void attempted(LeaseId leaseId, long sentNanos, boolean hasWaiters) {
        change(leaseId, own -> {
            Own sent = own.sent == null ? own.sentAt(sentNanos) : own;
            return hasWaiters && own.joined == null ? sent.joinedAt(sentNanos - LONG_AGO_NANOS) : sent;
        });
    }

    /** Somebody else has the key. If the attempt has sent a grant, that was refused, and its time has not begun. */
    void notGranted(LeaseId leaseId) {
        all.computeIfPresent(leaseId, (same, own) -> own.sentAt(null));
    }

    /** A grant or heartbeat that was sent at that time was applied. */
    void applied(LeaseId leaseId, long sentNanos) {
        change(leaseId, own -> own.sent == null || sentNanos - own.sent > 0 ? own.sentAt(sentNanos) : own);
    }

    /** When the last confirmed heartbeat of a lease of this process was sent, or else its grant. A turn needs no request, so it counts from the join. */
    OptionalLong confirmedNanos(LeaseId leaseId) {
        Own own = of(leaseId);
        Long sent = own.sent == null ? own.joined : own.sent;
        return sent == null ? OptionalLong.empty() : OptionalLong.of(sent);
    }

    /** The record names an attempt of this process. It is kept in case the server loses it. */
    void named(LeaseRecord record) {
        all.computeIfPresent(
                record.leaseId().orElseThrow(),
                (same, own) -> new Own(own.sent, own.joined, own.followsOther, own.isShortLived, record));
    }

    Optional<LeaseRecord> recordOf(LeaseId leaseId) {
        return Optional.ofNullable(of(leaseId).record);
    }

    void ended(LeaseId leaseId) {
        all.remove(leaseId);
    }

    int size() {
        return all.size();
    }

    /** An attempt of this process is about to take a place in a queue. */
    void waits(LeaseId leaseId, long sentNanos) {
        change(leaseId, own -> own.joinedAt(sentNanos));
    }

    /** As {@link #waits}, for an attempt that takes the first place. Those behind it may have joined at any time. */
    void overtakes(LeaseId leaseId) {
        waits(leaseId, clock.nanoTime() - LONG_AGO_NANOS);
    }

    void followsOther(LeaseId leaseId) {
        change(leaseId, own -> new Own(own.sent, own.joined, true, own.isShortLived, own.record));
    }

    /** Whether another holder had the key just before this lease. */
    boolean followedOther(LeaseId leaseId) {
        return of(leaseId).followsOther;
    }

    /** Whether all waiters of an own lease have surely joined within that time. */
    boolean hasQueueFormedWithin(LeaseRecord record, Duration time) {
        Own own = of(record.leaseId().orElseThrow());
        Long since = own.joined;
        if (since == null && record.beat() == 0) {
            since = own.sent; // the key was free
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
        return of(leaseId).joined != null;
    }

    /** Whether this process asked for that lease. */
    boolean issued(LeaseId leaseId) {
        return of(leaseId).sent != null;
    }

    /** How much of the ttl of an own lease is left since its last confirmed heartbeat was sent; the whole ttl if that is not known. */
    Duration ownRemaining(LeaseId leaseId, Duration ttl) {
        Long sent = of(leaseId).sent;
        if (sent == null) {
            return ttl;
        }
        Duration left = ttl.minusNanos(clock.nanoTime() - sent);
        return left.isNegative() ? Duration.ZERO : left;
    }
}
