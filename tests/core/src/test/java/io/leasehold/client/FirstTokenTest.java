package io.leasehold.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Capability;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseClock;
import io.leasehold.recordstore.InMemoryRecordStore;
import io.leasehold.recordstore.InMemoryRecordStore.Table;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.RecordStoreProvider;
import io.leasehold.recordstore.StoreFeatures;
import io.leasehold.testing.ManualClock;
import java.lang.reflect.Proxy;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Where the generations of a new key begin. */
class FirstTokenTest {

    private final ManualClock time = new ManualClock();
    private final RunningManualClock clock = new RunningManualClock(time, 0);
    private final RecordStore store = new InMemoryRecordStore(new Table(), time);

    private static long nextGeneration(RecordStore store, LeaseClock clock, Capability... capabilities)
            throws InterruptedException {
        StoreFeatures features =
                StoreFeatures.builder().capabilities(capabilities).build();
        try (LeaseClient client = LeaseClient.builder()
                        .provider(context -> RecordStoreProvider.over(store, context)
                                .features(features)
                                .build())
                        .clock(clock)
                        .open();
                Lease lease = client.acquire("orders")) {
            return lease.token().generation();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void r3_4_aStoreThatComesBackEmptyAtOnceRepeatsNoToken(boolean forgetsKeys) throws Exception {
        Capability[] capabilities = forgetsKeys ? new Capability[] {Capability.FORGETS_KEYS} : new Capability[0];
        long last = System.currentTimeMillis() * 1_000;
        for (int life = 0; life < 50; life++) {
            long first = nextGeneration(new InMemoryRecordStore(new Table(), time), LeaseClock.system(), capabilities);
            assertThat(first).isGreaterThan(last);
            last = first;
        }
    }

    @Test
    void laterGrantsAddOneWhateverTheirClocksSay() throws Exception {
        long first = nextGeneration(store, clock);
        assertThat(first).isEqualTo(clock.wallMicros());
        assertThat(nextGeneration(store, new RunningManualClock(time, 3_600_000_000L)))
                .isEqualTo(first + 1);
        assertThat(nextGeneration(store, new RunningManualClock(time, -3_600_000_000L)))
                .isEqualTo(first + 2);
    }

    @Test
    void aTestsClockBeginsAtOne() throws Exception {
        assertThat(nextGeneration(store, time)).isOne();
    }

    @ParameterizedTest
    @ValueSource(longs = {-9_000_000_000_000_000L, 9_000_000_000_000_000L})
    void aClockThatCannotBeRightBeginsAtOne(long aheadMicros) throws Exception {
        assertThat(nextGeneration(store, new RunningManualClock(time, aheadMicros)))
                .isOne();
    }

    @Test
    void noGenerationIsAheadOfTheStoresOwnClock() throws Exception {
        RecordStore telling = answering("life", new RecordStore.Life("", 4_711, 0));
        assertThat(nextGeneration(telling, clock, Capability.FORGETS_KEYS)).isEqualTo(4_711);
    }

    @Test
    void noGenerationIsAheadOfTheStoresOwnCount() throws Exception {
        RecordStore counting = answering("leastFirstGeneration", 1L);
        assertThat(nextGeneration(counting, clock, Capability.FORGETS_KEYS)).isOne();
    }

    private RecordStore answering(String name, Object answer) {
        return (RecordStore) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {RecordStore.class},
                (proxy, method, arguments) -> method.getName().equals(name) ? answer : method.invoke(store, arguments));
    }
}
