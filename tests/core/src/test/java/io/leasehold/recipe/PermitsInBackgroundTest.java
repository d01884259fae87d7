package io.leasehold.recipe;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.Capability;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseEvent;
import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderTraits;
import io.leasehold.recipe.internal.Waits;
import io.leasehold.recipe.internal.permits.BackgroundSteps;
import io.leasehold.recordstore.InMemoryRecordStore;
import io.leasehold.recordstore.RecordStoreProvider;
import io.leasehold.testing.TestLeases;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Callers that wait for a permit without a thread. */
@Timeout(120)
class PermitsInBackgroundTest {

    private static final Duration LONG = Duration.ofSeconds(100);
    private static final LeaseSpec NAME = LeaseSpec.of("name").ttl(LONG);

    private final InMemoryRecordStore.Table table = new InMemoryRecordStore.Table();
    private final LeaseClient other = builder().open();
    private final LeaseClient client = builder().open();

    private LeaseClient.Builder builder() {
        return LeaseClient.builder()
                .provider(context -> RecordStoreProvider.over(new InMemoryRecordStore(table, context.clock()), context)
                        .traits(ProviderTraits.of(Duration.ofMillis(50), Capability.PUSH_WATCH))
                        .build());
    }

    @AfterEach
    void close() {
        client.close();
        other.close();
    }

    @Test
    void waitersOfManyNamesLeaveTheOnlyThreadToTheHeartbeats() throws Exception {
        ExecutorService onlyThread = Executors.newSingleThreadExecutor();
        Semaphore heartbeats = new Semaphore(0);
        try (LeaseClient narrow = builder()
                .requestExecutor(onlyThread)
                .listener(event -> heartbeats.release(event instanceof LeaseEvent.Extended ? 1 : 0))
                .open()) {
            List<Lease> held = new ArrayList<>();
            List<CompletableFuture<Void>> served = new ArrayList<>();
            for (int name = 0; name < 4; name++) {
                LeaseSpec spec = LeaseSpec.of("name/" + name).ttl(LONG);
                held.add(Permits.of(other, spec, 1).acquire(LONG));
                for (int waiter = 0; waiter < 50; waiter++) {
                    served.add(Permits.of(narrow, spec, 1).acquireAsync(LONG).thenAccept(Lease::close));
                }
                String queue = spec.key() + "/~permits/queue-0";
                await().atMost(LONG).until(() -> isHeld(queue));
            }

            try (Lease beating = narrow.acquire(NAME.heartbeatPeriod(Duration.ofMillis(20)), LONG)) {
                heartbeats.drainPermits();
                heartbeats.acquire(5);
                assertThat(beating.isHeld()).isTrue();
            }
            assertThat(served).noneMatch(CompletableFuture::isDone);

            held.forEach(Lease::close);
            CompletableFuture.allOf(served.toArray(CompletableFuture[]::new)).get();
        } finally {
            onlyThread.shutdownNow();
        }
    }

    private boolean isHeld(String key) throws InterruptedException {
        return other.inspect(key).filter(LeaseRecord::namesLease).isPresent();
    }

    @Test
    void slowRequestsUseFewThreadsAndTheOthersKeepTheirTimeouts() throws Exception {
        CountDownLatch answered = new CountDownLatch(1);
        AtomicInteger begun = new AtomicInteger();
        Waits.Step<Integer> request = () -> {
            int number = begun.incrementAndGet();
            answered.await();
            return number;
        };
        List<CompletableFuture<Integer>> steps = Stream.generate(() -> BackgroundSteps.run(client, request, LONG))
                .limit(500)
                .toList();
        await().atMost(LONG).until(() -> begun.get() >= BackgroundSteps.MOST_THREADS);

        assertThatThrownBy(BackgroundSteps.run(client, request, Duration.ofMillis(50))::get)
                .hasCauseInstanceOf(LeaseUnavailableException.class);
        assertThat(begun).hasValue(BackgroundSteps.MOST_THREADS);

        answered.countDown();
        assertThat(steps.stream().map(CompletableFuture::join))
                .containsExactlyInAnyOrderElementsOf(
                        IntStream.rangeClosed(1, 500).boxed().toList());
    }

    @Test
    void callersWithoutTimeAreToldThatAllPermitsAreHeld() throws Exception {
        try (Lease only = Permits.of(other, NAME, 1).acquire(LONG)) {
            List<CompletableFuture<Lease>> calls = Stream.generate(
                            () -> Permits.of(client, NAME, 1).acquireAsync(Duration.ZERO))
                    .limit(50)
                    .toList();
            assertThat(calls)
                    .allSatisfy(call -> assertThatThrownBy(call::get)
                            .cause()
                            .isInstanceOf(LeaseHeldByOtherException.class)
                            .hasMessageContaining(only.key()));
        }
    }

    @Test
    void aCallerWithoutTimeTakesASparePermitAndLeavesOneForTheFirstWaiter() throws Exception {
        try (TestLeases leases = TestLeases.open();
                Lease waiter = leases.another("first").acquire("name/~permits/queue-0")) {
            Permits permits = Permits.of(leases.client(), NAME, 2);
            CompletableFuture<Lease> second = permits.acquireAsync(Duration.ZERO);
            leases.advance(Duration.ofMillis(1));
            assertThat(second).isCompletedWithValueMatching(Lease::isHeld);

            CompletableFuture<Lease> third = permits.acquireAsync(Duration.ZERO);
            leases.advance(Duration.ofMillis(1));
            assertThatThrownBy(() -> third.getNow(null)).cause().hasMessageContaining(waiter.key());
        }
    }

    @Test
    void aWaiterEndsWithItsTimeoutOrItsClientAndLeavesTheQueue() throws Exception {
        try (Lease only = Permits.of(other, NAME.heartbeatPeriod(Duration.ofMillis(20)), 1)
                .acquire(LONG)) {
            Permits permits = Permits.of(client, NAME, 1);
            assertThatThrownBy(permits.acquireAsync(Duration.ofMillis(100))::get)
                    .hasCauseInstanceOf(LeaseHeldByOtherException.class);
            assertThatThrownBy(Permits.of(client, NAME, 2).acquireAsync(LONG)::get)
                    .hasCauseInstanceOf(CountMismatchException.class);
            await().atMost(LONG).until(() -> !isHeld("name/~permits/queue-0"));

            List<CompletableFuture<Lease>> waiting =
                    Stream.generate(() -> permits.acquireAsync(LONG)).limit(100).toList();
            await().atMost(LONG).until(() -> isHeld("name/~permits/queue-0"));
            client.close();
            assertThat(waiting)
                    .allSatisfy(call -> assertThatThrownBy(call::get).hasCauseInstanceOf(IllegalStateException.class));
            assertThat(only.isHeld()).isTrue();
        }
    }
}
