package io.leasehold.tck;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Capability;
import io.leasehold.Lease;
import io.leasehold.LeaseRecord;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderTraits;
import io.leasehold.Watch;
import io.leasehold.recordstore.InMemoryRecordStore;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.RecordStoreProvider;
import io.leasehold.spi.WriteLeaseProvider;
import io.leasehold.testing.FlakyProvider.Verb;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** A slow machine does not change what a test sees in virtual time. */
class KitTimeTest {

    private final KitTime time = KitTime.virtual();
    private final ExecutorService notifier = Executors.newSingleThreadExecutor();

    @AutoClose
    private final Kit kit = new Kit(new Fixture(), new Kit.Parts());

    private final Lease held = kit.client("holder").lease("key");
    private final KitClient waiter = kit.client("waiter");
    private final CompletableFuture<Lease> wait = waiter.waitFor("key");

    @Test
    void aSlowNotificationTakesNoVirtualTime() {
        deliverNotifications();
        notifier.execute(() -> KitTime.real().pass(Duration.ofMillis(600)));
        long released = kit.nanoTime();
        held.close();

        kit.awaitWakeUp("the grant", kit.wakeUpBound(), wait::isDone);

        assertThat(kit.since(released)).isZero();
        assertThat(wait.join().isHeld()).isTrue();
    }

    /** On the notifying thread, the client would grow old while the test lets time pass. */
    @Test
    void aNotifiedClientWorksOnTheThreadThatAdvancesTheClock() {
        deliverNotifications();
        CompletableFuture<Thread> worker = new CompletableFuture<>();
        waiter.provider().before(Verb.ACQUIRE, () -> worker.complete(Thread.currentThread()));
        held.close();

        deliverNotifications();

        assertThat(worker).isCompletedWithValue(Thread.currentThread());
    }

    @Test
    void timeWaitsAtItsLimitForWhatTheBackEndHasBegun() {
        CompletableFuture<Void> work =
                CompletableFuture.runAsync(() -> KitTime.real().pass(Duration.ofSeconds(1)), notifier);

        assertThat(time.passUntil(Duration.ofMillis(1), work::isDone)).isTrue();
    }

    private void deliverNotifications() {
        CompletableFuture.runAsync(() -> {}, notifier).join();
        kit.pass(Duration.ZERO);
    }

    private final class Fixture implements LeaseProviderFixture {
        private final InMemoryRecordStore.Table table = new InMemoryRecordStore.Table();

        @Override
        public String name() {
            return "a store that notifies on a thread of its own";
        }

        @Override
        public WriteLeaseProvider open(ProviderContext context) {
            RecordStore store = new ThreadedStore(new InMemoryRecordStore(table, context.clock()), notifier);
            return RecordStoreProvider.over(store, context)
                    .traits(ProviderTraits.of(Duration.ofMillis(500), Capability.PUSH_WATCH, Capability.FAIR_QUEUE))
                    .build();
        }

        @Override
        public KitTime time() {
            return time;
        }

        @Override
        public void close() {
            notifier.shutdown();
        }
    }

    private record ThreadedStore(InMemoryRecordStore store, Executor notifier) implements RecordStore {
        @Override
        public Optional<Stored> read(String key, Duration timeout) {
            return store.read(key, timeout);
        }

        @Override
        public Written compareAndSet(String key, Version expected, LeaseRecord record, Duration timeout) {
            return store.compareAndSet(key, expected, record, timeout);
        }

        @Override
        public Iterable<String> keys(String prefix, Duration timeout) {
            return store.keys(prefix, timeout);
        }

        @Override
        public Watch watch(String key, Changes changes) {
            return store.watch(key, () -> notifier.execute(changes::mayHaveChanged));
        }

        @Override
        public void close() {
            store.close();
        }
    }
}
