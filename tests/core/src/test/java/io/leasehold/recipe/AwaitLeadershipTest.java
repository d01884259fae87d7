package io.leasehold.recipe;

import static io.leasehold.recipe.RecipeBench.SPEC;
import static io.leasehold.recipe.RecipeBench.TTL;
import static io.leasehold.recipe.RecipeBench.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Fence;
import io.leasehold.FencingToken;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LossReason;
import io.leasehold.testing.FlakyProvider.Verb;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** {@link LeaderElection#awaitLeadership} and {@link SingleWriter#awaitPromotion}, in virtual time. */
@Timeout(60)
class AwaitLeadershipTest {

    private static final Duration FOREVER = ChronoUnit.FOREVER.getDuration();

    private final RecipeBench bench = new RecipeBench();
    private final LeaseClient client = bench.client("a");
    private final LeaseClient other = bench.client("b");

    enum Kind {
        ELECTION,
        WRITER
    }

    private interface Wait {
        boolean await(Duration maxWait) throws InterruptedException;
    }

    private record Recipe(Wait leadership, AutoCloseable handle) {}

    private record Waiter(Thread thread, FutureTask<Boolean> result) {}

    @AfterEach
    void close() {
        bench.close();
        RecipeBench.requireNoThreadLeft();
    }

    private Recipe start(Kind kind) {
        if (kind == Kind.ELECTION) {
            LeaderElection election = bench.election(client, new Diary());
            return new Recipe(election::awaitLeadership, election);
        }
        SingleWriter writer = SingleWriter.open(client, SPEC);
        return new Recipe(writer::awaitPromotion, writer);
    }

    /** Returns when the call blocks. */
    private static Waiter blocked(Callable<Boolean> call) {
        FutureTask<Boolean> result = new FutureTask<>(call);
        Thread thread = new Thread(result);
        thread.start();
        eventually(() -> assertThat(thread.getStackTrace())
                .anyMatch(frame -> frame.getMethodName().equals("waitingGet")));
        return new Waiter(thread, result);
    }

    @ParameterizedTest
    @EnumSource
    void allWaitersGoOnWhenTheKeyPassesToTheirProcess(Kind kind) throws Exception {
        Lease predecessor = other.acquire(SPEC);
        Wait wait = start(kind).leadership();
        assertThat(wait.await(Duration.ZERO)).isFalse();
        List<Waiter> waiters = List.of(blocked(() -> wait.await(FOREVER)), blocked(() -> wait.await(TTL)));
        predecessor.release();
        bench.clock.advance(Duration.ZERO);
        for (Waiter waiter : waiters) {
            assertThat(waiter.result().get()).isTrue();
        }
        assertThat(wait.await(Duration.ZERO)).isTrue();
    }

    @ParameterizedTest
    @EnumSource
    void aStandbyWaitsOnTheClientsClockAndStaysACandidate(Kind kind) throws Exception {
        Lease predecessor = other.acquire(SPEC);
        Wait wait = start(kind).leadership();
        List<Integer> requests = requests();
        int timers = bench.clock.pendingTasks();
        Waiter waiter = blocked(() -> wait.await(Duration.ofMillis(20)));
        bench.clock.advance(Duration.ofMillis(19));
        assertThat(waiter.result()).isNotDone();
        bench.clock.advance(Duration.ofMillis(1));
        assertThat(waiter.result().get()).isFalse();
        assertThat(requests()).isEqualTo(requests);
        assertThat(bench.clock.pendingTasks()).isEqualTo(timers);

        predecessor.release();
        bench.clock.advance(Duration.ZERO);
        assertThat(wait.await(FOREVER)).isTrue();
    }

    private List<Integer> requests() {
        return Stream.of(Verb.values()).map(bench.provider::requests).toList();
    }

    @ParameterizedTest
    @EnumSource
    void closingTheRecipeEndsTheWait(Kind kind) throws Exception {
        other.acquire(SPEC);
        Recipe recipe = start(kind);
        Waiter waiter = blocked(() -> recipe.leadership().await(FOREVER));
        recipe.handle().close();
        assertThat(waiter.result().get()).isFalse();
        assertThat(recipe.leadership().await(FOREVER)).isFalse();
    }

    @ParameterizedTest
    @EnumSource
    void closingTheClientEndsTheWait(Kind kind) throws Exception {
        other.acquire(SPEC);
        Wait wait = start(kind).leadership();
        Waiter waiter = blocked(() -> wait.await(FOREVER));
        client.close();
        assertThat(waiter.result().get()).isFalse();
        assertThat(wait.await(FOREVER)).isFalse();
    }

    @ParameterizedTest
    @EnumSource
    void anInterruptEndsTheWaitAndLeavesNoTimer(Kind kind) throws Exception {
        other.acquire(SPEC);
        Wait wait = start(kind).leadership();
        int timers = bench.clock.pendingTasks();
        Waiter waiter = blocked(() -> wait.await(FOREVER));
        waiter.thread().interrupt();
        assertThatThrownBy(waiter.result()::get).hasCauseInstanceOf(InterruptedException.class);
        assertThat(bench.clock.pendingTasks()).isEqualTo(timers);
    }

    @ParameterizedTest
    @EnumSource
    void aNegativeTimeIsRefused(Kind kind) {
        Wait wait = start(kind).leadership();
        assertThatThrownBy(() -> wait.await(Duration.ofSeconds(-1)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("minimum");
    }

    @ParameterizedTest
    @EnumSource
    void aLeaderThatHasLostItsLeaseWaitsForTheNextOne(Kind kind) throws Exception {
        Wait wait = start(kind).leadership();
        assertThat(wait.await(FOREVER)).isTrue();
        bench.clock.freeze(TTL.plusMillis(1));
        Lease successor = other.acquire(SPEC);
        Waiter waiter = blocked(() -> wait.await(FOREVER));
        successor.release();
        eventually(() -> {
            bench.clock.advance(Duration.ofMillis(1));
            assertThat(waiter.result()).isDone();
        });
        assertThat(waiter.result().get()).isTrue();
    }

    @Test
    void aLeadershipThatEndsAtOnceIsNotMissed() throws Exception {
        Lease predecessor = other.acquire(SPEC);
        LeaderElection election = bench.election(client, Lease::close);
        Waiter waiter = blocked(() -> election.awaitLeadership(FOREVER));
        predecessor.release();
        bench.clock.advance(Duration.ZERO);
        assertThat(waiter.result().get()).isTrue();
        election.close();
    }

    @Test
    void theWriterIsPromotedOnlyWhenItsListenerHasReturned() throws Exception {
        CountDownLatch recovering = new CountDownLatch(1);
        CountDownLatch recovered = new CountDownLatch(1);
        SingleWriter writer = SingleWriter.open(client, SPEC, new SingleWriter.Listener() {
            @Override
            public void onPromoted(Fence fence) throws InterruptedException {
                recovering.countDown();
                recovered.await();
            }
        });
        recovering.await();
        Waiter waiter = blocked(() -> writer.awaitPromotion(FOREVER));
        recovered.countDown();
        assertThat(waiter.result().get()).isTrue();
        assertThat(writer.write(Fence::key)).isEqualTo(SPEC.key());
    }

    @Test
    void anElectionsCallbacksDoNotWaitForThemselves() throws Exception {
        CompletableFuture<LeaderElection> self = new CompletableFuture<>();
        BlockingQueue<Boolean> answers = new LinkedBlockingQueue<>();
        LeaderElection.Callback asks = lease -> answers.add(self.get().awaitLeadership(FOREVER));
        self.complete(LeaderElection.start(client, SPEC, asks, asks));
        assertThat(answers.take()).isTrue();
        bench.expire();
        assertThat(answers.take()).isFalse();
    }

    @Test
    void aWritersListenerDoesNotWaitForItself() throws Exception {
        CompletableFuture<SingleWriter> self = new CompletableFuture<>();
        BlockingQueue<Boolean> answers = new LinkedBlockingQueue<>();
        self.complete(SingleWriter.open(client, SPEC, new SingleWriter.Listener() {
            @Override
            public void onPromoted(Fence fence) throws InterruptedException {
                answers.add(self.join().awaitPromotion(FOREVER));
            }

            @Override
            public void onDemoted(FencingToken token, LossReason reason) {
                try {
                    answers.add(self.join().awaitPromotion(FOREVER));
                } catch (InterruptedException e) {
                    throw new AssertionError(e);
                }
            }
        }));
        assertThat(answers.take()).isFalse();
        assertThat(self.get().awaitPromotion(FOREVER)).isTrue();
        bench.expire();
        assertThat(answers.take()).isFalse();
    }

    @Test
    void aWriteDoesNotWaitForThePromotionThatWaitsForIt() throws Exception {
        SingleWriter writer = SingleWriter.open(client, SPEC);
        assertThat(writer.awaitPromotion(FOREVER)).isTrue();
        boolean isPromoted = writer.write(fence -> {
            bench.expire();
            return writer.awaitPromotion(FOREVER);
        });
        assertThat(isPromoted).isFalse();
    }
}
