package io.leasehold.tck;

import io.leasehold.Lease;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseListener;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.ProviderTraits;
import io.leasehold.Watch;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;
import java.util.function.Consumer;

/** The production client, except for what its leases say of themselves. */
class MisreportedClient implements LeaseClient {

    private final LeaseClient correct;
    private final BiPredicate<Lease, Call> isHeld;

    /** What goes on with a lease. */
    static final class Call {
        private volatile boolean releasing;

        boolean isReleasing() {
            return releasing;
        }
    }

    MisreportedClient(LeaseClient correct, BiPredicate<Lease, Call> isHeld) {
        this.correct = correct;
        this.isHeld = isHeld;
    }

    void release(Lease lease) throws InterruptedException {
        lease.release();
    }

    private Lease misreported(Lease lease) {
        Call call = new Call();
        return (Lease) Proxy.newProxyInstance(
                Lease.class.getClassLoader(), new Class<?>[] {Lease.class}, (proxy, method, arguments) -> {
                    switch (method.getName()) {
                        case "equals" -> {
                            return proxy == arguments[0];
                        }
                        case "isHeld" -> {
                            return isHeld.test(lease, call);
                        }
                        case "release" -> {
                            call.releasing = true;
                            try {
                                release(lease);
                            } finally {
                                call.releasing = false;
                            }
                            return null;
                        }
                        default -> {
                            try {
                                return method.invoke(lease, arguments);
                            } catch (InvocationTargetException e) {
                                throw e.getCause();
                            }
                        }
                    }
                });
    }

    @Override
    public Optional<Lease> tryAcquire(LeaseSpec spec) throws InterruptedException {
        return correct.tryAcquire(spec).map(this::misreported);
    }

    @Override
    public Lease acquire(LeaseSpec spec) throws InterruptedException {
        return misreported(correct.acquire(spec));
    }

    @Override
    public Lease acquire(LeaseSpec spec, Duration timeout) throws InterruptedException {
        return misreported(correct.acquire(spec, timeout));
    }

    @Override
    public CompletableFuture<Lease> acquireAsync(LeaseSpec spec, Duration timeout) {
        return correct.acquireAsync(spec, timeout).thenApply(this::misreported);
    }

    @Override
    public Optional<LeaseRecord> inspect(String key) throws InterruptedException {
        return correct.inspect(key);
    }

    @Override
    public Watch watch(String key, Consumer<LeaseRecord> listener) {
        return correct.watch(key, listener);
    }

    @Override
    public Watch listen(LeaseListener listener) {
        return correct.listen(listener);
    }

    @Override
    public List<Lease> held() {
        return correct.held().stream().map(this::misreported).toList();
    }

    @Override
    public LeaseAdmin admin() {
        return correct.admin();
    }

    @Override
    public LeaseClock clock() {
        return correct.clock();
    }

    @Override
    public CompletableFuture<Void> schedule(Runnable task, Duration delay) {
        return correct.schedule(task, delay);
    }

    @Override
    public Map<String, LeaseRecord> inspectAll(Collection<String> keys) throws InterruptedException {
        return correct.inspectAll(keys);
    }

    @Override
    public int queuedCalls() {
        return correct.queuedCalls();
    }

    @Override
    public void keepLeasesAtShutdown() {
        correct.keepLeasesAtShutdown();
    }

    @Override
    public ProviderTraits traits() {
        return correct.traits();
    }

    @Override
    public boolean isClosed() {
        return correct.isClosed();
    }

    @Override
    public void close() {
        correct.close();
    }
}
