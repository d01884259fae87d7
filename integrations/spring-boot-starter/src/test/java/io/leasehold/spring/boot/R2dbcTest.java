package io.leasehold.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.Fence;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseLostException;
import io.leasehold.servers.PostgresLauncher;
import io.leasehold.servers.RunningServer;
import io.leasehold.spring.Leased;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.r2dbc.connection.R2dbcTransactionManager;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.reactive.TransactionalOperator;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The examples of the manual's page on reactive code, on PostgreSQL. */
@Tag("servers")
class R2dbcTest {

    private static final Duration MAX_WAIT = Duration.ofMinutes(1);
    private static RunningServer server;

    private final ConnectionFactory connections =
            ConnectionFactories.get("r2dbc:postgresql://leases@127.0.0.1:" + server.port() + "/postgres");
    private final DatabaseClient database = DatabaseClient.create(connections);
    private final R2dbcTransactionManager transactions = new R2dbcTransactionManager(connections);
    private final ApplicationContextRunner application = new ApplicationContextRunner()
            .withInitializer(
                    context -> context.getEnvironment().getPropertySources().remove("systemProperties"))
            .withConfiguration(AutoConfigurations.of(LeaseholdAutoConfiguration.class))
            .withPropertyValues("leasehold.uri=" + server.uri())
            .withUserConfiguration(Transactions.class)
            .withBean(R2dbcTransactionManager.class, () -> transactions)
            .withBean(Accounts.class, database);

    @EnableTransactionManagement
    static class Transactions {}

    static class Accounts {
        private final DatabaseClient database;

        Accounts(DatabaseClient database) {
            this.database = database;
        }

        @Leased(value = "account/#{#id}", waitFor = "30s")
        @Transactional
        public Mono<Void> deposit(int id, int amount) {
            return balance(id).flatMap(balance -> save(id, balance + amount));
        }

        @Leased(value = "account/#{#id}", waitFor = "30s")
        @Transactional
        public Mono<Void> depositFenced(int id, int amount, Fence fence) {
            return database.sql("UPDATE account SET token = :token WHERE id = :id AND token <= :token")
                    .bind("token", fence.token().text())
                    .bind("id", id)
                    .fetch()
                    .rowsUpdated()
                    .filter(rows -> rows == 1)
                    .switchIfEmpty(Mono.error(new OptimisticLockingFailureException("a newer holder was here")))
                    .then(balance(id))
                    .flatMap(balance -> save(id, balance + amount));
        }

        @Leased(value = "anything", waitFor = "30s")
        @Transactional
        public Mono<Void> run(Function<Lease, Mono<Void>> work, Lease lease) {
            return save(3, 1).then(work.apply(lease));
        }

        Mono<Integer> balance(int id) {
            return database.sql("SELECT balance FROM account WHERE id = :id")
                    .bind("id", id)
                    .mapValue(Integer.class)
                    .one();
        }

        private Mono<Void> save(int id, int balance) {
            return database.sql("UPDATE account SET balance = :balance WHERE id = :id")
                    .bind("balance", balance)
                    .bind("id", id)
                    .then();
        }
    }

    @BeforeAll
    static void start(@TempDir Path directory) {
        server = new PostgresLauncher(directory).start();
        new JdbcTemplate(new DriverManagerDataSource(server.uri())).execute("""
                CREATE TABLE account (id INT PRIMARY KEY, balance INT, token VARCHAR(41) NOT NULL DEFAULT '');
                INSERT INTO account VALUES (1, 0), (2, 0), (3, 0)""");
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @Test
    void twoInstancesLoseNoUpdateInTheirCallersTransactions() {
        application.run(one -> application.run(two -> {
            Flux.range(0, 20)
                    .flatMap(
                            i -> {
                                Accounts accounts = (i % 2 == 0 ? one : two).getBean(Accounts.class);
                                return Mono.when(accounts.deposit(1, 1), accounts.deposit(1, 1))
                                        .then(Mono.delay(Duration.ofMillis(20)))
                                        .as(TransactionalOperator.create(transactions)::transactional);
                            },
                            4)
                    .blockLast(MAX_WAIT);

            assertThat(new Accounts(database).balance(1).block(MAX_WAIT)).isEqualTo(40);
        }));
    }

    @Test
    void aLossCancelsTheWorkAndRollsItBack() {
        application.run(context -> {
            Mono<Void> call =
                    context.getBean(Accounts.class).run(lease -> lose(lease).then(Mono.never()), null);
            assertThatThrownBy(() -> call.block(MAX_WAIT)).isInstanceOf(LeaseLostException.class);
            assertRolledBackWithoutALeak();
        });
    }

    @Test
    void aLossDuringAnInnerTransactionLeavesNoConnectionBehind() {
        TransactionalOperator inner = TransactionalOperator.create(
                transactions, new DefaultTransactionDefinition(DefaultTransactionDefinition.PROPAGATION_REQUIRES_NEW));
        CompletableFuture<Void> innerWork = new CompletableFuture<>();
        application.run(context -> {
            Mono<Void> call = context.getBean(Accounts.class)
                    .run(lease -> inner.transactional(lose(lease).then(Mono.fromFuture(innerWork))), null);
            assertThatThrownBy(() -> call.block(MAX_WAIT)).isInstanceOf(LeaseLostException.class);
            assertThat(innerWork.complete(null)).as("the inner work goes on").isTrue();
            assertRolledBackWithoutALeak();
        });
    }

    private static Mono<Void> lose(Lease lease) {
        return Mono.fromRunnable(() -> lease.holdAtMostFor(Duration.ofMillis(100)));
    }

    private void assertRolledBackWithoutALeak() {
        JdbcTemplate sql = new JdbcTemplate(new DriverManagerDataSource(server.uri()));
        await().atMost(MAX_WAIT)
                .until(
                        () -> sql.queryForList(
                                "SELECT pid FROM pg_stat_activity WHERE application_name = 'r2dbc-postgresql'"),
                        List::isEmpty);
        assertThat(new Accounts(database).balance(3).block(MAX_WAIT)).isZero();
    }

    @Test
    void theTokenInTheRowRefusesALateWriter() {
        application.run(context -> {
            Lease old = context.getBean(LeaseClient.class).acquire("account/2");
            old.close();
            context.getBean(Accounts.class).depositFenced(2, 5, null).block(MAX_WAIT);

            Accounts paused = new Accounts(database);
            assertThatThrownBy(() -> paused.depositFenced(2, 1, old.fence()).block(MAX_WAIT))
                    .isInstanceOf(OptimisticLockingFailureException.class);
            assertThat(paused.balance(2).block(MAX_WAIT)).isEqualTo(5);
        });
    }
}
