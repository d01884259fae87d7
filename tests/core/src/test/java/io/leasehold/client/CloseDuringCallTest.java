package io.leasehold.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseScheduler;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.recordstore.InMemoryRecordStore;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.RecordStoreProvider;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Test;

/** A client closes while a call is under way. The call's future ends, and its actions can do their work. */
class CloseDuringCallTest {

    @Test
    void theFutureOfAnAcquireFails() {
        HookedClock clock = new HookedClock();
        InMemoryRecordStore store = new InMemoryRecordStore(new InMemoryRecordStore.Table(), clock);
        try (LeaseClient client = LeaseClient.builder()
                .clock(clock)
                .provider(context -> RecordStoreProvider.over(store, context).build())
                .open()) {
            HookedClock.atNextReading.set(client::close);

            assertThat(client.acquireAsync("key", Duration.ofHours(1)))
                    .failsWithin(Duration.ofSeconds(10))
                    .withThrowableOfType(ExecutionException.class)
                    .withCauseInstanceOf(IllegalStateException.class);
        }
    }

    @Test
    void theActionAfterAnUnansweredReleaseIsNotInterrupted() throws Exception {
        HangingStore store = new HangingStore();
        CompletableFuture<Void> released;
        CompletableFuture<Boolean> wasInterrupted;
        try (LeaseClient client = store.openClient()) {
            Lease lease = client.acquire(LeaseSpec.of("key"));
            store.hangs = true;
            released = lease.releaseAsync();
            wasInterrupted =
                    released.handle((done, error) -> Thread.currentThread().isInterrupted());
            store.reached.await();
        }

        assertThat(wasInterrupted).isCompletedWithValue(false);
        assertThatThrownBy(released::join).hasCauseInstanceOf(LeaseOutcomeUnknownException.class);
    }

    @Test
    void theActionAfterAnUnansweredAcquireIsNotInterrupted() throws Exception {
        HangingStore store = new HangingStore();
        CompletableFuture<Boolean> wasInterrupted;
        try (LeaseClient client = store.openClient()) {
            store.hangs = true;
            wasInterrupted = client.acquireAsync("key", Duration.ofHours(1))
                    .handle((lease, error) -> Thread.currentThread().isInterrupted());
            store.reached.await();
        }

        assertThat(wasInterrupted).succeedsWithin(Duration.ofSeconds(10)).isEqualTo(false);
    }

    /** Lets a request fail only when the close has stopped all threads and waits for their end. */
    private static final class HangingStore {

        private final Thread closer = Thread.currentThread();
        private final CountDownLatch reached = new CountDownLatch(1);
        private volatile boolean hangs;

        LeaseClient openClient() {
            RecordStore real = new InMemoryRecordStore(new InMemoryRecordStore.Table(), LeaseClock.system());
            RecordStore store = (RecordStore) Proxy.newProxyInstance(
                    getClass().getClassLoader(), new Class<?>[] {RecordStore.class}, (proxy, method, arguments) -> {
                        if (hangs && Thread.currentThread().getName().contains("-request-")) {
                            hang();
                        }
                        return method.invoke(real, arguments);
                    });
            return LeaseClient.builder()
                    .provider(
                            context -> RecordStoreProvider.over(store, context).build())
                    .open();
        }

        private void hang() {
            reached.countDown();
            try {
                new CountDownLatch(1).await();
            } catch (InterruptedException e) {
                while (closer.getState() != Thread.State.TIMED_WAITING) {
                    Thread.onSpinWait();
                }
                Thread.currentThread().interrupt();
                throw new LeaseUnavailableException("interrupted", e);
            }
        }
    }

    private static final class HookedClock implements LeaseClock {

        private static final ThreadLocal<Runnable> atNextReading = ThreadLocal.withInitial(() -> () -> {});

        @Override
        public long nanoTime() {
            Runnable hook = atNextReading.get();
            atNextReading.remove();
            hook.run();
            return LeaseClock.system().nanoTime();
        }

        @Override
        public long wallMillis() {
            return LeaseClock.system().wallMillis();
        }

        @Override
        public OptionalLong bootNanos() {
            return LeaseClock.system().bootNanos();
        }

        @Override
        public LeaseScheduler newScheduler(String threadName) {
            return LeaseClock.system().newScheduler(threadName);
        }
    }
}
