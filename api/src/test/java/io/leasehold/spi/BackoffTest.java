package io.leasehold.spi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.leasehold.LeaseClock;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class BackoffTest {

    private static final Duration FIRST = Duration.ofMillis(100);
    private static final Duration LONGEST = Duration.ofMillis(500);

    @Test
    void pausesDoubleUpToTheLimitAndBeginAgainAfterAReset() {
        Backoff backoff = Backoff.withoutJitter(FIRST, LONGEST);
        assertThat(Stream.generate(backoff::next).limit(5).map(Duration::toMillis))
                .containsExactly(100L, 200L, 400L, 500L, 500L);
        assertThat(backoff.nextAtMost(Duration.ofMillis(30))).hasMillis(30);
        backoff.reset();
        assertThat(backoff.next()).isEqualTo(FIRST);
    }

    @Test
    void jitterShortensAPauseByAtMostAHalf() {
        List<Duration> pauses = Stream.generate(
                        () -> Backoff.withJitter(FIRST, LONGEST).next())
                .limit(200)
                .toList();
        assertThat(pauses).allSatisfy(pause -> assertThat(pause).isBetween(FIRST.dividedBy(2), FIRST));
        assertThat(pauses.stream().distinct()).hasSizeGreaterThan(100);
    }

    @Test
    void aPauseThatLeavesNoTimeForATryIsNotTaken() throws InterruptedException {
        Duration hour = Duration.ofHours(1);
        Deadline deadline = new Deadline(hour.plusMinutes(1), LeaseClock.system());
        assertThat(Backoff.withoutJitter(hour, hour).sleepWithin(deadline)).isFalse();
        assertThat(Backoff.ofRequest().sleepWithin(deadline)).isTrue();
    }

    @Test
    void pausesThatCannotGrowAreRefused() {
        assertThatIllegalArgumentException().isThrownBy(() -> Backoff.withJitter(Duration.ZERO, LONGEST));
        assertThatIllegalArgumentException().isThrownBy(() -> Backoff.withJitter(LONGEST, FIRST));
    }
}
