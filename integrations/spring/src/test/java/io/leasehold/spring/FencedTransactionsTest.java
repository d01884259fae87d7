package io.leasehold.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.LeaseAdmin.RevokeOrder;
import io.leasehold.LeaseAdmin.Urgency;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.StaleTokenException;
import io.leasehold.fencing.JdbcFencingGate;
import io.leasehold.recipe.LeaseSet;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

/** A writer is paused until another one has taken its place, and then goes on. */
class FencedTransactionsTest {

    private final List<String> refused = new CopyOnWriteArrayList<>();
    private final String name = UUID.randomUUID().toString();

    @Configuration(proxyBeanMethods = false)
    @EnableTransactionManagement
    static class Database {

        @Bean
        DataSource dataSource(String name) throws SQLException {
            JdbcDataSource source = new JdbcDataSource();
            source.setURL("jdbc:h2:mem:" + name + ";DB_CLOSE_DELAY=-1");
            try (Connection connection = source.getConnection()) {
                JdbcFencingGate.createTable(connection);
                new JdbcTemplate(source).execute("CREATE TABLE IF NOT EXISTS orders (item VARCHAR(99))");
                new JdbcTemplate(source).execute("CREATE TABLE IF NOT EXISTS log (line VARCHAR(99))");
            }
            return source;
        }

        @Bean
        DataSourceTransactionManager transactionManager(DataSource dataSource) {
            return new DataSourceTransactionManager(dataSource);
        }

        @Bean
        JdbcTemplate sql(DataSource dataSource) {
            return new JdbcTemplate(dataSource);
        }
    }

    static class Log {
        private final JdbcTemplate sql;

        Log(JdbcTemplate sql) {
            this.sql = sql;
        }

        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public void add(String line) {
            sql.update("INSERT INTO log VALUES (?)", line);
        }
    }

    /** What an application has anyway. It knows nothing of leases. */
    static class Orders {
        private final JdbcTemplate sql;
        private final Log log;

        Orders(JdbcTemplate sql, Log log) {
            this.sql = sql;
            this.log = log;
        }

        @Transactional
        public void add(String item) {
            log.add(item); // in a transaction of its own, while this one waits
            sql.update("INSERT INTO orders VALUES (?)", item);
        }

        @Transactional(readOnly = true)
        public List<String> all() {
            return sql.queryForList("SELECT item FROM orders", String.class);
        }
    }

    static class Writer {
        private final Orders orders;

        Writer(Orders orders) {
            this.orders = orders;
        }

        @Leased(value = "orders", interrupt = false)
        public void write(String item, Runnable pause) {
            pause.run();
            assertThat(orders.all()).isNotNull(); // whoever only reads may be late
            orders.add(item);
        }
    }

    private Instance instance(boolean isFenced) {
        return Instance.of(
                name,
                context -> {
                    context.registerBean(String.class, () -> name);
                    if (isFenced) {
                        context.registerBean(FencedTransactions.class, () -> new FencedTransactions(refused::add));
                    }
                },
                Database.class,
                Log.class,
                Orders.class,
                Writer.class);
    }

    /** The first writer's lease is taken away while it stands still, and the other one writes. */
    private static void replace(Instance successor) {
        try {
            successor
                    .bean(LeaseClient.class)
                    .admin()
                    .revoke("orders", new RevokeOrder("ann", "test", Urgency.NOW), Duration.ofSeconds(5));
            CompletableFuture.runAsync(() -> successor.bean(Writer.class).write("successor", () -> {}))
                    .join(); // in another process, it would have another thread
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    void transfer(LeaseClient leases, List<LeaseSpec> accounts, Duration maxWait, Runnable booking)
            throws InterruptedException {
        try (LeaseSet both = LeaseSet.acquire(leases, accounts, maxWait)) {
            List<Runnable> leave =
                    both.leases().stream().map(CurrentLease::enter).toList();
            try {
                booking.run(); // a @Transactional method of another bean
            } finally {
                leave.forEach(Runnable::run);
            }
        }
    }

    @Test
    void theLeasesOfASetFenceTheThreadThatHasEnteredThem() throws InterruptedException {
        List<LeaseSpec> keys = List.of(LeaseSpec.of("account/7"), LeaseSpec.of("orders"));
        try (Instance one = instance(true);
                Instance two = instance(true)) {
            LeaseClient leases = one.bean(LeaseClient.class);
            Orders orders = one.bean(Orders.class);
            transfer(leases, keys, Duration.ZERO, () -> orders.add("in time"));
            assertThatThrownBy(() -> transfer(leases, keys, Duration.ZERO, () -> {
                replace(two);
                orders.add("late");
            }));
            assertThat(refused).containsOnly("orders");
            assertThat(orders.all()).containsExactly("in time", "successor");
            assertThat(CurrentLease.find()).isEmpty();
        }
    }

    @Test
    void theTransactionOfALateWriterIsRolledBackAndSaysWhy() {
        try (Instance one = instance(true);
                Instance two = instance(true)) {
            Writer writer = one.bean(Writer.class);
            writer.write("in time", () -> {});
            assertThatThrownBy(() -> writer.write("late", () -> replace(two)))
                    .satisfiesAnyOf(
                            e -> assertThat(e).isInstanceOf(StaleTokenException.class),
                            e -> assertThat(e).hasRootCauseInstanceOf(StaleTokenException.class));
            String key = "orders";
            assertThat(refused)
                    .as("the transaction of the order, and that of the log")
                    .containsExactly(key, key);
            assertThat(two.bean(Orders.class).all()).containsExactly("in time", "successor");
            writer.write("afterwards", () -> {}); // nothing is left in the thread or the connection
            assertThat(two.bean(Orders.class).all()).endsWith("afterwards");
        }
    }

    /** The control. */
    @Test
    void withoutTheGateTheLateWriteDamagesTheData() {
        try (Instance one = instance(false);
                Instance two = instance(false)) {
            one.bean(Writer.class).write("late", () -> replace(two));
            assertThat(two.bean(Orders.class).all()).containsExactly("successor", "late");
        }
    }
}
