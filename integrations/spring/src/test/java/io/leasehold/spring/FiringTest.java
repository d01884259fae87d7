package io.leasehold.spring;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.scheduling.Trigger;
import org.springframework.scheduling.support.CronTrigger;
import org.springframework.scheduling.support.SimpleTriggerContext;

class FiringTest {

    /** What a task learns whose run is planned at that time. */
    private static Optional<Firing> plannedAt(String now, Trigger trigger) {
        AtomicReference<Optional<Firing>> seen = new AtomicReference<>();
        TriggeredTask task = new TriggeredTask(() -> seen.set(Firing.current()), trigger);
        task.nextExecution(new SimpleTriggerContext(Clock.fixed(Instant.parse(now), ZoneOffset.UTC)));
        task.run();
        assertThat(Firing.current()).isEmpty();
        return seen.get();
    }

    private static Trigger cron(String expression) {
        return new CronTrigger(expression, ZoneId.of("Europe/Berlin"));
    }

    @ParameterizedTest
    @CsvSource({
        "0 0 2 * * *, 2026-12-23T00:59:59.950Z, 2026-12-23T01:00:00Z",
        "* * * * * *, 2026-12-23T01:00:06.300Z, 2026-12-23T01:00:07Z",
        "0 0 0 29 2 *, 2026-12-23T00:00:00Z, 2028-02-28T23:00:00Z"
    })
    void aFiringHasTheTimeThatTheExpressionGivesWheneverItRuns(String expression, String now, Instant time) {
        assertThat(plannedAt(now, cron(expression)).map(Firing::time)).contains(time);
    }

    @ParameterizedTest
    @CsvSource({
        "0 0 2 * * *, 2026-12-23T01:00:00Z, PT10S",
        "*/10 * * * * *, 2026-12-23T01:00:00Z, PT5S",
        "*/10 * * * * *, 2026-12-23T01:00:08Z, PT1S", // the scheduler was busy with another job
        "* * * * * *, 2026-12-23T01:00:00.300Z, PT0.5S"
    })
    void aRunLeavesTheKeyFreeForTheNextFiring(String expression, Instant now, Duration hold) {
        assertThat(plannedAt("2026-12-23T00:59:59.500Z", cron(expression))
                        .orElseThrow()
                        .hold(now))
                .isEqualTo(hold);
    }

    @Test
    void aRunForAFiringIsEnoughUnlessItsClockWasWrong() {
        Instant now = Instant.parse("2026-12-23T12:00:00Z");
        Firing firing = new Firing(now, Optional.empty(), "", "");
        assertThat(firing.isDoneAfter(now, now)).isTrue();
        assertThat(firing.isDoneAfter(now.plusSeconds(59), now)).isTrue(); // by an instance whose clock is ahead
        assertThat(firing.isDoneAfter(now.minusSeconds(60), now)).isFalse();
        assertThat(firing.isDoneAfter(now.plusSeconds(3_600), now)).isFalse();
    }

    @Test
    void aTriggerThatCountsFromNowHasNoFirings() {
        assertThat(plannedAt(
                        "2026-12-23T12:00:00.123Z",
                        context -> context.getClock().instant().plusSeconds(5)))
                .isEmpty();
    }
}
