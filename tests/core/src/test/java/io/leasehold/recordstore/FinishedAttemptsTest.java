package io.leasehold.recordstore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseFencedException;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderTraits;
import io.leasehold.recordstore.TestStore.Fault;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** A provider keeps nothing of an attempt that no record names, however it has ended. */
class FinishedAttemptsTest {

    private static final LeaseSpec SPEC = LeaseSpec.of(Bench.KEY);

    private final TestStore store = new TestStore();
    private final RecordStoreProvider provider = provider();

    @AutoClose
    private final LeaseClient client = LeaseClient.builder().provider(provider).open();

    @AutoClose
    private final LeaseClient other = LeaseClient.builder().provider(provider()).open();

    private RecordStoreProvider provider() {
        return RecordStoreProvider.over(store, ProviderContext.system())
                .features(StoreFeatures.builder()
                        .createFirst()
                        .repeatAfter(error -> false)
                        .build())
                .traits(ProviderTraits.of(Duration.ofMillis(50)))
                .build();
    }

    private static void use(LeaseClient leases, LeaseSpec spec) throws InterruptedException {
        leases.tryAcquire(spec).orElseThrow().release();
    }

    @Test
    void aKeyThatChangesHandsLeavesNothing() throws Exception {
        for (int turn = 0; turn < 6; turn++) {
            use(turn % 2 == 0 ? client : other, SPEC);
        }
        assertThat(provider.rememberedAttempts()).isZero();
    }

    @Test
    void aMinimumHoldLeavesNothing() throws Exception {
        use(client, SPEC.minimumHold(Duration.ofMillis(300)));
        await().atMost(Duration.ofSeconds(30))
                .untilAsserted(() -> assertThat(provider.rememberedAttempts()).isZero());
    }

    @Test
    void aWriteThatSurelyFailedLeavesNothing() throws Exception {
        use(client, SPEC);
        store.nextWrites(Fault.UNAVAILABLE);
        assertThatThrownBy(() -> client.tryAcquire(SPEC)).isInstanceOf(LeaseUnavailableException.class);
        assertThat(provider.rememberedAttempts()).isZero();
    }

    @Test
    void aFencedAttemptLeavesNothing() throws Exception {
        use(client, SPEC);
        use(other, SPEC.term(2));
        assertThatThrownBy(() -> client.tryAcquire(SPEC.term(1))).isInstanceOf(LeaseFencedException.class);
        assertThat(provider.rememberedAttempts()).isZero();
    }

    @Test
    void aReleaseWhoseAnswerWasLostLeavesNothing() throws Exception {
        Lease lease = client.tryAcquire(SPEC).orElseThrow();
        assertThat(provider.rememberedAttempts()).isOne();
        store.nextWrites(Fault.DROP_ANSWER);
        lease.release();
        assertThat(provider.rememberedAttempts()).isZero();
    }
}
