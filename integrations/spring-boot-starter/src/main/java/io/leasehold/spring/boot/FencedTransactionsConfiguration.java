package io.leasehold.spring.boot;

import io.leasehold.UnsafeBackendException;
import io.leasehold.fencing.JdbcFencingGate;
import io.leasehold.spring.FencedTransactions;
import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.datasource.JdbcTransactionObjectSupport;

/** Adds the gate to all connections, and its table to all databases. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnClass(JdbcTransactionObjectSupport.class)
@ConditionalOnProperty("leasehold.fenced-transactions")
class FencedTransactionsConfiguration {

    private static final Logger LOG = LoggerFactory.getLogger(FencedTransactions.class);

    @Bean
    static FencedTransactions fencedTransactions(ObjectProvider<Telemetry> telemetry, Environment environment) {
        FencedTransactions fenced = new FencedTransactions(key -> telemetry.forEach(listener -> listener.refused(key)));
        DurationBinding.read(environment, "leasehold.gate-timeout")
                .ifPresent(fenced::setTimeout); // no bean may exist so early
        return fenced;
    }

    /** After the application's migrations, some of which want an empty database. Also where a second database is no default candidate. */
    @Bean
    SmartInitializingSingleton leaseholdGateTables(ListableBeanFactory beans) {
        return () ->
                beans.getBeansOfType(DataSource.class).values().forEach(FencedTransactionsConfiguration::createTable);
    }

    /** Asks twice: PostgreSQL refuses one of two instances that create the table at the same time, in spite of "if not exists". */
    private static void createTable(DataSource database) {
        try {
            askForTable(database);
        } catch (UnsafeBackendException e) { // the application may never write to this database under a lease
            LOG.warn("a data source cannot have a gate, so writes to it under a lease fail: {}", e.getMessage());
        } catch (SQLException first) {
            try {
                askForTable(database);
            } catch (SQLException e) {
                LOG.warn(
                        "the gate's table could not be created; writes under a lease fail unless it exists: {}",
                        JdbcFencingGate.DDL,
                        e);
            }
        } catch (RuntimeException e) {
            LOG.debug("a routing data source has no target yet; each gets the gate's table at its first use", e);
        }
    }

    private static void askForTable(DataSource database) throws SQLException {
        try (Connection connection = database.getConnection()) {
            JdbcFencingGate.createTable(connection);
            if (!connection.getAutoCommit()) { // some pools give such connections, and then a table would be gone again
                connection.commit();
            }
        }
    }
}
