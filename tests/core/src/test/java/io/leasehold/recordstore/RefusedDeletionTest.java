package io.leasehold.recordstore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Capability;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.ProviderContext;
import io.leasehold.spi.Sweeper;
import io.leasehold.testing.ManualClock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A store that finds out only at its first deletion that it cannot delete. */
class RefusedDeletionTest {

    private static final Duration DAY = Duration.ofDays(1);

    private final ManualClock clock = new ManualClock();
    private final RefusingStore store = new RefusingStore();
    private final RecordStoreProvider provider = RecordStoreProvider.over(
                    store, ProviderContext.of(clock, clock.newScheduler("provider")))
            .features(StoreFeatures.builder()
                    .capabilities(Capability.FORGETS_KEYS)
                    .build())
            .build();
    private final LeaseClient client = LeaseClient.builder()
            .provider(provider)
            .clock(clock)
            .retention(DAY)
            .requestExecutor(Runnable::run)
            .callbackExecutor(Runnable::run)
            .keepLeasesAtShutdown()
            .open();

    @AfterEach
    void close() {
        client.close();
        provider.close();
    }

    @Test
    void r14_2_aCleanupNamesTheReasonAndReleasesItsLease() throws Exception {
        client.acquire("job").release();
        clock.advance(Duration.ofMinutes(1));
        assertThatThrownBy(() -> client.admin().forget("", Duration.ZERO, DAY))
                .isInstanceOf(UnsupportedOperationException.class)
                .hasMessage("this client deletes no records: no permission");
        assertThat(client.inspect(LeaseAdmin.CLEANUP).orElseThrow().leaseId()).isEmpty();
    }

    @Test
    void r14_2_aSweepDoesNotPromiseALaterTry() throws Exception {
        client.acquire(LeaseSpec.of("order").shortLived()).release();
        Sweeper sweeper = provider.sweeper().orElseThrow();
        assertThat(sweeper.sweep(true, DAY)).isTrue();
        assertThat(store.deletions).isEqualTo(1);
        assertThat(sweeper.dueIn()).isEmpty();
    }

    @Test
    void r14_2_theDailyCleanupRestsUntilTheCapabilityIsBack() throws Exception {
        client.acquire("job").release();
        clock.advance(DAY.multipliedBy(5));
        assertThat(store.deletions).isEqualTo(1);
        provider.restore(Capability.FORGETS_KEYS);
        clock.advance(DAY.multipliedBy(2));
        assertThat(store.deletions).isEqualTo(2);
    }

    private final class RefusingStore implements RecordStore {
        private final InMemoryRecordStore records = new InMemoryRecordStore(new InMemoryRecordStore.Table(), clock);
        private int deletions;

        @Override
        public Optional<Stored> read(String key, Duration timeout) {
            return records.read(key, timeout);
        }

        @Override
        public Written compareAndSet(String key, Version expected, LeaseRecord record, Duration timeout) {
            return records.compareAndSet(key, expected, record, timeout);
        }

        @Override
        public List<String> keys(String prefix, Duration timeout) {
            return records.keys(prefix, timeout);
        }

        @Override
        public boolean delete(String key, Version expected, Duration timeout) {
            deletions++;
            provider.withdraw(Capability.FORGETS_KEYS, "no permission");
            throw new UnsupportedOperationException("no permission");
        }

        @Override
        public void close() {
            records.close();
        }
    }
}
