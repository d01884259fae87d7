package io.leasehold.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.internal.InGracePeriod;
import io.leasehold.testing.FlakyProvider;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What follows when a caller has stayed beyond its timeout for a grace period. */
class GraceStayTest {

    private static final LeaseSpec JOB = Bench.spec("a").waitOutDeadHolder();

    private final Bench bench = new Bench();
    private final long end = bench.clock.nanoTime() + Bench.TTL.toNanos();
    private final LeaseClient client = bench.another(afterFailover(), bench.clock);

    private FlakyProvider afterFailover() {
        FlakyProvider provider = new FlakyProvider(bench.provider);
        refuseUntilTheEnd(provider);
        return provider;
    }

    private void refuseUntilTheEnd(FlakyProvider provider) {
        provider.before(FlakyProvider.Verb.ACQUIRE, () -> {
            Duration left = Duration.ofNanos(end - bench.clock.nanoTime());
            if (left.compareTo(Duration.ZERO) > 0) {
                refuseUntilTheEnd(provider);
                throw InGracePeriod.refusal(new LeaseRecord.Builder("a").build(), left);
            }
        });
    }

    @AfterEach
    void close() {
        client.close();
        bench.close();
    }

    @Test
    void theMinimumHoldCountsFromTheGrant() throws InterruptedException {
        CompletableFuture<Lease> run = client.acquireAsync(JOB.minimumHold(Duration.ofSeconds(8)), Duration.ZERO);
        bench.advance(Bench.TTL.plusSeconds(1));
        run.getNow(null).close();

        bench.advance(Duration.ofSeconds(4));
        assertThat(bench.client.tryAcquire(Bench.spec("a"))).isEmpty();
    }

    /** The clock stands still, so a wait would never end. */
    @Test
    @Timeout(30)
    void aSingleTryDoesNotWaitForTheWinner() throws InterruptedException {
        Lease winner = bench.acquire("a");
        bench.provider.before(FlakyProvider.Verb.ACQUIRE, () -> {
            throw InGracePeriod.refusal(LeaseRecord.neverUsed("a"), Duration.ofMillis(1));
        });
        try (LeaseClient loser = bench.another()) {
            assertThat(loser.tryAcquire(JOB)).isEmpty();
        }
        assertThat(winner.isHeld()).isTrue();
    }

    @Test
    void onlyACallerWithATimeoutThenWaitsForTheWinner() {
        CompletableFuture<Lease> patient = client.acquireAsync(JOB, Duration.ofSeconds(5));
        CompletableFuture<Lease> hasty = client.acquireAsync(JOB, Duration.ZERO);
        bench.advance(Bench.TTL.minusMillis(1));
        Lease winner = bench.acquire("a");
        bench.advance(Duration.ofSeconds(3));
        assertThat(hasty)
                .failsWithin(Duration.ZERO)
                .withThrowableThat()
                .withCauseInstanceOf(LeaseHeldByOtherException.class);
        assertThat(patient).isNotDone();

        winner.close();
        bench.advance(Duration.ofSeconds(1));
        assertThat(patient).isCompleted();
        patient.join().close();
    }
}
