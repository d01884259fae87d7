package io.leasehold.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.recipe.LeaseLock;
import java.time.Duration;
import java.util.UUID;
import javax.sql.DataSource;
import liquibase.Liquibase;
import liquibase.exception.LiquibaseException;
import liquibase.integration.spring.SpringLiquibase;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.liquibase.autoconfigure.LiquibaseAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;

class LiquibaseTest {

    private final JdbcDataSource database = new JdbcDataSource();

    static class Migrations {
        @Bean
        SpringLiquibase liquibase(DataSource database, LeaseClient leases) {
            LeaseLock lock = LeaseLock.of(leases, LeaseSpec.of("liquibase").ttl(Duration.ofMinutes(1)));
            SpringLiquibase liquibase = new SpringLiquibase() {
                @Override
                protected void performUpdate(Liquibase liquibase) throws LiquibaseException {
                    lock.lock();
                    try {
                        super.performUpdate(liquibase);
                    } finally {
                        lock.unlock();
                    }
                }
            };
            liquibase.setDataSource(database);
            liquibase.setChangeLog("classpath:changelog.sql");
            return liquibase;
        }
    }

    record UsesLeases(LeaseClient client) {}

    /** The client waits for the migrations, and this migration for the client. Either can be asked for first. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aMigrationCanUseLeasesThatAreKeptInItsOwnDatabase(boolean clientComesFirst) {
        database.setURL("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
        new ApplicationContextRunner()
                .withConfiguration(
                        AutoConfigurations.of(LeaseholdAutoConfiguration.class, LiquibaseAutoConfiguration.class))
                .withBean(DataSource.class, () -> database)
                .withUserConfiguration(
                        clientComesFirst
                                ? new Class<?>[] {UsesLeases.class, Migrations.class}
                                : new Class<?>[] {Migrations.class, UsesLeases.class})
                .run(context -> {
                    assertThat(context).hasNotFailed();
                    assertThat(context.getBean(LeaseClient.class).inspect("liquibase"))
                            .isPresent();
                    assertThat(new JdbcTemplate(database).queryForList("SELECT item FROM orders"))
                            .isNotEmpty();
                });
    }
}
