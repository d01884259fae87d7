package io.leasehold.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.Capability;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.internal.GracePeriods;
import io.leasehold.tck.FaultProxy;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A server takes over, or comes back, without the last grants. */
@Tag("servers")
class GracePeriodTest {

    private static final Duration LONG = Duration.ofSeconds(60);

    /** Outlasts the fault, and notices it within a second. */
    private static final LeaseSpec HELD =
            LeaseSpec.of("orders").ttl(Duration.ofHours(1)).heartbeatPeriod(Duration.ofSeconds(1));

    private static final LeaseSpec OTHER = LeaseSpec.of("other").ttl(Duration.ofHours(1));

    @TempDir
    private Path first;

    @TempDir
    private Path second;

    @TempDir
    private Path third;

    /** It lacks all that is written from now on. */
    private SqlServer stoppedStandby(SqlServer primary) {
        SqlServer standby = SqlServer.standby(second, primary);
        standby.process().stop();
        return standby;
    }

    private static void failOver(SqlServer primary, SqlServer standby) {
        primary.process().kill();
        standby.process().start();
        standby.run("select pg_promote()");
    }

    private static String both(SqlServer primary, SqlServer standby) {
        return primary.url().replace("/postgres?", ",127.0.0.1:" + standby.port() + "/postgres?");
    }

    private static void assertWrittenBack(Lease lease, SqlServer server, String url) throws InterruptedException {
        await().atMost(LONG)
                .until(() -> server.run("select count(*) from leasehold where name = 'orders'")
                        .equals("1"));
        try (LeaseClient rival = LeaseClient.open(url)) {
            assertThat(rival.inspect("orders").orElseThrow().generation())
                    .isEqualTo(lease.token().generation());
            assertThat(rival.tryAcquire("orders")).isEmpty();
            assertInGracePeriod(rival);
        }
        try (LeaseClient careless = LeaseClient.open(url + "&grace-period=off")) {
            careless.acquire(OTHER.ttl(Duration.ofHours(2)), LONG).close();
        }
        assertThat(lease.isHeld()).isTrue();
        lease.close();
    }

    private static void assertInGracePeriod(LeaseClient client) {
        assertThatThrownBy(() -> client.tryAcquire(LeaseSpec.of("new").ttl(Duration.ofHours(1))))
                .isInstanceOf(LeaseUnavailableException.class)
                .hasMessageContaining("grace period");
    }

    @Test
    void aHolderWithTheApplicationsPoolWritesItsGrantBackToAPromotedStandby() throws Exception {
        try (SqlServer primary = SqlServer.postgres(first)) {
            LeaseClient.open(primary.url()).close();
            try (SqlServer standby = stoppedStandby(primary);
                    ApplicationPool pool =
                            ApplicationPool.open("hikari", both(primary, standby) + "&targetServerType=primary");
                    LeaseClient holder = LeaseClient.builder()
                            .provider(JdbcLeases.using(pool.source()))
                            .open()) {
                Lease lease = holder.acquire(HELD, LONG);
                failOver(primary, standby);
                assertWrittenBack(lease, standby, standby.url());

                standby.process().restart();
                try (LeaseClient afterRestart = LeaseClient.open(standby.url())) {
                    assertInGracePeriod(afterRestart);
                }
            }
        }
    }

    @Test
    void aRestartDoesNotHideAPromotionThatNoClientHasSeen() throws Exception {
        try (SqlServer primary = SqlServer.postgres(first)) {
            LeaseClient.open(primary.url()).close();
            try (SqlServer standby = stoppedStandby(primary)) {
                failOver(primary, standby);
                standby.process().restart();
                try (LeaseClient rival = LeaseClient.open(standby.url())) {
                    assertInGracePeriod(rival);
                }
            }
        }
    }

    @Test
    @Tag("slow")
    void aNewClientBehindPgBouncerOutwaitsAHolderThatIsCutOff() throws Exception {
        try (SqlServer primary = SqlServer.postgres(first);
                LeaseClient holder = LeaseClient.open(primary.url());
                SqlServer standby = stoppedStandby(primary)) {
            Lease lease = holder.acquire("orders", LONG);
            failOver(primary, standby);

            try (SqlServer pooler = SqlServer.pgBouncer(third, standby, "transaction");
                    LeaseClient rival = LeaseClient.open(pooler.url())) {
                assertInGracePeriod(rival);
                try (Lease next = rival.tryAcquire(LeaseSpec.of("orders").waitOutDeadHolder())
                        .orElseThrow()) {
                    assertThat(lease.isHeld()).isFalse();
                    assertThat(next.token()).isGreaterThan(lease.token());
                }
            }
        }
    }

    /** A client cannot tell whether the standby that takes over is the one that the primary has waited for. */
    @Test
    @Tag("slow")
    void aSynchronousStandbyTakesOverWithOneToo() throws Exception {
        try (SqlServer primary = SqlServer.postgres(first);
                SqlServer standby = SqlServer.standby(second, primary)) {
            primary.run("alter system set synchronous_standby_names = '*'", "select pg_reload_conf()");
            await().atMost(LONG)
                    .until(() -> primary.run("select count(*) from pg_stat_replication where sync_state = 'sync'")
                            .equals("1"));
            try (LeaseClient running = LeaseClient.open(both(primary, standby))) {
                running.acquire(OTHER, LONG).close();
                primary.process().kill();
                standby.run("select pg_promote()");

                running.ping();
                assertInGracePeriod(running);
                try (LeaseClient newcomer = LeaseClient.open(standby.url())) {
                    assertInGracePeriod(newcomer);
                }
            }
        }
    }

    @Test
    @Tag("slow")
    void onlyARestartThatCanLoseCommitsHasOne() throws Exception {
        try (SqlServer server = SqlServer.postgres(first);
                LeaseClient leases = LeaseClient.open(server.url())) {
            leases.acquire(OTHER, LONG).close();
            server.process().killAndRestart();
            leases.acquire(OTHER, LONG).close();

            server.run("alter system set synchronous_commit = off", "select pg_reload_conf()");
            await().atMost(LONG).until(() -> {
                leases.ping();
                return leases.traits().withdrawn().containsKey(Capability.SURVIVES_RESTART);
            });
            server.process().killAndRestart();
            leases.ping();
            assertInGracePeriod(leases);
        }
    }

    @Test
    void aServerThatRefusesTheQuestionGrantsAtOnceAndSaysWhy() throws Exception {
        try (SqlServer server = SqlServer.postgres(first)) {
            server.run(
                    "create role app login",
                    "grant all on schema public to app",
                    "revoke execute on function pg_last_wal_replay_lsn from public");
            try (LeaseClient leases = LeaseClient.open(server.url().replace("user=leases", "user=app"))) {
                leases.acquire(OTHER, LONG).close();
                assertThat(GracePeriods.of(leases, LONG).whyNever().orElseThrow())
                        .contains("permission denied for function pg_last_wal_replay_lsn");
            }
        }
    }

    /** A replica that lags has older data and another {@code server_id}. */
    @ParameterizedTest
    @ValueSource(strings = {"mariadb", "mysql"})
    @Tag("slow")
    void aHolderWritesItsGrantBackToAnotherServerOfInnoDb(String product) throws Exception {
        try (SqlServer server = SqlServer.innoDb(product, first);
                FaultProxy path = FaultProxy.to(new InetSocketAddress("127.0.0.1", server.port()));
                LeaseClient holder = LeaseClient.open(server.url(path.address().getPort()))) {
            holder.acquire(OTHER, LONG).close();
            server.process().restart();
            holder.acquire(OTHER, LONG).close(); // so a durable restart has no grace period
            server.process().stop();
            server.process().copyData();
            server.process().start();
            Lease lease = holder.acquire(HELD, LONG);

            path.refuseConnections();
            path.reset();
            server.process().putBackData();
            server.run("set global server_id = 77");
            try (LeaseClient newcomer = LeaseClient.open(server.url())) {
                assertInGracePeriod(newcomer);
            }
            path.heal();
            assertWrittenBack(lease, server, server.url());
        }
    }
}
