package io.leasehold.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The opening asks for the origin of the epoch, so that a first key needs no more requests for the grace period. */
@NullMarked
@Tag("servers")
class OriginAtOpeningTest {

    private static final Duration LONG = Duration.ofSeconds(60);
    private static final LeaseSpec NEW_KEY = LeaseSpec.of("new").ttl(Duration.ofHours(1));

    private final List<String> statements = new CopyOnWriteArrayList<>();

    /** Runs before the question for the origin is sent, and gives the statement to send. */
    private volatile UnaryOperator<String> onQuestion = sql -> sql;

    private LeaseClient open(String url) {
        return LeaseClient.builder()
                .provider(JdbcLeases.at(() -> recording(DriverManager.getConnection(url)), 1))
                .open();
    }

    private Connection recording(Connection connection) {
        InvocationHandler handler = (_, method, arguments) -> {
            if (method.getName().equals("prepareStatement") && arguments[0] instanceof String sql) {
                statements.add(sql);
                arguments[0] = isQuestion(sql) ? onQuestion.apply(sql) : sql;
            }
            try {
                return method.invoke(connection, arguments);
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        };
        return (Connection)
                Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {Connection.class}, handler);
    }

    private static boolean isQuestion(String sql) {
        return sql.contains("pg_walfile_name") || sql.contains("<> @@server_id");
    }

    private long questions() {
        return statements.stream().filter(OriginAtOpeningTest::isQuestion).count();
    }

    private static void lockOnce(SqlServer server) throws InterruptedException {
        try (LeaseClient earlier = LeaseClient.open(server.url())) {
            earlier.acquire(LeaseSpec.of("earlier").ttl(Duration.ofSeconds(3)), LONG)
                    .close();
        }
    }

    /** A standby that has taken over, and that no client has reached since. */
    private static SqlServer promoted(Path first, Path second) throws InterruptedException {
        try (SqlServer primary = SqlServer.postgres(first)) {
            lockOnce(primary);
            SqlServer standby = SqlServer.standby(second, primary);
            standby.run("select pg_promote()");
            return standby;
        }
    }

    private long requestsOfAFirstKey(SqlServer server, String key) throws InterruptedException {
        try (LeaseClient leases = open(server.url())) {
            statements.clear();
            assertThat(leases.tryAcquire(LeaseSpec.of(key).ttl(Duration.ofSeconds(3))))
                    .isPresent();
            return statements.stream()
                    .filter(sql -> !sql.contains("pg_notify") && !sql.startsWith("update leasehold set version = ?,"))
                    .count(); // notifications and heartbeats follow in the background
        }
    }

    private static void assertInGracePeriod(LeaseClient leases) {
        assertThatThrownBy(() -> leases.tryAcquire(NEW_KEY))
                .isInstanceOf(LeaseUnavailableException.class)
                .hasMessageContaining("grace period");
    }

    @Test
    void r10_8_aFirstKeyOnPostgresTakesThreeRequests(@TempDir Path first, @TempDir Path second) throws Exception {
        try (SqlServer primary = SqlServer.postgres(first)) {
            lockOnce(primary);
            assertThat(requestsOfAFirstKey(primary, "before")).isEqualTo(3);

            try (SqlServer standby = SqlServer.standby(second, primary)) {
                standby.run("select pg_promote()");
                lockOnce(standby);
                assertThat(requestsOfAFirstKey(standby, "after")).isEqualTo(3);
            }
        }
    }

    @Test
    void r10_8_aFirstKeyOnMariaDbTakesFourRequests(@TempDir Path directory) throws Exception {
        try (SqlServer server = SqlServer.mariaDb(directory)) {
            lockOnce(server);
            assertThat(requestsOfAFirstKey(server, "before")).isEqualTo(4);

            server.run("set global server_id = 77");
            lockOnce(server);
            assertThat(requestsOfAFirstKey(server, "after")).isEqualTo(4);
        }
    }

    @Test
    void listingWritesNothingToAPromotedPostgres(@TempDir Path first, @TempDir Path second) throws Exception {
        try (SqlServer server = promoted(first, second)) {
            server.run("create role viewer login", "grant select on leasehold to viewer");
            assertListsWithoutWriting(server.url().replace("user=leases", "user=viewer"));
            assertListsWithoutWriting(server.url());
        }
    }

    @Test
    void listingWritesNothingToAMariaDbThatHasTakenOver(@TempDir Path directory) throws Exception {
        try (SqlServer server = SqlServer.mariaDb(directory)) {
            lockOnce(server);
            server.run(
                    "create user viewer@'127.0.0.1'",
                    "grant select on leasehold to viewer@'127.0.0.1'",
                    "set global server_id = 77");
            assertListsWithoutWriting(server.url().replaceFirst("user=.*", "user=viewer"));
            assertListsWithoutWriting(server.url());
        }
    }

    private void assertListsWithoutWriting(String url) throws InterruptedException {
        statements.clear();
        try (LeaseClient leases = open(url)) {
            assertThat(leases.admin().list("", LONG))
                    .extracting(LeaseRecord::key)
                    .containsExactly("earlier");
        }
        assertThat(questions()).isOne();
        assertThat(statements).noneMatch(sql -> sql.matches("(?s).*\\b(insert|update|delete)\\b.*"));
        assertThat(SqlFixture.run(url, "select count(*) from leasehold where name like '%life-0'"))
                .isEqualTo("0");
    }

    @Test
    void theFirstAcquireWritesTheNoteOrFindsThatOfAnotherClient(@TempDir Path first, @TempDir Path second)
            throws Exception {
        try (SqlServer server = promoted(first, second);
                LeaseClient faster = open(server.url());
                LeaseClient slower = open(server.url())) {
            assertInGracePeriod(faster);
            assertThat(server.run("select count(*) from leasehold where name like '%life-0'"))
                    .isEqualTo("1");
            assertInGracePeriod(slower);
            assertThat(questions()).isEqualTo(2);
        }
    }

    @Test
    void aNoteThatWasReplacedSinceTheOpeningIsReadAgain(@TempDir Path first, @TempDir Path second, @TempDir Path third)
            throws Exception {
        try (SqlServer former = promoted(first, second)) {
            lockOnce(former);
            try (SqlServer server = SqlServer.standby(third, former)) {
                server.run("select pg_promote()");
                try (LeaseClient slower = open(server.url())) {
                    lockOnce(server);
                    assertInGracePeriod(slower);
                }
            }
        }
    }

    @Test
    void theTimeSinceTheOpeningCountsForTheGracePeriod(@TempDir Path first, @TempDir Path second) throws Exception {
        try (SqlServer server = promoted(first, second);
                LeaseClient leases = open(server.url())) {
            String end = server.run("select now() + interval '5 seconds'");
            await().atMost(LONG)
                    .until(() -> server.run("select now() > '" + end + "'").equals("t"));
            assertThat(leases.tryAcquire(NEW_KEY.ttl(Duration.ofSeconds(5)))).isPresent();
        }
    }

    @Test
    void aQuestionThatFailsIsAskedAgain(@TempDir Path first, @TempDir Path second) throws Exception {
        onQuestion = sql -> sql.replace("select 1 as one", "select 1 as one where 1 / 0 = 1");
        try (SqlServer server = promoted(first, second);
                LeaseClient leases = open(server.url())) {
            statements.clear();
            onQuestion = sql -> sql;
            assertInGracePeriod(leases);
            assertThat(questions()).isOne();
        }
    }

    @Test
    void theOpeningGivesUpAQuestionThatHangs(@TempDir Path first, @TempDir Path second) throws Exception {
        onQuestion = sql -> sql.replace("select 1 as one", "select pg_sleep(8) as one");
        try (SqlServer server = promoted(first, second);
                LeaseClient leases = open(server.url())) {
            onQuestion = sql -> sql;
            assertInGracePeriod(leases);
            assertThat(questions())
                    .as("an opening that had waited for the answer would have kept it")
                    .isEqualTo(2);
        }
    }

    @Test
    void aNoteThatComesAfterTheOpeningCountsIfARestartCanLoseCommits(@TempDir Path directory) throws Exception {
        try (SqlServer server = SqlServer.mariaDb(directory, "--server-id=1", "--log-bin=log", "--sync-binlog=0");
                LeaseClient older = LeaseClient.open(server.url())) {
            older.acquire("earlier", LONG)
                    .close(); // waits out the second of the start, by which clients tell a restart
            server.process().killAndRestart();
            try (LeaseClient newcomer = open(server.url())) {
                assertThat(questions()).isZero();
                older.ping();
                assertInGracePeriod(older);
                assertInGracePeriod(newcomer);
            }
        }
    }

    @Test
    void aReplicaIsAskedWhenItGrants(@TempDir Path directory) throws Exception {
        try (SqlServer server = SqlServer.mariaDb(directory)) {
            lockOnce(server);
            server.run("set global server_id = 77", "set global read_only = on");
            open(server.url()).close();
            assertThat(questions()).isZero();

            server.run("set global read_only = off");
            try (LeaseClient leases = open(server.url())) {
                statements.clear();
                assertInGracePeriod(leases);
                assertThat(questions())
                        .as("a replica that accepts writes may have taken over after the opening")
                        .isOne();
            }
        }
    }
}
