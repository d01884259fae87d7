package io.leasehold.spring;

import static java.sql.Connection.TRANSACTION_READ_COMMITTED;
import static java.sql.Connection.TRANSACTION_REPEATABLE_READ;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.spring.JpaShop.Caller;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.util.Map;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

/** H2 stands in for the servers, under their names. The drill of the manual sees the warning on a real MariaDB. */
class SnapshotWarningTest {

    private static final String WARNING = "Till.pay got its lease inside a transaction at REPEATABLE READ";

    @AutoClose
    private final Instance instance = Instance.of(UUID.randomUUID().toString(), Till.class);

    private final Till till = instance.bean(Till.class);
    private final DataSource server = posing(new DriverManagerDataSource("jdbc:h2:mem:"));
    private String product = "MariaDB";
    private int isolation = TRANSACTION_REPEATABLE_READ;
    private boolean isBroken;
    private int logins;
    private int questions;

    static class Till {
        @Leased("bill")
        public String pay() {
            return "paid";
        }
    }

    private static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(Till.class.getClassLoader(), new Class<?>[] {type}, handler));
    }

    private static Object call(Object target, Method method, Object[] arguments) throws Throwable {
        try {
            return method.invoke(target, arguments);
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
    }

    private DataSource posing(DataSource h2) {
        return new DelegatingDataSource(h2) {
            @Override
            public Connection getConnection() throws SQLException {
                logins++;
                Connection real = super.getConnection();
                real.setTransactionIsolation(isolation);
                return proxy(
                        Connection.class,
                        (proxy, method, arguments) -> method.getName().equals("getMetaData")
                                ? posing(real.getMetaData())
                                : call(real, method, arguments));
            }
        };
    }

    private DatabaseMetaData posing(DatabaseMetaData real) throws SQLException {
        questions++;
        if (isBroken) {
            throw new SQLException("the connection is broken");
        }
        return proxy(
                DatabaseMetaData.class,
                (proxy, method, arguments) ->
                        method.getName().equals("getDatabaseProductName") ? product : call(real, method, arguments));
    }

    private String logOf(DataSource source, int declared, Runnable before) {
        TransactionTemplate caller = new TransactionTemplate(new DataSourceTransactionManager(source));
        caller.setIsolationLevel(declared);
        return Warnings.during(() -> caller.executeWithoutResult(status -> {
            before.run();
            assertThat(till.pay()).isEqualTo("paid");
        }));
    }

    private String logOf(DataSource source) {
        return logOf(source, TransactionDefinition.ISOLATION_DEFAULT, () -> {});
    }

    @ParameterizedTest
    @ValueSource(strings = {"MySQL", "MariaDB"})
    void aMethodIsReportedOnceWithALoggerOfItsOwn(String name) {
        product = name;
        assertThat(Warnings.during(till::pay)).isEmpty();
        assertThat(logOf(server))
                .hasLineCount(1)
                .contains("WARN io.leasehold.spring.isolation", WARNING, "docs/how-to/lock-an-entity.md")
                .contains("logging.level.io.leasehold.spring.isolation=error");
        assertThat(logOf(server) + logOf(server, TRANSACTION_REPEATABLE_READ, () -> {}))
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"PostgreSQL, 4", "MariaDB, 2", "MariaDB, 8"})
    void otherTransactionsAreAskedOnce(String name, int level) {
        product = name;
        isolation = level;
        assertThat(logOf(server) + logOf(server)).isEmpty();
        assertThat(questions).isEqualTo(1);
    }

    @Test
    void aRightCallerDoesNotHideAWrongOne() {
        assertThat(logOf(server, TRANSACTION_READ_COMMITTED, () -> {})).isEmpty();
        assertThat(logOf(server)).contains(WARNING);
    }

    @Test
    void aDriverThatFailsFailsNoCall() {
        isBroken = true;
        assertThat(logOf(server)).isEmpty();
    }

    private DataSource lazy() {
        LazyConnectionDataSourceProxy lazy = new LazyConnectionDataSourceProxy();
        lazy.setTargetDataSource(server);
        lazy.setDefaultAutoCommit(true);
        lazy.setDefaultTransactionIsolation(isolation);
        return lazy;
    }

    @Test
    void aLazyConnectionIsAskedOnlyOnceItIsOpen() {
        DataSource lazy = lazy();
        assertThat(logOf(lazy)).isEmpty();
        assertThat(logins).isZero();
        assertThat(logOf(
                        lazy,
                        TransactionDefinition.ISOLATION_DEFAULT,
                        () -> new JdbcTemplate(lazy).execute("select 1")))
                .contains(WARNING);
    }

    @Test
    void aLazyConnectionStaysClosedBehindAWrapperWithATextOfItsOwn() {
        DataSource wrapped = new DelegatingDataSource(lazy()) {
            @Override
            public Connection getConnection() throws SQLException {
                Connection lazy = super.getConnection();
                return proxy(
                        Connection.class,
                        (proxy, method, arguments) -> method.getName().equals("toString")
                                ? proxy.getClass().getName() + "@1"
                                : call(lazy, method, arguments));
            }
        };
        assertThat(logOf(wrapped)).isEmpty();
        assertThat(logins).isZero();
    }

    @Test
    void hibernateIsAskedOnlyOnceItHasAConnection() {
        product = "H2";
        Map<String, String> late = Map.of("hibernate.connection.provider_disables_autocommit", "true");
        try (JpaShop shop = new JpaShop(
                h2 -> new DelegatingDataSource(posing(h2)) {
                    @Override
                    public Connection getConnection() throws SQLException {
                        Connection connection = super.getConnection();
                        connection.setAutoCommit(false);
                        return connection;
                    }
                },
                late)) {
            product = "MySQL";
            logins = 0;
            assertThat(Warnings.during(() -> shop.as(Caller.TRANSACTION, till::pay)))
                    .isEmpty();
            assertThat(logins).isZero();
            assertThat(Warnings.during(() -> shop.as(Caller.TRANSACTION, () -> {
                        shop.bill(1);
                        till.pay();
                    })))
                    .contains(WARNING);
        }
    }
}
