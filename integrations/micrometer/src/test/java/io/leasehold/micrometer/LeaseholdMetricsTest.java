package io.leasehold.micrometer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.Fence;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.StaleTokenException;
import io.leasehold.fencing.FencingGate;
import io.leasehold.recipe.LeaderElection;
import io.leasehold.recordstore.InMemoryRecordStore;
import io.leasehold.recordstore.RecordStoreProvider;
import io.leasehold.tck.internal.harness.ForgettingStore;
import io.leasehold.testing.FlakyProvider.Fault;
import io.leasehold.testing.FlakyProvider.Verb;
import io.leasehold.testing.TestLeases;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class LeaseholdMetricsTest {

    private final TestLeases leases = TestLeases.open();
    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
    private final LeaseholdMetrics metrics = new LeaseholdMetrics(leases.client(), key -> key.replaceAll("/.*", ""));

    @BeforeEach
    void bind() {
        metrics.bindTo(registry);
    }

    @AfterEach
    void close() {
        leases.close();
    }

    private long count(String timer, String... tags) {
        return registry.get(timer).tags(tags).timer().count();
    }

    @Test
    void callsThatWaitForAPlaceAreShown() {
        CompletableFuture<Long> answer = new CompletableFuture<>();
        SimpleMeterRegistry own = new SimpleMeterRegistry();
        Thread test = Thread.currentThread();
        try (LeaseClient client = LeaseClient.builder()
                .provider(context -> RecordStoreProvider.over(
                                new InMemoryRecordStore(new InMemoryRecordStore.Table(), context.clock()), context)
                        .build())
                .open()) {
            new LeaseholdMetrics(client).bindTo(own);
            for (int i = 0; i < 40; i++) { // each keeps one of the client's 32 threads
                var unused = client.acquireAsync(
                        LeaseSpec.of("order/" + i)
                                .term(() -> Thread.currentThread().equals(test) ? 1 : answer.join()),
                        Duration.ofMinutes(1));
            }
            double queued = own.get("leasehold.calls.queued").gauge().value();
            answer.complete(1L);

            assertThat(queued).isEqualTo(8);
        }
    }

    @Test
    void aLeaseIsCountedFromItsGrantToItsEnd() throws Exception {
        Lease lease = leases.client().acquire("order/1");
        assertThat(registry.get("leasehold.lease.active")
                        .tag("lease.key", "order")
                        .longTaskTimer()
                        .activeTasks())
                .isEqualTo(1);
        assertThat(leases.another("other").tryAcquire("order/1")).isEmpty();
        leases.advance(Duration.ofSeconds(30));
        lease.release();
        assertThat(registry.get("leasehold.lease.active").longTaskTimer().activeTasks())
                .isZero();
        assertThat(count("leasehold.acquire", "outcome", "granted", "lease.key", "order"))
                .isEqualTo(1);
        assertThat(registry.get("leasehold.lease.duration")
                        .tags("end", "released")
                        .timer()
                        .totalTime(TimeUnit.SECONDS))
                .isEqualTo(30);
    }

    @Test
    void refusalsHaveTheirReason() throws Exception {
        Lease held = leases.another("other").acquire("order/1");
        assertThat(leases.client().tryAcquire("order/1")).isEmpty();
        assertThat(count("leasehold.acquire", "outcome", "held_by_other")).isEqualTo(1);
        held.close();
    }

    @Test
    void theHeadroomFallsBeforeALeaseIsLost() throws Exception {
        try (Lease lease = leases.client().acquire(LeaseSpec.of("order/1").ttl(Duration.ofSeconds(10)))) {
            leases.advance(Duration.ofSeconds(3));
            double usual = registry.get("leasehold.lease.headroom").summary().max();
            assertThat(usual).isBetween(5.0, 8.0);
            leases.provider().next(Verb.HEARTBEAT, Fault.DROP_REQUEST);
            leases.advance(Duration.ofSeconds(10));
            assertThat(count("leasehold.heartbeat", "outcome", "missed")).isEqualTo(1);
            assertThat(count("leasehold.heartbeat", "outcome", "confirmed")).isGreaterThan(3);
            leases.expire(lease);
        }
        assertThat(count("leasehold.lease.duration", "end", "expired")).isEqualTo(1);
    }

    @Test
    void aRefusedWriteIsCounted() throws Exception {
        FencingGate gate = metrics.count(FencingGate.inMemory());
        Lease late = leases.client().acquire("order/1");
        gate.enter(late.fence());
        gate.enter(leases.takeOver(late.key()).fence());
        assertThatThrownBy(() -> gate.write(late.fence(), () -> "damage")).isInstanceOf(StaleTokenException.class);
        assertThat(registry.get("leasehold.gate.refused").counter().count()).isEqualTo(1);
    }

    @Test
    void aCountedGateIsPrunedAndCountsEachRefusalOnce() throws Exception {
        FencingGate gate = metrics.count(FencingGate.inMemory());
        try (ForgettingStore store = new ForgettingStore()) {
            Fence old = store.use("order/1");
            gate.enter(old);
            store.forget("order/");
            assertThat(gate.prune(store.client(), "order/")).isOne();

            assertThatThrownBy(() -> gate.enter(old)).isInstanceOf(StaleTokenException.class);
            assertThatThrownBy(() -> gate.read(old, () -> "stale")).isInstanceOf(StaleTokenException.class);
            assertThatThrownBy(() -> gate.write(old, () -> "damage")).isInstanceOf(StaleTokenException.class);
            assertThat(registry.get("leasehold.gate.refused").counter().count()).isEqualTo(3);
        }
    }

    @Test
    void theLeaderIsOne() {
        LeaderElection election =
                LeaderElection.start(leases.client(), LeaseSpec.of("leader"), lease -> Thread.sleep(Long.MAX_VALUE));
        try (election) {
            metrics.add(election);
            await().until(() -> registry.get("leasehold.leader").gauge().value() == 1);
        }
        assertThat(registry.get("leasehold.leader").gauge().value()).isZero();
    }

    private WeakReference<LeaderElection> elect(LeaseholdMetrics meters) {
        LeaderElection election =
                LeaderElection.start(leases.client(), LeaseSpec.of("leader"), lease -> Thread.sleep(Long.MAX_VALUE));
        meters.add(election);
        return new WeakReference<>(election);
    }

    @Test
    void theLeaderIsOneAgainAfterARestartAndClosedElectionsLeaveTheHeap() {
        LeaseholdMetrics later = new LeaseholdMetrics(leases.client());
        later.bindTo(registry);
        for (LeaseholdMetrics meters : List.of(metrics, metrics, later)) {
            WeakReference<LeaderElection> election = elect(meters);
            System.gc();
            await().until(() -> registry.get("leasehold.leader").gauge().value() == 1);
            election.get().close();
            await().until(() -> {
                System.gc();
                return election.refersTo(null);
            });
            assertThat(registry.get("leasehold.leader").gauge().value()).isZero();
        }
    }
}
