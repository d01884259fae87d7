package io.leasehold.jdbc;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderContext;
import io.leasehold.jdbc.ApplicationPool.Unwrapping;
import io.leasehold.tck.FaultProxy;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The application's pool has all its connections after our requests have timed out, and each of them works. */
@Tag("servers")
class StalledPoolTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(1);
    private static final Duration UNTIL_NETWORK_TIMEOUT = Duration.ofSeconds(4);
    private static final Duration LONG = Duration.ofSeconds(30);

    @TempDir
    private Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"agroal", "hikari", "dbcp", "tomcat", "c3p0"})
    void threeStallsOfPostgresCostNoConnection(String product) throws Exception {
        try (SqlServer server = SqlServer.postgres(directory)) {
            stallThreeTimes(server, url -> ApplicationPool.open(product, url));
        }
    }

    @ParameterizedTest
    @Tag("slow")
    @CsvSource({"mariadb, agroal", "mariadb, hikari", "mysql, agroal", "mysql, hikari"})
    void norDoThoseOfOtherDatabases(String database, String product) throws Exception {
        try (SqlServer server = SqlServer.innoDb(database, directory)) {
            stallThreeTimes(server, url -> ApplicationPool.open(product, url));
        }
    }

    @ParameterizedTest
    @Tag("slow")
    @CsvSource({
        "postgresql, agroal-of-quarkus, ITSELF",
        "mariadb, agroal-of-quarkus, ITSELF",
        "mysql, agroal-of-quarkus, ITSELF",
        "postgresql, tomcat, ITSELF",
        "postgresql, agroal, ONE_LAYER"
    })
    void norDoTheyBehindAProxy(String database, String product, Unwrapping unwrapping) throws Exception {
        try (SqlServer server =
                database.equals("postgresql") ? SqlServer.postgres(directory) : SqlServer.innoDb(database, directory)) {
            stallThreeTimes(server, url -> ApplicationPool.open(product, url).behindProxy(unwrapping, () -> {}));
        }
    }

    @ParameterizedTest
    @Tag("slow")
    @CsvSource({"FAILS", "IS_UNSUPPORTED"})
    void aProxyThatHidesTheDriverGetsTheAbort(Unwrapping unwrapping) throws Exception {
        AtomicInteger aborts = new AtomicInteger();
        try (SqlServer server = SqlServer.postgres(directory)) {
            stallThreeTimes(
                    server,
                    url -> ApplicationPool.open("hikari", url).behindProxy(unwrapping, aborts::incrementAndGet));
        }
        assertThat(aborts).hasValue(3);
    }

    /** The cancel waits for the server too, until the driver's network timeout has closed the connection. */
    @Test
    void aFrozenPostgresCostsNoConnection() throws Exception {
        try (SqlServer server = SqlServer.postgres(directory);
                FaultProxy proxy = ServerFixture.proxyTo(server.port());
                ApplicationPool pool = ApplicationPool.open("agroal-of-quarkus", urlThrough(proxy, server))
                        .behindProxy(Unwrapping.ITSELF, () -> {});
                JdbcRecordStore store = JdbcLeases.using(pool.source()).connect(ProviderContext.system())) {
            requireWhole(pool);
            proxy.cut();
            assertThatThrownBy(() -> store.read("orders", TIMEOUT)).isInstanceOf(TimeoutException.class);
            Thread.sleep(UNTIL_NETWORK_TIMEOUT.toMillis());
            proxy.heal();
            requireWhole(pool);
        }
    }

    @Test
    @Tag("slow")
    void norDoesAConnectionThatDiesJustBeforeItsAbort() throws Exception {
        try (SqlServer server = SqlServer.postgres(directory);
                ApplicationPool pool = ApplicationPool.open("agroal", server.url())) {
            try (Connection borrowed = pool.source().getConnection()) {
                SqlConnection connection = new SqlConnection(borrowed, true, new AutoCommit(), () -> {});
                borrowed.unwrap(Connection.class).close();
                connection.abort();
                BorrowedConnections.discardIfDead(borrowed, connection.isAborted());
            }
            requireWhole(pool);
        }
    }

    /** This driver stays open after an abort, and fails the next statement when it has reconnected. */
    @ParameterizedTest
    @Tag("slow")
    @ValueSource(strings = {"agroal-of-quarkus", "tomcat"})
    void aConnectionThatFailsOverIsNotLentAgain(String product) throws Exception {
        try (SqlServer server = SqlServer.innoDb("mariadb", directory);
                FaultProxy proxy = ServerFixture.proxyTo(server.port());
                ApplicationPool pool = ApplicationPool.open(
                        product, urlThrough(proxy, server).replace("jdbc:mariadb:", "jdbc:mariadb:sequential:"));
                JdbcRecordStore store = JdbcLeases.using(pool.source()).connect(ProviderContext.system())) {
            stallBehindALock(server, store, pool);
        }
    }

    /** On MySQL, the provider sends a commit on each connection that it has borrowed, and gives that ten seconds. */
    @Test
    @Tag("slow")
    void aConnectionThatTimesOutBeforeItsRequestIsNotLentAgain() throws Exception {
        try (SqlServer server = SqlServer.innoDb("mysql", directory);
                FaultProxy proxy = ServerFixture.proxyTo(server.port());
                ApplicationPool pool = ApplicationPool.open("tomcat", urlThrough(proxy, server));
                JdbcRecordStore store = JdbcLeases.using(pool.source()).connect(ProviderContext.system())) {
            proxy.silenceAt(request -> new String(request, ISO_8859_1).contains("commit and"));
            assertThatThrownBy(() -> store.read("orders", TIMEOUT)).isInstanceOf(LeaseUnavailableException.class);
            requireWhole(pool);
        }
    }

    /** No request uses this connection, so none fails on it. */
    @ParameterizedTest
    @Tag("slow")
    @ValueSource(strings = {"agroal", "tomcat"})
    void aConnectionThatDiesWhileItListensIsNotLentAgain(String product) throws Exception {
        String ofListener = " from pg_stat_activity where query like 'listen%'";
        try (SqlServer server = SqlServer.postgres(directory);
                ApplicationPool pool = ApplicationPool.open(product, server.url())) {
            try (LeaseClient client = LeaseClient.builder()
                    .provider(JdbcLeases.using(pool.source()))
                    .open()) {
                var watch = client.watch("orders", change -> {});
                await().until(() -> server.run("select count(*)" + ofListener).equals("1"));
                watch.close();
                assertThat(server.run("select count(pg_terminate_backend(pid))" + ofListener))
                        .isEqualTo("1");
            }
            requireWhole(pool);
        }
    }

    private interface PoolAt {
        ApplicationPool open(String url) throws SQLException;
    }

    /** Behind a lock, a request ends with its cancellation, which shows the pool no dead connection. A silent one ends only with its socket. */
    private static void stallThreeTimes(SqlServer server, PoolAt pools) throws Exception {
        try (FaultProxy proxy = ServerFixture.proxyTo(server.port());
                ApplicationPool pool = pools.open(urlThrough(proxy, server));
                JdbcRecordStore store = JdbcLeases.using(pool.source()).connect(ProviderContext.system())) {
            requireWhole(pool);
            stallBehindALock(server, store, pool);

            proxy.silenceAt(request -> new String(request, ISO_8859_1).contains("silent"));
            assertThatThrownBy(() -> store.read("silent", TIMEOUT)).isInstanceOf(TimeoutException.class);
            requireWhole(pool);

            stallBehindALock(server, store, pool);
            assertThat(store.read("orders", LONG)).isEmpty();
        }
    }

    /** The proxy has to read the requests, and a login that creates the database would wait for the lock. */
    private static String urlThrough(FaultProxy proxy, SqlServer server) {
        String url = server.url(proxy.address().getPort()).replace("&createDatabaseIfNotExist=true", "");
        return url.startsWith("jdbc:mysql") ? url + "&sslMode=DISABLED" : url;
    }

    private static void stallBehindALock(SqlServer server, JdbcRecordStore store, ApplicationPool pool)
            throws SQLException {
        try (Connection console = DriverManager.getConnection(server.url());
                Statement lock = console.createStatement()) {
            console.setAutoCommit(false);
            lock.execute(server.url().contains("postgresql") ? "lock table leasehold" : "lock tables leasehold write");
            assertThatThrownBy(() -> store.read("orders", TIMEOUT)).isInstanceOf(TimeoutException.class);
            requireWhole(pool);
        }
    }

    /** Waits for the connection of an aborted request in several tries, because Agroal wakes no waiting borrower when it drops a connection. */
    private static void requireWhole(ApplicationPool pool) {
        await("all connections of the pool").atMost(LONG).pollInSameThread().until(() -> {
            FutureTask<Boolean> queries = new FutureTask<>(() -> queryOnEach(pool.source(), ApplicationPool.SIZE));
            new Thread(queries).start();
            try {
                return queries.get(1, TimeUnit.SECONDS);
            } catch (TimeoutException e) {
                queries.cancel(true);
                return false;
            }
        });
    }

    /** Borrows so many connections at once. Throws if one of them is dead. */
    private static boolean queryOnEach(DataSource pool, int count) throws SQLException {
        try (Connection connection = pool.getConnection();
                Statement query = connection.createStatement()) {
            return (count == 1 || queryOnEach(pool, count - 1)) && query.execute("select 1");
        }
    }
}
