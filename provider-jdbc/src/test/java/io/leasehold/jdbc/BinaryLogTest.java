package io.leasehold.jdbc;

import static io.leasehold.Capability.SURVIVES_POWER_LOSS;
import static io.leasehold.Capability.SURVIVES_RESTART;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.recipe.ScheduledJob;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** MariaDB and MySQL with a binary log that is not synced at each commit. They lose commits in a power cut, but not in a crash. */
@NullMarked
@Tag("servers")
class BinaryLogTest {

    private static final Duration LONG = Duration.ofSeconds(60);
    private static final LeaseSpec ORDERS = LeaseSpec.of("orders").ttl(Duration.ofHours(1));

    private static SqlServer start(String product, Path directory) {
        return SqlServer.innoDb(product, directory, "--server-id=1", "--log-bin=log", "--sync-binlog=0");
    }

    @ParameterizedTest
    @ValueSource(strings = {"mariadb", "mysql"})
    @Tag("slow")
    void r14_2_theCapabilitiesFollowTheSettings(String product, @TempDir Path directory) throws Exception {
        try (SqlServer server = start(product, directory);
                LeaseClient leases = LeaseClient.open(server.url())) {
            assertThat(leases.traits().withdrawn())
                    .containsEntry(SURVIVES_POWER_LOSS, "sync_binlog is 0")
                    .doesNotContainKey(SURVIVES_RESTART);

            server.run("set global sync_binlog = 1");
            leases.ping();
            assertThat(leases.traits().capabilities()).contains(SURVIVES_RESTART, SURVIVES_POWER_LOSS);

            server.run("set global sync_binlog = 100");
            leases.ping();
            assertThat(leases.traits().withdrawn()).containsEntry(SURVIVES_POWER_LOSS, "sync_binlog is 100");

            server.run("set global sync_binlog = 1", "set global innodb_flush_log_at_trx_commit = 2");
            leases.ping();
            assertThat(leases.traits().withdrawn()).containsKeys(SURVIVES_RESTART, SURVIVES_POWER_LOSS);
        }
    }

    @Test
    void withoutABinaryLogTheSettingDoesNotCount(@TempDir Path directory) {
        try (SqlServer server = SqlServer.mariaDb(directory, "--skip-log-bin", "--sync-binlog=0");
                LeaseClient leases = LeaseClient.open(server.url())) {
            assertThat(leases.traits().capabilities()).contains(SURVIVES_RESTART, SURVIVES_POWER_LOSS);
        }
    }

    @Test
    void aGracePeriodFollowsARestart(@TempDir Path directory) throws Exception {
        try (SqlServer server = start("mariadb", directory);
                LeaseClient leases = LeaseClient.open(server.url())) {
            leases.acquire(ORDERS, LONG).close();
            server.process().killAndRestart();
            leases.ping();
            assertThatThrownBy(() -> leases.tryAcquire(ORDERS))
                    .isInstanceOf(LeaseUnavailableException.class)
                    .hasMessageContaining("grace period");
        }
    }

    @Test
    void aJobAsksAgainThroughAnOutage(@TempDir Path directory) throws Exception {
        try (SqlServer server = start("mariadb", directory);
                LeaseClient leases = LeaseClient.open(server.url())) {
            ScheduledJob job = ScheduledJob.of(leases, LeaseSpec.of("report").ttl(Duration.ofSeconds(5)));
            server.process().kill();
            Instant due = Instant.ofEpochMilli(leases.clock().wallMillis());
            FutureTask<Optional<Lease>> run = new FutureTask<>(() -> job.tryAcquire(due, due.plus(Duration.ofDays(1))));
            Thread caller = Thread.ofPlatform().daemon().start(run);
            await().atMost(LONG).until(() -> run.isDone() || pausesAfterAFailure(caller));

            server.process().start();
            try (Lease lease = run.get().orElseThrow()) {
                assertThat(lease.isHeld()).isTrue();
            }
        }
    }

    private static boolean pausesAfterAFailure(Thread caller) {
        return Stream.of(caller.getStackTrace())
                .anyMatch(frame -> frame.getMethodName().equals("pauseAfter"));
    }
}
