package io.leasehold.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.Capability;
import io.leasehold.Fence;
import io.leasehold.FencingToken;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseId;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.StaleTokenException;
import io.leasehold.fencing.JdbcFencingGate;
import io.leasehold.tck.EveryFeature;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.postgresql.ds.PGSimpleDataSource;

/** Pgpool-II sends each query that it may balance to a standby, and that standby has stopped replaying. */
@Tag("servers")
@Tag("slow")
class PgpoolTest {

    private static final Duration LONG = Duration.ofSeconds(30);

    private static SqlServer primary;
    private static SqlServer standby;
    private static SqlServer pgpool;

    @BeforeAll
    static void start(@TempDir Path ofPrimary, @TempDir Path ofStandby, @TempDir Path ofPgpool) throws Exception {
        primary = SqlServer.postgres(ofPrimary);
        try (LeaseClient leases = LeaseClient.open(primary.url() + "&table=old");
                Connection connection = DriverManager.getConnection(primary.url())) {
            leases.acquire("job", LONG).release();
            JdbcFencingGate.createTable(connection);
        }
        standby = SqlServer.standby(ofStandby, primary);
        standby.run("select pg_wal_replay_pause()");
        pgpool = SqlServer.pgpool(ofPgpool, primary, standby);
        assertThat(pgpool.run("select current_setting('port')"))
                .as("who answers a plain query")
                .isEqualTo("" + standby.port());
    }

    @AfterAll
    static void stop() {
        pgpool.close();
        standby.close();
        primary.close();
    }

    private static PGSimpleDataSource dataSource(SqlServer server) {
        PGSimpleDataSource source = new PGSimpleDataSource();
        source.setUrl(server.url());
        return source;
    }

    @Test
    void everyFeatureWorksWithAUrl() throws Exception {
        EveryFeature.use(pgpool.url() + "&table=features");
    }

    @Test
    void clientsWithAUrlAndWithADataSourceTakeTurnsAndAreNotified() throws Exception {
        LeaseSpec spec = LeaseSpec.of("job").ttl(Duration.ofDays(1)); // so no poll comes in time
        try (LeaseClient one = LeaseClient.open(pgpool.url() + "&table=old");
                LeaseClient other = LeaseClient.builder()
                        .provider(JdbcLeases.using(dataSource(pgpool)).table("old"))
                        .open()) {
            assertThat(one.traits().capabilities()).contains(Capability.PUSH_WATCH);
            Lease held = one.tryAcquire(spec).orElseThrow();
            for (int turn = 0; turn < 20; turn++) { // the driver prepares a statement on the server at its fifth use
                LeaseClient next = turn % 2 == 0 ? other : one;
                assertThat(next.inspect("job").orElseThrow().token()).contains(held.token());
                CompletableFuture<Lease> waiter = next.acquireAsync(spec, LONG);
                await().pollInterval(Duration.ofMillis(10))
                        .atMost(LONG)
                        .until(() -> !next.inspect("job").orElseThrow().queue().isEmpty());
                held.release();
                assertThat(waiter.get().token()).isGreaterThan(held.token());
                held = waiter.get();
                next.tryAcquire("new-" + turn).orElseThrow().release();
            }
            held.release();
        }
    }

    @Test
    void aGateReadsAndPrunesWhatThePrimaryHas() throws Exception {
        try (LeaseClient leases = LeaseClient.open(pgpool.url() + "&table=orders");
                Connection connection = DriverManager.getConnection(pgpool.url())) {
            JdbcFencingGate.enablePruning(connection);
            JdbcFencingGate gate = JdbcFencingGate.on(connection);
            connection.setAutoCommit(false);
            Fence fence;
            try (Lease lease = leases.acquire(LeaseSpec.of("order/1").shortLived(), LONG)) {
                fence = lease.fence();
                gate.announce(fence);
                connection.commit();
                assertThat(gate.highest("order/1")).contains(fence);
                gate.confirm(fence);
                connection.commit();
            }
            Fence older = new Fence("order/1", new FencingToken(1, 1), LeaseId.random());
            assertThatThrownBy(() -> gate.enter(older)).isInstanceOf(StaleTokenException.class);
            connection.rollback();

            connection.setAutoCommit(true);
            await().atMost(LONG).until(() -> leases.inspect("order/1").isEmpty());
            assertThat(gate.prune(leases, "order/")).isEqualTo(1);
            connection.setAutoCommit(false);
            assertThatThrownBy(() -> gate.enter(older)).isInstanceOf(StaleTokenException.class);
        }
    }

    @Test
    void aStandbyItselfIsStillRefused() {
        assertThatThrownBy(() -> LeaseClient.open(standby.url() + "&table=old"))
                .isInstanceOf(LeaseUnavailableException.class)
                .hasMessageContaining("each server that answers is read-only");
        try (LeaseClient leases = LeaseClient.builder()
                .provider(JdbcLeases.using(dataSource(standby)).table("old"))
                .open()) {
            assertThatThrownBy(() -> leases.tryAcquire("job"))
                    .isInstanceOf(LeaseUnavailableException.class)
                    .hasMessageContaining("a standby has answered a read");
        }
    }
}
