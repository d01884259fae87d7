package io.leasehold.micrometer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.leasehold.Lease;
import io.leasehold.LeaseSpec;
import io.leasehold.StaleTokenException;
import io.leasehold.fencing.FencingGate;
import io.leasehold.recipe.LeaderElection;
import io.leasehold.recipe.ScheduledJob;
import io.leasehold.testing.FlakyProvider.Fault;
import io.leasehold.testing.FlakyProvider.Verb;
import io.leasehold.testing.TestLeases;
import io.micrometer.core.instrument.Clock;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The files that users import, on a real Prometheus and the meters of a real client. The client's time is virtual. */
@Tag("servers")
class MonitoringTest {

    private static final Path ALERTS = Path.of("monitoring/leasehold-alerts.yml");
    private static final Path JOB_ALERTS = Path.of("monitoring/leasehold-job-alerts.yml");
    private static final Path DASHBOARD = Path.of("monitoring/leasehold-dashboard.json");

    private final TestLeases leases = TestLeases.open();
    private final PrometheusMeterRegistry registry =
            new PrometheusMeterRegistry(PrometheusConfig.DEFAULT, new PrometheusRegistry(), new Clock() {
                @Override
                public long wallTime() {
                    return leases.clock().wallMillis();
                }

                @Override
                public long monotonicTime() {
                    return leases.clock().nanoTime();
                }
            });
    private final LeaseholdMetrics metrics = new LeaseholdMetrics(leases.client());
    private final FencingGate gate = metrics.count(FencingGate.inMemory());
    private final LeaderElection election = LeaderElection.start(
            leases.client(), LeaseSpec.of("leader").ttl(Duration.ofMinutes(5)), lease -> Thread.sleep(Long.MAX_VALUE));

    @TempDir
    private Path directory;

    private PrometheusServer prometheus;

    @BeforeEach
    void start() throws Exception {
        metrics.add(election).bindTo(registry);
        eventually().until(election::isLeader);
        // AlertTimesTest checks how long an alert waits
        String atOnce = Files.readString(ALERTS).replaceAll("for: \\w+", "for: 0s");
        prometheus = PrometheusServer.start(directory, registry, atOnce);
    }

    @AfterEach
    void stop() {
        election.close();
        leases.close();
        prometheus.close();
    }

    @Test
    void eachAlertFiresForItsReasonAlone() throws Exception {
        work();
        Lease lease = leases.client().acquire("report");
        leases.advance(Duration.ofMinutes(1));
        awaitEvaluation();
        assertThat(prometheus.firing()).isEmpty();

        nearlyLose(lease);
        awaitFiring("LeaseNearlyLost");
        leases.advance(Duration.ofMinutes(2));
        awaitFiring();

        leases.expire(lease);
        awaitFiring("LeaseLost");
        writeLate(lease);
        awaitFiring("LeaseLost", "LateWriteRefused");
        election.close();
        awaitFiring("LeaseLost", "LateWriteRefused", "NobodyLeads");

        Lease hangs = leases.client().acquire(LeaseSpec.of("hangs").atMostFor(Duration.ofSeconds(1)));
        leases.advance(Duration.ofSeconds(2));
        assertThat(hangs.isHeld()).isFalse();
        awaitFiring("LeaseLost", "LateWriteRefused", "NobodyLeads", "LeaseHeldTooLong");
    }

    @Test
    void theAlertForAJobEndsWithItsNextRun(@TempDir Path ofJobs) throws Exception {
        String atOnce = Files.readString(JOB_ALERTS).replaceAll("for: \\w+", "for: 0s");
        prometheus.close();
        prometheus = PrometheusServer.start(ofJobs, registry, atOnce);
        work();
        awaitEvaluation();
        awaitFiring("JobHasStopped");

        ScheduledJob job = ScheduledJob.of(leases.client(), LeaseSpec.of("report"));
        try (Lease _ = job.tryAcquireOncePer(Duration.ofDays(1)).orElseThrow()) {
            leases.advance(Duration.ofSeconds(10));
        }
        leases.advance(Duration.ZERO);
        awaitFiring();
    }

    @Test
    void theDashboardHasDataForEachQuery() throws Exception {
        everythingHappens();
        awaitEvaluation();
        everythingHappens();
        List<String> queries = new ObjectMapper().readTree(DASHBOARD.toFile()).findValuesAsText("expr");
        assertThat(queries).isNotEmpty().allSatisfy(query -> {
            String now = query.replace("$__rate_interval", "1m").replace("$job", ".*");
            eventually()
                    .untilAsserted(() -> assertThat(prometheus.query(now))
                            .as(now)
                            .isNotEmpty()
                            .allMatch(value -> !value.isNaN()));
        });
    }

    private void everythingHappens() throws Exception {
        work();
        Lease lease = leases.client().acquire("report");
        assertThat(leases.another("rival").tryAcquire("report")).isEmpty();
        leases.provider().next(Verb.HEARTBEAT, Fault.DROP_REQUEST);
        leases.advance(Duration.ofSeconds(10));
        writeLate(lease);
    }

    private void work() throws Exception {
        try (Lease lease = leases.client().acquire("order")) {
            leases.advance(Duration.ofSeconds(10));
            gate.enter(lease.fence());
        }
    }

    /** The process stands still until one second before the end. */
    private void nearlyLose(Lease lease) {
        leases.pause(lease.remaining().minusSeconds(1));
        leases.advance(Duration.ZERO);
        assertThat(lease.isHeld()).isTrue();
    }

    private void writeLate(Lease lease) throws Exception {
        try (Lease next = leases.takeOver(lease.key())) {
            gate.enter(next.fence());
            assertThatThrownBy(() -> gate.enter(lease.fence())).isInstanceOf(StaleTokenException.class);
        }
        leases.advance(Duration.ZERO);
    }

    private static ConditionFactory eventually() {
        return await().atMost(Duration.ofMinutes(1));
    }

    private void awaitFiring(String... alerts) {
        eventually().untilAsserted(() -> assertThat(prometheus.firing()).containsExactlyInAnyOrder(alerts));
    }

    /** Until Prometheus has looked at everything that has happened so far. */
    private void awaitEvaluation() {
        Instant now = Instant.now();
        eventually()
                .until(() -> prometheus.query("timestamp(leasehold_leader)").stream()
                        .anyMatch(scraped -> scraped * 1000 > now.toEpochMilli()));
        Instant scraped = Instant.now();
        eventually().until(() -> prometheus.lastEvaluation().isAfter(scraped));
    }
}
