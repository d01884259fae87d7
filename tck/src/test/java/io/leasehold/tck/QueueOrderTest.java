package io.leasehold.tck;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Capability;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderTraits;
import io.leasehold.recordstore.InMemoryRecordStore;
import io.leasehold.recordstore.RecordStoreProvider;
import io.leasehold.spi.WriteLeaseProvider;
import io.leasehold.tck.internal.harness.Unchecked;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Rule 9.5 orders waiters by their arrival at the back end, however long they take to get there. */
class QueueOrderTest {

    private final AtomicInteger waiters = new AtomicInteger();
    private final Fixture fixture = new Fixture();

    @Test
    void aWaiterThatArrivesLateIsNoUnfairness() {
        runRule((client, spec, timeout) -> later(client).thenCompose(now -> client.acquireAsync(spec, timeout)));

        assertThat(waiters).hasValue(5);
    }

    @Test
    void aWaiterThatIsAnsweredButGetsNoPlaceIsOvertaken() {
        SecondWaiter withoutPlace = (client, spec, timeout) -> {
            assertThat(Unchecked.call(() -> client.tryAcquire(spec))).isEmpty();
            return later(client).thenCompose(now -> client.acquireAsync(spec, timeout));
        };

        assertThatThrownBy(() -> runRule(withoutPlace))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("the oldest was granted, number 1");
    }

    private CompletableFuture<Void> later(LeaseClient client) {
        return client.schedule(() -> {}, fixture.ttl().dividedBy(8));
    }

    private interface SecondWaiter {
        CompletableFuture<Lease> acquire(LeaseClient client, LeaseSpec spec, Duration timeout);
    }

    private void runRule(SecondWaiter second) {
        Kit.Parts parts = new Kit.Parts() {
            @Override
            LeaseClient engine(LeaseClient correct) {
                return new MisreportedClient(correct, (lease, call) -> lease.isHeld()) {
                    @Override
                    public CompletableFuture<Lease> acquireAsync(LeaseSpec spec, Duration timeout) {
                        return waiters.incrementAndGet() == 2
                                ? second.acquire(correct, spec, timeout)
                                : correct.acquireAsync(spec, timeout);
                    }
                };
            }
        };
        try (Kit kit = new Kit(fixture, parts)) {
            new RaceRules() {}.r9_5_theQueueIsFairIfDeclared(kit, "key", kit.client("holder"));
        }
    }

    private static final class Fixture implements LeaseProviderFixture {
        private final KitTime time = KitTime.virtual();
        private final InMemoryRecordStore.Table table = new InMemoryRecordStore.Table();

        @Override
        public String name() {
            return "a store with a fair queue";
        }

        @Override
        public WriteLeaseProvider open(ProviderContext context) {
            return RecordStoreProvider.over(new InMemoryRecordStore(table, context.clock()), context)
                    .traits(ProviderTraits.of(Duration.ofMillis(500), Capability.PUSH_WATCH, Capability.FAIR_QUEUE))
                    .build();
        }

        @Override
        public KitTime time() {
            return time;
        }

        @Override
        public void close() {}
    }
}
