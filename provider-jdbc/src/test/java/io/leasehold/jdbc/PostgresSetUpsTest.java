package io.leasehold.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.Capability;
import io.leasehold.FencingToken;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.tck.EveryFeature;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.PGConnection;

/** PostgreSQL with crashes, poolers, neighbours, restricted users and unusual settings. */
@Tag("servers")
@Tag("slow")
class PostgresSetUpsTest {

    private static final Duration LONG = Duration.ofSeconds(60);

    @TempDir
    private Path directory;

    @AutoClose
    private SqlServer server;

    private String start(String... options) {
        server = SqlServer.postgres(directory, options);
        return server.url();
    }

    private static FencingToken grant(LeaseClient leases) throws InterruptedException {
        try (Lease lease = leases.acquire(LeaseSpec.of("nightly").ttl(Duration.ofSeconds(3)), LONG)) {
            return lease.token();
        }
    }

    @Test
    void theRightsOfTheReadmeServeEveryFeature() throws Exception {
        String url = start();
        server.run(
                new Table(Database.POSTGRESQL, Table.NAME, Table.NAME, true).script(),
                "create role app login",
                "grant select, insert, update, delete on leasehold to app");
        EveryFeature.use(url.replace("user=leases", "user=app"));
    }

    @Test
    void r3_4_theCrashOfOneProcessRepeatsNoToken() throws Exception {
        String url = start("-c", "synchronous_commit=off", "-c", "wal_writer_delay=10s", "-c", "autovacuum=off");
        try (LeaseClient leases = LeaseClient.open(url);
                Connection query = DriverManager.getConnection(url)) {
            FencingToken kept = grant(leases);
            server.run("checkpoint");
            ProcessHandle writer =
                    process(server.run("select pid from pg_stat_activity where backend_type = 'walwriter'"));
            new ProcessBuilder("kill", "-STOP", "" + writer.pid())
                    .start()
                    .waitFor(); // so the next commits stay in memory
            grant(leases);
            FencingToken lost = grant(leases);
            writer.destroyForcibly();
            await().atMost(LONG).until(() -> !query.isValid(5));
            await().atMost(LONG)
                    .ignoreExceptions()
                    .until(() -> server.run("select 1").equals("1"));
            try (LeaseClient next = LeaseClient.open(url)) {
                assertThat(next.inspect("nightly").orElseThrow().generation()).isEqualTo(kept.generation());
                assertThat(grant(next)).isGreaterThan(lost);
            }
        }
    }

    private static ProcessHandle process(String pid) {
        return ProcessHandle.of(Long.parseLong(pid)).orElseThrow();
    }

    @ParameterizedTest
    @ValueSource(strings = {"repeatable read", "serializable"})
    void r1_2_aConflictOfTransactionsIsNoError(String isolation) throws Exception {
        String url = start("-c", "default_transaction_isolation=" + isolation);
        try (LeaseClient leases = LeaseClient.open(url);
                Connection other = DriverManager.getConnection(url);
                Statement statement = other.createStatement()) {
            grant(leases);
            other.setAutoCommit(false);
            statement.execute("update leasehold set written = written + 1");
            FutureTask<Optional<Lease>> call = new FutureTask<>(() -> leases.tryAcquire("nightly"));
            new Thread(call).start();
            await().atMost(LONG)
                    .until(() -> server.run("select count(*) from pg_locks where not granted")
                            .equals("1"));
            other.commit();
            assertThat(call.get()).isPresent();
        }
    }

    @Test
    void theOpeningWaitsForAFreeConnection() throws Exception {
        String url = start().replace("user=leases", "user=app");
        server.run("create role app login connection limit 0", "grant all on schema public to app");
        CompletableFuture<LeaseClient> opening = CompletableFuture.supplyAsync(() -> LeaseClient.open(url));
        await().atMost(LONG).until(() -> server.process().logTail().contains("too many connections"));
        server.run("alter role app connection limit 5");
        try (LeaseClient leases = opening.join()) {
            assertThat(leases.tryAcquire("orders")).isPresent();
        }
    }

    @Test
    void aReadOnlyServerSaysSo() {
        String url = start("-c", "default_transaction_read_only=on");
        assertThatThrownBy(() -> LeaseClient.open(url))
                .isInstanceOf(LeaseUnavailableException.class)
                .hasMessageContaining("read-only");
    }

    @ParameterizedTest
    @CsvSource({"session,true", "transaction,false"})
    void r14_2_aPoolerThatSharesSessionsGetsNoStateInThem(String mode, boolean listens, @TempDir Path ofPooler)
            throws Exception {
        start();
        try (SqlServer pooler = SqlServer.pgBouncer(ofPooler, server, mode);
                LeaseClient one = LeaseClient.open(pooler.url());
                LeaseClient two = LeaseClient.open(pooler.url());
                // as any application behind such a pooler: the driver would prepare COMMIT in one session only
                Connection application = DriverManager.getConnection(pooler.url() + "&prepareThreshold=0");
                Statement statement = application.createStatement()) {
            assertThat(one.traits().capabilities().contains(Capability.PUSH_WATCH))
                    .isEqualTo(listens);
            Lease held = one.acquire("job", LONG);
            CompletableFuture<Lease> waiter = two.acquireAsync("job", LONG);
            await().atMost(LONG)
                    .until(() -> !one.inspect("job").orElseThrow().queue().isEmpty());
            application.setAutoCommit(false);
            for (int i = 0; i < 20; i++) {
                assertThat(statement
                                .executeQuery("select pg_listening_channels()")
                                .next())
                        .isFalse();
                assertThat(grant(one)).isLessThan(grant(two));
                application.commit();
            }
            held.close();
            assertThat(waiter.join().isHeld()).isTrue();
            assertThat(application.unwrap(PGConnection.class).getNotifications())
                    .isEmpty();
        }
    }

    @Test
    void r5_4_anotherSchemaDoesNotHoldUpATakeover() throws Exception {
        String url = start() + "&server-clock=ignored&currentSchema=";
        server.run("create schema production", "create schema staging");
        try (LeaseClient dead = LeaseClient.open(url + "production")) {
            dead.acquire(LeaseSpec.of("nightly").ttl(Duration.ofSeconds(3)), LONG);
            server.run("create table held as select * from production.leasehold");
        }
        server.run("delete from production.leasehold", "insert into production.leasehold select * from held");
        try (LeaseClient staging = LeaseClient.open(url + "staging");
                LeaseClient production = LeaseClient.open(url + "production")) {
            production.watch("nightly", record -> {});
            CompletableFuture<Lease> takeover = production.acquireAsync("nightly", Duration.ofSeconds(21));
            await().atMost(LONG)
                    .pollInterval(Duration.ofMillis(300))
                    .until(() -> grant(staging) != null && takeover.isDone());
            assertThat(takeover).isCompleted();
        }
    }

    @Test
    void theDriverGetsTheUrlAsItIs() throws Exception {
        String url = start() + "&table=order&ApplicationName=ops@shop+1&options=-c%20work_mem=1MB&tcpKeepAlive&";
        try (LeaseClient leases = LeaseClient.open(url)) {
            grant(leases);
            assertThat(server.run("select count(*) from pg_stat_activity where application_name = 'ops@shop 1'"))
                    .isNotEqualTo("0");
            assertThat(server.run("select count(*) from \"order\" where name = 'nightly'"))
                    .isEqualTo("1");
        }
        server.run("create schema \"my-shop\"");
        try (LeaseClient leases = LeaseClient.open(server.url() + "&table=my-shop.leasehold")) {
            assertThat(leases.tryAcquire("nightly")).isPresent();
        }
    }

    @Test
    void theUriOfPsqlNamesTheSameLeases() throws Exception {
        String url = start();
        String uri =
                url.replace("jdbc:postgresql://", "postgres://leases@").replace("user=leases", "application_name=jobs");
        try (LeaseClient byUrl = LeaseClient.open(url);
                LeaseClient byUri = LeaseClient.open(uri)) {
            assertThat(grant(byUrl)).isLessThan(grant(byUri));
            assertThat(server.run("select count(*) from pg_stat_activity where application_name = 'jobs'"))
                    .isNotEqualTo("0");
        }
    }
}
