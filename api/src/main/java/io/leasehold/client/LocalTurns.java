package io.leasehold.client;

import io.leasehold.Capability;
import io.leasehold.ProviderTraits;

/**
 * Decides whether the next caller of this client overtakes the waiters of other clients, for one key. Where waiters poll, a key that goes to another
 * client is idle until its next poll. Not thread-safe.
 */
final class LocalTurns {

    /** Longer turns gain little, and the others would wait as many times longer. */
    private static final int LONGEST_IN_POLLS = 2;

    private final int most;
    private int turns;
    private long firstGrantedAt;
    private long lastGeneration;

    /** See {@link io.leasehold.LeaseClient.Builder#localTurns}. */
    LocalTurns(int most) {
        this.most = most;
    }

    /** Counts the turn of a lease that is being released. */
    void count(HeldLease released) {
        long generation = released.fence.token().generation();
        if (turns == 0 || generation != lastGeneration + 1) {
            turns = 0;
            firstGrantedAt = released.grantedAt;
        }
        turns = Math.min(most, turns + 1);
        lastGeneration = generation;
    }

    boolean allowsAnother(ProviderTraits traits, long now) {
        return turns < most
                && !traits.capabilities().contains(Capability.PUSH_WATCH)
                && now - firstGrantedAt
                        < LONGEST_IN_POLLS * traits.pollInterval().toNanos();
    }
}
