package io.leasehold.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaseRecord;
import io.leasehold.testing.ManualClock;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class RecentTurnsTest {

    private final ManualClock clock = new ManualClock();
    private final RecentTurns recent = new RecentTurns(new ValidityClock(clock));

    private Optional<Duration> turnAfter(long millis, long generation) {
        clock.advance(Duration.ofMillis(millis));
        return recent.shorterThan(
                Duration.ofMillis(10),
                new LeaseRecord.Builder("k").generation(generation).build());
    }

    @Test
    void aTurnCountsOnlyWhenItIsOver() {
        assertThat(turnAfter(0, 1)).isEmpty();
        recent.grantedAfterWait("k", 1);
        assertThat(turnAfter(1, 1)).isEmpty();
        assertThat(turnAfter(1, 2)).contains(Duration.ofMillis(2));
    }

    @Test
    void anOwnTurnOfTheUsualIntervalIsNotShort() {
        recent.grantedAfterWait("k", 1);
        assertThat(turnAfter(10, 2)).isEmpty();
    }

    @Test
    void aShortOwnTurnDoesNotHideTheLongOnesOfOthers() {
        recent.grantedAfterWait("k", 1);
        clock.advance(Duration.ofMillis(100));
        recent.grantedAfterWait("k", 3);
        assertThat(turnAfter(1, 4)).isEmpty();
    }

    @Test
    void thousandsOfShortTurnsDoNotHideTheLongOnesSince() {
        recent.grantedAfterWait("k", 1);
        assertThat(turnAfter(1, 2)).isPresent();
        assertThat(turnAfter(3_000, 3_000)).isEmpty();
    }
}
