package io.leasehold.recipe;

import io.leasehold.Lease;
import io.leasehold.LeaseSpec;
import io.leasehold.Watch;

/**
 * Watches over the work of a {@link SingleWriter} or a {@link LeaderElection}, from before it begins until it has stopped. The {@code Watchdog} of the
 * artifact {@code leasehold-watchdog} is such a guard.
 */
@FunctionalInterface
public interface WorkGuard {

    /**
     * Begins to guard the work under a lease. The recipe calls this on its own thread after each grant, before any callback of the application. After an
     * exception, it begins no work, frees the key, and asks again one second later.
     *
     * @param stop makes the recipe step down from this lease, as its {@code resign()} does. It does not block, and any thread may call it
     * @return the recipe closes it when the callbacks and all writes have returned, and before it frees the key. That is also so after a loss
     */
    Watch guard(Lease lease, Runnable stop);

    /**
     * Refuses a spec whose leases this cannot guard. The recipe calls it once, before it sends anything. The default accepts every spec.
     *
     * @throws IllegalArgumentException naming the value and the limit
     */
    default void requireGuardable(LeaseSpec spec) {}
}
