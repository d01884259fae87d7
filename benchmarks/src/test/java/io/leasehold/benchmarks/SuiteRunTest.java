package io.leasehold.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.benchmarks.Figure.Role;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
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
    void aLaterSuiteOfTheJvmRepeatsNoWarmUpAndSaysHowItEnded() throws Exception {
        Map<String, String> warmUps = new ConcurrentHashMap<>();
        new SuiteRun("redis", false, false, Duration.ZERO, warmUps).warmUp("waiters", () -> "stopped");
        SuiteRun later = new SuiteRun("redis-10ms", false, false, Duration.ZERO, warmUps);
        later.warmUp("waiters", () -> "repeated");
        later.warmUp("permits", () -> "complete");
        assertThat(later.result().setting())
                .isEqualTo(
                        Map.of("warm-up with waiters", "stopped", "warm-up with permits", "complete", "ttl", "15 s"));
    }

    @Test
    void onlyTheSuitesOfOneStoreShareAJvm() {
        assertThat(Suites.byStore(List.of("etcd", "raft-etcd", "s3", "etcd-10ms", "etcd-3")))
                .containsExactly(List.of("etcd", "etcd-10ms", "etcd-3"), List.of("raft-etcd"), List.of("s3"));
        assertThat(Suites.storeOf("postgresql-1ms-many-callers")).isEqualTo("postgresql");
    }

    @Test
    void noWorkloadRunsAfterTheLimit() throws Exception {
        SuiteRun run = new SuiteRun("redis", true, false, Duration.ZERO);
        run.measure("second", () -> List.of(FIGURE));
        assertThat(run.result().figures()).isEmpty();
        assertThat(run.result().setting()).containsEntry("failed", "second (out of time)");
    }
}
