package io.leasehold.recordstore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.Capability;
import io.leasehold.Lease;
import io.leasehold.LeaseAdmin.RevokeOrder;
import io.leasehold.LeaseAdmin.Urgency;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseSpec;
import io.leasehold.LossReason;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderTraits;
import io.leasehold.recordstore.TestStore.Fault;
import io.leasehold.recordstore.json.RecordCodec;
import io.leasehold.spi.DaemonThreads;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The client engine over this provider, mostly on the machine's own clock. */
@Timeout(180)
class ClientOverStoreTest {

    /** Runs as the system's clock does, but lets keys begin at 1, so that a generation counts the grants. */
    private static final LeaseClock CLOCK = (LeaseClock) Proxy.newProxyInstance(
            LeaseClock.class.getClassLoader(),
            new Class<?>[] {LeaseClock.class},
            (proxy, method, arguments) -> method.invoke(LeaseClock.system(), arguments));

    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final LeaseSpec SPEC = LeaseSpec.of(Bench.KEY).ttl(Duration.ofSeconds(4));

    private final TestStore store = new TestStore();
    private final io.leasehold.LeaseScheduler scheduler = LeaseClock.system().newScheduler("test");
    private final LeaseClient first = client();
    private final LeaseClient second = client();

    private LeaseClient client() {
        ProviderContext context = ProviderContext.of(CLOCK, scheduler);
        return LeaseClient.builder()
                .provider(RecordStoreProvider.over(store, context)
                        .traits(ProviderTraits.of(Duration.ofMillis(500)))
                        .build())
                .require(Capability.CLOCK_FREE_EXPIRY)
                .open();
    }

    @AfterEach
    void close() {
        first.close();
        second.close();
        scheduler.close();
    }

    @Test
    void aWaiterIsGrantedAfterTheReleaseWithAHigherToken() throws Exception {
        Lease held = first.acquire(SPEC, PATIENCE);
        assertThat(second.tryAcquire(SPEC)).isEmpty();
        held.close();
        try (Lease next = second.acquire(SPEC, PATIENCE)) {
            assertThat(next.token()).isGreaterThan(held.token());
        }
    }

    @Test
    void r17_2_oneTryOfANewClientFollowsAMinimumHoldThatIsOver() throws Exception {
        Bench bench = new Bench();
        LeaseSpec nightly = SPEC.minimumHold(Duration.ofHours(23));
        for (int night = 0; night < 2; night++) {
            try (LeaseClient client = LeaseClient.builder()
                    .provider(bench.process())
                    .clock(bench.clock)
                    .requestExecutor(Runnable::run)
                    .open()) {
                FutureTask<Optional<Lease>> call = new FutureTask<>(() -> client.tryAcquire(nightly));
                Thread caller = DaemonThreads.start("nightly", call);
                await().until(() -> call.isDone() || caller.getState() == Thread.State.WAITING);
                if (night > 0) {
                    bench.clock.freeze(SPEC.ttl().plusSeconds(1)); // in one step, or the caller would try in between
                    bench.clock.advance(Duration.ZERO);
                }
                call.get().orElseThrow().release();
            }
            bench.clock.advance(Duration.ofDays(1));
        }
    }

    @Test
    void beatsKeepALeaseAcrossLostAnswers() throws Exception {
        try (Lease held = first.acquire(SPEC, PATIENCE)) {
            store.nextWrites(Fault.DROP_ANSWER, Fault.NONE, Fault.APPLIED_BUT_CRASHES, Fault.UNAVAILABLE);
            await().atMost(PATIENCE).until(() -> beats() > 6);
            assertThat(held.isHeld()).isTrue();
        }
    }

    private long beats() {
        return store.stored(Bench.KEY)
                .map(s -> RecordCodec.decode(Bench.KEY, s.bytes()).beat())
                .orElse(0L);
    }

    @Test
    void aLostGrantAnswerStillGrantsOnce() throws Exception {
        store.nextWrites(Fault.DROP_ANSWER);
        try (Lease held = first.acquire(SPEC, PATIENCE)) {
            assertThat(held.token().generation()).isEqualTo(1);
        }
    }

    @Test
    void aRevokedHolderLosesAndAWaiterTakesOver() throws Exception {
        Lease held = first.acquire(SPEC, PATIENCE);
        second.admin().revoke(Bench.KEY, new RevokeOrder("op", "test", Urgency.AFTER_TTL), PATIENCE);
        try (Lease next = second.acquire(SPEC, PATIENCE)) {
            assertThat(held.isHeld()).isFalse();
            assertThat(held.ended()).isCompletedWithValueMatching(reason -> reason == LossReason.REVOKED);
            assertThat(next.token()).isGreaterThan(held.token());
        }
    }
}
