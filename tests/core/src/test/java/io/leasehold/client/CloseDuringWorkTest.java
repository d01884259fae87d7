package io.leasehold.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.Capability;
import io.leasehold.HolderId;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseEvent;
import io.leasehold.LeaseLostException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseScheduler;
import io.leasehold.LeaseSpec;
import io.leasehold.internal.FailureDetector;
import io.leasehold.recipe.LeaderElection;
import io.leasehold.recipe.Partitions;
import io.leasehold.recipe.Permits;
import io.leasehold.recordstore.InMemoryRecordStore;
import io.leasehold.recordstore.InMemoryRecordStore.Table;
import io.leasehold.recordstore.RecordStoreProvider;
import io.leasehold.recordstore.StoreFeatures;
import io.leasehold.testing.ManualClock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** One thread closes the client while others work. Time stands still unless a test advances it, so a close that returns has not waited for its limit. */
class CloseDuringWorkTest {

    private static final LeaseSpec ORDER = LeaseSpec.of("order");
    private static final Duration LIMIT = Duration.ofSeconds(5);
    private static final ConditionFactory SOON = await().pollInterval(Duration.ofMillis(2));

    private final ManualClock time = new ManualClock();
    private final Table table = new Table();
    private final ExecutorService worker = Executors.newSingleThreadExecutor();
    private final ExecutorService hook = Executors.newSingleThreadExecutor();
    private final LeaseClient client =
            builder().clock(new RunningManualClock(time, 0)).open();
    private final LeaseClient rival = builder().clock(time).open();

    private LeaseClient.Builder builder() {
        StoreFeatures features = StoreFeatures.builder()
                .capabilities(Capability.PUSH_WATCH, Capability.FORGETS_KEYS)
                .build();
        return LeaseClient.builder()
                .provider(context -> RecordStoreProvider.over(new InMemoryRecordStore(table, time), context)
                        .features(features)
                        .build());
    }

    @AfterEach
    void close() {
        rival.close();
        worker.shutdownNow();
        hook.shutdownNow();
    }

    private Lease atWork(Callable<Lease> acquire) throws Exception {
        return worker.submit(acquire).get();
    }

    /** Returns when the client has freed the key of the closing thread, and so has decided about all others. */
    private Future<?> beginClose() throws Exception {
        Lease own = hook.submit(() -> client.acquire("own")).get();
        Future<?> closed = hook.submit(client::close);
        SOON.until(() -> !isTaken(own.key()));
        return closed;
    }

    private void closeToTheLimit() throws Exception {
        Future<?> closed = beginClose();
        SOON.until(() -> {
            time.advance(Duration.ofMillis(100));
            return closed.isDone();
        });
    }

    private boolean isTaken(String key) throws InterruptedException {
        return rival.inspect(key).filter(LeaseRecord::namesLease).isPresent();
    }

    @ParameterizedTest
    @ValueSource(strings = {"close", "releaseAsync", "handOver"})
    void r12_3_theKeyWaitsForTheRelease(String way) throws Exception {
        Lease lease = atWork(() -> client.acquire(ORDER));
        Future<?> closed = beginClose();
        assertThat(lease.isHeld()).isFalse();
        assertThat(isTaken("order")).isTrue();
        assertThat(closed).isNotDone();
        switch (way) {
            case "close" -> lease.close();
            case "releaseAsync" -> lease.releaseAsync().get();
            default ->
                assertThatThrownBy(() -> lease.handOver(HolderId.of("next"))).isInstanceOf(LeaseLostException.class);
        }
        closed.get();
        assertThat(isTaken("order")).isFalse();
    }

    @Test
    void r12_3_keysThatAreNotReleasedExpireAndALateReleaseDoesNotFail() throws Exception {
        List<Lease> leases = new ArrayList<>();
        for (int i = 0; i < 10; i++) { // so many share their heartbeats
            leases.add(client.acquireAsync("order/" + i, Duration.ZERO).get());
        }
        closeToTheLimit();
        for (Lease lease : leases) {
            lease.releaseAsync().get();
            lease.release();
            assertThat(rival.tryAcquire(lease.key())).isEmpty();
        }
        time.advance(LeaseSpec.DEFAULT_TTL);
        assertThat(rival.tryAcquire("order/9")).isPresent();
    }

    @Test
    void theKeyOfAThreadThatHasEndedIsFreeAtOnce() throws Exception {
        Lease lease = atWork(() -> client.tryAcquire(ORDER).orElseThrow());
        Thread thread = worker.submit(Thread::currentThread).get();
        worker.shutdown();
        thread.join();
        client.close();
        assertThat(isTaken(lease.key())).isFalse();
    }

    @Test
    void theKeyOfAThreadThatClosesTooIsFreedMeanwhile() throws Exception {
        Lease lease = atWork(() -> client.acquire(ORDER));
        Future<?> closed = beginClose();
        Thread thread = worker.submit(Thread::currentThread).get();
        Future<?> closedToo = worker.submit(client::close);
        SOON.until(() -> List.of(thread.getStackTrace()).toString().contains("CompletableFuture.join"));
        SOON.until(() -> {
            time.advance(Duration.ofMillis(20));
            return closed.isDone() && closedToo.isDone();
        });
        assertThat(isTaken(lease.key())).isFalse();
    }

    @Test
    void aLeaseThatAThreadOfTheClientHasTakenBelongsToNoThread() throws Exception {
        CompletableFuture<Lease> taken = new CompletableFuture<>();
        CompletableFuture<Void> closed = client.schedule(
                () -> {
                    try {
                        taken.complete(client.acquire(ORDER));
                    } catch (InterruptedException e) {
                        throw new AssertionError(e);
                    }
                    client.close();
                },
                Duration.ZERO);
        SOON.until(() -> {
            time.advance(taken.isDone() ? Duration.ofMillis(100) : Duration.ZERO);
            return closed.isDone();
        });
        assertThat(isTaken(taken.get().key())).isTrue();
    }

    @Test
    void r17_2_aShortHoldDoesNotFreeTheKeyEarly() throws Exception {
        Lease lease = atWork(() -> client.acquire(ORDER.minimumHold(Duration.ofSeconds(2))));
        closeToTheLimit();
        assertThat(rival.inspect("order").orElseThrow().leaseId())
                .contains(lease.fence().leaseId());
    }

    @Test
    void r17_2_aLongHoldIsKept() throws Exception {
        Lease lease = atWork(() -> client.acquire(ORDER.minimumHold(Duration.ofMinutes(1))));
        closeToTheLimit();
        time.advance(Duration.ofSeconds(40));
        assertThat(rival.inspect(lease.key()).orElseThrow()).matches(FailureDetector::isMinimumHold);
        assertThat(rival.tryAcquire(ORDER)).isEmpty();
    }

    @Test
    void workThatGoesOnDoesNotKeepTheRecordsOfShortLivedKeys() throws Exception {
        client.acquire(LeaseSpec.of("brief").shortLived()).close();
        Lease lease = atWork(() -> client.acquire(ORDER.shortLived()));
        Future<?> closed = beginClose();
        SOON.until(() -> rival.inspect("brief").isEmpty());
        lease.close();
        closed.get();
        assertThat(rival.inspect("order")).isEmpty();
    }

    @Test
    void underATestsClockNothingWaits() throws Exception {
        LeaseClient tested = builder().clock(time).open();
        Lease lease = atWork(() -> tested.acquire(ORDER));
        tested.close();
        assertThat(isTaken(lease.key())).isFalse();
    }

    @Test
    void aLeaderKeepsItsKeyUntilItsCallbackReturns() throws Exception {
        CompletableFuture<Void> mayReturn = new CompletableFuture<>();
        CompletableFuture<Void> leads = new CompletableFuture<>();
        LeaderElection unused = LeaderElection.start(client, ORDER, lease -> {
            leads.complete(null);
            mayReturn.join();
        });
        leads.get();
        Future<?> closed = beginClose();
        assertThat(isTaken("order")).isTrue();
        mayReturn.complete(null);
        closed.get();
        assertThat(isTaken("order")).isFalse();
    }

    @Test
    void aPartitionKeepsItsKeyUntilItsTaskReturns() throws Exception {
        CompletableFuture<Void> mayReturn = new CompletableFuture<>();
        CompletableFuture<Lease> assigned = new CompletableFuture<>();
        hook.submit(() -> Partitions.start(client, ORDER, 1, (partition, lease) -> {
                    assigned.complete(lease);
                    mayReturn.join();
                }))
                .get();
        SOON.until(() -> {
            time.advance(Duration.ofMillis(100));
            return assigned.isDone();
        });
        List<String> partitionAndSeat = client.held().stream()
                .map(Lease::key)
                .filter(key -> !key.contains("view"))
                .toList();
        Future<?> closed = beginClose();
        assertThat(rival.inspectAll(partitionAndSeat).values()).hasSize(2).allMatch(LeaseRecord::namesLease);
        mayReturn.complete(null);
        closed.get();
        assertThat(rival.inspectAll(partitionAndSeat).values()).noneMatch(LeaseRecord::namesLease);
    }

    @Test
    void theFirstWaiterForAPermitLeavesItsQueueAtOnce() throws Exception {
        Lease taken = Permits.of(rival, ORDER, 1).acquire(Duration.ZERO);
        CompletableFuture<Lease> waiting = Permits.of(client, ORDER, 1).acquireAsync(Duration.ofHours(1));
        SOON.until(() -> {
            time.advance(Duration.ZERO);
            return !client.held().isEmpty();
        });
        String queue = client.held().get(0).key();
        client.close();
        assertThat(isTaken(queue)).isFalse();
        assertThat(waiting).failsWithin(LIMIT);
        taken.close();
    }

    @Test
    void aCallerIsNotGivenALeaseWhoseKeyTheCloseHasFreed() throws Exception {
        AtomicReference<Runnable> atTimer = new AtomicReference<>(() -> {});
        LeaseClient overtaken = builder()
                .clock(new ForwardingClock(time) {
                    @Override
                    public LeaseScheduler newScheduler(String threadName) {
                        LeaseScheduler timers = super.newScheduler(threadName);
                        return new LeaseScheduler() {
                            @Override
                            public Timer schedule(Runnable task, Duration delay) {
                                atTimer.getAndSet(() -> {}).run();
                                return timers.schedule(task, delay);
                            }

                            @Override
                            public void close() {
                                timers.close();
                            }
                        };
                    }
                })
                .callbackExecutor(Runnable::run)
                .open();
        // the first timer after the grant is that of the lease's expiry
        overtaken.listen(event -> {
            if (event instanceof LeaseEvent.Granted) {
                atTimer.set(((Engine) overtaken)::beginClose);
            }
        });
        assertThatThrownBy(() -> overtaken.acquire(ORDER)).isInstanceOf(IllegalStateException.class);
        assertThat(isTaken("order")).isFalse();
        ((Engine) overtaken).endClose();
    }

    @Test
    void aPermitBelongsToTheThreadThatHasWaitedForIt() throws Exception {
        Lease permit = Permits.of(client, ORDER, 1).acquire(Duration.ZERO);
        client.close();
        assertThat(isTaken(permit.key())).isFalse();
    }
}
