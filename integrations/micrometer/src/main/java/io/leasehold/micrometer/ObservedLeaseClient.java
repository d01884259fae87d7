package io.leasehold.micrometer;

import io.leasehold.HolderId;
import io.leasehold.Lease;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.LeaseListener;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.ProviderTraits;
import io.leasehold.Watch;
import io.leasehold.internal.AsyncAcquire;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * A client that observes each call that acquires a lease. With Micrometer Tracing, the trace of the caller shows who waited for whom.
 *
 * <p>The observation is named {@code leasehold.wait}. Its parent is the current observation of the caller.
 *
 * <table>
 * <caption>Key values</caption>
 * <tr><th>key</th><th>cardinality</th><th>value</th></tr>
 * <tr><td>{@code lease.key}</td><td>low</td><td>the key or its recipe, or their group</td></tr>
 * <tr><td>{@code outcome}</td><td>low</td><td>granted, held_by_other, cancelled, failed</td></tr>
 * <tr><td>{@code lease.waited.for}</td><td>high</td><td>who held the key meanwhile, in this order; missing if it was free</td></tr>
 * </table>
 */
public final class ObservedLeaseClient implements LeaseClient {

    private final LeaseClient client;
    private final ObservationRegistry registry;
    private final Function<String, String> group;

    /**
     * Observations with the first 50 keys as they are, and groups for further and short-lived ones, as {@link LeaseholdMetrics} has them.
     *
     * @param client does the work; closed with this client
     * @param registry gets the observations
     */
    public ObservedLeaseClient(LeaseClient client, ObservationRegistry registry) {
        this(client, registry, new BoundedKeys(true));
    }

    /**
     * Observations for groups of keys.
     *
     * @param client does the work; closed with this client
     * @param registry gets the observations
     * @param group gives the value of {@code lease.key}, such as {@code order} for each {@code order/4711}
     */
    public ObservedLeaseClient(LeaseClient client, ObservationRegistry registry, Function<String, String> group) {
        this.client = client;
        this.registry = registry;
        this.group = group;
    }

    @Override
    public Optional<Lease> tryAcquire(LeaseSpec spec) throws InterruptedException {
        return new Wait(spec).observe(client::tryAcquire, lease -> lease.isPresent() ? Wait.GRANTED : Wait.HELD);
    }

    @Override
    public Lease acquire(LeaseSpec spec) throws InterruptedException {
        return new Wait(spec).observe(client::acquire, lease -> Wait.GRANTED);
    }

    @Override
    public Lease acquire(LeaseSpec spec, Duration timeout) throws InterruptedException {
        return new Wait(spec).observe(told -> client.acquire(told, timeout), lease -> Wait.GRANTED);
    }

    @Override
    public CompletableFuture<Lease> acquireAsync(LeaseSpec spec, Duration timeout) {
        Wait wait = new Wait(spec);
        CompletableFuture<Lease> result;
        try {
            result = client.acquireAsync(wait.spec, timeout);
        } catch (RuntimeException e) {
            wait.failed(e);
            throw e;
        }
        AsyncAcquire.observe(result, (lease, error) -> {
            if (error == null) {
                wait.ended(Wait.GRANTED);
            } else {
                wait.failed(error);
            }
        });
        return result;
    }

    /** One call, from its begin to its end. */
    private final class Wait {
        private static final String GRANTED = "granted";
        private static final String HELD = "held_by_other";

        private final Set<String> holders = new CopyOnWriteArraySet<>();
        private final LeaseSpec spec;
        private final Observation observation;

        private Wait(LeaseSpec asked) {
            spec = asked.onHeldByOther(noting(holders));
            if (asked.isShortLived()) {
                KeyTags.markShortLived(asked.key(), group);
            }
            String key = KeyTags.of(asked.key(), group);
            observation = Observation.createNotStarted("leasehold.wait", registry)
                    .contextualName("acquire " + key)
                    .lowCardinalityKeyValue("lease.key", key)
                    .start();
        }

        /** The lease keeps its spec, and so may keep these names, but not the observation. */
        private static Consumer<LeaseRecord> noting(Set<String> holders) {
            return record -> record.holder().map(HolderId::text).ifPresent(holders::add);
        }

        /** What the provider's driver observes becomes a child. */
        @SuppressWarnings("try") // why: the scope is not used, only open
        private <T> T observe(Call<T> call, Function<T, String> outcome) throws InterruptedException {
            T result;
            try (Observation.Scope scope = observation.openScope()) {
                result = call.apply(spec);
            } catch (InterruptedException | RuntimeException | Error e) {
                failed(e);
                throw e;
            }
            ended(outcome.apply(result));
            return result;
        }

        private void failed(Throwable error) {
            if (error instanceof LeaseHeldByOtherException) {
                ended(HELD);
            } else if (error instanceof CancellationException) {
                ended("cancelled");
            } else {
                observation.error(error);
                ended("failed");
            }
        }

        private void ended(String outcome) {
            if (!holders.isEmpty()) {
                observation.highCardinalityKeyValue("lease.waited.for", String.join(", ", holders));
            }
            observation.lowCardinalityKeyValue("outcome", outcome).stop();
        }
    }

    @FunctionalInterface
    private interface Call<T> {
        T apply(LeaseSpec spec) throws InterruptedException;
    }

    @Override
    public Optional<LeaseRecord> inspect(String key) throws InterruptedException {
        return client.inspect(key);
    }

    @Override
    public Map<String, LeaseRecord> inspectAll(Collection<String> keys) throws InterruptedException {
        return client.inspectAll(keys);
    }

    @Override
    public Watch watch(String key, Consumer<LeaseRecord> listener) {
        return client.watch(key, listener);
    }

    @Override
    public Watch listen(LeaseListener listener) {
        return client.listen(listener);
    }

    @Override
    public List<Lease> held() {
        return client.held();
    }

    @Override
    public void ping() throws InterruptedException {
        client.ping();
    }

    @Override
    public LeaseAdmin admin() {
        return client.admin();
    }

    @Override
    public LeaseClock clock() {
        return client.clock();
    }

    @Override
    public CompletableFuture<Void> schedule(Runnable task, Duration delay) {
        return client.schedule(task, delay);
    }

    @Override
    public boolean isLockService() {
        return client.isLockService();
    }

    @Override
    public ProviderTraits traits() {
        return client.traits();
    }

    @Override
    public int queuedCalls() {
        return client.queuedCalls();
    }

    @Override
    public void keepLeasesAtShutdown() {
        client.keepLeasesAtShutdown();
    }

    @Override
    public boolean isClosed() {
        return client.isClosed();
    }

    @Override
    public void close() {
        client.close();
    }
}
