package io.leasehold.tck.internal.harness;

import io.leasehold.Capability;
import io.leasehold.Fence;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.ProviderContext;
import io.leasehold.recordstore.InMemoryRecordStore;
import io.leasehold.recordstore.RecordStoreProvider;
import io.leasehold.recordstore.StoreFeatures;
import io.leasehold.testing.ManualClock;
import java.time.Duration;

/** Keeps leases in memory and deletes their records on demand, for the tests that prune a gate. Its clock is manual. */
public final class ForgettingStore implements AutoCloseable {

    public static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final ManualClock clock = new ManualClock();
    private final LeaseClient client = LeaseClient.builder()
            .provider(RecordStoreProvider.over(
                            new InMemoryRecordStore(new InMemoryRecordStore.Table(), clock),
                            ProviderContext.of(clock, clock.newScheduler("forgetting")))
                    .features(StoreFeatures.builder()
                            .minimumTtl(Duration.ofMillis(50))
                            .capabilities(Capability.FORGETS_KEYS)
                            .build())
                    .build())
            .clock(new ManualClock()) // the client would take a step for a suspend, and lose its leases
            .open();

    public LeaseClient client() {
        return client;
    }

    /** Acquires the key and releases it. */
    public Fence use(String key) throws InterruptedException {
        try (Lease lease = client.tryAcquire(key).orElseThrow()) {
            return lease.fence();
        }
    }

    /** Deletes the records of all free keys with the prefix. */
    public void forget(String prefix) throws InterruptedException {
        clock.stepWall(Duration.ofHours(2));
        client.admin().forget(prefix, Duration.ofHours(1), TIMEOUT);
    }

    @Override
    public void close() {
        client.close();
    }
}
