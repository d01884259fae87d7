package io.leasehold.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Lease;
import io.leasehold.Lease.LeaseState;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseEvent;
import io.leasehold.LeaseId;
import io.leasehold.LeaseSpec;
import io.leasehold.spi.WriteLeaseProvider;
import io.leasehold.spi.WriteLeaseProvider.Heartbeat;
import io.leasehold.spi.WriteLeaseProvider.HeartbeatResult;
import io.leasehold.testing.FlakyProvider.Fault;
import io.leasehold.testing.FlakyProvider.Verb;
import io.leasehold.testing.ManualClock;
import io.leasehold.testing.ScriptedProvider;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Many leases, and one that is stuck. */
class KeepAliveTest {

    private static final Duration TTL = Duration.ofSeconds(10);

    /** Counts the heartbeats of single leases, and blocks those of some keys. */
    private static final class Counting extends ForwardingProvider {
        private final AtomicInteger beats = new AtomicInteger();
        private final Map<LeaseId, Integer> underWay = new ConcurrentHashMap<>();
        private final AtomicInteger mostAtOnce = new AtomicInteger();
        private final CountDownLatch stuck = new CountDownLatch(1);
        private volatile boolean down;

        Counting(WriteLeaseProvider behind) {
            super(behind);
        }

        @Override
        public HeartbeatResult heartbeat(Heartbeat beat, Duration timeout) throws InterruptedException {
            LeaseId id = beat.guard().leaseId();
            mostAtOnce.accumulateAndGet(underWay.merge(id, 1, Integer::sum), Math::max);
            try {
                if (isStuck(beat)) {
                    boolean unused = stuck.await(timeout.toNanos(), TimeUnit.NANOSECONDS);
                    throw new io.leasehold.LeaseOutcomeUnknownException("stuck");
                }
                beats.incrementAndGet();
                return super.heartbeat(beat, timeout);
            } finally {
                underWay.merge(id, -1, Integer::sum);
            }
        }

        private boolean isStuck(Heartbeat beat) {
            return down && beat.guard().key().startsWith("stuck");
        }
    }

    private static Set<Thread> engineThreads() {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().startsWith("leasehold-"))
                .collect(Collectors.toSet());
    }

    @Test
    @Tag("slow")
    @Timeout(900)
    void aHundredThousandLeasesNeedNoMoreHeartbeatsAndThreads() throws Exception {
        manyLeasesNeedNoMoreHeartbeatsAndThreadsThanAFew(100_000);
    }

    @ParameterizedTest
    @ValueSource(ints = {10, 5_000})
    void manyLeasesNeedNoMoreHeartbeatsAndThreadsThanAFew(int count) throws Exception {
        ManualClock clock = new ManualClock();
        Counting provider = new Counting(new ScriptedProvider(clock));
        List<LeaseEvent> troubles = new ArrayList<>();
        Set<Thread> threadsBefore = engineThreads();
        try (LeaseClient client = LeaseClient.builder()
                .provider(provider)
                .clock(clock)
                .requestExecutor(Runnable::run)
                .callbackExecutor(Runnable::run)
                .keepLeasesAtShutdown()
                .listener(event -> {
                    if (event instanceof LeaseEvent.BeatMissed || event instanceof LeaseEvent.Lost) {
                        troubles.add(event);
                    }
                })
                .open()) {
            List<Lease> leases = new ArrayList<>();
            for (int i = 0; i < count; i++) {
                leases.add(client.tryAcquire(LeaseSpec.of("k" + i).ttl(TTL)).orElseThrow());
            }
            clock.advance(TTL.multipliedBy(2));
            assertThat(troubles).isEmpty();
            assertThat(leases).allMatch(Lease::isHeld);
            assertThat(provider.beats).as("heartbeats of single leases").hasValue(count);
            assertThat(engineThreads()).as("threads").isSubsetOf(threadsBefore);
        }
        assertThat(clock.pendingTasks()).isZero();
    }

    /** In real time: the stuck keys' calls block for as long as they may, and the others' beats go on beside them. */
    @ParameterizedTest
    @ValueSource(ints = {8, Integer.MAX_VALUE})
    @Timeout(120)
    @Tag("integration")
    void r6_4_stuckKeysDelayNoOther(int sharedFrom) throws Exception {
        Counting provider = new Counting(new ScriptedProvider(io.leasehold.LeaseClock.system()));
        AtomicInteger extended = new AtomicInteger();
        try (LeaseClient client = LeaseClient.builder()
                .provider(provider)
                .shareHeartbeatsFrom(sharedFrom)
                .listener(event -> extended.addAndGet(event instanceof LeaseEvent.Extended ? 1 : 0))
                .keepLeasesAtShutdown()
                .open()) {
            provider.down = true;
            List<Lease> others = new ArrayList<>();
            List<Lease> stuck = new ArrayList<>();
            for (int i = 0; i < 300; i++) {
                stuck.add(client.tryAcquire(spec("stuck" + i)).orElseThrow());
            }
            for (int i = 0; i < 50; i++) {
                others.add(client.tryAcquire(spec("k" + i)).orElseThrow());
            }
            Awaitility.await()
                    .atMost(Duration.ofSeconds(40))
                    .until(() -> stuck.stream().noneMatch(Lease::isHeld));
            int before = extended.get();
            Awaitility.await().atMost(Duration.ofSeconds(40)).until(() -> extended.get() > before + 100);
            assertThat(others).allMatch(Lease::isHeld);
            assertThat(provider.mostAtOnce)
                    .as("beats of one lease at a time: one that listens, and a short one")
                    .hasValue(2);
        }
    }

    @Test
    void whileNobodyIsAnsweredAFewAskForAll() {
        try (Bench bench = new Bench()) {
            List<Lease> leases = new ArrayList<>();
            for (int i = 0; i < 100; i++) {
                leases.add(bench.acquire("k" + i));
            }
            bench.provider.cut(Fault.REFUSE);
            bench.advance(Bench.WINDOW.dividedBy(2));
            assertThat(bench.provider.requests(Verb.HEARTBEAT)).isBetween(10, 300);
            assertThat(leases).extracting(Lease::state).containsOnly(LeaseState.AT_RISK);
            bench.provider.heal();
            bench.advance(TTL);
            assertThat(leases).extracting(Lease::state).containsOnly(LeaseState.SAFE);
        }
    }

    private static LeaseSpec spec(String key) {
        return LeaseSpec.of(key).ttl(Duration.ofSeconds(6));
    }

    @Test
    void aTermSupplierThatFailsWithAnErrorCostsNoOtherLease() {
        try (Bench bench = new Bench()) {
            AtomicBoolean fails = new AtomicBoolean();
            Lease broken = bench.acquire(Bench.spec("broken").term(() -> {
                if (fails.get()) {
                    throw new NoClassDefFoundError("com/example/Epoch");
                }
                return 1;
            }));
            Lease good = bench.acquire("good");
            fails.set(true);
            bench.advance(TTL.multipliedBy(2));
            assertThat(broken.isHeld()).isFalse();
            assertThat(good.state()).isEqualTo(LeaseState.SAFE);
        }
    }

    @Test
    void aTermThatCannotBeReadIsABeatMissed() {
        try (Bench bench = new Bench()) {
            AtomicInteger reads = new AtomicInteger();
            Lease lease = bench.acquire(Bench.spec("a").term(() -> {
                if (reads.incrementAndGet() == 3) {
                    throw new IllegalStateException("the database does not answer");
                }
                return 1;
            }));
            bench.advance(TTL.multipliedBy(2));
            assertThat(lease.state()).isEqualTo(LeaseState.SAFE);
            assertThat(bench.events(LeaseEvent.BeatMissed.class)).hasSize(1);
        }
    }
}
