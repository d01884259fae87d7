package io.leasehold.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.Fence;
import io.leasehold.FencingToken;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.LeaseSpec;
import io.leasehold.Watch;
import io.leasehold.recipe.LeaderElection;
import io.leasehold.recipe.LeaseGroup;
import io.leasehold.recipe.Partitions;
import io.leasehold.recipe.Permits;
import io.leasehold.recipe.ScheduledJob;
import io.leasehold.recipe.SingleWriter;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests that share their leases, and tests that wait for a busy key. A second manual clock plays the real time. */
class SharedTestLeasesTest {

    private static final Duration MAX_WAIT = Duration.ofSeconds(30);

    private final ManualClock realTime = new ManualClock();
    private final TestLeases leases = new TestLeases(realTime);
    private final LeaseClient client = leases.client();

    @AfterEach
    void close() {
        leases.close();
    }

    @Test
    void theNextTestFindsEachKeyFreeAndGetsHigherTokens() throws Exception {
        List<Fence> fences = new ArrayList<>();
        try (AutoCloseable test = leases.beginTest()) {
            fences.add(client.acquire("left open").fence());
            fences.add(leases.takeOver("taken").fence());
            fences.add(leases.another("second").acquire("of another").fence());
            CompletableFuture<Lease> unused = client.acquireAsync(LeaseSpec.of("taken"), MAX_WAIT);
            try (Lease job = client.acquire(LeaseSpec.of("job").minimumHold(Duration.ofMinutes(9)))) {
                fences.add(job.fence());
            }
            leases.afterLook(leases.looks() + 1, lease -> {
                throw new AssertionError("an event of the last test");
            });
            leases.provider().cut(FlakyProvider.Fault.REFUSE);
        }

        assertThat(leases.looks()).isZero();
        for (Fence last : fences) {
            assertThat(client.tryAcquire(last.key()))
                    .as(last.key())
                    .hasValueSatisfying(next -> assertThat(next.token()).isGreaterThan(last.token()));
        }
    }

    @Test
    void eachTestDoesTheSameScheduledRun() throws Exception {
        ScheduledJob job = ScheduledJob.of(client, LeaseSpec.of("report"));
        Instant time = Instant.ofEpochMilli(leases.clock().wallMillis());
        for (int i = 0; i < 2; i++) {
            try (AutoCloseable test = leases.beginTest()) {
                job.tryAcquire(time, time.plusSeconds(60)).orElseThrow().close();
                assertThat(job.tryAcquire(time, time.plusSeconds(60))).isEmpty();
            }
        }
    }

    @Test
    void earlierLeasesAndLeadersStay() throws Exception {
        Lease earlier = client.acquire("of the application");
        AutoCloseable test = leases.beginTest();
        try (LeaderElection election =
                LeaderElection.start(client, LeaseSpec.of("leader"), lease -> Thread.sleep(Long.MAX_VALUE))) {
            await().until(election::isLeader);
            Optional<FencingToken> token =
                    client.inspect("leader").orElseThrow().token();
            assertThat(client.tryAcquire("of the application")).isEmpty();

            test.close();
            leases.advance(MAX_WAIT);

            assertThat(earlier.isHeld()).isTrue();
            assertThat(election.isLeader()).isTrue();
            assertThat(client.inspect("leader").orElseThrow().token()).isEqualTo(token);
        }
    }

    @Test
    void aLeaderThatWasElectedAgainDuringATestStays() throws Exception {
        BlockingQueue<Lease> terms = new LinkedBlockingQueue<>();
        try (LeaderElection election = LeaderElection.start(client, LeaseSpec.of("leader"), lease -> {
            terms.add(lease);
            Thread.sleep(Long.MAX_VALUE);
        })) {
            Lease first = terms.take();
            try (AutoCloseable test = leases.beginTest()) {
                leases.expire(first);
                advanceUntil(() -> !terms.isEmpty());
            }
            assertThat(terms.take().isHeld()).isTrue();
        }
    }

    @Test
    void partitionsNeitherMoveTheClockNorEndWithATest() throws Exception {
        AutoCloseable test = leases.beginTest();
        Partitions partitions = startPartitions();
        List<Lease> owned = List.copyOf(partitions.owned().values());
        requireStillClock();
        test.close();
        assertThat(owned).allMatch(Lease::isHeld);
    }

    @Test
    void partitionsCloseAlthoughTheClockStandsStill() throws Exception {
        Partitions partitions = startPartitions();
        long start = leases.clock().nanoTime();
        CompletableFuture<Void> closed = partitions.closeAsync().toCompletableFuture();
        await().pollInterval(Duration.ofMillis(5)).until(() -> {
            realTime.advance(Duration.ofSeconds(1));
            return closed.isDone();
        });
        assertThat(leases.clock().nanoTime()).isEqualTo(start);
        assertThat(client.held()).isEmpty();
    }

    /** They end with the client. */
    private Partitions startPartitions() throws InterruptedException {
        Partitions partitions =
                Partitions.start(client, LeaseSpec.of("shards"), 2, (partition, lease) -> Thread.sleep(Long.MAX_VALUE));
        advanceUntil(() -> partitions.owned().size() == 2);
        return partitions;
    }

    @Test
    void theWatchOfAGroupDoesNotMoveTheClock() {
        try (Watch watch = LeaseGroup.of(client, LeaseSpec.of("members")).watch(members -> {})) {
            leases.advance(MAX_WAIT);
            requireStillClock();
        }
    }

    private void advanceUntil(BooleanSupplier condition) {
        await().pollInterval(Duration.ofMillis(5)).until(() -> {
            leases.advance(Duration.ofSeconds(1));
            return condition.getAsBoolean();
        });
    }

    private void requireStillClock() {
        long start = leases.clock().nanoTime();
        realTime.advance(Duration.ofMinutes(2));
        assertThat(leases.clock().nanoTime()).isEqualTo(start);
    }

    @Test
    void aTestThatEndsTakesNothingFromOneThatStillRuns() throws Exception {
        AutoCloseable first = leases.beginTest();
        Lease lease = client.acquire("order");
        leases.beginTest().close();
        assertThat(lease.isHeld()).isTrue();
        first.close();
        assertThat(lease.isHeld()).isFalse();
    }

    @Test
    void aWaitForAKeyThatWasTakenOverEnds() {
        try (Lease other = leases.takeOver("order")) {
            CompletableFuture<Lease> wait = client.acquireAsync(LeaseSpec.of("order"), MAX_WAIT);
            realTime.advance(Duration.ofSeconds(4));
            assertThat(wait).isNotDone();
            realTime.advance(Duration.ofSeconds(1));
            assertThatThrownBy(() -> wait.getNow(null)).hasCauseInstanceOf(LeaseHeldByOtherException.class);
        }
    }

    @Test
    void aHolderAtWorkGetsTheWholeTimeoutAndTheClockStaysStill() throws Exception {
        long start = leases.clock().nanoTime();
        Lease holder = client.acquire("order");
        CompletableFuture<Lease> wait = client.acquireAsync(LeaseSpec.of("order"), MAX_WAIT);
        realTime.advance(MAX_WAIT.minusSeconds(1));
        holder.close();
        realTime.advance(MAX_WAIT);

        assertThat(wait).isCompleted();
        assertThat(leases.clock().nanoTime()).isEqualTo(start);
    }

    @Test
    void aWaitForThePromotionEndsSoonIfTheKeyWasTakenOver() throws Exception {
        try (Lease other = leases.takeOver("orders");
                SingleWriter writer = SingleWriter.open(client, LeaseSpec.of("orders"))) {
            FutureTask<Boolean> wait = awaitPromotion(writer, MAX_WAIT);
            realTime.advance(Duration.ofSeconds(5));
            assertThat(wait.get(1, TimeUnit.MINUTES)).isFalse();
        }
    }

    @Test
    void aWaitForThePromotionBehindAHolderAtWorkEndsWithItsTimeoutInRealTime() throws Exception {
        try (Lease other = leases.another("other").acquire("orders");
                SingleWriter writer = SingleWriter.open(client, LeaseSpec.of("orders"))) {
            long start = leases.clock().nanoTime();
            FutureTask<Boolean> wait = awaitPromotion(writer, MAX_WAIT);
            realTime.advance(Duration.ofSeconds(10));
            assertThat(Duration.ofNanos(leases.clock().nanoTime() - start)).hasSeconds(10);
            realTime.advance(MAX_WAIT.minusSeconds(10));
            assertThat(wait.get(1, TimeUnit.MINUTES)).isFalse();
        }
    }

    @Test
    void theTakeoverOfAnotherElectionsKeyDoesNotShortenAWait() throws Exception {
        leases.takeOver("invoices");
        SingleWriter.open(client, LeaseSpec.of("invoices")).close();
        try (Lease other = leases.another("other").acquire("orders");
                SingleWriter writer = SingleWriter.open(client, LeaseSpec.of("orders"))) {
            long start = leases.clock().nanoTime();
            FutureTask<Boolean> wait = awaitPromotion(writer, Duration.ofSeconds(12));
            realTime.advance(Duration.ofSeconds(10));
            assertThat(Duration.ofNanos(leases.clock().nanoTime() - start)).hasSeconds(7);
            realTime.advance(Duration.ofSeconds(5));
            assertThat(wait.get(1, TimeUnit.MINUTES)).isFalse();
            assertThat(Duration.ofNanos(leases.clock().nanoTime() - start)).hasSeconds(12);
        }
    }

    @Test
    void aReaderIsPromotedAfterAReleaseAlthoughNoTimePasses() throws Exception {
        Lease other = leases.another("other").acquire("orders");
        try (SingleWriter writer = SingleWriter.open(client, LeaseSpec.of("orders"))) {
            FutureTask<Boolean> wait = awaitPromotion(writer, MAX_WAIT);
            other.close();
            assertThat(wait.get(10, TimeUnit.SECONDS)).isTrue();
        }
    }

    /** Returns when the wait is watched. */
    private FutureTask<Boolean> awaitPromotion(SingleWriter writer, Duration maxWait) {
        int timers = realTime.pendingTasks();
        FutureTask<Boolean> wait = new FutureTask<>(() -> writer.awaitPromotion(maxWait));
        new Thread(wait).start();
        await().pollInterval(Duration.ofMillis(5)).until(() -> realTime.pendingTasks() > timers);
        return wait;
    }

    @Test
    void aWaitForAPermitEnds() throws Exception {
        Permits permits = Permits.of(client, LeaseSpec.of("exports"), 1);
        try (Lease only = permits.acquire()) {
            FutureTask<Lease> wait = new FutureTask<>(() -> permits.acquire(Duration.ofSeconds(3)));
            new Thread(wait).start();
            await().pollInterval(Duration.ofMillis(5)).until(() -> {
                realTime.advance(Duration.ofSeconds(1));
                return wait.isDone();
            });
            assertThatThrownBy(wait::get).hasCauseInstanceOf(LeaseHeldByOtherException.class);
        }
    }
}
