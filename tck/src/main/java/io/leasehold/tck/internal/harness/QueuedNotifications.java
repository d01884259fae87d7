package io.leasehold.tck.internal.harness;

import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseScheduler;
import io.leasehold.ProviderTraits;
import io.leasehold.Watch;
import io.leasehold.spi.Sweeper;
import io.leasehold.spi.WriteLeaseProvider;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Turns a provider's notifications into tasks of the virtual clock. The thread that advances the clock runs them, so
 * virtual time cannot pass while a client acts on one, and no thread of the driver ever waits for the test.
 */
public final class QueuedNotifications implements WriteLeaseProvider {

    private final WriteLeaseProvider provider;
    private final LeaseScheduler queue;
    private final Thread test = Thread.currentThread();

    public QueuedNotifications(WriteLeaseProvider provider, LeaseClock clock) {
        this.provider = provider;
        this.queue = clock.newScheduler("tck-notifications");
    }

    @Override
    public Watch watch(String key, Runnable listener) {
        return provider.watch(key, () -> deliver(listener));
    }

    @Override
    public Watch watchFree(String key, Runnable listener) {
        return provider.watchFree(key, () -> deliver(listener));
    }

    @Override
    public Watch watchTurn(String key, Runnable listener) {
        return provider.watchTurn(key, () -> deliver(listener));
    }

    private void deliver(Runnable listener) {
        if (Thread.currentThread().equals(test)) {
            listener.run();
        } else {
            queue.schedule(listener, Duration.ZERO);
        }
    }

    @Override
    public AcquireResult acquire(AcquireRequest request, Duration timeout) throws InterruptedException {
        return provider.acquire(request, timeout);
    }

    @Override
    public AcquireResult acquireFirst(AcquireRequest request, Duration timeout) throws InterruptedException {
        return provider.acquireFirst(request, timeout);
    }

    @Override
    public HeartbeatResult heartbeat(Heartbeat beat, Duration timeout) throws InterruptedException {
        return provider.heartbeat(beat, timeout);
    }

    @Override
    public ReleaseResult release(ReleaseRequest request, Duration timeout) throws InterruptedException {
        return provider.release(request, timeout);
    }

    @Override
    public boolean canReleaseAndJoin() {
        return provider.canReleaseAndJoin();
    }

    @Override
    public ReleaseAndJoinResult releaseAndJoin(ReleaseRequest release, Join next, Duration timeout)
            throws InterruptedException {
        return provider.releaseAndJoin(release, next, timeout);
    }

    @Override
    public Optional<LeaseRecord> inspect(String key, Duration timeout) throws InterruptedException {
        return provider.inspect(key, timeout);
    }

    @Override
    public List<LeaseRecord> inspectAll(List<String> keys, Duration timeout) throws InterruptedException {
        return provider.inspectAll(keys, timeout);
    }

    @Override
    public boolean isLockService() {
        return provider.isLockService();
    }

    @Override
    public ProviderTraits traits() {
        return provider.traits();
    }

    @Override
    public OptionalInt maxConcurrentRequests() {
        return provider.maxConcurrentRequests();
    }

    @Override
    public Optional<LeaseAdmin> admin() {
        return provider.admin();
    }

    @Override
    public Optional<Sweeper> sweeper() {
        return provider.sweeper();
    }

    @Override
    public void close() {
        queue.close();
        provider.close();
    }
}
