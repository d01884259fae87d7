package io.leasehold.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.leasehold.Fence;
import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.StaleTokenException;
import io.leasehold.UnsafeBackendException;
import io.leasehold.fencing.FencingGate;
import io.leasehold.fencing.JdbcFencingGate;
import io.leasehold.tck.FencingGateTck;
import io.leasehold.testing.ManualClock;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The gate's TCK on a SQL database, and what pruning has to do there. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class SqlGateContract extends FencingGateTck {

    /** How a gate that has not seen the pruning admits a key without a row. */
    private static final String OLD_INSERT = "INSERT INTO leasehold_gate (lease_key, term, generation, lease_id)"
            + " VALUES ('order/1', 1, 1, '00000000000000000000000000000001')";

    private final ManualClock clock = new ManualClock();
    private String url;
    private HikariDataSource pool;
    private volatile boolean isPrunable;

    final void connect(String url) {
        this.url = url;
        pool = new HikariDataSource();
        pool.setJdbcUrl(url);
        pool.setAutoCommit(false);
        try (Connection first = pool.getConnection()) { // keeps a database in memory alive
            assertThat(first.isValid(30)).isTrue();
        } catch (SQLException e) {
            throw new AssertionError(e);
        }
    }

    final void disconnect() {
        pool.close();
    }

    @BeforeEach
    final void createTable() throws SQLException {
        try (Connection connection = DriverManager.getConnection(url)) {
            dropTables(connection);
            prepare(connection);
        }
    }

    private void dropTables(Connection connection) throws SQLException {
        execute(connection, "drop table if exists leasehold_gate");
        execute(connection, "drop table if exists leasehold_gate_floors");
        isPrunable = false;
    }

    void prepare(Connection connection) throws SQLException {
        JdbcFencingGate.createTable(connection);
    }

    /** Makes a session as careless as the database allows. */
    void relax(Connection connection) throws SQLException {}

    static void execute(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    @Override
    public FencingGate open() {
        return new FencingGate() {
            private final ThreadLocal<JdbcFencingGate> inUse = new ThreadLocal<>();

            @Override
            public <T> T write(Fence fence, Callable<T> write) throws Exception {
                if (inUse.get() != null) {
                    return inUse.get().write(fence, write);
                }
                try (Connection connection = pool.getConnection()) { // the pool rolls back what is not committed
                    inUse.set(JdbcFencingGate.on(connection));
                    T result = inUse.get().write(fence, write);
                    connection.commit();
                    return result;
                } finally {
                    inUse.remove();
                }
            }

            @Override
            public long prune(LeaseClient leases, String prefix) throws Exception {
                try (Connection connection = pool.getConnection()) {
                    connection.setAutoCommit(true);
                    if (!isPrunable) {
                        JdbcFencingGate.enablePruning(connection);
                        isPrunable = true;
                    }
                    return JdbcFencingGate.on(connection).prune(leases, prefix);
                }
            }
        };
    }

    @Override
    public boolean undoesFailedWrites() {
        return true;
    }

    private LeaseClient leases() {
        return LeaseClient.builder()
                .uri("jdbc:h2:mem:" + UUID.randomUUID())
                .clock(clock)
                .open();
    }

    private static Fence use(LeaseClient leases, String key) throws InterruptedException {
        try (Lease lease = leases.acquire(key)) {
            return lease.fence();
        }
    }

    private void forget(LeaseClient leases) throws InterruptedException {
        clock.stepWall(Duration.ofHours(2));
        leases.admin().forget("order/", Duration.ofHours(1), Duration.ofSeconds(30));
    }

    private long forgetAndPrune(LeaseClient leases) throws Exception {
        forget(leases);
        return open().prune(leases, "order/");
    }

    @ParameterizedTest
    @ValueSource(
            ints = {
                Connection.TRANSACTION_READ_COMMITTED,
                Connection.TRANSACTION_REPEATABLE_READ,
                Connection.TRANSACTION_SERIALIZABLE
            })
    void r3_6_aTransactionThatBeganBeforeTheKeyCameAndWasPrunedIsRefused(int isolation) throws Exception {
        try (LeaseClient leases = leases();
                Connection late = DriverManager.getConnection(url)) {
            assertThat(open().prune(leases, "order/")).isZero();
            Fence old = use(leases, "order/1");
            execute(late, "create table if not exists orders (id int)");
            late.setTransactionIsolation(isolation);
            late.setAutoCommit(false);
            execute(late, "select * from orders");

            open().enter(use(leases, "order/1"));
            assertThat(forgetAndPrune(leases)).isEqualTo(1);

            assertThatThrownBy(() -> JdbcFencingGate.on(late).enter(old))
                    .isInstanceOfAny(StaleTokenException.class, SQLException.class);
            late.commit(); // a careless caller
            assertThatThrownBy(() -> open().enter(old)).isInstanceOf(StaleTokenException.class);
        }
    }

    @Test
    void r3_6_aPrunedKeyCanNeitherBeConfirmedNorInsertedByAnOlderBuild() throws Exception {
        try (LeaseClient leases = leases();
                Connection connection = DriverManager.getConnection(url)) {
            Fence fence = use(leases, "order/1");
            open().enter(fence);
            assertThat(forgetAndPrune(leases)).isEqualTo(1);

            relax(connection);
            execute(connection, JdbcFencingGate.DDL);
            assertThatThrownBy(() -> execute(connection, OLD_INSERT)).isInstanceOf(SQLException.class);
            connection.setAutoCommit(false);
            JdbcFencingGate gate = JdbcFencingGate.on(connection);
            assertThatThrownBy(() -> gate.confirm(fence)).isInstanceOf(LeaseUnavailableException.class);
            assertThatThrownBy(() -> gate.announce(fence)).isInstanceOf(StaleTokenException.class);
            assertThat(gate.highest("order/1")).isEmpty();
        }
    }

    @Test
    void aMigrationThatIsCutAtAnyStatementKeepsTheGateAndCanBeRepeated() throws Exception {
        try (LeaseClient leases = leases();
                Connection connection = DriverManager.getConnection(url)) {
            Fence old = use(leases, "order/1");
            Fence newer = use(leases, "order/1");
            forget(leases);
            JdbcFencingGate gate = JdbcFencingGate.on(connection);
            int cuts = 0;
            for (boolean isCut = true; isCut; cuts++) {
                dropTables(connection);
                JdbcFencingGate.createTable(connection);
                open().enter(newer);
                try {
                    JdbcFencingGate.enablePruning(cutAfter(cuts, connection));
                    isCut = false;
                } catch (SQLException e) {
                    assertThat(e.getMessage()).isEqualTo("cut");
                }
                open().enter(use(leases, "other/" + cuts));
                assertThatThrownBy(() -> open().enter(old)).isInstanceOf(StaleTokenException.class);

                JdbcFencingGate.enablePruning(connection);
                assertThat(gate.prune(leases, "order/")).isEqualTo(1);
                assertThatThrownBy(() -> open().enter(old)).isInstanceOf(StaleTokenException.class);
            }
            assertThat(cuts).isGreaterThan(5);
        }
    }

    private static Connection cutAfter(int statements, Connection connection) {
        AtomicInteger left = new AtomicInteger(statements);
        return (Connection) Proxy.newProxyInstance(
                SqlGateContract.class.getClassLoader(), new Class<?>[] {Connection.class}, (proxy, method, values) -> {
                    if (method.getName().endsWith("Statement") && left.getAndDecrement() <= 0) {
                        throw new SQLException("cut", "08006");
                    }
                    try {
                        return method.invoke(connection, values);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
    }

    @Test
    void pruningNeedsAutoCommitAndATableThatKeepsOlderBuildsOut() throws Exception {
        try (LeaseClient leases = leases();
                Connection connection = DriverManager.getConnection(url)) {
            dropTables(connection);
            JdbcFencingGate.createTable(connection);
            JdbcFencingGate gate = JdbcFencingGate.on(connection);
            assertThatThrownBy(() -> gate.prune(leases, ""))
                    .isInstanceOf(UnsafeBackendException.class)
                    .hasMessageContaining("enablePruning");

            JdbcFencingGate.enablePruning(connection);
            execute(connection, "alter table leasehold_gate alter column floors_checked set default 1");
            assertThatThrownBy(() -> gate.prune(leases, "")).isInstanceOf(UnsafeBackendException.class);

            connection.setAutoCommit(false);
            assertThatThrownBy(() -> gate.prune(leases, ""))
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContaining("auto-commit");
        }
    }

    @Test
    void r13_4_floorsThatAreDamagedOrMissingAdmitNoNewKey() throws Exception {
        try (LeaseClient leases = leases();
                Connection connection = DriverManager.getConnection(url)) {
            JdbcFencingGate.enablePruning(connection);
            Fence fence = use(leases, "order/1");
            execute(connection, "update leasehold_gate_floors set floors = 'nonsense'");
            assertThatThrownBy(() -> open().enter(fence)).isInstanceOf(InvalidLeaseRecordException.class);

            execute(connection, "delete from leasehold_gate_floors");
            JdbcFencingGate.enablePruning(connection);
            assertThatThrownBy(() -> open().enter(fence)).hasMessageContaining("no row in leasehold_gate_floors");
        }
    }
}
