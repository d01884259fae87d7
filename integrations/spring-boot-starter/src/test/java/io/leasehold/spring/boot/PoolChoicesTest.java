package io.leasehold.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.leasehold.LeaseClient;
import io.leasehold.servers.InnoDbLauncher;
import io.leasehold.servers.PostgresLauncher;
import io.leasehold.servers.RunningServer;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.BeanWrapperImpl;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** The pool chooses a schema, a role or a catalog. Only the user "leases" and the role "owner" may create tables in "public". */
@Tag("servers")
@ExtendWith(OutputCaptureExtension.class)
class PoolChoicesTest {

    private static final String MISSED = "which do not follow that";
    private static RunningServer server;
    private static JdbcTemplate admin;

    private final ApplicationContextRunner application = new ApplicationContextRunner()
            .withInitializer(
                    context -> context.getEnvironment().getPropertySources().remove("systemProperties"))
            .withConfiguration(AutoConfigurations.of(LeaseholdAutoConfiguration.class))
            .withPropertyValues("leasehold.strict=true");

    @BeforeAll
    static void start(@TempDir Path directory) {
        server = new PostgresLauncher(directory).start();
        admin = new JdbcTemplate(new DriverManagerDataSource(server.uri()));
        admin.execute("""
                CREATE ROLE app LOGIN NOINHERIT; CREATE ROLE owner; GRANT owner TO app;
                CREATE SCHEMA billing AUTHORIZATION app; CREATE SCHEMA "Shop" AUTHORIZATION app;
                REVOKE CREATE ON SCHEMA public FROM public; GRANT CREATE ON SCHEMA public TO owner""");
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @AfterEach
    void dropTables() {
        admin.execute("DROP TABLE IF EXISTS public.leasehold, billing.leasehold, \"Shop\".leasehold");
    }

    private static DataSource pool(String url, String property, String value) {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(url);
        new BeanWrapperImpl(pool).setPropertyValue(property, value);
        return pool;
    }

    private ApplicationContextRunner withPool(String url, String property, String value) {
        return application.withBean(DataSource.class, () -> pool(url, property, value));
    }

    private static void requireLease(ApplicationContextRunner application) {
        application.run(context ->
                assertThat(context.getBean(LeaseClient.class).tryAcquire("k")).isPresent());
    }

    private static void requireRefusedUntilCured(ApplicationContextRunner application, String problem, String... cure) {
        application.run(context -> {
            assertThat(context).hasFailed();
            FailureAnalysis analysis = new SetupFailureAnalyzer().analyze(context.getStartupFailure());
            assertThat(analysis.getDescription()).contains("spring.datasource.hikari." + problem);
            assertThat(analysis.getAction()).contains(cure);
        });
        requireLease(application.withPropertyValues(cure));
    }

    private static List<String> schemasWithTable() {
        return admin.queryForList("SELECT schemaname FROM pg_tables WHERE tablename = 'leasehold'", String.class);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            connectionInitSql | SET search_path TO Billing | connection-init-sql | billing | leasehold.settings.table=billing.leasehold
            connectionInitSql | SET ROLE owner             | connection-init-sql | public  | leasehold.settings.options=-c role=owner
            schema            | Shop                       | schema              | Shop    | leasehold.settings.currentSchema="Shop";leasehold.settings.table=leasehold
            """)
    void theStartFailsIfNoLeaseCanWorkAndItsCureHelps(
            String property, String value, String named, String schema, String cure, CapturedOutput log) {
        requireRefusedUntilCured(
                withPool(server.uri().replace("=leases", "=app"), property, value), named, cure.split(";"));
        assertThat(schemasWithTable()).containsExactly(schema);
        assertThat(log.getAll()).doesNotContain("The leases stay");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "set time zone 'UTC'; set search_path = \"$user\", billing",
                "SET SCHEMA 'billing'",
                "select set_config('search_path', 'billing', false)"
            })
    void leasesThatWorkStayWhereTheyAreWithAWarning(String sql, CapturedOutput log) {
        ApplicationContextRunner chosen = withPool(server.uri(), "connectionInitSql", sql);
        requireLease(chosen);
        requireLease(chosen.withPropertyValues("leasehold.settings.table=public.leasehold"));
        assertThat(log.getAll()).containsOnlyOnce("connection-init-sql chooses the schema 'billing'");
        assertThat(schemasWithTable()).containsExactly("public");
    }

    @Test
    void aWrappedPoolAndTheNewStoreOfAMoveAreCheckedToo(CapturedOutput log) {
        ApplicationContextRunner wrapped = application
                .withPropertyValues("spring.datasource.url=" + server.uri())
                .withBean(DataSource.class, () -> new DelegatingDataSource(pool(server.uri(), "schema", "billing")));
        requireLease(wrapped);
        assertThat(log.getAll()).contains("hikari.schema chooses the schema 'billing'", "leasehold.settings.table");

        wrapped.withPropertyValues("leasehold.uri=local:" + UUID.randomUUID(), "leasehold.moving-to-database=true")
                .run(context -> assertThat(context).hasNotFailed());
        assertThat(log.getAll()).contains("leasehold.moving-to-settings.table");
    }

    @ParameterizedTest
    @CsvSource({
        "schema, billing",
        "catalog, postgres",
        "connectionInitSql, SET search_path TO public",
        "connectionInitSql, SET statement_timeout = 9"
    })
    void aPoolThatAgreesGetsNoWarning(String property, String value, CapturedOutput log) {
        requireLease(withPool(server.uri(), property, value));
        assertThat(log.getAll()).doesNotContain(MISSED);
    }

    @Test
    void mariaDbNeedsTheCatalog(@TempDir Path directory, CapturedOutput log) {
        try (RunningServer maria = new InnoDbLauncher(directory, "mariadb").start()) {
            requireLease(withPool(maria.uri(), "catalog", "leases"));
            assertThat(log.getAll()).doesNotContain(MISSED);

            String url = "jdbc:mariadb://127.0.0.1:" + maria.port() + "/?user=root";
            requireRefusedUntilCured(
                    withPool(url, "catalog", "leases"), "catalog", "leasehold.settings.table=leases.leasehold");
        }
    }
}
