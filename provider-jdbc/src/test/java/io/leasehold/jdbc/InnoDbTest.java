package io.leasehold.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.Capability;
import io.leasehold.FencingToken;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.UnsafeBackendException;
import io.leasehold.tck.EveryFeature;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/** MariaDB and MySQL with crashes, replicas, restricted users and unusual settings. */
@Tag("servers")
@Tag("slow")
@ParameterizedClass
@ValueSource(strings = {"mariadb", "mysql"})
class InnoDbTest {

    private static final Duration LONG = Duration.ofSeconds(60);

    @Parameter
    String product;

    @TempDir
    private Path directory;

    @AutoClose
    private SqlServer server;

    private void start(String... options) {
        server = SqlServer.innoDb(product, directory, options);
    }

    private String asUser(String password, String rights) {
        server.run(new Table(Database.MYSQL, Table.NAME, Table.NAME, true).script());
        server.run(
                "create user app@'127.0.0.1' identified by '" + password + "'",
                "grant " + rights + " on leasehold to app@'127.0.0.1'");
        return server.url().replaceFirst("user=.*", "user=app&password=");
    }

    private static FencingToken grant(LeaseClient leases) throws InterruptedException {
        try (Lease lease = leases.acquire("nightly", LONG)) {
            return lease.token();
        }
    }

    private static FencingToken grant(String url) throws InterruptedException {
        try (LeaseClient leases = LeaseClient.open(url)) {
            return grant(leases);
        }
    }

    @Test
    void theRightsOfTheReadmeServeEveryFeature() throws Exception {
        start();
        String url = asUser("secret", "select, insert, update, delete");
        EveryFeature.use(url + "secret");
        assertThatThrownBy(() -> LeaseClient.open(url + "wr0ng"))
                .isInstanceOf(LeaseUnavailableException.class)
                .hasMessageContaining("Access denied")
                .hasMessageNotContaining("wr0ng");
        try (LeaseClient leases = LeaseClient.open(url + "secret")) {
            leases.tryAcquire("orders").orElseThrow().release(); // a first grant only inserts
        }
        server.run("revoke update on leasehold from app@'127.0.0.1'");
        try (LeaseClient leases = LeaseClient.open(url + "secret")) {
            assertThatThrownBy(() -> leases.tryAcquire("orders"))
                    .isInstanceOf(LeaseUnavailableException.class)
                    .hasMessageContaining("UPDATE command denied");
        }
    }

    /** Its data are those of a replica that has missed grants, and its name is the same. One client still knows the record as it comes back. */
    @Test
    void r3_5_aPrimaryThatIsRebuiltGivesNoTokenAgain() throws Exception {
        start();
        try (LeaseClient idle = LeaseClient.open(server.url())) {
            grant(idle);
            server.process().pause();
            server.process().copyData();
            server.process().resume();
            FencingToken lost = grant(server.url());
            server.process().putBackData();
            assertThat(grant(idle)).isGreaterThan(lost);
        }
    }

    @Test
    void r3_5_aReplicaThatHasMissedGrantsGivesNoTokenAgain(@TempDir Path other) throws Exception {
        start("--server-id=1", "--log-bin=log", "--binlog-format=MIXED");
        try (SqlServer replica = SqlServer.innoDb(product, other, "--server-id=2")) {
            replica.run(
                    product.equals("mysql")
                            ? "change replication source to source_host='127.0.0.1', source_user='root', source_ssl=1, source_port="
                                    + server.port()
                            : "change master to master_host='127.0.0.1', master_user='root', master_port="
                                    + server.port(),
                    "start replica");
            FencingToken known = grant(server.url());
            server.run("create table arrived (id int)");
            await().atMost(LONG)
                    .until(() -> !replica.run("show tables like 'arrived'").isEmpty());
            replica.run("stop replica");
            FencingToken missed = grant(server.url());
            server.process().kill();
            try (LeaseClient leases = LeaseClient.open(replica.url())) {
                assertThat(leases.inspect("nightly").orElseThrow().generation()).isEqualTo(known.generation());
                assertThat(grant(leases)).isGreaterThan(missed);
            }
        }
    }

    /** Otherwise a crash in the next second could lose it, and the start after that would be below it. */
    @Test
    void r3_4_aTokenThatJumpsIsNotAheadOfTheServersClock() throws Exception {
        start();
        try (LeaseClient leases = LeaseClient.open(server.url())) {
            FencingToken before = grant(leases);
            server.run("set global server_id = 7");
            FencingToken after = grant(server.url());
            assertThat(after.generation())
                    .isGreaterThanOrEqualTo(before.generation() + 1_000_000)
                    .isLessThanOrEqualTo(Long.parseLong(server.run("select " + Database.MYSQL.now)));
        }
    }

    @Test
    void r13_4_statementReplicationIsRefused() {
        start("--server-id=1", "--log-bin=log", "--binlog-format=STATEMENT");
        assertThatThrownBy(() -> LeaseClient.open(server.url()))
                .isInstanceOfSatisfying(
                        UnsafeBackendException.class,
                        e -> assertThat(e.subject()).isEqualTo("binlog_format"));
    }

    @Test
    void aReadOnlyServerSaysSoAndGrantsNothingEvenToAnAdministrator() throws Exception {
        start();
        try (LeaseClient user = LeaseClient.open(asUser("secret", "select, insert, update, delete") + "secret");
                LeaseClient root = LeaseClient.open(server.url())) {
            grant(user);
            server.run("set global read_only = 1");
            for (LeaseClient leases : List.of(user, root)) {
                assertThatThrownBy(() -> leases.tryAcquire("nightly"))
                        .isInstanceOf(LeaseUnavailableException.class)
                        .hasMessageMatching("(?s).*read.only.*");
            }
            server.run("set global read_only = 0");
            assertThat(grant(root)).isLessThan(grant(user));
        }
    }

    @Test
    void r14_2_aCapabilityComesBack() throws Exception {
        start("--innodb-flush-log-at-trx-commit=0");
        try (LeaseClient leases = LeaseClient.open(server.url())) {
            assertThat(leases.traits().withdrawn().get(Capability.SURVIVES_RESTART))
                    .isEqualTo("innodb_flush_log_at_trx_commit is 0");
            server.run("set global innodb_flush_log_at_trx_commit = 1");
            leases.ping();
            assertThat(leases.traits().capabilities()).contains(Capability.SURVIVES_RESTART);
        }
    }

    @Test
    void unusualButValidUrlsWork() throws Exception {
        start();
        String url = asUser("p@ss+1", "select, insert, update, delete");
        assertThat(grant(url + "p%40ss+1")).isLessThan(grant(url + (product.equals("mysql") ? "p@ss%2B1" : "p@ss+1")));

        String key = "orders-\ud83d\ude00";
        String latin = "characterEncoding=latin1"; // MariaDB's driver always speaks UTF-8
        try (LeaseClient writer = LeaseClient.open(server.url() + "&table=lock&" + latin);
                LeaseClient reader = LeaseClient.open(server.url() + "&table=lock")) {
            Lease lease = writer.acquire(key, LONG);
            assertThat(reader.inspect(key).orElseThrow().leaseId())
                    .contains(lease.fence().leaseId());
            assertThat(writer.inspect(key).orElseThrow().key()).isEqualTo(key);
        }
    }

    @Test
    void aMysqlUrlWorksWithMariadbsDriver() throws Exception {
        start();
        asUser("p@ss", "select");
        for (String url : List.of(
                "//127.0.0.1:PORT/leases?user=app&password=p%40ss&serverTimezone=UTC",
                "//app:p%40ss@127.0.0.1:PORT/leases?sslMode=PREFERRED")) {
            DriverUrl.UrlVariant variant =
                    new DriverUrl.UrlVariant("jdbc:mysql:" + url.replace("PORT", "" + server.port()), Map.of());
            try (Connection connection = MySqlByMariaDbDriver.connect(variant)) {
                assertThat(connection.getMetaData().getDriverName()).contains("MariaDB");
                assertThat(connection.getCatalog()).isEqualTo("leases");
            }
        }
    }

    @Test
    void theUriOfTheShellNamesTheSameLeases() throws Exception {
        start();
        String url = asUser("p@ss", "select, insert, update, delete");
        assertThat(grant(url + "p%40ss"))
                .isLessThan(grant(product + "://app:p%40ss@127.0.0.1:" + server.port() + "/leases"));
    }

    @Test
    void theLongestHostNameFits() {
        start();
        String longest = Database.MYSQL.server.replace("@@hostname", "'\u00e4" + "h".repeat(254) + "'");
        assertThat(server.run("select " + longest)).matches("\\d+@\\?h+").hasSize(64);
        assertThat(server.run("select " + Database.MYSQL.server))
                .isEqualTo(server.run("select concat(@@server_id, '@', @@hostname)"));
    }
}
