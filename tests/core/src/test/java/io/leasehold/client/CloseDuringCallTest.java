package io.leasehold.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseScheduler;
import io.leasehold.recordstore.InMemoryRecordStore;
import io.leasehold.recordstore.RecordStoreProvider;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Test;

/** A whole close fits between the check that a client is open and the rest of a call. */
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
