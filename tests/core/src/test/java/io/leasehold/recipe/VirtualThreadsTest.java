package io.leasehold.recipe;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.FencingToken;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseEvent;
import io.leasehold.LeaseSpec;
import io.leasehold.LossReason;
import io.leasehold.recordstore.InMemoryRecordStore;
import io.leasehold.recordstore.RecordStoreProvider;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** An application calls from virtual threads, or keeps all their carriers busy. */
class VirtualThreadsTest {

    private static final Duration LONG = Duration.ofSeconds(30);

    /** A worker begins after an eighth of its ttl. */
    private static final LeaseSpec SPEC = LeaseSpec.of("name").ttl(Duration.ofSeconds(8));

    private final InMemoryRecordStore.Table table = new InMemoryRecordStore.Table();
    private final LeaseClient client = LeaseClient.builder()
            .provider(context -> RecordStoreProvider.over(new InMemoryRecordStore(table, context.clock()), context)
                    .build())
            .open();

    enum Guard {
        MONITOR,
        REENTRANT_LOCK;

        /** Runs each task under one new lock. */
        Consumer<Runnable> newLock() {
            Object monitor = new Object();
            ReentrantLock lock = new ReentrantLock();
            return switch (this) {
                case MONITOR ->
                    task -> {
                        synchronized (monitor) {
                            task.run();
                        }
                    };
                case REENTRANT_LOCK ->
                    task -> {
                        lock.lock();
                        try {
                            task.run();
                        } finally {
                            lock.unlock();
                        }
                    };
            };
        }
    }

    @AfterEach
    void close() {
        client.close();
    }

    private static CompletableFuture<Void> onVirtualThread(Runnable task) {
        return CompletableFuture.runAsync(task, Thread::startVirtualThread);
    }

    private LeaderElection elected(Runnable onStop) {
        LeaderElection election = LeaderElection.start(client, SPEC, lease -> {}, lease -> onStop.run());
        await().atMost(LONG).until(election::isLeader);
        return election;
    }

    @ParameterizedTest
    @EnumSource
    void closeReturnsIfItsCallbackWaitsForALockOfTheCloser(Guard guard) throws InterruptedException {
        Consumer<Runnable> locked = guard.newLock();
        Runnable callback = () -> locked.accept(() -> {});
        LeaderElection election = elected(callback);
        SingleWriter writer = SingleWriter.open(client, LeaseSpec.of("writer"), new SingleWriter.Listener() {
            @Override
            public void onDemoted(FencingToken token, LossReason reason) {
                callback.run();
            }
        });
        Partitions worker = Partitions.start(client, SPEC, 1, new Partitions.Listener() {
            @Override
            public void onAssigned(int partition, Lease lease) {}

            @Override
            public void onRevoked(int partition, Lease lease) {
                callback.run();
            }
        });
        await().atMost(LONG).until(() -> writer.isWriter() && !worker.owned().isEmpty());

        assertThat(onVirtualThread(() -> locked.accept(election::close))).succeedsWithin(LONG);
        assertThat(onVirtualThread(() -> locked.accept(writer::close))).succeedsWithin(LONG);
        assertThat(onVirtualThread(() -> locked.accept(worker::close))).succeedsWithin(LONG);
    }

    @ParameterizedTest
    @EnumSource
    void closeWaitsIfAnotherVirtualThreadHasThatLock(Guard guard) {
        Consumer<Runnable> locked = guard.newLock();
        LeaderElection election = elected(() -> locked.accept(() -> {}));
        CompletableFuture<Void> hasLock = new CompletableFuture<>();
        CompletableFuture<Void> mayUnlock = new CompletableFuture<>();
        CompletableFuture<Void> unused = onVirtualThread(() -> locked.accept(() -> {
            hasLock.complete(null);
            mayUnlock.join();
        }));
        assertThat(hasLock).succeedsWithin(LONG);

        CompletableFuture<Void> closed = onVirtualThread(election::close);
        await().during(Duration.ofMillis(600)).until(() -> !closed.isDone());
        mayUnlock.complete(null);
        assertThat(closed).succeedsWithin(LONG);
    }

    /** This fails if heartbeats, releases or callbacks move to virtual threads. */
    @Test
    void theClientWorksWhileAllCarriersAreBusy() throws InterruptedException {
        AtomicInteger heartbeats = new AtomicInteger();
        var unused = client.listen(event -> heartbeats.addAndGet(event instanceof LeaseEvent.Extended ? 1 : 0));
        Lease lease = client.acquire(LeaseSpec.of("leader").heartbeatPeriod(Duration.ofMillis(20)));
        int carriers = Runtime.getRuntime().availableProcessors();
        CountDownLatch taken = new CountDownLatch(carriers);
        AtomicBoolean isOver = new AtomicBoolean();
        try {
            for (int i = 0; i < carriers; i++) {
                Thread.startVirtualThread(() -> {
                    taken.countDown();
                    while (!isOver.get()) {
                        Thread.onSpinWait();
                    }
                });
            }
            taken.await();
            CompletableFuture<Void> control = onVirtualThread(() -> {});

            int before = heartbeats.get();
            await().atMost(LONG).until(() -> heartbeats.get() > before + 5);
            assertThat(lease.releaseAsync()).succeedsWithin(LONG);
            assertThat(lease.ended()).succeedsWithin(LONG);
            assertThat(control).as("no carrier was free").isNotDone();
        } finally {
            isOver.set(true);
        }
    }
}
