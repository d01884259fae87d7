package io.leasehold.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.testing.FlakyProvider.Fault;
import io.leasehold.testing.FlakyProvider.Verb;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Calls that do not block, with a client whose requests are answered only when the test says so. */
class WithoutBlockingTest {

    private static final LeaseSpec SPEC = Bench.spec("a");
    private static final String HELD = "LeaseHeldByOtherException";
    private static final String OUTAGE = "LeaseUnavailableException";

    private final Bench bench = new Bench();
    private final Queue<Runnable> requests = new ConcurrentLinkedQueue<>();
    private final LeaseClient client = LeaseClient.builder()
            .provider(bench.provider)
            .clock(bench.clock)
            .requestExecutor(requests::add)
            .keepLeasesAtShutdown()
            .open();

    @AfterEach
    void close() {
        closeClient();
        bench.close();
    }

    private void closeClient() {
        CompletableFuture<Void> closed = CompletableFuture.runAsync(client::close);
        Awaitility.await().pollInSameThread().pollInterval(Duration.ofMillis(1)).until(() -> {
            answer();
            return closed.isDone();
        });
    }

    private void answer() {
        for (Runnable request = requests.poll(); request != null; request = requests.poll()) {
            request.run();
        }
    }

    /** Their timeouts end before the store has answered. */
    private List<CompletableFuture<Lease>> tenTries(LeaseSpec spec, int millis) {
        List<CompletableFuture<Lease>> tries = Stream.generate(
                        () -> client.acquireAsync(spec, Duration.ofMillis(millis)))
                .limit(10)
                .toList();
        bench.advance(Duration.ofMillis(millis + 20));
        return tries;
    }

    private Map<String, Long> outcomes(List<CompletableFuture<Lease>> tries) {
        answer();
        return tries.stream()
                .map(one -> one.handle((lease, error) ->
                                error == null ? "granted" : error.getClass().getSimpleName())
                        .getNow("open"))
                .collect(Collectors.groupingBy(outcome -> outcome, Collectors.counting()));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 5})
    void ofTriesAtTheSameMomentOneIsGrantedAndTheOthersAreToldWhoHolds(int millis) {
        assertThat(outcomes(tenTries(SPEC, millis))).isEqualTo(Map.of("granted", 1L, HELD, 9L));
        assertThat(bench.provider.requests(Verb.ACQUIRE)).isEqualTo(2);
    }

    @Test
    void triesOfAHeldKeyShareOneAnswerAndEachListenerHearsOfIt() {
        bench.acquire(SPEC);
        List<LeaseRecord> told = new ArrayList<>();

        assertThat(outcomes(tenTries(SPEC.onHeldByOther(told::add), 0))).isEqualTo(Map.of(HELD, 10L));
        assertThat(bench.provider.requests(Verb.ACQUIRE)).isEqualTo(1 + 1);
        assertThat(told).hasSize(10);
    }

    @Test
    void theNextOneAsksIfTheFirstIsCancelledOrFailsForAReasonOfItsOwn() throws Exception {
        bench.client.admin().publishTerm("a", 2, Bench.TTL);
        client.acquireAsync(SPEC.term(2), Duration.ZERO).cancel(false);
        CompletableFuture<Lease> behind = client.acquireAsync(SPEC.term(1), Duration.ZERO);

        assertThat(outcomes(tenTries(SPEC.term(2), 0))).isEqualTo(Map.of("granted", 1L, HELD, 9L));
        assertThat(outcomes(List.of(behind))).containsOnlyKeys("LeaseFencedException");
    }

    @Test
    void anOutageIsSharedOnlyWhileItLasts() {
        bench.acquire(SPEC);
        bench.provider.cut(Fault.REFUSE);
        CompletableFuture<Lease> patient = client.acquireAsync(SPEC, Duration.ofHours(1));
        assertThat(outcomes(tenTries(SPEC, 0))).isEqualTo(Map.of(OUTAGE, 10L));
        bench.provider.heal();
        bench.advance(Duration.ofMillis(1));

        assertThat(outcomes(tenTries(SPEC, 0))).isEqualTo(Map.of(HELD, 10L));
        assertThat(patient).isNotDone();
    }

    @Test
    void nobodyWaitsLongerForTheSharedAnswerThanForOneOfItsOwn() {
        List<CompletableFuture<Lease>> tries = tenTries(SPEC, 0);
        bench.advance(Duration.ofSeconds(5));

        assertThat(outcomes(tries.subList(1, 10))).isEqualTo(Map.of(OUTAGE, 9L));
    }

    @Test
    void aCancelledCallerLeavesNoLeaseAtWhateverStepItLeaves() {
        for (int steps = 0; steps < 2; steps++) {
            CompletableFuture<Lease> asked = client.acquireAsync(SPEC.minimumHold(Bench.TTL), Bench.TTL);
            for (int step = 0; step < steps; step++) {
                requests.remove().run();
            }
            assertThat(asked.cancel(false)).isTrue();
            answer();

            assertThat(client.held()).isEmpty();
            assertThat(bench.provider.record("a").namesLease()).isFalse();
        }
    }

    @Test
    void aReleaseEndsTheLeaseAtOnceAndGoesOnIfItsFutureIsCancelled() throws Exception {
        Lease lease = client.tryAcquire(SPEC).orElseThrow();

        CompletableFuture<Void> released = lease.releaseAsync();

        assertThat(lease.isHeld()).isFalse();
        assertThat(bench.provider.requests(Verb.RELEASE)).isZero();
        assertThat(released.cancel(true)).isTrue();
        answer();
        assertThat(bench.provider.record("a").namesLease()).isFalse();
    }

    @Test
    void aReleaseThatFailsTellsWhy() throws Exception {
        Lease lease = client.tryAcquire(SPEC).orElseThrow();
        bench.provider.cut(Fault.REFUSE);

        CompletableFuture<Void> released = lease.releaseAsync();
        answer();

        assertThat(released)
                .failsWithin(Duration.ZERO)
                .withThrowableThat()
                .havingCause()
                .isInstanceOf(LeaseUnavailableException.class);
        bench.provider.heal();
    }

    @Test
    void aClientThatClosesWaitsForTheRelease() throws Exception {
        Lease lease = client.tryAcquire(SPEC).orElseThrow();
        CompletableFuture<Void> released = lease.releaseAsync();
        CompletableFuture<Void> closed = CompletableFuture.runAsync(client::close);
        Awaitility.await().until(client::isClosed);
        assertThat(closed).isNotDone();

        closeClient();

        assertThat(released).succeedsWithin(Duration.ofSeconds(30));
        assertThat(bench.provider.record("a").namesLease()).isFalse();
        closed.join();
        assertThat(lease.releaseAsync()).isCompleted();
    }
}
