package io.leasehold.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.benchmarks.WaiterBenchmarks.HandOvers;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class ContentionTest {

    private static final Duration MOMENT = Duration.ofMillis(50);

    private final AtomicInteger releases = new AtomicInteger();

    /** A client that gets the key once for each permit. */
    private LockClient servedBy(Semaphore turns) {
        return new LockClient(
                key -> {
                    turns.acquire();
                    return releases::incrementAndGet;
                },
                () -> {});
    }

    @Test
    void holdsOf20MillisecondsLimitTheRateOfTheBusyKey() throws Exception {
        List<Figure> figures =
                new WaiterBenchmarks(new Sampler("test", true)).busyKey(List.of(Contender.leasehold("local:busy")));
        assertThat(figures)
                .extracting(Figure::work)
                .containsExactly("a busy key", "a busy key: between two holders", "a busy key: fairness");
        assertThat(figures.get(0).median()).isLessThan(60);
    }

    @Test
    void grantsCountOnlyFromTheFirstTurnOfTheSlowestClientUntilTheSpanEnds() throws Exception {
        Semaphore early = new Semaphore(1);
        Semaphore late = new Semaphore(0);
        try (Contention contention = new Contention(List.of(servedBy(early), servedBy(late)), 2)) {
            CompletableFuture.delayedExecutor(200, TimeUnit.MILLISECONDS).execute(late::release);
            contention.awaitTurnOfEach(Duration.ofMinutes(1));
            assertThat(releases).hasValue(2);

            HandOvers counted = contention.countFor(MOMENT);
            early.release(2);
            late.release(2);
            contention.finish();
            assertThat(counted.total()).isZero();
        }
    }

    @Test
    void aClientThatIsNeverServedShowsInTheFairness() throws Exception {
        List<LockClient> clients = List.of(servedBy(new Semaphore(Integer.MAX_VALUE)), servedBy(new Semaphore(0)));
        try (Contention contention = new Contention(clients, 2)) {
            contention.awaitTurnOfEach(MOMENT);
            HandOvers counted = contention.countFor(Duration.ofSeconds(1));
            assertThat(counted.count()).isZero();
            assertThat(counted.fairness()).isEqualTo(0.5);
        }
    }

    @Test
    void aClientThatFailsFailsTheRound() {
        LockClient broken = new LockClient(
                key -> {
                    throw new IOException("no connection");
                },
                () -> {});
        try (Contention contention = new Contention(List.of(broken), 1)) {
            assertThatThrownBy(contention::finish).hasRootCauseMessage("no connection");
        }
    }
}
