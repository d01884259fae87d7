package io.leasehold.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.leasehold.Lease;
import io.leasehold.LeaseEvent;
import io.leasehold.LeaseLostException;
import io.leasehold.LeaseRecord;
import io.leasehold.Watch;
import io.leasehold.testing.FlakyProvider;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class LossCauseTest {
    private final Bench bench = new Bench();
    private final List<LeaseEvent> events = new ArrayList<>();
    private final Watch listening = bench.client.listen(events::add);

    @AfterEach
    void close() {
        listening.close();
        bench.close();
    }

    /** The event and the exception say the same. */
    private String explanationOf(Lease lease) {
        LeaseLostException error = (LeaseLostException) catchThrowable(() -> lease.requireHeld(Duration.ZERO));
        assertThat(events)
                .filteredOn(LeaseEvent.Lost.class::isInstance)
                .map(event -> ((LeaseEvent.Lost) event).explanation())
                .containsExactly(error.explanation());
        assertThat(error).hasMessageEndingWith(error.explanation());
        return error.explanation();
    }

    @Test
    void aRevocationTellsWhoAndWhy() {
        Lease lease = bench.acquire("a");
        bench.provider.put(bench.provider.record("a").toBuilder()
                .revoked(new LeaseRecord.Revocation(lease.fence().leaseId(), "ann", "a drill", Instant.EPOCH))
                .build());
        bench.advance(Bench.WINDOW.dividedBy(2));
        assertThat(explanationOf(lease)).isEqualTo("ann revoked it: a drill");
    }

    @Test
    void aLimitTellsItsLength() {
        Lease lease = bench.acquire(Bench.spec("a").atMostFor(Duration.ofSeconds(30)));
        bench.advance(Duration.ofMinutes(1));
        assertThat(explanationOf(lease)).contains("limit of 30 s");
    }

    @Test
    void aPauseTellsItsLengthAlthoughTheLimitHasPassedToo() {
        Lease lease = bench.acquire(Bench.spec("a").atMostFor(Duration.ofSeconds(30)));
        bench.clock.freeze(Duration.ofSeconds(40));
        assertThat(explanationOf(lease)).contains("paused for up to 40 s");
    }

    @Test
    void aSuspendTellsItsLength() {
        Lease lease = bench.acquire("a");
        bench.clock.suspend(Duration.ofHours(1));
        assertThat(explanationOf(lease)).contains("suspended for 1 h");
    }

    @Test
    void aSmallStepOfTheClockIsNotBlamedForAnOutage() {
        Lease lease = bench.acquire("a");
        bench.provider.cut(FlakyProvider.Fault.DROP_REQUEST);
        bench.clock.stepWall(Duration.ofMillis(2_500));
        bench.advance(Duration.ofMillis(6_500));
        assertThat(explanationOf(lease)).contains("the store did not answer").doesNotContain("suspended");
    }

    @Test
    void aLargeStepIsNamedAlthoughAHeartbeatWasMissed() {
        Lease lease = bench.acquire("a");
        bench.provider.cut(FlakyProvider.Fault.DROP_REQUEST);
        bench.advance(Duration.ofSeconds(5));
        bench.clock.stepWall(Duration.ofHours(1));
        assertThat(explanationOf(lease)).contains("suspended for 1 h");
    }

    @Test
    void anOutageTellsSinceWhen() {
        Lease lease = bench.acquire("a");
        Instant since = Instant.ofEpochMilli(bench.clock.wallMillis()).truncatedTo(ChronoUnit.SECONDS);
        bench.provider.cut(FlakyProvider.Fault.DROP_REQUEST);
        bench.advance(Duration.ofMinutes(1));
        assertThat(explanationOf(lease))
                .contains("the store did not answer", "since " + since)
                .doesNotContain("paused");
    }
}
