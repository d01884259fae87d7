package io.leasehold.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.spring.Leased;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.AbstractDataSource;

/** Fenced transactions with a data source whose database cannot have a gate. */
class RefusedDatabaseTest {

    static class Writes {
        private final JdbcTemplate database;

        Writes(DataSource source) {
            database = new JdbcTemplate(source);
        }

        @Leased("job")
        void underLease() {
            database.update("INSERT INTO writes VALUES (1)");
        }
    }

    /** H2, which tells the version of TiDB. */
    static class PlayedTiDb extends AbstractDataSource {
        private final String url = "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1";

        @Override
        public Connection getConnection() throws SQLException {
            Connection h2 = DriverManager.getConnection(url);
            DatabaseMetaData metaData = answering(
                    DatabaseMetaData.class, h2.getMetaData(), "getDatabaseProductVersion", "8.0.11-TiDB-v7.5.0");
            return answering(Connection.class, h2, "getMetaData", metaData);
        }

        @Override
        public Connection getConnection(String user, String password) throws SQLException {
            return getConnection();
        }

        private static <T> T answering(Class<T> type, T original, String name, Object answer) {
            return type.cast(Proxy.newProxyInstance(
                    PlayedTiDb.class.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                        try {
                            return method.getName().equals(name) ? answer : method.invoke(original, arguments);
                        } catch (InvocationTargetException e) {
                            throw e.getCause();
                        }
                    }));
        }
    }

    @Test
    void theApplicationStartsAndOnlyWritesUnderALeaseAreRefused() {
        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(LeaseholdAutoConfiguration.class))
                .withPropertyValues("leasehold.uri=local:" + UUID.randomUUID(), "leasehold.fenced-transactions=true")
                .withBean(DataSource.class, PlayedTiDb::new)
                .withBean(Writes.class)
                .run(context -> {
                    JdbcTemplate database = new JdbcTemplate(context.getBean(DataSource.class));
                    database.execute("CREATE TABLE writes (n INT)");

                    assertThatThrownBy(context.getBean(Writes.class)::underLease)
                            .hasStackTraceContaining("the database: found TiDB");
                    assertThat(database.queryForList("SELECT n FROM writes")).isEmpty();
                });
    }
}
