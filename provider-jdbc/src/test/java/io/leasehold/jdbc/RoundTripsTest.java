package io.leasehold.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.testing.ManualClock;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class RoundTripsTest {

    private final ManualClock clock = new ManualClock();
    private final RoundTrips trips = new RoundTrips(clock);

    private void answersAfter(long... millis) {
        for (long took : millis) {
            long sent = clock.nanoTime();
            clock.advance(Duration.ofMillis(took));
            trips.answered(sent);
        }
    }

    @Test
    void aServerThatStaysSlowIsExpectedToBeSlow() {
        answersAfter(1, 1_100, 1_200);
        assertThat(trips.expected()).isEqualTo(Duration.ofMillis(1_100));
    }

    @Test
    void oneStallDoesNotCount() {
        answersAfter(4_000);
        assertThat(trips.expected()).isZero();
        answersAfter(1, 4_000);
        assertThat(trips.expected()).isEqualTo(Duration.ofMillis(1));
    }

    @Test
    void oldAnswersDoNotCount() {
        answersAfter(3_000, 3_000);
        clock.advance(Duration.ofMillis(2_999));
        assertThat(trips.expected()).isEqualTo(Duration.ofSeconds(3));
        clock.advance(Duration.ofMillis(1));
        assertThat(trips.expected()).isZero();
    }
}
