package io.leasehold.recipe.internal.permits;

import io.leasehold.Capability;
import io.leasehold.Durations;
import io.leasehold.Watch;
import io.leasehold.recipe.internal.Waits;
import io.leasehold.recipe.internal.slots.SlotAllocator;
import io.leasehold.spi.Deadline;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;

/** Tells the first waiter when to look for a free permit again. Used by one thread at a time. */
final class PermitWatches implements AutoCloseable {

    /** A watch costs a request. So more permits than these are only watched by a caller that has waited for a moment. */
    private static final int WATCHED_AT_ONCE = 8;

    private static final int MOST_WATCHED = 64;
    private static final Duration MOMENT = Duration.ofMillis(50);
    private static final Duration SHORTEST_POLL = Duration.ofMillis(10);
    private static final int POLLS_PER_TTL = 8;

    /** Where a try finds out that a holder's process is gone, that is worth more tries. */
    private static final Duration POLL_FOR_GONE_HOLDER = Duration.ofMillis(250);

    private final SlotAllocator slots;
    private final int count;
    private final Duration ttl;
    private final Runnable onFree;
    private final Deadline asFirst;
    private final List<Watch> watches = new ArrayList<>();
    private final NavigableSet<Integer> seenFree = new ConcurrentSkipListSet<>();

    PermitWatches(SlotAllocator slots, int count, Duration ttl, Runnable onFree) {
        this.slots = slots;
        this.count = count;
        this.ttl = ttl;
        this.onFree = onFree;
        this.asFirst = Waits.unlimited(slots.client);
    }

    static Duration longestPause(Duration ttl) {
        return ttl.dividedBy(POLLS_PER_TTL);
    }

    /** Opens the watches when they are due, and returns the pause until the next poll. Nothing but a poll tells of a holder that has died. */
    Duration beginPause() {
        Set<Capability> capabilities = slots.client.traits().capabilities();
        Duration waited = asFirst.elapsed();
        Duration longest = capabilities.contains(Capability.INSTANT_TAKEOVER)
                ? Durations.min(longestPause(ttl), POLL_FOR_GONE_HOLDER)
                : longestPause(ttl);
        boolean notifies = capabilities.contains(Capability.PUSH_WATCH);
        if (notifies && count <= (waited.compareTo(MOMENT) < 0 ? WATCHED_AT_ONCE : MOST_WATCHED)) {
            while (watches.size() < count) {
                watches.add(watch(watches.size()));
            }
            return seenFree.isEmpty() ? longest : Duration.ZERO;
        }
        Duration shortest = notifies
                ? SHORTEST_POLL
                : Durations.max(SHORTEST_POLL, slots.client.traits().pollInterval());
        return Durations.min(Durations.max(shortest, waited.dividedBy(2)), longest);
    }

    private Watch watch(int number) {
        return slots.client.watch(slots.key(number), record -> {
            if (record.namesLease()) {
                seenFree.remove(number);
            } else {
                seenFree.add(number);
                onFree.run();
            }
        });
    }

    /** The lowest permit that a watch has shown free. It is returned once. */
    Optional<Integer> nextFree() {
        return Optional.ofNullable(seenFree.pollFirst());
    }

    int free() {
        return seenFree.size();
    }

    @Override
    public void close() {
        watches.forEach(Watch::close);
    }
}
