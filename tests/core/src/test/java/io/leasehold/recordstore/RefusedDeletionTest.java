package io.leasehold.recordstore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Capability;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.ProviderContext;
import io.leasehold.spi.Sweeper;
import io.leasehold.testing.ManualClock;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A store that finds out only at its first deletion that it cannot delete. */
class RefusedDeletionTest {

    private static final Duration DAY = Duration.ofDays(1);

    private final ManualClock clock = new ManualClock();
    private final RefusingStore store = new RefusingStore(ProviderContext.of(clock, clock.newScheduler("provider")));
    private final RecordStoreProvider provider = store.provider();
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
        assertThat(store.deletions()).isEqualTo(1);
        assertThat(sweeper.dueIn()).isEmpty();
    }

    @Test
    void r14_2_theDailyCleanupRestsUntilTheCapabilityIsBack() throws Exception {
        client.acquire("job").release();
        clock.advance(DAY.multipliedBy(5));
        assertThat(store.deletions()).isEqualTo(1);
        provider.restore(Capability.FORGETS_KEYS);
        clock.advance(DAY.multipliedBy(2));
        assertThat(store.deletions()).isEqualTo(2);
    }
}
