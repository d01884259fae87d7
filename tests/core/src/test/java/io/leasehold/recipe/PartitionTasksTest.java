package io.leasehold.recipe;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.Capability;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.ProviderTraits;
import io.leasehold.recordstore.InMemoryRecordStore;
import io.leasehold.recordstore.RecordStoreProvider;
import io.leasehold.testing.TestLeases;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Workers with a task for each partition, on real threads. */
@Timeout(120)
class PartitionTasksTest {

    private static final Duration LONG = Duration.ofSeconds(60);
    private static final LeaseSpec NAME = LeaseSpec.of("name").ttl(Duration.ofSeconds(8));

    private final LeaseClient client = LeaseClient.builder()
            .provider(context -> RecordStoreProvider.over(
                            new InMemoryRecordStore(new InMemoryRecordStore.Table(), context.clock()), context)
                    .traits(ProviderTraits.of(Duration.ofMillis(50), Capability.PUSH_WATCH))
                    .build())
            .open();
    private final Set<Integer> running = ConcurrentHashMap.newKeySet();

    @AfterEach
    void close() {
        client.close();
    }

    private void workUntilInterrupted(int partition) throws InterruptedException {
        running.add(partition);
        try {
            new CountDownLatch(1).await();
        } finally {
            running.remove(partition);
        }
    }

    /** No task ends before all are interrupted. */
    @Test
    void allTasksAreInterruptedTogetherAndKeepTheirLeasesUntilTheyEnd() throws Exception {
        CountDownLatch interrupted = new CountDownLatch(6);
        List<Boolean> wasHeld = new CopyOnWriteArrayList<>();
        Partitions worker = Partitions.start(client, NAME, 6, (partition, lease) -> {
            try {
                workUntilInterrupted(partition);
            } finally {
                interrupted.countDown();
                interrupted.await();
                wasHeld.add(lease.isHeld());
            }
        });
        await().atMost(LONG).until(() -> running.size() == 6);
        worker.close();
        assertThat(wasHeld).hasSize(6).containsOnly(true);
        assertThat(client.held()).isEmpty();
    }

    @Test
    void aTaskIsInterruptedWhenItsLeaseIsLost() throws Exception {
        CompletableFuture<Lease.LeaseState> atInterrupt = new CompletableFuture<>();
        try (Partitions worker =
                Partitions.start(client, NAME.atMostFor(Duration.ofMillis(200)), 1, (partition, lease) -> {
                    try {
                        workUntilInterrupted(partition);
                    } finally {
                        atInterrupt.complete(lease.state());
                    }
                })) {
            assertThat(atInterrupt.get()).isEqualTo(Lease.LeaseState.LOST);
            await().atMost(LONG)
                    .pollInterval(Duration.ofMillis(5))
                    .until(() -> !worker.owned().isEmpty());
        }
    }

    @Test
    void aTaskThatThrowsOrReturnsIsStartedAgainWithANewLease() throws Exception {
        List<Lease> leases = new CopyOnWriteArrayList<>();
        try (Partitions worker = Partitions.start(client, NAME, 1, (partition, lease) -> {
            leases.add(lease);
            if (leases.size() == 1) {
                throw new IllegalStateException("the first one fails on purpose");
            } else if (leases.size() > 2) {
                workUntilInterrupted(partition);
            }
        })) {
            await().atMost(LONG).until(() -> running.contains(0));
            assertThat(leases).map(Lease::isHeld).containsExactly(false, false, true);
            assertThat(worker.owned()).containsOnlyKeys(0);
        }
    }

    @Test
    void aTaskCanCloseItsWorker() throws Exception {
        CompletableFuture<Partitions> worker = new CompletableFuture<>();
        CountDownLatch closed = new CountDownLatch(1);
        worker.complete(Partitions.start(client, NAME, 1, (partition, lease) -> {
            worker.get().close();
            closed.countDown();
        }));
        closed.await();
        worker.get().close();
        assertThat(client.held()).isEmpty();
    }

    @Test
    void closingTheClientInterruptsTheTasks() throws Exception {
        try (Partitions worker =
                Partitions.start(client, NAME, 3, (partition, lease) -> workUntilInterrupted(partition))) {
            await().atMost(LONG).until(() -> running.size() == 3);
            client.close();
            await().atMost(LONG).until(running::isEmpty);
            assertThat(worker.owned()).isEmpty();
        }
    }

    /** In the virtual time of a user's test, no callback is slow. */
    @Test
    void quickCallsOfAListenerFollowEachOther() throws Exception {
        AtomicInteger inside = new AtomicInteger();
        List<Integer> others = new CopyOnWriteArrayList<>();
        Partitions.Listener listener = new Partitions.Listener() {
            @Override
            public void onAssigned(int partition, Lease lease) {
                others.add(inside.getAndIncrement());
                Thread.yield();
                inside.decrementAndGet();
            }

            @Override
            public void onRevoked(int partition, Lease lease) {
                onAssigned(partition, lease);
            }
        };
        try (TestLeases leases = TestLeases.open()) {
            Partitions worker = Partitions.start(leases.client(), NAME, 50, listener);
            leases.advance(NAME.ttl());
            CompletableFuture<Void> closed = worker.closeAsync().toCompletableFuture();
            leases.advance(Duration.ofSeconds(1));
            assertThat(closed).isCompleted();
            assertThat(others).hasSize(100).containsOnly(0);
        }
    }
}
