package io.leasehold.spring.internal.scope;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Clock;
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

class TriggeredRunTest {

    /** What a task learns whose run is planned at that time. */
    private static Optional<TriggeredRun> plannedAt(String now, Trigger trigger) {
        AtomicReference<Optional<TriggeredRun>> seen = new AtomicReference<>();
        TriggeredTask task = new TriggeredTask(() -> seen.set(TriggeredRun.current()), trigger);
        task.nextExecution(new SimpleTriggerContext(Clock.fixed(Instant.parse(now), ZoneOffset.UTC)));
        task.run();
        assertThat(TriggeredRun.current()).isEmpty();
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
    void aScheduledRunHasTheTimeThatTheExpressionGivesWheneverItRuns(String expression, String now, Instant time) {
        assertThat(plannedAt(now, cron(expression)).map(TriggeredRun::time)).contains(time);
    }

    @ParameterizedTest
    @CsvSource({"0 0 2 * * *, 2026-12-24T01:00:00Z", "*/10 * * * * *, 2026-12-23T01:00:10Z"})
    void aScheduledRunKnowsTheNextOne(String expression, Instant next) {
        assertThat(plannedAt("2026-12-23T00:59:59.500Z", cron(expression)).flatMap(TriggeredRun::next))
                .contains(next);
    }

    @Test
    void aTriggerThatCountsFromNowHasNoScheduledRuns() {
        assertThat(plannedAt(
                        "2026-12-23T12:00:00.123Z",
                        context -> context.getClock().instant().plusSeconds(5)))
                .isEmpty();
    }
}
