package io.leasehold.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Fence;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.fencing.JdbcFencingGate;
import io.leasehold.spring.internal.scope.LeaseScope;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInvocation;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.Advisor;
import org.springframework.aop.support.annotation.AnnotationMatchingPointcut;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.concurrent.ConcurrentMapCacheManager;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Role;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.security.access.AccessDeniedException;
import org.springframework.security.access.prepost.PreAuthorize;
import org.springframework.security.authorization.AuthorizationDecision;
import org.springframework.security.authorization.AuthorizationResult;
import org.springframework.security.authorization.method.AuthorizationInterceptorsOrder;
import org.springframework.security.authorization.method.AuthorizationManagerBeforeMethodInterceptor;
import org.springframework.security.authorization.method.HandleAuthorizationDenied;
import org.springframework.security.authorization.method.MethodAuthorizationDeniedHandler;
import org.springframework.security.config.annotation.method.configuration.EnableMethodSecurity;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** A batch makes many calls in one transaction, and catches the denials. */
class DeniedInBatchTest {

    private Instance instance;
    private Till till;
    private JdbcTemplate sql;

    @EnableMethodSecurity
    static class Application {
        @Bean
        DataSource dataSource() throws SQLException {
            DataSource source = new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
            try (Connection connection = source.getConnection()) {
                JdbcFencingGate.createTable(connection);
            }
            new JdbcTemplate(source).execute("""
                    create table bills (id int primary key, owner varchar(9), paid int);
                    insert into bills values (1, 'ann', 0), (2, 'bob', 0), (3, 'ann', 0)
                    """);
            return source;
        }

        @Bean
        DataSourceTransactionManager transactions(DataSource source) {
            return new DataSourceTransactionManager(source);
        }

        @Bean
        JdbcTemplate sql(DataSource source) {
            return new JdbcTemplate(source);
        }

        @Bean
        Access access(JdbcTemplate sql) {
            return new Access(sql);
        }

        @Bean
        ConcurrentMapCacheManager caches() {
            return new ConcurrentMapCacheManager();
        }
    }

    @EnableTransactionManagement
    static class SecurityFirst {}

    @EnableTransactionManagement(order = 0)
    static class TransactionFirst {}

    @EnableCaching(order = 0)
    static class CacheFirst {}

    @EnableCaching
    static class CacheLast {}

    public static class Access {
        final AtomicInteger runs = new AtomicInteger();
        Runnable during = () -> {};
        private final JdbcTemplate sql;

        Access(JdbcTemplate sql) {
            this.sql = sql;
        }

        public boolean owns(String user, int id) {
            runs.incrementAndGet();
            during.run();
            return user.equals(sql.queryForObject("select owner from bills where id = ?", String.class, id));
        }
    }

    static class Never implements MethodAuthorizationDeniedHandler {
        @Override
        public Object handleDeniedInvocation(MethodInvocation call, AuthorizationResult result) {
            return new CompletableFuture<String>();
        }
    }

    @PreAuthorize("@access.owns(#user, #id)")
    static class Till {
        private final JdbcTemplate sql;

        Till(JdbcTemplate sql) {
            this.sql = sql;
        }

        @Leased(value = "bill/#{#id}", atLeastFor = "1h", ifTaken = Leased.IfTaken.THROW)
        @Transactional
        public void pay(String user, int id) {
            sql.update("update bills set paid = paid + 1 where id = ?", id);
        }

        @Leased("bill/#{#id}")
        @Cacheable(cacheNames = "bills", key = "#id")
        public String read(String user, int id) {
            return "secret";
        }

        @Leased("bill/#{#id}")
        @HandleAuthorizationDenied(handlerClass = Never.class)
        public CompletableFuture<String> readLater(String user, int id) {
            return CompletableFuture.completedFuture("secret");
        }
    }

    private void start(Class<?> order) {
        instance = Instance.of(
                UUID.randomUUID().toString(),
                context -> context.registerBean(FencedTransactions.class, () -> new FencedTransactions(key -> {})),
                Application.class,
                order,
                Never.class,
                Till.class);
        till = instance.bean(Till.class);
        sql = instance.bean(JdbcTemplate.class);
    }

    @AfterEach
    void stop() {
        sql.execute("shutdown");
        instance.close();
    }

    private void batch(Runnable calls) {
        new TransactionTemplate(instance.bean(PlatformTransactionManager.class))
                .executeWithoutResult(status -> calls.run());
    }

    private static void assertDenied(Runnable call) {
        assertThatThrownBy(call::run).isInstanceOf(AccessDeniedException.class);
    }

    private boolean isTaken(int id) {
        try {
            return instance.bean(LeaseClient.class)
                    .inspect("bill/" + id)
                    .filter(LeaseRecord::namesLease)
                    .isPresent();
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    private List<Integer> paid() {
        return sql.queryForList("select paid from bills order by id", Integer.class);
    }

    @ParameterizedTest
    @ValueSource(classes = {SecurityFirst.class, TransactionFirst.class})
    void theOwnerPaysWhileTheBatchGoesOnAndTheBatchCommits(Class<?> order) {
        start(order);
        batch(() -> {
            till.pay("ann", 1);
            assertDenied(() -> till.pay("ann", 2));
            CompletableFuture.runAsync(() -> till.pay("bob", 2)).join();
            till.pay("ann", 3);
        });
        assertThat(paid()).containsExactly(1, 1, 1);
    }

    @Test
    void aFurtherTransactionOfTheBatchIsNotFencedByTheDeniedLease() {
        start(SecurityFirst.class);
        TransactionTemplate inner = new TransactionTemplate(instance.bean(PlatformTransactionManager.class));
        inner.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
        batch(() -> {
            assertDenied(() -> till.pay("ann", 2));
            CompletableFuture.runAsync(() -> till.pay("bob", 2)).join();
            inner.executeWithoutResult(status -> till.pay("ann", 3));
        });
        assertThat(paid()).containsExactly(0, 1, 1);
    }

    /** The method itself would be refused there, because it could miss what the last holder wrote. */
    @ParameterizedTest
    @ValueSource(classes = {SecurityFirst.class, TransactionFirst.class})
    void aBatchThatReadsASnapshotCommitsAfterADenial(Class<?> order) {
        start(order);
        TransactionTemplate batch = new TransactionTemplate(instance.bean(PlatformTransactionManager.class));
        batch.setIsolationLevel(TransactionDefinition.ISOLATION_REPEATABLE_READ);
        batch.executeWithoutResult(status -> {
            sql.queryForList("select * from leasehold_gate"); // H2 takes a snapshot of each table at its first read
            sql.update("update bills set paid = 7 where id = 3");
            assertDenied(() -> till.pay("ann", 2));
        });
        assertThat(paid()).containsExactly(0, 0, 7);
    }

    @Test
    void theLastHolderIsShutOutBeforeTheCheckReads() {
        start(SecurityFirst.class);
        batch(() -> {
            assertThat(paid()).containsExactly(0, 0, 0);
            assertDenied(() -> till.pay("ann", 2));
        });
        assertThat(sql.queryForObject("select count(*) from leasehold_gate", Integer.class))
                .isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(classes = {SecurityFirst.class, TransactionFirst.class})
    void aDenialLeavesTheLeaseOfAnEarlierCallAlone(Class<?> order) {
        start(order);
        batch(() -> {
            till.pay("ann", 1);
            assertDenied(() -> till.pay("bob", 1));
            assertThat(isTaken(1)).isTrue();
        });
        assertThat(paid()).containsExactly(1, 0, 0);
    }

    @Test
    void whileACheckRunsTheEarlierLeasesOfTheBatchStillFence() {
        start(SecurityFirst.class);
        List<Fence> fencing = new ArrayList<>();
        batch(() -> {
            till.pay("ann", 1);
            instance.bean(Access.class).during = () -> fencing.addAll(LeaseScope.decided(LeaseScope.fences()));
            till.pay("ann", 3);
        });
        assertThat(fencing).extracting(Fence::key).containsExactly("bill/1");
    }

    /** Denies each call behind its {@code @PreAuthorize}. */
    static class SecondCheck {
        @Bean
        @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
        static Advisor secondCheck() {
            var check = new AuthorizationManagerBeforeMethodInterceptor(
                    new AnnotationMatchingPointcut(null, Leased.class),
                    (login, call) -> new AuthorizationDecision(false));
            check.setOrder(AuthorizationInterceptorsOrder.JSR250.getOrder());
            return check;
        }
    }

    @Test
    void theLastOfTwoChecksDecides() {
        start(SecondCheck.class);
        batch(() -> {
            assertDenied(() -> till.pay("ann", 1));
            assertThat(instance.bean(Access.class).runs).as("deferred").hasValue(1);
            assertThat(isTaken(1)).isFalse();
        });
    }

    @ParameterizedTest
    @ValueSource(classes = {SecurityFirst.class, TransactionFirst.class})
    void aGetterThatPassesItsOwnCheckDecidesNothingForTheStranger(Class<?> order) {
        start(order);
        Access access = instance.bean(Access.class);
        access.during = () -> {
            access.during = () -> {};
            assertThat(till.read("bob", 2)).isEqualTo("secret");
        };
        batch(() -> assertDenied(() -> till.pay("ann", 2)));
        assertThat(isTaken(2)).isFalse();
    }

    @Test
    void aTransactionThatTheCallBeginsItselfGetsNoTrialBeforeIt() {
        start(TransactionFirst.class);
        Access access = instance.bean(Access.class);
        TransactionSynchronizationManager.initSynchronization();
        try {
            till.pay("ann", 1);
        } finally {
            TransactionSynchronizationManager.clearSynchronization();
        }
        assertThat(access.runs).hasValue(1);
    }

    @ParameterizedTest
    @ValueSource(classes = {CacheFirst.class, CacheLast.class})
    void aCacheAnswersNoStrangerAndKeepsTheOwnersLease(Class<?> order) {
        start(order);
        assertThat(till.read("ann", 1)).isEqualTo("secret");
        batch(() -> {
            assertDenied(() -> till.read("bob", 1));
            assertThat(isTaken(1)).isFalse();
            assertThat(till.read("ann", 1)).isEqualTo("secret");
            assertThat(isTaken(1)).isTrue();
        });
    }

    @Test
    void theAnswerOfAHandlerKeepsNoLease() {
        start(SecurityFirst.class);
        batch(() -> {
            assertThat(till.readLater("bob", 1)).isNotDone();
            assertThat(isTaken(1)).isFalse();
        });
    }
}
