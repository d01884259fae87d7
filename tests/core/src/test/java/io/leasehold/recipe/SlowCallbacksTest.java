package io.leasehold.recipe;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.FencingToken;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseEvent;
import io.leasehold.LeaseSpec;
import io.leasehold.LossReason;
import io.leasehold.ProviderOpener;
import io.leasehold.move.StoreMove;
import io.leasehold.recordstore.InMemoryRecordStore;
import io.leasehold.recordstore.RecordStoreProvider;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The work of a lease is stopped, and a recipe closes, whatever the other code of the application does meanwhile. */
@Timeout(60)
class SlowCallbacksTest {

    private static final Duration LONG = Duration.ofSeconds(20);
    private static final LeaseSpec SPEC = LeaseSpec.of("name").ttl(Duration.ofSeconds(4));

    private final InMemoryRecordStore.Table table = new InMemoryRecordStore.Table();
    private final ExecutorService oneThread = Executors.newSingleThreadExecutor();
    private final List<LeaseClient> clients = new ArrayList<>();

    /** What a slow callback waits for. */
    private final CompletableFuture<Void> endOfTest = new CompletableFuture<>();

    private final CompletableFuture<Void> stopped = new CompletableFuture<>();

    enum SetUp {
        DEFAULT,
        ONE_THREAD_FOR_REQUESTS,
        SLOW_LISTENER_ON_THE_CALLING_THREAD,
        MOVING,
        MOVING_WITH_SLOW_LISTENER
    }

    private LeaseClient.Builder builder(InMemoryRecordStore.Table store) {
        return LeaseClient.builder().provider(opener(store));
    }

    private static ProviderOpener opener(InMemoryRecordStore.Table store) {
        return context -> RecordStoreProvider.over(new InMemoryRecordStore(store, context.clock()), context)
                .build();
    }

    private LeaseClient open(LeaseClient.Builder builder) {
        clients.add(0, builder.open());
        return clients.get(0);
    }

    private LeaseClient client(SetUp setUp) throws InterruptedException {
        LeaseClient.Builder builder = builder(table);
        if (setUp == SetUp.MOVING || setUp == SetUp.MOVING_WITH_SLOW_LISTENER) {
            InMemoryRecordStore.Table next = new InMemoryRecordStore.Table();
            StoreMove.between(open(builder(table)), open(builder(next))).begin();
            builder.movingTo(opener(next));
        }
        if (setUp == SetUp.SLOW_LISTENER_ON_THE_CALLING_THREAD || setUp == SetUp.MOVING_WITH_SLOW_LISTENER) {
            builder.callbackExecutor(Runnable::run).listener(event -> {
                if (event instanceof LeaseEvent.Lost) {
                    endOfTest.join();
                }
            });
        }
        return open(setUp == SetUp.ONE_THREAD_FOR_REQUESTS ? builder.requestExecutor(oneThread) : builder);
    }

    @AfterEach
    void close() {
        endOfTest.complete(null);
        clients.forEach(LeaseClient::close);
        oneThread.shutdown(); // its queue may still hold the task that tells an election of the close
    }

    private static void lose(Lease lease) {
        lease.holdAtMostFor(Duration.ofMillis(50));
    }

    private void workBesideASlowAction(Lease lease) throws InterruptedException {
        lease.ended().thenRun(endOfTest::join);
        try {
            lose(lease);
            Thread.sleep(Long.MAX_VALUE);
        } finally {
            stopped.complete(null);
        }
    }

    @ParameterizedTest
    @EnumSource
    void aLeaderIsInterrupted(SetUp setUp) throws Exception {
        LeaderElection.start(client(setUp), SPEC, this::workBesideASlowAction);
        assertThat(stopped).succeedsWithin(LONG);
    }

    @ParameterizedTest
    @EnumSource(names = {"DEFAULT", "ONE_THREAD_FOR_REQUESTS", "MOVING"})
    void theTaskOfAPartitionIsInterrupted(SetUp setUp) throws Exception {
        Partitions.start(client(setUp), SPEC, 1, (partition, lease) -> workBesideASlowAction(lease));
        assertThat(stopped).succeedsWithin(LONG);
    }

    @ParameterizedTest
    @EnumSource(names = {"DEFAULT", "ONE_THREAD_FOR_REQUESTS", "MOVING"})
    void anActionWaitsForNoOther(SetUp setUp) throws Exception {
        Lease lease = client(setUp).acquire(SPEC, LONG);
        lease.ended().thenRun(endOfTest::join);
        lease.ended().thenRun(() -> stopped.complete(null));
        lease.ended().thenRun(endOfTest::join);
        lose(lease);
        assertThat(stopped).succeedsWithin(LONG);
    }

    @Test
    void everyCallerOfALoopIsToldByFewTasks() throws Exception {
        AtomicInteger tasks = new AtomicInteger();
        Lease lease = open(builder(table).requestExecutor(task -> {
                    tasks.incrementAndGet();
                    oneThread.execute(task);
                }))
                .acquire(SPEC, LONG);
        CountDownLatch told = new CountDownLatch(10_000);
        for (int call = 0; call < 10_000; call++) {
            lease.ended().thenRun(told::countDown);
        }
        lease.close();
        told.await();
        assertThat(tasks).hasValueLessThan(200);
    }

    private Partitions.Listener listener(Consumer<Lease> onAssigned, Runnable onRevoked) {
        return new Partitions.Listener() {
            @Override
            public void onAssigned(int partition, Lease lease) {
                onAssigned.accept(lease);
            }

            @Override
            public void onRevoked(int partition, Lease lease) {
                onRevoked.run();
            }
        };
    }

    @Test
    void theStartOfALostPartitionIsInterrupted() throws Exception {
        CompletableFuture<Boolean> isStopInterrupted = new CompletableFuture<>();
        Partitions.start(
                client(SetUp.DEFAULT),
                SPEC,
                1,
                listener(
                        lease -> {
                            lose(lease);
                            while (!Thread.currentThread().isInterrupted() && !endOfTest.isDone()) {
                                LockSupport.parkNanos(10_000_000);
                            }
                        },
                        () -> isStopInterrupted.complete(Thread.currentThread().isInterrupted())));
        assertThat(isStopInterrupted).succeedsWithin(LONG).isEqualTo(false);
    }

    @Test
    void allPartitionsOfAClosedClientAreRevokedAlthoughEachIsSlow() throws Exception {
        LeaseClient client = client(SetUp.DEFAULT);
        AtomicInteger assigned = new AtomicInteger();
        AtomicInteger revoked = new AtomicInteger();
        Partitions.start(client, SPEC, 4, listener(lease -> assigned.incrementAndGet(), () -> {
            revoked.incrementAndGet();
            endOfTest.join();
        }));
        await().atMost(LONG).until(() -> assigned.get() == 4);
        client.close();
        await().atMost(LONG).until(() -> revoked.get() == 4);
    }

    @Test
    void anActionCanCloseItsElection() throws Exception {
        CompletableFuture<LeaderElection> election = new CompletableFuture<>();
        election.complete(LeaderElection.start(client(SetUp.DEFAULT), SPEC, lease -> {
            lease.ended().thenRun(() -> {
                election.join().close();
                stopped.complete(null);
            });
            lose(lease);
            Thread.sleep(Long.MAX_VALUE);
        }));
        assertThat(stopped).succeedsWithin(LONG);
    }

    /** Both are deposed at once, and each calls the application's one method that closes everything. */
    private void closeEachOther(Consumer<Runnable> shutDown) throws Exception {
        LeaseClient client = client(SetUp.DEFAULT);
        CountDownLatch deposed = new CountDownLatch(2);
        CountDownLatch closed = new CountDownLatch(2);
        CompletableFuture<List<LeaderElection>> both = new CompletableFuture<>();
        LeaderElection.Callback onStop = lease -> {
            deposed.countDown();
            deposed.await();
            shutDown.accept(() -> both.join().forEach(LeaderElection::close));
            closed.countDown();
        };
        both.complete(List.of(
                LeaderElection.start(client, LeaseSpec.of("a"), SlowCallbacksTest::lose, onStop),
                LeaderElection.start(client, LeaseSpec.of("b"), SlowCallbacksTest::lose, onStop)));
        await().atMost(LONG).until(() -> closed.getCount() == 0);
    }

    @Test
    void twoLeadersCanCloseEachOther() throws Exception {
        closeEachOther(Runnable::run);
    }

    @Test
    void twoLeadersCanCloseEachOtherUnderALock() throws Exception {
        closeEachOther(closeAll -> {
            synchronized (this) {
                closeAll.run();
            }
        });
    }

    @Test
    void closeWaitsForAListenerThatIsOnlySlow() throws Exception {
        LeaseClient client = client(SetUp.DEFAULT);
        CountDownLatch demoted = new CountDownLatch(1);
        Object lockOfAnother = new Object();
        SingleWriter writer = SingleWriter.open(client, SPEC, new SingleWriter.Listener() {
            @Override
            public void onDemoted(FencingToken token, LossReason reason) {
                synchronized (lockOfAnother) {
                    demoted.countDown();
                }
            }
        });
        await().atMost(LONG).until(writer::isWriter);
        CompletableFuture<Void> closed;
        synchronized (lockOfAnother) {
            closed = CompletableFuture.runAsync(writer::close, oneThread);
            await().during(Duration.ofMillis(600)).until(() -> !closed.isDone());
        }
        assertThat(closed).succeedsWithin(LONG);
        assertThat(demoted.getCount()).isZero();
        assertThat(client.inspect("name").orElseThrow().namesLease()).isFalse();
    }
}
