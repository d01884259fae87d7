package io.leasehold.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.test.autoconfigure.AutoConfigureTestDatabase;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.AbstractDataSource;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseBuilder;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseType;
import org.springframework.test.context.TestContextManager;

/** Which database keeps the leases, and with which password. */
class ApplicationDatabaseTest {

    private static final String CONFIGURED = "jdbc:h2:mem:configured;DB_CLOSE_DELAY=-1";

    private final String url = newUrl();
    private final ApplicationContextRunner application = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(LeaseholdAutoConfiguration.class))
            .withPropertyValues(
                    "spring.datasource.url=" + url,
                    "spring.datasource.username=ann",
                    "spring.datasource.password=first");

    private static String newUrl() {
        return "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1";
    }

    private static boolean hasLeases(DataSource database) {
        return !new JdbcTemplate(database)
                .queryForList("SELECT 1 FROM information_schema.tables WHERE upper(table_name) = 'LEASEHOLD'")
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aNewConnectionHasThePoolsNewPassword(boolean isWrapped) {
        try (HikariDataSource pool = new HikariDataSource()) {
            pool.setJdbcUrl(url);
            pool.setUsername("ann");
            pool.setPassword("first");
            application
                    .withBean(DataSource.class, () -> isWrapped ? new DelegatingDataSource(pool) : pool)
                    .run(context -> {
                        try (Connection admin = DriverManager.getConnection(url, "ann", "first");
                                Statement sql = admin.createStatement()) {
                            sql.execute("ALTER USER ann SET PASSWORD 'second'");
                            pool.getHikariConfigMXBean().setPassword("second");
                            sql.execute(
                                    "SELECT ABORT_SESSION(session_id) FROM information_schema.sessions WHERE session_id <> SESSION_ID()");
                        }
                        try (Lease lease =
                                context.getBean(LeaseClient.class).acquire("order", Duration.ofSeconds(20))) {
                            assertThat(lease.isHeld()).isTrue();
                        }
                    });
        }
    }

    @Test
    void anApplicationWithAWrappedPoolKeepsItsStore() {
        DataSource other = new DriverManagerDataSource(newUrl());
        application
                .withBean(DataSource.class, () -> new DelegatingDataSource(other))
                .run(context -> {
                    assertThat(hasLeases(new DriverManagerDataSource(url, "ann", "first")))
                            .isTrue();
                    assertThat(hasLeases(other)).isFalse();
                });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theBoundOnConnectionsReachesTheProvider(boolean isReplacedByTest) {
        ApplicationContextRunner own = application.withBean(
                DataSource.class,
                () -> isReplacedByTest
                        ? new EmbeddedDatabaseBuilder()
                                .setType(EmbeddedDatabaseType.H2)
                                .generateUniqueName(true)
                                .build()
                        : new DriverManagerDataSource(url, "ann", "first"));
        own.withPropertyValues("leasehold.settings.max-connections=4")
                .run(context ->
                        assertThat(hasLeases(context.getBean(DataSource.class))).isTrue());
        for (String bad : new String[] {"3", "many"}) {
            own.withPropertyValues("leasehold.settings.max-connections=" + bad)
                    .run(context -> assertThat(context).getFailure().hasStackTraceContaining("max-connections"));
        }
    }

    /** The other thread hides this test from the application. */
    @Test
    void anEmbeddedDatabaseOutsideATestDoesNotTakeTheLeases() {
        CompletableFuture.runAsync(
                        () -> application
                                .withBean(
                                        DataSource.class,
                                        () -> new EmbeddedDatabaseBuilder()
                                                .setType(EmbeddedDatabaseType.H2)
                                                .generateUniqueName(true)
                                                .build())
                                .run(context -> assertThat(hasLeases(context.getBean(DataSource.class)))
                                        .isFalse()),
                        task -> new Thread(task).start())
                .join();
        assertThat(hasLeases(new DriverManagerDataSource(url, "ann", "first"))).isTrue();
    }

    @SpringBootTest(
            classes = Shop.class,
            properties = {
                "spring.datasource.url=" + CONFIGURED,
                "spring.datasource.password=secret",
                "leasehold.fenced-transactions=true"
            })
    abstract static class OfApplication {}

    @ImportAutoConfiguration({LeaseholdAutoConfiguration.class, DataSourceAutoConfiguration.class})
    static class Shop {}

    @AutoConfigureTestDatabase
    static class Embedded extends OfApplication {}

    @Import(WrappedSource.class)
    static class Wrapped extends OfApplication {}

    static class WrappedSource extends DelegatingDataSource {
        WrappedSource() {
            super(new DriverManagerDataSource(newUrl()));
        }
    }

    @Import(OpaqueSource.class)
    static class Opaque extends OfApplication {}

    static class OpaqueSource extends AbstractDataSource {
        private final String hidden = newUrl();

        @Override
        public Connection getConnection() throws SQLException {
            return DriverManager.getConnection(hidden);
        }

        @Override
        public Connection getConnection(String user, String password) throws SQLException {
            return getConnection();
        }
    }

    @ParameterizedTest
    @ValueSource(classes = {Embedded.class, Wrapped.class, Opaque.class})
    void aTestThatReplacesTheDatabaseNeverTouchesTheConfiguredOne(Class<?> test) throws Exception {
        try (ConfigurableApplicationContext context = (ConfigurableApplicationContext)
                new TestContextManager(test).getTestContext().getApplicationContext()) {
            context.getBean(LeaseClient.class).tryAcquire("order").orElseThrow().close();

            assertThat(hasLeases(context.getBean(DataSource.class))).isTrue();
            assertThatThrownBy(() -> DriverManager.getConnection(CONFIGURED + ";IFEXISTS=TRUE"))
                    .hasMessageContaining("not found");
        }
    }
}
