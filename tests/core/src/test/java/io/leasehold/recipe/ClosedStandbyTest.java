package io.leasehold.recipe;

import static io.leasehold.recipe.RecipeBench.SPEC;
import static io.leasehold.recipe.RecipeBench.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.internal.AsyncAcquire;
import io.leasehold.move.StoreMove;
import io.leasehold.testing.FlakyProvider;
import io.leasehold.testing.FlakyProvider.Verb;
import io.leasehold.testing.ManualClock;
import io.leasehold.testing.ScriptedProvider;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A process may exit as soon as {@code close()} has returned. The clients have their own threads here, and the store is slow. */
class ClosedStandbyTest {

    private final ScriptedProvider store = new ScriptedProvider(LeaseClock.system());
    private final FlakyProvider network = new FlakyProvider(store);
    private final LeaseClient leader = LeaseClient.builder().provider(store).open();
    private final LeaseClient standby = LeaseClient.builder().provider(network).open();

    @BeforeEach
    void slowDownReleases() {
        for (int i = 0; i < 4; i++) {
            network.before(Verb.RELEASE, ClosedStandbyTest::travel);
        }
    }

    private static void travel() {
        new CompletableFuture<>()
                .completeOnTimeout(true, 100, TimeUnit.MILLISECONDS)
                .join();
    }

    @AfterEach
    void close() {
        standby.close();
        leader.close();
    }

    private void requireThatCloseLeavesTheQueue(AutoCloseable waiting) throws Exception {
        eventually(() -> assertThat(store.record("job").queue()).hasSize(1));
        waiting.close();
        assertThat(store.record("job").queue()).isEmpty();
    }

    @Test
    void aCandidateAReaderAndAClientHaveLeftTheQueue() throws Exception {
        try (Lease lease = leader.acquire(SPEC)) {
            requireThatCloseLeavesTheQueue(LeaderElection.start(standby, SPEC, new Diary()));
            requireThatCloseLeavesTheQueue(SingleWriter.open(standby, SPEC));
            var unused = standby.acquireAsync(SPEC, Duration.ofHours(1));
            requireThatCloseLeavesTheQueue(standby);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aPlaceOrAGrantWhoseAnswerIsUnderWayIsGoneToo(boolean isHeld) throws Exception {
        Optional<Lease> lease = isHeld ? leader.tryAcquire(SPEC) : Optional.empty();
        CountDownLatch written = new CountDownLatch(1);
        network.after(Verb.ACQUIRE, () -> {
            written.countDown();
            travel();
        });
        try (LeaderElection election = LeaderElection.start(standby, SPEC, new Diary())) {
            written.await();
        }
        assertThat(store.record("job").queue()).isEmpty();
        assertThat(store.record("job").leaseId())
                .isEqualTo(lease.map(held -> held.fence().leaseId()));
    }

    @Test
    void aCandidateThatMovesHasLeftBothStores() throws Exception {
        ScriptedProvider next = new ScriptedProvider(LeaseClock.system());
        try (LeaseClient ofNext = LeaseClient.builder().provider(next).open()) {
            StoreMove.between(leader, ofNext).forced().begin();
            try (LeaseClient moving = LeaseClient.builder()
                            .provider(network)
                            .movingTo(context -> next)
                            .open();
                    Lease lease = leader.acquire(SPEC)) {
                requireThatCloseLeavesTheQueue(LeaderElection.start(moving, SPEC, new Diary()));
                assertThat(next.record("job").namesLease()).isFalse();
            }
        }
    }

    @Test
    void aWorkerHoldsNothingAndWaitsNowhere() throws Exception {
        try (Partitions worker = Partitions.start(
                standby, SPEC.ttl(Duration.ofSeconds(4)), 2, (partition, lease) -> new CountDownLatch(1).await())) {
            eventually(() -> assertThat(worker.owned()).hasSize(2));
        }
        assertThat(leader.admin().list("", Duration.ofSeconds(10)))
                .isNotEmpty()
                .allMatch(record -> !record.namesLease() && record.queue().isEmpty());
    }

    @Test
    void inAKnownOutageTheWaitIsShort() throws Exception {
        ManualClock clock = new ManualClock();
        CountDownLatch sent = new CountDownLatch(1);
        CompletableFuture<Boolean> answer = new CompletableFuture<>();
        try (LeaseClient client =
                LeaseClient.builder().provider(network).clock(clock).open()) {
            network.before(Verb.ACQUIRE, () -> {
                sent.countDown();
                answer.join();
            });
            CompletableFuture<Lease> call = client.acquireAsync(SPEC, Duration.ofHours(1));
            sent.await();
            network.next(Verb.INSPECT, FlakyProvider.Fault.REFUSE);
            Throwable outage = catchThrowable(() -> client.inspect("other"));
            call.cancel(false);
            CompletableFuture<?> withdrawn = AsyncAcquire.withdrawn(call);
            clock.advance(Duration.ofMillis(500));
            boolean hasGivenUp = withdrawn.isDone();
            answer.complete(true);

            assertThat(outage).isInstanceOf(LeaseUnavailableException.class);
            assertThat(hasGivenUp).isTrue();
        }
    }

    @Test
    void aStoreThatHangsDoesNotKeepAStandbyFromClosing() throws Exception {
        CountDownLatch sent = new CountDownLatch(1);
        CompletableFuture<Boolean> answer = new CompletableFuture<>();
        network.before(Verb.ACQUIRE, () -> {
            sent.countDown();
            answer.join();
        });
        LeaderElection election = LeaderElection.start(standby, SPEC.ttl(Duration.ofMillis(300)), new Diary());
        sent.await();
        try {
            assertThat(CompletableFuture.runAsync(election::close)).succeedsWithin(Duration.ofSeconds(30));
        } finally {
            answer.complete(true);
        }
    }
}
