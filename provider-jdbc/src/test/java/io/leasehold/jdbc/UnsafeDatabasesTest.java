package io.leasehold.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Fence;
import io.leasehold.FencingToken;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseId;
import io.leasehold.UnsafeBackendException;
import io.leasehold.fencing.JdbcFencingGate;
import io.leasehold.internal.sql.UnsafeDatabases;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.Driver;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** H2 plays databases that speak the protocol of PostgreSQL or MySQL. It tells their versions, and does nothing else as they do. */
class UnsafeDatabasesTest {

    private static final Fence FENCE = new Fence("job", new FencingToken(1, 1), LeaseId.random());

    private final String url = "jdbc:played:" + UUID.randomUUID();
    private final List<String> queries = new CopyOnWriteArrayList<>();

    private interface Answer {
        Object to(Object[] arguments) throws SQLException;
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "CockroachDB | PostgreSQL | 13.0.0 | CockroachDB CCL v24.1.0 (x86_64-pc-linux-gnu)",
                "YugabyteDB | PostgreSQL | 11.2-YB-2.20.1.0-b0 | PostgreSQL 11.2-YB-2.20.1.0-b0",
                "Amazon Redshift | PostgreSQL | 8.0.2 | PostgreSQL 8.0.2 on i686-pc-linux-gnu, Redshift 1.0.77467",
                "CrateDB | PostgreSQL | 14.0 | CrateDB 5.6.2",
                "TiDB | MySQL | 8.0.11-TiDB-v7.5.0 | unused",
                "TiDB | MySQL | 8.0.36 | TiDB Server (Apache License 2.0) Community Edition",
                "SingleStore | MySQL | 5.7.32 | SingleStoreDB source distribution",
                "ClickHouse | MySQL | 24.3.1.1-ClickHouse | unused"
            })
    void eachEntryPointRefusesItByName(String name, String product, String version, String told) throws Exception {
        Answer connections = any -> connection(product, version, told);
        DataSource source = changed(DataSource.class, new JdbcDataSource(), Map.of("getConnection", connections));
        Driver driver = changed(
                Driver.class,
                new org.h2.Driver(),
                Map.of(
                        "acceptsURL", arguments -> url.equals(arguments[0]),
                        "connect", arguments -> url.equals(arguments[0]) ? connections.to(arguments) : null));
        DriverManager.registerDriver(driver);
        try (Connection alone = source.getConnection();
                Connection inTransaction = source.getConnection();
                LeaseClient leases = LeaseClient.open("jdbc:h2:mem:" + UUID.randomUUID())) {
            inTransaction.setAutoCommit(false);
            JdbcFencingGate gate = JdbcFencingGate.on(inTransaction);
            List<ThrowingCallable> uses = List.of(
                    () -> LeaseClient.open(url),
                    () -> JdbcLeases.using(source).open(),
                    () -> JdbcFencingGate.createTable(alone),
                    () -> JdbcFencingGate.enablePruning(alone),
                    () -> JdbcFencingGate.on(alone).prune(leases, ""),
                    () -> gate.enter(FENCE),
                    () -> gate.announce(FENCE),
                    () -> gate.confirm(FENCE));
            for (ThrowingCallable use : uses) {
                assertThatThrownBy(use)
                        .isInstanceOf(UnsafeBackendException.class)
                        .hasMessageStartingWith("the database: found " + name + ", which ");
            }
        } finally {
            DriverManager.deregisterDriver(driver);
        }
    }

    @Test
    void gatesAskAGenuineServerOnlyOnce() throws Exception {
        for (int i = 0; i < 3; i++) {
            try (Connection connection = connection("PostgreSQL", "16.2", "PostgreSQL 16.2 on x86_64-pc-linux-gnu")) {
                UnsafeDatabases.refuseUnlessAccepted(connection);
            }
        }
        assertThat(queries).hasSize(1);
    }

    /** Answers each plain query with what is told. */
    private Connection connection(String product, String version, String told) throws SQLException {
        Connection h2 = DriverManager.getConnection("jdbc:h2:mem:");
        DatabaseMetaData metaData = changed(
                DatabaseMetaData.class,
                h2.getMetaData(),
                Map.of(
                        "getURL", any -> url,
                        "getDatabaseProductName", any -> product,
                        "getDatabaseProductVersion", any -> version));
        Answer statements = none -> {
            Statement statement = h2.createStatement();
            return changed(Statement.class, statement, Map.of("executeQuery", arguments -> {
                queries.add((String) arguments[0]);
                return statement.executeQuery("select '" + told + "'");
            }));
        };
        return changed(Connection.class, h2, Map.of("getMetaData", any -> metaData, "createStatement", statements));
    }

    private static <T> T changed(Class<T> type, T original, Map<String, Answer> methods) {
        return type.cast(Proxy.newProxyInstance(
                UnsafeDatabasesTest.class.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                    Answer answer = methods.get(method.getName());
                    try {
                        return answer == null ? method.invoke(original, arguments) : answer.to(arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                }));
    }
}
