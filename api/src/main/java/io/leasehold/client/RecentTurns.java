package io.leasehold.client;

import io.leasehold.LeaseRecord;
import io.leasehold.internal.Caches;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Tells whether the turns at a key are short, across the calls of one client. It counts from the last two grants for which a caller has waited. So a long
 * hold, or a time in which nobody wanted the key, makes the turns long. Thread-safe.
 */
@NullMarked
final class RecentTurns {

    /** Two rounds of a full queue. Thousands of short turns, long ago, must not hide the long ones since. */
    private static final int MAX_TURNS = 50;

    private final ValidityClock clock;
    private final Map<String, LastGrants> grants = Caches.bounded(Waiters.MOST_KEYS);

    private record Grant(long generation, long atNanos) {}

    /**
     * Both are the same until there are two.
     *
     * @param turn the average turn from the newer grant until a caller first saw that it was over
     */
    private record LastGrants(Grant older, Grant newer, Optional<Duration> turn) {}

    RecentTurns(ValidityClock clock) {
        this.clock = clock;
    }

    void grantedAfterWait(String key, long generation) {
        Grant grant = new Grant(generation, clock.nanoTime());
        grants.compute(key, (same, last) -> new LastGrants(last == null ? grant : last.newer, grant, Optional.empty()));
    }

    /**
     * This client's last turn, if that took less than the limit. The turns of the others before and after it count too. Their average may be half as long
     * again, because they include the sleep of waiters, which stretches even the shortest turn to the limit.
     */
    Optional<Duration> shorterThan(Duration limit, LeaseRecord now) {
        LastGrants known = grants.computeIfPresent(
                now.key(),
                (key, last) ->
                        new LastGrants(last.older, last.newer, last.turn.or(() -> averageSince(last.newer, now))));
        return Optional.ofNullable(known)
                .filter(last -> isBelow(averageSince(last.older, now), limit.plus(limit.dividedBy(2))))
                .flatMap(LastGrants::turn)
                .filter(turn -> turn.compareTo(limit) < 0);
    }

    private static boolean isBelow(Optional<Duration> turn, Duration limit) {
        return turn.filter(known -> known.compareTo(limit) < 0).isPresent();
    }

    /** Empty while the record still has that grant. */
    private Optional<Duration> averageSince(Grant grant, LeaseRecord now) {
        long turns = Math.min(MAX_TURNS, now.generation() - grant.generation);
        return turns > 0 ? Optional.of(Duration.ofNanos((clock.nanoTime() - grant.atNanos) / turns)) : Optional.empty();
    }
}
