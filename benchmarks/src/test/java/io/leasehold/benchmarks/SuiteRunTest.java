package io.leasehold.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.benchmarks.Figure.Role;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class SuiteRunTest {

    private static final Figure FIGURE = new Figure("redis", "second", "leasehold", Role.OURS, "us", List.of(1.0));

    @Test
    void aWorkloadThatFailsIsNotedAndTheNextOneRuns() throws Exception {
        SuiteRun run = new SuiteRun("redis", true, false, Duration.ofMinutes(1));
        run.measure("first", () -> {
            throw new IllegalStateException("fails on purpose");
        });
        run.measure("second", () -> List.of(FIGURE));
        assertThat(run.result().figures()).containsExactly(FIGURE);
        assertThat(run.result().setting()).containsEntry("failed", "first");
    }

    @Test
    void noWorkloadRunsAfterTheLimit() throws Exception {
        SuiteRun run = new SuiteRun("redis", true, false, Duration.ZERO);
        run.measure("second", () -> List.of(FIGURE));
        assertThat(run.result().figures()).isEmpty();
        assertThat(run.result().setting()).containsEntry("failed", "second (out of time)");
    }
}
