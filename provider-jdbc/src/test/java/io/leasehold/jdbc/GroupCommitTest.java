package io.leasehold.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.ds.PGSimpleDataSource;

/** Counts the statements of a lone call, and of a burst on PostgreSQL. */
@Tag("servers")
class GroupCommitTest {

    private static final Duration LONG = Duration.ofSeconds(60);
    private static final int CONNECTIONS_OF_CALLS = 15;
    private static final int ADMITTED = 240;

    private static SqlServer server;

    @AutoClose("shutdownNow")
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();

    @BeforeAll
    static void start(@TempDir Path directory) {
        server = SqlServer.postgres(directory);
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    private static WatchedConnections watched(String url) {
        return new WatchedConnections(() -> DriverManager.getConnection(url));
    }

    private static LeaseClient open(JdbcLeases provider) throws InterruptedException {
        LeaseClient client = LeaseClient.builder().provider(provider).open();
        for (int i = 0; i < 2; i++) { // so that it knows the cleanup, and expects new keys
            client.acquire("first/" + System.nanoTime(), LONG).close();
        }
        return client;
    }

    private static LeaseSpec spec(String key) {
        return LeaseSpec.of(key).ttl(Duration.ofHours(1));
    }

    private <T> List<Future<T>> startAll(int count, IntFunction<Callable<T>> calls) {
        return IntStream.range(0, count)
                .mapToObj(i -> threads.submit(calls.apply(i)))
                .toList();
    }

    @Test
    void aLoneCallSendsOneSingleStatementEachWay() throws Exception {
        WatchedConnections connections = watched(server.url());
        try (LeaseClient client = open(JdbcLeases.at(connections, 1))) {
            for (int i = 0; i < 3; i++) {
                connections.takeStatements();
                client.acquire(spec("lone"), LONG).close();
                assertThat(connections.takeStatements()).hasSize(2).noneMatch(WatchedConnections::isOfGroup);
            }
        }
    }

    @Test
    void aCallForEachConnectionFormsNoGroup() throws Exception {
        WatchedConnections connections = watched(server.url());
        try (LeaseClient client = open(JdbcLeases.at(connections, 1))) {
            connections.takeStatements();
            connections.hold();
            List<Future<Lease>> calls =
                    startAll(CONNECTIONS_OF_CALLS, i -> () -> client.acquire(spec("few/" + i), LONG));
            await().atMost(LONG).until(() -> connections.held() >= CONNECTIONS_OF_CALLS - 1);
            connections.goOn();
            for (Future<Lease> call : calls) {
                call.get().close();
            }
            assertThat(connections.takeStatements()).noneMatch(WatchedConnections::isOfGroup);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "&stringtype=unspecified", "&preferQueryMode=simple"})
    void aBurstSharesStatements(String settings) throws Exception {
        WatchedConnections connections = watched(server.url() + settings);
        burst(connections, JdbcLeases.at(connections, 1), "own" + settings);
        assertThat(connections.opened()).isLessThanOrEqualTo(JdbcLeases.DEFAULT_MAX_CONNECTIONS);
    }

    @Test
    void soItDoesOverASmallPoolWithoutAutoCommit() throws Exception {
        WatchedConnections connections = watched(server.url());
        try (HikariDataSource pool = new HikariDataSource()) {
            pool.setDataSource(new PGSimpleDataSource() {
                private static final long serialVersionUID = 1L;

                @Override
                public Connection getConnection() throws SQLException {
                    return connections.getConnection();
                }
            });
            pool.setMaximumPoolSize(4);
            pool.setAutoCommit(false);
            burst(connections, JdbcLeases.using(pool), "pool");
            assertThat(pool.getHikariPoolMXBean().getActiveConnections()).isZero();
        }
    }

    @Test
    @Tag("slow")
    void soItDoesBehindPgBouncer(@TempDir Path directory) throws Exception {
        try (SqlServer pooler = SqlServer.pgBouncer(directory, server, "transaction")) {
            WatchedConnections connections = watched(pooler.url());
            burst(connections, JdbcLeases.at(connections, 1), "pooler");
        }
    }

    /** Locks new keys, releases them, and does both again. No statement is sent before the client has admitted all the calls that it may. */
    private void burst(WatchedConnections connections, JdbcLeases provider, String prefix) throws Exception {
        try (LeaseClient client = open(provider)) {
            for (int round = 0; round < 2; round++) {
                List<Lease> leases = atOnce(
                        connections,
                        client,
                        i -> () -> client.tryAcquire(spec(prefix + "/" + i)).orElseThrow());
                atOnce(connections, client, i -> () -> {
                    leases.get(i).release();
                    return i;
                });
            }
            assertThat(client.admin().list(prefix + "/", LONG))
                    .hasSize(ADMITTED + 1)
                    .noneMatch(LeaseRecord::namesLease);
        }
    }

    private <T> List<T> atOnce(WatchedConnections connections, LeaseClient client, IntFunction<Callable<T>> calls)
            throws Exception {
        connections.takeStatements();
        connections.hold();
        List<Future<T>> started = startAll(ADMITTED + 1, calls);
        await().atMost(LONG).until(() -> client.queuedCalls() == 1);
        connections.goOn();
        List<T> results = new ArrayList<>();
        for (Future<T> call : started) {
            results.add(call.get());
        }
        assertThat(connections.takeStatements()).as("statements").hasSizeLessThan(ADMITTED / 3);
        return results;
    }
}
