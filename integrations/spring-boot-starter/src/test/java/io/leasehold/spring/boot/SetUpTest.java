package io.leasehold.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.leasehold.LeaseClient;
import io.leasehold.shedlock.LeaseholdLockProvider;
import io.leasehold.spring.CurrentLease;
import io.leasehold.spring.Leased;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import net.javacrumbs.shedlock.core.DefaultLockingTaskExecutor;
import net.javacrumbs.shedlock.core.LockConfiguration;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.flyway.autoconfigure.FlywayAutoConfiguration;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Applications as people set them up. */
class SetUpTest {

    private final ApplicationContextRunner application = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(
                    LeaseholdAutoConfiguration.class,
                    DataSourceAutoConfiguration.class,
                    DataSourceTransactionManagerAutoConfiguration.class))
            .withPropertyValues(
                    "spring.datasource.url=" + newUrl(),
                    "spring.datasource.username=ann",
                    "spring.datasource.password=a&b@c",
                    "leasehold.fenced-transactions=true")
            .withBean(Job.class);

    private static String newUrl() {
        return "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1";
    }

    static class Job {
        @Leased(value = "report", ifTaken = Leased.IfTaken.THROW)
        void run(Runnable work) {
            work.run();
        }
    }

    @Test
    void theDatabaseOfTheApplicationIsEnoughAndItsPoolIsNotUsed() {
        application
                .withPropertyValues("spring.datasource.hikari.maximum-pool-size=1")
                .run(context -> {
                    try (Connection only =
                            context.getBean(HikariDataSource.class).getConnection()) {
                        context.getBean(Job.class).run(() -> {});
                    }
                    assertThat(new JdbcTemplate(context.getBean(DataSource.class))
                                    .queryForList("SELECT name FROM leasehold", String.class))
                            .contains("report");
                });
    }

    @Test
    void migrationsRunFirst(@TempDir Path scripts) throws IOException {
        Files.writeString(scripts.resolve("V1__first.sql"), "CREATE TABLE orders (id INT);");
        application
                .withConfiguration(AutoConfigurations.of(FlywayAutoConfiguration.class))
                .withPropertyValues("spring.flyway.locations=filesystem:" + scripts)
                .withBean(UsesLeases.class)
                .run(context -> context.getBean(Job.class)
                        .run(() -> assertThat(new JdbcTemplate(context.getBean(DataSource.class))
                                        .update("INSERT INTO orders VALUES (1)"))
                                .isOne()));
    }

    record UsesLeases(LeaseClient client) {}

    @Test
    void aCallerThatHasTheLastConnectionOfThePoolStillWrites() {
        application
                .withPropertyValues("spring.datasource.hikari.maximum-pool-size=1")
                .run(context -> {
                    JdbcTemplate sql = new JdbcTemplate(context.getBean(DataSource.class));
                    sql.execute("CREATE TABLE orders (id INT)");
                    new TransactionTemplate(context.getBean(PlatformTransactionManager.class))
                            .executeWithoutResult(status -> {
                                sql.update("INSERT INTO orders VALUES (1)");
                                context.getBean(Job.class).run(() -> sql.update("INSERT INTO orders VALUES (2)"));
                            });
                    assertThat(sql.queryForList("SELECT id FROM orders")).hasSize(2);
                });
    }

    static class Tenants extends AbstractRoutingDataSource {
        private static final ThreadLocal<String> TENANT = new ThreadLocal<>();

        Tenants() {
            setTargetDataSources(Map.of("north", database(), "south", database()));
        }

        private static DataSource database() {
            JdbcDataSource database = new JdbcDataSource();
            database.setURL(newUrl());
            return database;
        }

        @Override
        protected Object determineCurrentLookupKey() {
            return TENANT.get();
        }
    }

    @Test
    void eachTenantGetsItsGateAtItsFirstUse() {
        application
                .withBean(Tenants.class)
                .run(context -> context.getBean(Job.class).run(() -> {
                    JdbcTemplate sql = new JdbcTemplate(context.getBean(Tenants.class));
                    for (String tenant : List.of("north", "south")) {
                        Tenants.TENANT.set(tenant);
                        sql.execute("CREATE TABLE orders (id INT)");
                        assertThat(sql.queryForList("SELECT lease_key FROM leasehold_gate", String.class))
                                .containsExactly("report");
                    }
                    Tenants.TENANT.remove();
                }));
    }

    private static void withShedLock(LeaseClient client, Runnable work) {
        new DefaultLockingTaskExecutor(new LeaseholdLockProvider(client, CurrentLease::enter))
                .executeWithLock(
                        work, new LockConfiguration(Instant.now(), "report", Duration.ofHours(1), Duration.ZERO));
    }

    @Test
    void shedLockAndTheAnnotationShareTheirKeyInEitherOrder() {
        application.run(context -> {
            LeaseClient client = context.getBean(LeaseClient.class);
            Job job = context.getBean(Job.class);
            AtomicInteger runs = new AtomicInteger();
            job.run(() -> withShedLock(client, runs::incrementAndGet));
            withShedLock(client, () -> job.run(runs::incrementAndGet));
            new TransactionTemplate(context.getBean(PlatformTransactionManager.class)).executeWithoutResult(status -> {
                withShedLock(client, runs::incrementAndGet);
                assertThat(client.held()).as("until the commit").hasSize(1);
            });
            assertThat(runs).hasValue(3);
            assertThat(client.held()).isEmpty();
        });
    }

    @Test
    void theHealthIndicatorCanBeSwitchedOffAndAllLeasesCanHaveALimit() {
        application
                .withPropertyValues("management.health.leasehold.enabled=false", "leasehold.at-most-for=5s")
                .run(context -> {
                    assertThat(context).doesNotHaveBean(HealthIndicator.class);
                    context.getBean(Job.class)
                            .run(() -> assertThat(
                                            CurrentLease.find().orElseThrow().remaining())
                                    .isLessThanOrEqualTo(Duration.ofSeconds(5)));
                });
    }

    @Test
    void aDriversOwnDataSourceIsNotAskedForAPool() {
        AtomicInteger asked = new AtomicInteger();
        DataSource source = new DriverManagerDataSource(newUrl()) {
            @Override
            public <T> T unwrap(Class<T> type) throws SQLException {
                asked.incrementAndGet();
                return super.unwrap(type);
            }
        };
        application
                .withPropertyValues("leasehold.fenced-transactions=false")
                .withBean(DataSource.class, () -> source)
                .run(context -> assertThat(context).hasNotFailed());
        assertThat(asked).hasValue(0);
    }
}
