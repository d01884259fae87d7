package io.leasehold.move;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.Capability;
import io.leasehold.Lease;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseEvent;
import io.leasehold.LeaseFencedException;
import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.LossReason;
import io.leasehold.ProviderContext;
import io.leasehold.UnsafeBackendException;
import io.leasehold.fencing.FencingGate;
import io.leasehold.move.StoreMove.Phase;
import io.leasehold.recipe.Partitions;
import io.leasehold.recipe.Permits;
import io.leasehold.recipe.ReadWriteLeases;
import io.leasehold.recipe.ScheduledJob;
import io.leasehold.recordstore.InMemoryRecordStore;
import io.leasehold.recordstore.RecordStoreProvider;
import io.leasehold.recordstore.StoreFeatures;
import io.leasehold.spi.WriteLeaseProvider;
import io.leasehold.testing.FlakyProvider;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Moves between two stores in memory. A switch takes three seconds, so each test that switches checks several things. */
@Tag("integration")
class StoreMoveTest {

    private static final Duration WAIT = Duration.ofSeconds(20);
    private static final Duration TTL = Duration.ofSeconds(5);

    private final FlakyProvider first = store();
    private final FlakyProvider second = store();
    private final List<AutoCloseable> open = new ArrayList<>();
    private final List<LeaseEvent> events = new CopyOnWriteArrayList<>();
    private final StoreMove there = StoreMove.between(only(first), only(second));
    private final StoreMove back = StoreMove.between(only(second), only(first));

    private static FlakyProvider store() {
        return new FlakyProvider(RecordStoreProvider.over(
                        new InMemoryRecordStore(new InMemoryRecordStore.Table(), LeaseClock.system()),
                        ProviderContext.system())
                .features(StoreFeatures.builder()
                        .capabilities(Capability.PUSH_WATCH, Capability.FORGETS_KEYS)
                        .build())
                .build());
    }

    private static LeaseSpec spec(String key) {
        return LeaseSpec.of(key).ttl(TTL);
    }

    private <C extends AutoCloseable> C closedLater(C resource) {
        open.add(0, resource);
        return resource;
    }

    private LeaseClient only(FlakyProvider store) {
        return closedLater(LeaseClient.builder().provider(store).open());
    }

    private LeaseClient both(FlakyProvider old, FlakyProvider next) {
        // the client closes what it opens, and the store has to outlast it
        WriteLeaseProvider lent = (WriteLeaseProvider) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {WriteLeaseProvider.class}, (proxy, method, arguments) -> {
                    try {
                        return method.getName().equals("close") ? null : method.invoke(next, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
        return closedLater(LeaseClient.builder()
                .provider(old)
                .movingTo(context -> lent)
                .listener(events::add)
                .open());
    }

    @AfterEach
    void close() throws Exception {
        first.heal();
        second.heal();
        for (AutoCloseable resource : open) {
            resource.close();
        }
    }

    private static void write(LeaseClient client, LeaseSpec spec, FencingGate gate) throws Exception {
        try (Lease lease = client.acquire(spec, WAIT)) {
            gate.enter(lease.fence());
        }
    }

    @Test
    void aCancelledStageLeavesTheKeyInNeitherStore() throws Exception {
        there.begin();
        LeaseClient moving = both(first, second);
        Lease held = only(first).acquire(spec("orders"), WAIT);
        CompletableFuture<Lease> call = moving.acquireAsync(spec("orders"), WAIT);
        assertThat(call.thenAccept(Lease::close).cancel(false)).isTrue();
        assertThat(call).isCancelled();
        held.release();
        both(first, second).acquire(spec("orders"), Duration.ofSeconds(2)).close();
    }

    @Test
    void aClientThatClosesWaitsOnceAndFreesOnlyTheKeysOfItsOwnThread() throws Exception {
        there.begin();
        LeaseClient moving = both(first, second);
        Lease own = moving.acquire(LeaseSpec.of("own"), WAIT);
        Lease atWork = moving.acquireAsync(LeaseSpec.of("at-work"), WAIT).get();
        long began = System.nanoTime();
        moving.close();
        assertThat(Duration.ofNanos(System.nanoTime() - began)).isLessThan(Duration.ofSeconds(10));
        for (FlakyProvider store : List.of(first, second)) {
            assertThat(only(store).inspect(own.key()).orElseThrow().namesLease())
                    .isFalse();
            assertThat(only(store).inspect(atWork.key()).orElseThrow().namesLease())
                    .isTrue();
        }
        atWork.release();
    }

    @Test
    void workThatWatchesTheClientEndsWhileItClosesAndFreesItsKey() throws Exception {
        there.begin();
        LeaseClient moving = both(first, second);
        Lease atWork = moving.acquireAsync(LeaseSpec.of("at-work"), WAIT).get();
        CompletableFuture<Boolean> sawTheClose = moving.schedule(() -> {}, Duration.ofDays(1))
                .handleAsync((done, error) -> {
                    boolean isClosed = moving.isClosed();
                    atWork.close();
                    return isClosed;
                });
        moving.close();
        assertThat(sawTheClose.get()).isTrue();
        for (FlakyProvider store : List.of(first, second)) {
            assertThat(only(store).inspect(atWork.key()).orElseThrow().namesLease())
                    .isFalse();
        }
    }

    @Test
    void tokensGrowThereAndBackAndALeaseOutlastsTheSwitch() throws Exception {
        FencingGate gate = FencingGate.inMemory();
        LeaseSpec orders = spec("orders");
        LeaseSpec raised = spec("raised").latestTerm();
        LeaseClient old = only(first);
        old.admin().publishTerm("raised", 1_700, WAIT);
        write(old, orders, gate);
        write(old, raised, gate);

        assertThat(there.begin().phase()).isEqualTo(Phase.BOTH_STORES);
        LeaseClient moving = both(first, second);
        for (LeaseClient client : List.of(moving, old, moving, old)) {
            write(client, orders, gate);
            write(client, raised, gate);
        }
        Lease leader = moving.acquire(spec("leader"), WAIT);
        assertThat(old.tryAcquire(spec("leader"))).isEmpty();

        assertThat(there.switchOver().phase()).isEqualTo(Phase.NEW_STORE);
        LeaseClient next = only(second);
        LeaseClient startedLate = both(first, second);
        first.cut(FlakyProvider.Fault.REFUSE);
        assertThatThrownBy(() -> both(first, second)).hasMessageContaining("use the new store alone");
        for (LeaseClient client : List.of(next, moving, next, startedLate)) {
            write(client, orders, gate);
            write(client, raised, gate);
        }
        assertThat(next.tryAcquire(spec("leader"))).isEmpty();
        assertThat(leader.isHeld()).isTrue();
        assertThat(moving.held()).containsExactly(leader);
        gate.enter(leader.fence());
        leader.release();
        write(next, spec("leader"), gate);
        first.heal();

        assertThat(back.begin().phase()).isEqualTo(Phase.BOTH_STORES);
        LeaseClient returning = both(second, first);
        for (LeaseClient client : List.of(returning, next, moving, returning)) {
            write(client, orders, gate);
        }
        assertThat(back.switchOver().phase()).isEqualTo(Phase.NEW_STORE);
        for (LeaseClient client : List.of(old, returning, old)) {
            write(client, orders, gate);
            write(client, raised, gate);
        }
        assertThatThrownBy(() -> moving.tryAcquire(orders)).hasMessageContaining("has closed it");
    }

    @Test
    void aClientThatSkipsAPhaseIsRefused() throws Exception {
        assertThatThrownBy(() -> both(first, second))
                .isInstanceOf(UnsafeBackendException.class)
                .hasMessageContaining("--begin");
        assertThatThrownBy(there::switchOver).isInstanceOf(IllegalArgumentException.class);
        LeaseClient idle = only(first);
        Lease straggler = idle.acquire(spec("used"), WAIT);
        there.begin();

        LeaseClient early = only(second);
        for (LeaseSpec spec : List.of(spec("used"), spec("new").latestTerm())) {
            assertThatThrownBy(() -> early.tryAcquire(spec))
                    .isInstanceOf(UnsafeBackendException.class)
                    .hasMessageContaining("not switched yet");
        }
        assertThatThrownBy(() -> both(store(), second)).hasMessageContaining("does not come from it");
        StoreMove.Status refused = there.switchOver();
        assertThat(refused.phase()).isEqualTo(Phase.BOTH_STORES);
        assertThat(refused.obstacles()).map(LeaseRecord::key).containsExactly("used");
        assertThat(straggler.isHeld()).isTrue();

        straggler.release();
        assertThat(there.switchOver().phase()).isEqualTo(Phase.NEW_STORE);
        for (LeaseSpec spec : List.of(
                spec("used"),
                spec("new"),
                spec("used").latestTerm(),
                spec("new").latestTerm())) {
            assertThatThrownBy(() -> idle.tryAcquire(spec))
                    .isInstanceOf(UnsafeBackendException.class)
                    .hasMessageContaining("has closed it");
        }
        assertThatThrownBy(() -> idle.tryAcquire(spec("new").term(1))).isInstanceOf(LeaseFencedException.class);
        assertThat(early.tryAcquire(spec("used"))).isPresent();
        assertThatThrownBy(StoreMove.between(only(first), only(store()))::begin)
                .hasMessageContaining("no move can come from the old store");
    }

    @Test
    void recipesOverlookNobodyBeforeDuringAndAfterTheSwitch() throws Exception {
        LeaseClient old = only(first);
        Instant run = Instant.now();
        try (Lease job = ScheduledJob.of(old, spec("report")).tryAcquire(run).orElseThrow()) {
            job.holdAtLeastFor(Duration.ZERO);
        }
        List<Lease> readers = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            readers.add(ReadWriteLeases.of(old, spec("data")).acquireRead(WAIT));
        }
        there.begin();
        LeaseClient moving = both(first, second);
        // in a block of seats that only the old store knows to be open
        Lease reader = ReadWriteLeases.of(moving, spec("data")).acquireRead(WAIT);
        readers.forEach(Lease::close);
        Lease permit = Permits.of(moving, spec("exports"), 1).acquire(WAIT);
        assertThat(Permits.of(old, spec("exports"), 1).tryAcquire()).isEmpty();
        Partitions worker = closedLater(
                Partitions.start(moving, spec("outbox"), 4, (partition, lease) -> new CountDownLatch(1).await()));
        await().atMost(WAIT).until(() -> worker.owned().size() == 4);
        FutureTask<Lease> writer =
                new FutureTask<>(ReadWriteLeases.of(both(first, second), spec("data"))::acquireWrite);
        new Thread(writer).start();

        assertThat(there.switchOver().phase()).isEqualTo(Phase.NEW_STORE);
        LeaseClient next = only(second);
        assertThat(Permits.of(next, spec("exports"), 1).tryAcquire()).isEmpty();
        assertThat(ScheduledJob.of(next, spec("report")).tryAcquire(run)).isEmpty();
        Partitions other = closedLater(
                Partitions.start(next, spec("outbox"), 4, (partition, lease) -> new CountDownLatch(1).await()));
        await().atMost(WAIT)
                .until(() -> worker.owned().size() == 2 && other.owned().size() == 2);
        assertThat(writer).isNotDone();
        writer.cancel(true);
        await().atMost(WAIT)
                .untilAsserted(() -> assertThatThrownBy(
                                () -> ReadWriteLeases.of(next, spec("data")).acquireWrite(Duration.ZERO))
                        .isInstanceOfSatisfying(
                                LeaseHeldByOtherException.class,
                                held -> assertThat(held.record().key()).isEqualTo(reader.key())));
        assertThat(List.of(reader, permit)).allMatch(Lease::isHeld);
        assertThat(events).noneMatch(LeaseEvent.Lost.class::isInstance);
    }

    @Test
    void aLossInEitherStoreEndsTheLeaseOnce() throws Exception {
        there.begin();
        LeaseClient moving = both(first, second);
        for (FlakyProvider store : List.of(first, second)) {
            String key = "job-" + store.equals(first);
            Lease lease = moving.acquire(LeaseSpec.of(key).ttl(Duration.ofSeconds(2)), WAIT);
            only(store)
                    .admin()
                    .revoke(key, new LeaseAdmin.RevokeOrder("me", "test", LeaseAdmin.Urgency.AFTER_TTL), WAIT);

            assertThat(lease.ended()).succeedsWithin(WAIT).isEqualTo(LossReason.REVOKED);
            assertThat(lease.state()).isEqualTo(Lease.LeaseState.LOST);
            assertThat(lease.remaining()).isZero();
            // the application never releases it
            moving.acquire(spec(key), WAIT).close();
            assertThat(events)
                    .filteredOn(event -> event instanceof LeaseEvent.Lost lost
                            && lost.fence().equals(lease.fence()))
                    .hasSize(1);
        }
    }

    @Test
    void listenersAndReadersSeeOneLease() throws Exception {
        there.begin();
        LeaseClient moving = both(first, second);
        List<LeaseRecord> watched = new CopyOnWriteArrayList<>();
        closedLater(moving.watch("job", watched::add));
        Lease lease = moving.acquire(spec("job").attributes(Map.of("address", "db-1")), WAIT);

        LeaseRecord shown = moving.inspect("job").orElseThrow();
        assertThat(shown.leaseId()).contains(lease.fence().leaseId());
        assertThat(shown.token()).contains(lease.token());
        assertThat(shown.attributes()).isEqualTo(lease.attributes()).containsOnlyKeys("address");
        assertThat(moving.admin().list("job", WAIT)).map(LeaseRecord::leaseId).containsExactly(shown.leaseId());
        await().atMost(WAIT)
                .until(() ->
                        watched.stream().anyMatch(record -> record.leaseId().equals(shown.leaseId())));
        lease.releaseAsync().join();

        await().atMost(WAIT).until(() -> events.stream().anyMatch(LeaseEvent.Released.class::isInstance));
        assertThat(events)
                .filteredOn(LeaseEvent.Granted.class::isInstance)
                .map(event -> ((LeaseEvent.Granted) event).fence())
                .containsExactly(lease.fence());
        assertThat(List.of(only(first), only(second)))
                .allSatisfy(
                        client -> assertThat(client.inspect("job").orElseThrow().namesLease())
                                .isFalse());
    }

    @Test
    void aCallThatFailsLeavesNothingBehindAndNamesTheStore() throws Exception {
        there.begin();
        LeaseClient moving = both(first, second);
        LeaseClient old = only(first);
        LeaseClient next = only(second);
        LeaseSpec job = spec("job").minimumHold(Duration.ofHours(1));
        Lease held = old.acquire(spec("job"), WAIT);
        assertThat(moving.tryAcquire(job)).isEmpty();
        assertThat(next.inspect("job").orElseThrow().namesLease()).isFalse();

        CompletableFuture<Lease> waiting = moving.acquireAsync(job, Duration.ofMinutes(2));
        await().atMost(WAIT)
                .until(() -> !old.inspect("job").orElseThrow().queue().isEmpty());
        waiting.cancel(false);
        await().atMost(WAIT).until(() -> !next.inspect("job").orElseThrow().namesLease());
        held.release();

        second.cut(FlakyProvider.Fault.REFUSE);
        assertThatThrownBy(() -> moving.tryAcquire(job))
                .isInstanceOf(LeaseUnavailableException.class)
                .hasMessageStartingWith("the new store");
        old.acquire(spec("job"), WAIT).close();
        second.heal();
        first.cut(FlakyProvider.Fault.REFUSE);
        assertThatThrownBy(() -> moving.tryAcquire(job))
                .isInstanceOf(LeaseUnavailableException.class)
                .hasMessageStartingWith("the old store");
        first.heal();

        moving.acquire(job, WAIT).close();
        assertThat(old.tryAcquire(spec("job"))).as("during the minimum hold").isEmpty();
        assertThat(there.status().obstacles()).isEmpty();
    }

    @Test
    void whatCannotMoveIsRefusedByName() throws Exception {
        assertThatThrownBy(StoreMove.between(only(first), only(first))::begin).hasMessageContaining("are the same");
        try (Lease stranger = only(second).acquire(spec("other"), WAIT)) {
            assertThat(there.begin().obstacles()).map(LeaseRecord::key).containsExactly(stranger.key());
            assertThat(there.status().phase()).isEqualTo(Phase.OLD_STORE);
        }
        assertThatThrownBy(there::begin).hasMessageContaining("may be swapped");
        there.forced().begin();
        assertThatThrownBy(() -> both(first, second).tryAcquire(spec("db").term(7)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContainingAll("a term of its own", "leasehold export");
    }

    @Test
    void closingTheClientEndsItsLeasesAndItsWaitsInBothStores() throws Exception {
        there.begin();
        LeaseClient moving = both(first, second);
        LeaseClient old = only(first);
        Lease blocker = old.acquire(spec("busy"), WAIT);
        Lease lease = moving.acquire(spec("job"), WAIT);
        List<CompletableFuture<Lease>> waits = List.of(
                moving.acquireAsync(spec("busy"), Duration.ofHours(1)),
                moving.acquireAsync(spec("job"), Duration.ofHours(1)));
        await().atMost(WAIT)
                .until(() -> !old.inspect(blocker.key()).orElseThrow().queue().isEmpty());

        moving.close();

        assertThat(lease.ended()).succeedsWithin(WAIT).isEqualTo(LossReason.RESIGNED);
        assertThat(waits)
                .allSatisfy(wait -> assertThat(wait)
                        .failsWithin(WAIT)
                        .withThrowableOfType(ExecutionException.class)
                        .withCauseInstanceOf(IllegalStateException.class));
        assertThat(only(second).admin().list("", WAIT)).noneMatch(LeaseRecord::namesLease);
        assertThat(old.tryAcquire(spec("job"))).isPresent();
        assertThatThrownBy(() -> moving.tryAcquire(spec("job"))).isInstanceOf(IllegalStateException.class);
    }
}
