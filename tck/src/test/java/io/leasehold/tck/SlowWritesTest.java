package io.leasehold.tck;

import static org.assertj.core.api.Assertions.assertThatCode;

import io.leasehold.LeaseRecord;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderTraits;
import io.leasehold.recordstore.InMemoryRecordStore;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.RecordStoreProvider;
import io.leasehold.spi.WriteLeaseProvider;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Rule 10.1 accepts a correct store whose writes are slow, but well within the time limits of the contract. */
@Tag("slow")
class SlowWritesTest {

    private static final Duration TTL = Duration.ofSeconds(6);
    private static final Duration WRITE = TTL.dividedBy(40);

    @Test
    void heldRequestsDoNotCrowdOutTheHeartbeat() {
        FaultRules rules = new FaultRules() {};
        try (Kit kit = new Kit(new Fixture(), new Kit.Parts())) {
            KitClient holder = kit.client("holder");
            KitClient waiter = kit.client("waiter");

            assertThatCode(() -> rules.r10_1_aHolderOutlivesASilenceShorterThanItsWindow(kit, holder, waiter))
                    .doesNotThrowAnyException();
        }
    }

    private static final class Fixture implements LeaseProviderFixture {
        private final InMemoryRecordStore.Table table = new InMemoryRecordStore.Table();

        @Override
        public String name() {
            return "a store with slow writes";
        }

        @Override
        public WriteLeaseProvider open(ProviderContext context) {
            return RecordStoreProvider.over(new SlowStore(new InMemoryRecordStore(table, context.clock())), context)
                    .traits(ProviderTraits.of(TTL))
                    .build();
        }

        @Override
        public Duration ttl() {
            return TTL;
        }

        @Override
        public void close() {}
    }

    private record SlowStore(InMemoryRecordStore store) implements RecordStore {
        @Override
        public Optional<Stored> read(String key, Duration timeout) {
            return store.read(key, timeout);
        }

        @Override
        public Written compareAndSet(String key, Version expected, LeaseRecord record, Duration timeout) {
            KitTime.real().pass(WRITE);
            return store.compareAndSet(key, expected, record, timeout);
        }

        @Override
        public Iterable<String> keys(String prefix, Duration timeout) {
            return store.keys(prefix, timeout);
        }

        @Override
        public void close() {
            store.close();
        }
    }
}
