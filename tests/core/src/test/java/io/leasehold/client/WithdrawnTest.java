package io.leasehold.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Capability;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderTraits;
import io.leasehold.recordstore.InMemoryRecordStore;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.RecordStoreProvider;
import io.leasehold.recordstore.StoreFeatures;
import io.leasehold.testing.ManualClock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a provider has withdrawn is not used any more (rule 14.2), and the reads of sessions keep to their limit. */
class WithdrawnTest {

    private final ManualClock clock = new ManualClock();
    private final InMemoryRecordStore store = new InMemoryRecordStore(new InMemoryRecordStore.Table(), clock);
    private final RecordStoreProvider.Builder builder = RecordStoreProvider.over(
                    store, ProviderContext.of(clock, clock.newScheduler("test")))
            .traits(ProviderTraits.of(Duration.ofSeconds(1), Capability.FORGETS_KEYS));

    private LeaseClient client(RecordStoreProvider provider) {
        return LeaseClient.builder()
                .provider(provider)
                .clock(clock)
                .requestExecutor(Runnable::run)
                .keepLeasesAtShutdown()
                .open();
    }

    private static List<Lease> hold(LeaseClient client) throws InterruptedException {
        List<Lease> leases = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            leases.add(client.tryAcquire("k" + i).orElseThrow());
        }
        return leases;
    }

    private RecordStore.Stored stored(String key) {
        return store.read(key, Duration.ZERO).orElseThrow();
    }

    @Test
    void leasesLeaveTheirSession() throws Exception {
        RecordStoreProvider provider = builder.build();
        try (LeaseClient client = client(provider)) {
            List<Lease> leases = hold(client);
            clock.advance(Duration.ofSeconds(10));
            assertThat(stored("k0").record().session()).isNotEmpty();
            provider.withdraw(Capability.BATCHED_HEARTBEATS, "other programs read the records");
            clock.advance(Duration.ofSeconds(4));
            assertThat(leases)
                    .allMatch(lease -> lease.isHeld()
                            && stored(lease.key()).record().session().isEmpty());
        }
    }

    @Test
    void nobodyJoinsTheQueueAndNothingIsForgotten() throws Exception {
        RecordStoreProvider provider = builder.build();
        provider.withdraw(Capability.FAIR_QUEUE, "other programs read the records");
        provider.withdraw(Capability.FORGETS_KEYS, "no right to delete");
        try (LeaseClient holder = client(provider);
                LeaseClient waiter = client(provider)) {
            Lease lease = holder.tryAcquire("k").orElseThrow();
            CompletableFuture<Lease> wait = waiter.acquireAsync("k", Duration.ofHours(1));
            assertThat(stored("k").record().queue()).isEmpty();
            lease.close();
            clock.advance(Duration.ofSeconds(2));
            assertThat(wait).isCompleted();
            assertThatThrownBy(() -> holder.admin().forget("", Duration.ZERO, Duration.ofSeconds(1)))
                    .isInstanceOf(UnsupportedOperationException.class);
        }
    }

    /** A session reads one of ten records with each heartbeat, which is every 3 s. */
    @ParameterizedTest
    @CsvSource({"0, true", "1, false"})
    void aSessionNoticesADeletedRecordUnlessItMayNotRead(int checksPerSecond, boolean isHeld) throws Exception {
        StoreFeatures features = StoreFeatures.builder()
                .capabilities(Capability.FORGETS_KEYS)
                .maxChecksPerSecond(checksPerSecond)
                .build();
        try (LeaseClient client = client(builder.features(features).build())) {
            List<Lease> leases = hold(client);
            clock.advance(Duration.ofSeconds(10));
            assertThat(store.delete("k0", stored("k0").version(), Duration.ZERO))
                    .isTrue();
            clock.advance(Duration.ofSeconds(35));
            assertThat(leases.get(0).isHeld()).isEqualTo(isHeld);
            assertThat(leases.subList(1, 10)).allMatch(Lease::isHeld);
        }
    }
}
