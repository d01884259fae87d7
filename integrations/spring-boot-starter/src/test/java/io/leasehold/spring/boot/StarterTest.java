package io.leasehold.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import io.leasehold.Fence;
import io.leasehold.FencingToken;
import io.leasehold.HolderId;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseId;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.ProviderOpener;
import io.leasehold.StaleTokenException;
import io.leasehold.fencing.JdbcFencingGate;
import io.leasehold.jdbc.JdbcLeases;
import io.leasehold.micrometer.ObservedLeaseClient;
import io.leasehold.recipe.Permits;
import io.leasehold.spring.CurrentLease;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.Leased;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.ObservationRegistry;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.actuate.endpoint.InvalidEndpointRequestException;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.task.TaskSchedulingAutoConfiguration;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.Lifecycle;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

class StarterTest {

    private final String uri = "leasehold.uri=local:" + UUID.randomUUID();
    private final ApplicationContextRunner application = new ApplicationContextRunner()
            .withConfiguration(
                    AutoConfigurations.of(LeaseholdAutoConfiguration.class, TaskSchedulingAutoConfiguration.class));

    static class Job {
        @Leased("nightly-report")
        Duration ttl() {
            return CurrentLease.find().map(Lease::remaining).orElseThrow();
        }
    }

    @Test
    void theUriIsAllThatAnApplicationSets() {
        application.withPropertyValues(uri).withBean(Job.class).run(context -> {
            assertThat(context.getBean(Job.class).ttl()).isBetween(Duration.ofSeconds(5), Duration.ofSeconds(15));
            assertThat(context).hasSingleBean(LeaseClient.class);
        });
    }

    @Test
    void withoutTheUriTheApplicationSaysWhatIsMissing() {
        application.run(context -> assertThat(context)
                .getFailure()
                .rootCause()
                .hasMessageContaining("leasehold.uri")
                .hasMessageContaining("leasehold-provider-redis"));
    }

    @Test
    void localTurnsReachTheClient() {
        application
                .withPropertyValues(uri, "leasehold.local-turns=16")
                .run(context -> assertThat(context).hasNotFailed());
        application
                .withPropertyValues(uri, "leasehold.local-turns=0")
                .run(context ->
                        assertThat(context).getFailure().rootCause().hasMessage("localTurns is 0; the minimum is 1"));
    }

    @Test
    void aKeyCanHaveSettingsOfItsOwn() {
        application
                .withPropertyValues(uri, "leasehold.leases.nightly-report.ttl=10m", "leasehold.holder=ann")
                .withBean(Job.class)
                .run(context -> {
                    assertThat(context.getBean(Job.class).ttl()).isGreaterThan(Duration.ofMinutes(5));
                    assertThat(context.getBean(LeaseClient.class)
                                    .inspect("nightly-report")
                                    .orElseThrow()
                                    .holder()
                                    .orElseThrow())
                            .hasToString("ann");
                });
    }

    @Test
    void propertiesTakeTheDurationsOfTheCommandAndThoseOfSpring() {
        application
                .withPropertyValues(
                        uri,
                        "long=1h30m",
                        "leasehold.ttl=${long}",
                        "leasehold.at-most-for=1.5h",
                        "leasehold.settings.unused=hunter2",
                        "leasehold.leases.report.ttl=1d12h",
                        "leasehold.leases.report.minimum-hold=500")
                .withBean(LeaseClient.class, () -> LeaseClient.open("local:durations"))
                .run(context -> {
                    LeaseholdProperties properties = context.getBean(LeaseholdProperties.class);
                    assertThat(properties.ttl()).isEqualTo(Duration.ofMinutes(90));
                    assertThat(properties.atMostFor()).isEqualTo(Duration.ofMinutes(90));
                    assertThat(properties.leases())
                            .containsValue(new LeaseholdProperties.KeyProperties(
                                    Duration.ofHours(36), Duration.ofMillis(500)));
                    assertThat(properties.toString()).doesNotContain("hunter2", "local:");
                });
        application
                .withPropertyValues(uri, "leasehold.ttl=soon")
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining("'soon' is not a duration"));
    }

    @Test
    void anApplicationCanBringItsOwnClient() {
        LeaseClient own = LeaseClient.open("local:own");
        application
                .withBean(LeaseClient.class, () -> own)
                .run(context -> assertThat(context.getBean(LeaseClient.class)).isSameAs(own));
        assertThat(own.isClosed()).isTrue();
    }

    @EnableScheduling
    static class LongJob {
        static final AtomicBoolean HELD_AT_THE_END = new AtomicBoolean();
        static final CountDownLatch BEGAN = new CountDownLatch(1);

        @Scheduled(fixedDelay = 100)
        @Leased("long")
        void run() throws InterruptedException {
            BEGAN.countDown();
            Lease lease = CurrentLease.find().orElseThrow();
            await().during(Duration.ofSeconds(1)).until(lease::isHeld); // while the application closes
            HELD_AT_THE_END.set(true);
        }
    }

    /** Made before the client, and so destroyed after it unless somebody sees to it. */
    private static ThreadPoolTaskScheduler patientScheduler() {
        ThreadPoolTaskScheduler scheduler = new ThreadPoolTaskScheduler();
        scheduler.setWaitForTasksToCompleteOnShutdown(true);
        scheduler.setAwaitTerminationSeconds(30);
        return scheduler;
    }

    @Test
    void aJobKeepsItsLeaseUntilItHasEnded() {
        application
                .withPropertyValues(uri)
                .withBean(ThreadPoolTaskScheduler.class, StarterTest::patientScheduler)
                .withBean(LongJob.class)
                .run(context -> {
                    assertThat(context).hasNotFailed();
                    assertThat(LongJob.BEGAN.await(30, TimeUnit.SECONDS)).isTrue();
                });
        assertThat(LongJob.HELD_AT_THE_END).isTrue();
    }

    @Test
    void operatorsSeeWhoHoldsWhatAndCanTakeItAway() {
        application.withPropertyValues(uri, "leasehold.holder=ann").run(context -> {
            LeaseClient client = context.getBean(LeaseClient.class);
            LeasesEndpoint endpoint = context.getBean(LeasesEndpoint.class);
            try (Lease lease = client.acquire("order/7")) {
                assertThat(endpoint.leases())
                        .extracting(LeasesEndpoint.Held::key, LeasesEndpoint.Held::holder, LeasesEndpoint.Held::here)
                        .containsExactly(tuple("order/7", "ann", true));
                assertThat(endpoint.leases()).noneMatch(LeasesEndpoint.Held::canBeTaken);
                assertThat(context.getBean(HealthIndicator.class).health().getDetails())
                        .containsEntry("held", 1);
                endpoint.revoke(new String[] {"order", "7"});
                assertThat(endpoint.leases())
                        .as("nobody else may work before the holder knows")
                        .hasSize(1);
                await().until(() -> !lease.isHeld());
            }
        });
    }

    @Test
    void operatorsSeeThatTheKeyOfASilentHolderCanBeTaken() {
        application.withPropertyValues(uri).run(context -> {
            LeaseRecord silent = new LeaseRecord.Builder("report")
                    .generation(1)
                    .leaseId(LeaseId.random())
                    .holder(HolderId.of("dead"))
                    .build();
            assertThat(context.getBean(LeasesEndpoint.class).held(silent, false).canBeTaken())
                    .isTrue();
        });
    }

    @Test
    void operatorsSeeARecipeAsOneThingAndItsKeysBelowIt() {
        application.withPropertyValues(uri, "leasehold.holder=ann").run(context -> {
            Permits exports = Permits.of(context.getBean(LeaseClient.class), LeaseSpec.of("exports"), 3);
            LeasesEndpoint endpoint = context.getBean(LeasesEndpoint.class);
            String[] recipe = {"exports", "~permits"};
            try (Lease first = exports.acquire();
                    Lease second = exports.acquire()) {
                assertThat(endpoint.leases())
                        .extracting(LeasesEndpoint.Held::key, LeasesEndpoint.Held::holder, LeasesEndpoint.Held::here)
                        .containsExactly(tuple("exports/~permits", "2 of 3 held", true));
                assertThat(endpoint.keys(recipe))
                        .extracting(LeasesEndpoint.Held::key, LeasesEndpoint.Held::holder)
                        .containsExactlyInAnyOrder(tuple(first.key(), "ann"), tuple(second.key(), "ann"));
                assertThatThrownBy(() -> endpoint.revoke(recipe))
                        .isInstanceOf(InvalidEndpointRequestException.class)
                        .hasMessageContaining("DELETE one of its keys");
            }
        });
    }

    @LeaderOnly("consumer")
    static class Listener implements Lifecycle {
        private volatile boolean running;

        @Override
        public void start() {
            running = true;
        }

        @Override
        public void stop() {
            running = false;
        }

        @Override
        public boolean isRunning() {
            return running;
        }
    }

    @Test
    void aBeanRunsOnTheLeader() {
        application.withPropertyValues(uri).withBean(Listener.class).run(context -> {
            SimpleMeterRegistry registry = new SimpleMeterRegistry();
            context.getBean(MeterBinder.class).bindTo(registry);
            await().until(() -> context.getBean(Listener.class).isRunning());
            await().until(() -> registry.get("leasehold.leader").gauge().value() == 1);
        });
    }

    @Test
    void metersAreBoundByTheApplication() {
        application.withPropertyValues(uri).withBean(Job.class).run(context -> {
            SimpleMeterRegistry registry = new SimpleMeterRegistry();
            context.getBean(MeterBinder.class).bindTo(registry);
            Duration unused = context.getBean(Job.class).ttl();
            await().until(() -> registry.find("leasehold.acquire").timer() != null);
        });
    }

    @Test
    void waitsAreObservedIfTheApplicationHasARegistry() {
        application
                .withPropertyValues(uri)
                .withBean(ObservationRegistry.class, ObservationRegistry::create)
                .run(context -> assertThat(context.getBean(LeaseClient.class)).isInstanceOf(ObservedLeaseClient.class));
    }

    /** An application has none of these unless it wants them. */
    @Test
    void nothingElseIsNeeded() {
        application
                .withPropertyValues(uri)
                .withClassLoader(new FilteredClassLoader(
                        "io.micrometer.core",
                        "org.springframework.jdbc",
                        "org.springframework.transaction",
                        "org.springframework.boot.actuate",
                        "org.springframework.boot.health"))
                .run(context -> context.getBean(LeaseClient.class).acquire("k").close());
    }

    /** Two databases, as Spring Boot's documentation declares them: it adds no listeners to these transaction managers. */
    static class Databases {
        @Bean
        DataSource orders() {
            return database();
        }

        @Bean(defaultCandidate = false)
        DataSource invoices() {
            return database();
        }

        private static DataSource database() {
            JdbcDataSource database = new JdbcDataSource();
            database.setURL("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
            return new BusyDatabase(database);
        }

        @Bean
        PlatformTransactionManager ordersManager(DataSource orders) {
            return new DataSourceTransactionManager(orders);
        }

        @Bean(defaultCandidate = false)
        PlatformTransactionManager invoicesManager(@Qualifier("invoices") DataSource invoices) {
            return new DataSourceTransactionManager(invoices);
        }
    }

    /** Answers the first request as PostgreSQL does if another instance creates the same table. */
    static class BusyDatabase extends DelegatingDataSource {
        private boolean wasAsked;

        BusyDatabase(DataSource database) {
            super(database);
        }

        @Override
        public Connection getConnection() throws SQLException {
            if (!wasAsked) {
                wasAsked = true;
                throw new SQLException(
                        "duplicate key value violates unique constraint \"pg_type_typname_nsp_index\"", "23505");
            }
            return super.getConnection();
        }
    }

    static class OwnDataSource {
        @Bean
        DataSource database() {
            JdbcDataSource database = new JdbcDataSource();
            database.setURL("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
            return database;
        }

        @Bean
        ProviderOpener leaseProvider(DataSource database) {
            return JdbcLeases.using(database);
        }
    }

    @Test
    void theDatabaseOfTheApplicationKeepsTheLeases() {
        application.withUserConfiguration(OwnDataSource.class).run(context -> {
            try (Lease lease = context.getBean(LeaseClient.class).acquire("k");
                    Connection connection = context.getBean(DataSource.class).getConnection();
                    ResultSet row = connection.createStatement().executeQuery("SELECT record FROM leasehold")) {
                assertThat(row.next()).isTrue();
                assertThat(row.getString(1)).contains(lease.key());
            }
        });
    }

    static class LateJob {
        @Leased(value = "k", interrupt = false)
        void run(Consumer<Fence> work) {
            work.accept(CurrentLease.fence());
        }
    }

    /** Somebody who has a newer token writes to the database. */
    private static void pass(DataSource database, Fence late) {
        FencingToken next = new FencingToken(late.token().term(), late.token().generation() + 1);
        try (Connection connection = database.getConnection()) {
            connection.setAutoCommit(false);
            JdbcFencingGate.on(connection).enter(new Fence(late.key(), next, LeaseId.random()));
            connection.commit();
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void lateTransactionsOfAllDatabasesAreRolledBack() {
        application
                .withPropertyValues(uri, "leasehold.fenced-transactions=true")
                .withUserConfiguration(Databases.class)
                .withBean(LateJob.class)
                .run(context -> context.getBean(LateJob.class).run(fence -> {
                    for (String name : List.of("orders", "invoices")) {
                        TransactionTemplate transaction = new TransactionTemplate(
                                context.getBean(name + "Manager", PlatformTransactionManager.class));
                        transaction.executeWithoutResult(status -> {});
                        pass(context.getBean(name, DataSource.class), fence);
                        assertThatThrownBy(() -> transaction.executeWithoutResult(status -> {}))
                                .isInstanceOf(StaleTokenException.class);
                    }
                }));
    }
}
