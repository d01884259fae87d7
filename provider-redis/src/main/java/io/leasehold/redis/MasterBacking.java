package io.leasehold.redis;

import io.leasehold.Durations;
import io.leasehold.LeaseSpec;
import io.leasehold.redis.Address.Quorum;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a master of sentinels may grant and extend leases. One that has lost replicas may be cut off and replaced, so it needs a recent word of a
 * sentinel that has a quorum. Such a sentinel would know of a failover. Thread-safe.
 */
@NullMarked
final class MasterBacking {

    /** The word counts for this part of a ttl. That is half of the default margin, and the sentinels' own timers need the rest. */
    private static final int PART_OF_TTL = 10;

    private int mostReached;
    private int knownToSentinels;
    private @Nullable Address backed;

    synchronized void reaches(int replicas) {
        mostReached = Math.max(mostReached, replicas);
    }

    synchronized void isAnotherServer() {
        mostReached = 0;
    }

    /** Takes the result of any search. */
    synchronized Address heard(Address master) {
        knownToSentinels = master.replicas();
        // without a replica, no server can take over
        if (master.quorum().compareTo(Quorum.MISSING) > 0
                || (master.quorum() == Quorum.MISSING && master.replicas() == 0)) {
            backed = master;
            mostReached = Math.min(mostReached, master.replicas()); // an operator has removed the others
        }
        return master;
    }

    /**
     * Whether a write has to wait for the sentinels. A short ttl must not make the client ask them all the time.
     *
     * @param replicas how many the master reaches
     * @param sinceNanos when the call began. Its lease counts from then, so a slow search still serves it
     */
    synchronized boolean isMissing(int replicas, Duration ttl, long sinceNanos) {
        if (replicas >= Math.max(mostReached, Math.min(1, knownToSentinels))) {
            return false;
        }
        long lasts = Durations.max(ttl, LeaseSpec.DEFAULT_TTL).toNanos() / PART_OF_TTL;
        return backed == null || sinceNanos - backed.askedNanos() >= lasts;
    }
}
