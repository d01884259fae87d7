package io.leasehold.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.HolderId;
import io.leasehold.Lease;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseId;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseRecord.Waiter;
import io.leasehold.LeaseScheduler;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderSettings;
import io.leasehold.UnsafeBackendException;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.recordstore.RecordStore.Written;
import io.leasehold.spi.WriteLeaseProvider;
import io.leasehold.testing.ManualClock;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.postgresql.PGConnection;
import org.postgresql.ds.PGSimpleDataSource;

/** What the kit does not ask: the application's own connections and rights, and a server that stands still. */
@Tag("servers")
class PostgresTest {

    private static final Duration LONG = Duration.ofSeconds(30);

    @TempDir
    private static Path directory;

    private static SqlServer server;

    @BeforeAll
    static void start() {
        server = SqlServer.postgres(directory);
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    /** Gives connections without autocommit, as pools for Hibernate do, and notes how they come back. */
    private static final class Pool extends PGSimpleDataSource {
        private final AtomicInteger given = new AtomicInteger();
        private final List<Boolean> returned = new CopyOnWriteArrayList<>();

        private Pool() {
            setUrl(server.url());
        }

        @Override
        public Connection getConnection() throws SQLException {
            Connection connection = super.getConnection();
            connection.setAutoCommit(false);
            given.incrementAndGet();
            return (Connection) Proxy.newProxyInstance(
                    Pool.class.getClassLoader(), new Class<?>[] {Connection.class}, (proxy, method, arguments) -> {
                        if (method.getName().equals("close") && !connection.isClosed()) {
                            returned.add(connection.getAutoCommit());
                        }
                        return method.invoke(connection, arguments);
                    });
        }
    }

    @Test
    void aLeaseIsNoPartOfTheApplicationsTransaction() throws Exception {
        Pool pool = new Pool();
        try (WriteLeaseProvider provider = JdbcLeases.using(pool).open();
                LeaseClient leases = LeaseClient.builder().provider(provider).open();
                Connection application = pool.getConnection()) {
            try (Lease held = leases.acquire("transaction", LONG)) {
                application.rollback();
                assertThat(SqlFixture.run(server.url(), "select record from leasehold where name = 'transaction'"))
                        .contains("\"leaseId\"");
            }
        }
        // a notification or a probe that was under way at the close gives its connection back on its own thread
        await("each connection is back").until(() -> pool.returned.size() == pool.given.get());
        assertThat(pool.returned)
                .as("whether a connection of the pool commits by itself when it comes back")
                .hasSize(pool.given.get())
                .containsOnly(false);
    }

    @Test
    void aFreeKeyCostsOneRequest() throws Exception {
        Pool pool = new Pool();
        try (WriteLeaseProvider provider = JdbcLeases.using(pool).open();
                LeaseClient leases = LeaseClient.builder().provider(provider).open()) {
            leases.acquire("cheap", LONG).close();
            await("the release is notified").until(() -> pool.returned.size() == pool.given.get());
            int before = pool.given.get();
            Lease lease = leases.tryAcquire("cheap").orElseThrow();
            assertThat(pool.given).hasValue(before + 1);
            lease.close();
        }
    }

    /** It takes connections and requests, and answers nothing. */
    @Test
    void aServerThatStandsStillHoldsNobodyUp() throws Exception {
        String key = "silence";
        Duration timeout = Duration.ofMillis(300);
        try (LeaseScheduler scheduler = LeaseClock.system().newScheduler("test");
                JdbcRecordStore store = new JdbcProviderFactory()
                        .leases(ProviderSettings.parse(server.url()))
                        .connect(ProviderContext.of(LeaseClock.system(), scheduler))) {
            store.read(key, LONG);
            server.process().pause();
            try {
                assertThatThrownBy(() -> store.read(key, timeout))
                        .isInstanceOf(TimeoutException.class)
                        .hasMessage("no answer within 300 ms");
                assertThatThrownBy(() -> store.read(key, timeout))
                        .as(
                                "a request that has to connect first, because no connection without its answer is used again")
                        .isInstanceOf(LeaseUnavailableException.class)
                        .hasMessage("no connection to the server was ready within 300 ms");
            } finally {
                server.process().resume();
            }
            assertThat(store.read(key, LONG)).isEmpty();
        }
    }

    @Test
    void r1_2_aWriteCountsEvenIfNobodyCanBeNotified() throws Exception {
        String uri = server.url().replace("user=leases", "user=mute");
        SqlFixture.run(server.url(), "create role mute login");
        SqlFixture.run(server.url(), new Table(Database.POSTGRESQL, "quiet", "quiet", true).script());
        SqlFixture.run(server.url(), "grant select, insert, update, delete on quiet to mute");
        SqlFixture.run(server.url(), "revoke execute on function pg_notify from public");
        try (LeaseClient leases = LeaseClient.open(uri + "&table=quiet")) {
            leases.tryAcquire("orders").orElseThrow().close();
            Lease held = leases.tryAcquire("orders").orElseThrow();
            CompletableFuture<Lease> next = leases.acquireAsync("orders", LONG);
            held.release();
            assertThat(next.get().token().generation())
                    .as("the turn of a waiter")
                    .isEqualTo(held.token().generation() + 1);
        } finally {
            SqlFixture.run(server.url(), "grant execute on function pg_notify to public");
        }
    }

    @Test
    void writesWithoutWaitersAreNotifiedTogetherAndBeforeTheStoreCloses() throws Exception {
        Queue<Runnable> timers = new ConcurrentLinkedQueue<>();
        LeaseScheduler byHand = new LeaseScheduler() {
            @Override
            public Timer schedule(Runnable task, Duration delay) {
                timers.add(task);
                return () -> timers.remove(task);
            }

            @Override
            public void close() {}
        };
        try (Connection listener = DriverManager.getConnection(server.url());
                Statement statement = listener.createStatement()) {
            statement.execute("listen \"told-late\"");
            try (JdbcRecordStore store = JdbcLeases.using(new Pool())
                    .table("told-late")
                    .connect(ProviderContext.of(LeaseClock.system(), byHand))) {
                Version first = NewKeysTest.insert(store, "a");
                Written second = store.compareAndSet("a", first, LeaseRecord.neverUsed("a"), LONG);
                NewKeysTest.insert(store, "b");
                assertThat(timers).hasSize(1);
                timers.remove().run();
                assertThat(hear(listener, 2))
                        .satisfiesExactly(
                                a -> assertThat(a)
                                        .startsWith("a "
                                                + second.version().orElseThrow().text()),
                                b -> assertThat(b).startsWith("b "));
                NewKeysTest.insert(store, "c");
            }
            assertThat(hear(listener, 1)).singleElement().asString().startsWith("c ");
        }
    }

    @Test
    void aSharedHeartbeatCostsNoRequestForANotification() throws Exception {
        LeaseScheduler never = new ManualClock().newScheduler("never");
        try (Connection listener = DriverManager.getConnection(server.url());
                Statement statement = listener.createStatement()) {
            statement.execute("listen sessions");
            try (JdbcRecordStore store = JdbcLeases.using(new Pool())
                    .table("sessions")
                    .connect(ProviderContext.of(LeaseClock.system(), never))) {
                NewKeysTest.insert(store, LeaseAdmin.SESSIONS + LeaseId.random());
                NewKeysTest.insert(store, "a");
            }
            assertThat(hear(listener, 1)).singleElement().asString().startsWith("a ");
        }
    }

    private static LeaseRecord withWaiter(String key) {
        Waiter waiter = new Waiter(LeaseId.random(), HolderId.of("waiter"), LONG, Optional.empty(), "", Map.of());
        return LeaseRecord.neverUsed(key).toBuilder()
                .reservedFor(HolderId.of("next"))
                .queue(List.of(waiter))
                .build();
    }

    @Test
    void aWriteForWaitersIsNotifiedAtOnceAndItsRefusalTellsTheRecord() throws Exception {
        LeaseScheduler never = new ManualClock().newScheduler("never");
        try (Connection listener = DriverManager.getConnection(server.url());
                Statement statement = listener.createStatement();
                JdbcRecordStore store = JdbcLeases.using(new Pool())
                        .table("at-once")
                        .connect(ProviderContext.of(LeaseClock.system(), never))) {
            statement.execute("listen \"at-once\"");
            Version first = NewKeysTest.insert(store, "a");
            LeaseRecord record = withWaiter("a");
            Version second =
                    store.compareAndSet("a", first, record, LONG).version().orElseThrow();
            assertThat(hear(listener, 1)).singleElement().asString().startsWith("a " + second.text());
            Written refused = store.compareAndSet("a", first, withWaiter("a"), LONG);
            assertThat(refused.version()).isEmpty();
            assertThat(refused.current().orElseThrow().record()).isEqualTo(record);
        }
    }

    @Test
    void onlyTheTurnOfAnotherClientIsNotifiedAtOnce() throws Exception {
        LeaseScheduler never = new ManualClock().newScheduler("never");
        try (Connection listener = DriverManager.getConnection(server.url());
                Statement statement = listener.createStatement()) {
            statement.execute("listen turns");
            try (JdbcRecordStore store = JdbcLeases.using(new Pool())
                    .table("turns")
                    .connect(ProviderContext.of(LeaseClock.system(), never))) {
                grantTurn(store, "local", "");
                grantTurn(store, "other", store.mailbox());
                assertThat(hear(listener, 1)).singleElement().asString().startsWith("other 1/");
            }
            assertThat(hear(listener, 1)).singleElement().asString().startsWith("local 1/");
        }
    }

    private static void grantTurn(JdbcRecordStore store, String key, String mailbox) throws Exception {
        LeaseRecord turn = LeaseRecord.neverUsed(key).toBuilder()
                .term(1)
                .grantedTerm(1)
                .generation(1)
                .leaseId(LeaseId.random())
                .holder(HolderId.of("next"))
                .ttl(LONG)
                .claim(LONG)
                .mailbox(mailbox)
                .build();
        assertThat(store.compareAndSet(key, NewKeysTest.insert(store, key), turn, LONG)
                        .version())
                .isPresent();
    }

    @Test
    void r1_2_aWriteForWaitersThatFailsBeforeItsCommitHasSurelyChangedNothing() throws Exception {
        String uri = server.url().replace("user=leases", "user=reader") + "&table=rights";
        SqlFixture.run(server.url(), "create role reader login");
        SqlFixture.run(server.url(), new Table(Database.POSTGRESQL, "rights", "rights", true).script());
        SqlFixture.run(server.url(), "grant select, insert, update, delete on rights to reader");
        try (JdbcRecordStore store =
                new JdbcProviderFactory().leases(ProviderSettings.parse(uri)).connect(ProviderContext.system())) {
            Version first = NewKeysTest.insert(store, "a");
            SqlFixture.run(server.url(), "revoke update on rights from reader");
            assertThatThrownBy(() -> store.compareAndSet("a", first, withWaiter("a"), LONG))
                    .isInstanceOf(LeaseUnavailableException.class)
                    .hasMessageContaining("permission denied");
            assertThat(store.read("a", LONG).orElseThrow().version()).isEqualTo(first);
        }
    }

    private static List<String> hear(Connection listener, int count) {
        List<String> heard = new CopyOnWriteArrayList<>();
        await().atMost(LONG).until(() -> {
            Stream.of(listener.unwrap(PGConnection.class).getNotifications())
                    .forEach(message -> heard.add(message.getParameter()));
            return heard.size() >= count;
        });
        return heard;
    }

    @Test
    void whoMayNotCreateTheTableIsToldHow() throws Exception {
        SqlFixture.run(server.url(), "create role app login");
        String uri = server.url().replace("user=leases", "user=app") + "&table=apart";
        String script = "create table if not exists apart (";
        assertThatThrownBy(() -> LeaseClient.open(uri))
                .isInstanceOf(UnsafeBackendException.class)
                .hasMessageContaining("permission denied for schema public")
                .hasMessageContaining(script);
        SqlFixture.run(server.url(), new Table(Database.POSTGRESQL, "apart", "apart", true).script());
        SqlFixture.run(server.url(), "grant select, insert, update, delete on apart to app");
        try (LeaseClient leases = LeaseClient.open(uri)) {
            leases.acquire("orders", LONG).close();
        }
    }
}
