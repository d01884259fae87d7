package io.leasehold.shedlock;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import java.util.Optional;
import java.util.function.Function;
import net.javacrumbs.shedlock.core.AbstractSimpleLock;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.LockException;

/**
 * ShedLock's locks as leases. Replace the {@code LockProvider} bean by {@code new LeaseholdLockProvider(client)}, and nothing else.
 *
 * <p>{@code lockAtLeastFor} works as before. {@code lockAtMostFor} is not needed: heartbeats keep the lock for as long as the job runs, and if its
 * process dies, the lock is free 15 seconds later.
 */
public final class LeaseholdLockProvider implements ExtensibleLockProvider {

    private final LeaseClient client;
    private final Function<Lease, Runnable> scope;

    /**
     * Locks over a client.
     *
     * @param client not closed by the provider
     */
    public LeaseholdLockProvider(LeaseClient client) {
        this(client, lease -> () -> {});
    }

    /**
     * Locks over a client, and tells the thread that works under a lock which lease it has. With {@code CurrentLease::enter} of
     * {@code leasehold-spring}, its transactions are fenced.
     *
     * @param client not closed by the provider
     * @param scope called by the thread that locks; its result is called by the thread that unlocks, which is the same one in ShedLock
     */
    public LeaseholdLockProvider(LeaseClient client, Function<Lease, Runnable> scope) {
        this.client = client;
        this.scope = scope;
    }

    /**
     * Tries once. It waits only for a holder that seems to be dead, see {@link LeaseSpec#waitOutDeadHolder}.
     *
     * @throws LockException if the thread is interrupted
     * @throws io.leasehold.LeaseUnavailableException if the server does not answer
     */
    @Override
    public Optional<SimpleLock> lock(LockConfiguration configuration) {
        LeaseSpec spec = LeaseSpec.of(configuration.getName())
                .minimumHold(configuration.getLockAtLeastFor())
                .waitOutDeadHolder();
        try {
            return client.tryAcquire(spec).map(lease -> new LeaseLock(configuration, lease, scope.apply(lease)));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new LockException("interrupted while locking '" + configuration.getName() + "'", e);
        }
    }

    private static final class LeaseLock extends AbstractSimpleLock {
        private final Lease lease;
        private final Runnable leave;

        private LeaseLock(LockConfiguration configuration, Lease lease, Runnable leave) {
            super(configuration);
            this.lease = lease;
            this.leave = leave;
        }

        @Override
        protected void doUnlock() {
            leave.run();
            lease.close();
        }

        /** Heartbeats extend the lease by themselves. */
        @Override
        protected Optional<SimpleLock> doExtend(LockConfiguration next) {
            return lease.isHeld() ? Optional.of(new LeaseLock(next, lease, leave)) : Optional.empty();
        }
    }
}
