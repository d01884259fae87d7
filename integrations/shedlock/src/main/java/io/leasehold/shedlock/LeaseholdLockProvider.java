package io.leasehold.shedlock;

import io.leasehold.Durations;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseLostException;
import io.leasehold.LeaseSpec;
import io.leasehold.spi.ThreadLeases;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.LockException;
import org.jspecify.annotations.Nullable;

/**
 * ShedLock's locks as leases. Replace the {@code LockProvider} bean by {@code new LeaseholdLockProvider(client)}, and nothing else.
 *
 * <p>{@code lockAtLeastFor} works as before. {@code lockAtMostFor} counts only {@linkplain #withLockAtMostFor on request}: heartbeats keep the lock for
 * as long as the job runs, and if its process dies, the lock is free 15 seconds later.
 *
 * <p>With {@code leasehold-spring}, a lock lasts until the caller's transaction has ended, and a method may also have {@code @Leased} with the same key.
 */
public final class LeaseholdLockProvider implements ExtensibleLockProvider {

    private final LeaseClient client;
    private final boolean hasLimit;
    private final Function<Lease, Runnable> scope;
    private final AtomicReference<LockCall.@Nullable Outage> lastOutage = new AtomicReference<>();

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
        this(client, scope, false);
    }

    private LeaseholdLockProvider(LeaseClient client, Function<Lease, Runnable> scope, boolean hasLimit) {
        this.client = client;
        this.scope = scope;
        this.hasLimit = hasLimit;
    }

    /**
     * Ends the lock of a job that hangs after its {@code lockAtMostFor}, see {@link LeaseSpec#atMostFor}. ShedLock does not stop the job.
     *
     * @return another provider; this one does not change
     */
    public LeaseholdLockProvider withLockAtMostFor() {
        return new LeaseholdLockProvider(client, scope, true);
    }

    /**
     * Waits for no holder, unless that seems to be dead, see {@link LeaseSpec#waitOutDeadHolder}. If the store is unavailable, it asks again for 30 seconds,
     * as a {@link io.leasehold.recipe.ScheduledJob} does.
     *
     * @throws LockException if the thread is interrupted
     * @throws io.leasehold.LeaseUnavailableException if the server does not answer by then
     */
    @Override
    public Optional<SimpleLock> lock(LockConfiguration configuration) {
        Optional<Lease> own = ThreadLeases.OF_FRAMEWORK
                .flatMap(framework -> framework.held(configuration.getName()))
                .filter(this::isOfClient);
        if (own.isPresent()) {
            if (!configuration.getLockAtLeastFor().isZero()) {
                own.get().holdAtLeastFor(configuration.getLockAtLeastFor());
            }
            if (hasLimit) {
                own.get().holdAtMostFor(limitOf(configuration));
            }
            return Optional.of(new LeaseLock(configuration, own.get(), scope.apply(own.get())));
        }
        LeaseSpec spec = LeaseSpec.of(configuration.getName())
                .minimumHold(configuration.getLockAtLeastFor())
                .waitOutDeadHolder();
        LockCall call = new LockCall(client, hasLimit ? spec.atMostFor(limitOf(configuration)) : spec, lastOutage);
        try {
            return call.acquire().map(lease -> lockOf(configuration, lease, call));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new LockException("interrupted while locking '" + configuration.getName() + "'", e);
        }
    }

    private boolean isOfClient(Lease lease) {
        return client.held().stream().anyMatch(held -> held.fence().equals(lease.fence()));
    }

    /** ShedLock allows zero. */
    private static Duration limitOf(LockConfiguration configuration) {
        return Durations.max(Duration.ofNanos(1), configuration.getLockAtMostFor());
    }

    private LeaseLock lockOf(LockConfiguration configuration, Lease lease, LockCall call) {
        Runnable leave = scope.apply(lease);
        return new LeaseLock(configuration, lease, () -> {
            leave.run();
            ThreadLeases.OF_FRAMEWORK.ifPresentOrElse(
                    framework -> framework.closeAfterTransactions(lease), lease::close);
            call.freesThread();
        });
    }

    /** Not ShedLock's own base class: that refuses to unlock after an extension has failed, and the thread would keep the lease for ever. */
    private final class LeaseLock implements SimpleLock {
        private final LockConfiguration configuration;
        private final Lease lease;
        private final Runnable unlock;
        private boolean isValid = true;

        private LeaseLock(LockConfiguration configuration, Lease lease, Runnable unlock) {
            this.configuration = configuration;
            this.lease = lease;
            this.unlock = unlock;
        }

        @Override
        public void unlock() {
            requireValid();
            isValid = false;
            unlock.run();
        }

        /** Heartbeats extend the lease by themselves, so only its two times change. */
        @Override
        public Optional<SimpleLock> extend(Duration lockAtMostFor, Duration lockAtLeastFor) {
            requireValid();
            LockConfiguration next =
                    new LockConfiguration(ClockProvider.now(), configuration.getName(), lockAtMostFor, lockAtLeastFor);
            try {
                lease.holdAtLeastFor(lockAtLeastFor);
                if (hasLimit) {
                    lease.holdAtMostFor(limitOf(next));
                }
            } catch (LeaseLostException e) {
                return Optional.empty();
            }
            isValid = false;
            return Optional.of(new LeaseLock(next, lease, unlock));
        }

        private void requireValid() {
            if (!isValid) {
                throw new IllegalStateException(
                        "the lock of '" + configuration.getName() + "' has been unlocked or extended already");
            }
        }
    }
}
