package io.leasehold.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Fence;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.LeaseRecord;
import jakarta.validation.ConstraintViolationException;
import jakarta.validation.Validation;
import jakarta.validation.constraints.NotNull;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.aspectj.lang.ProceedingJoinPoint;
import org.aspectj.lang.annotation.Around;
import org.aspectj.lang.annotation.Aspect;
import org.aspectj.lang.annotation.Before;
import org.hibernate.validator.messageinterpolation.ParameterMessageInterpolator;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.concurrent.ConcurrentMapCacheManager;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.EnableAspectJAutoProxy;
import org.springframework.core.annotation.Order;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.retry.annotation.Backoff;
import org.springframework.retry.annotation.EnableRetry;
import org.springframework.retry.annotation.Retryable;
import org.springframework.security.access.AccessDeniedException;
import org.springframework.security.access.annotation.Secured;
import org.springframework.security.access.prepost.PostAuthorize;
import org.springframework.security.access.prepost.PreAuthorize;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.config.annotation.method.configuration.EnableMethodSecurity;
import org.springframework.security.config.annotation.method.configuration.EnableReactiveMethodSecurity;
import org.springframework.security.core.context.ReactiveSecurityContextHolder;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.validation.annotation.Validated;
import org.springframework.validation.beanvalidation.MethodValidationPostProcessor;
import reactor.core.publisher.Mono;

/** What runs before the lease, and what runs inside it. */
class OtherAdviceTest {

    private static final List<String> STEPS = new CopyOnWriteArrayList<>();
    private static Instance instance;
    private static Shop shop;

    /** The transaction precedes the authorization, as Spring Security advises for {@code @PostAuthorize}. */
    @Configuration(proxyBeanMethods = false)
    @EnableMethodSecurity(securedEnabled = true)
    @EnableTransactionManagement(order = 0)
    @EnableAspectJAutoProxy
    @EnableRetry
    @EnableCaching
    static class Advice {
        @Bean
        static MethodValidationPostProcessor validation() {
            MethodValidationPostProcessor validation = new MethodValidationPostProcessor();
            validation.setValidatorFactory(Validation.byDefaultProvider()
                    .configure()
                    .messageInterpolator(new ParameterMessageInterpolator())
                    .buildValidatorFactory());
            return validation;
        }

        @Bean
        ConcurrentMapCacheManager caches() {
            return new ConcurrentMapCacheManager();
        }

        @Bean
        DataSourceTransactionManager transactions() {
            DataSourceTransactionManager manager =
                    new DataSourceTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:"));
            manager.addListener(new TransactionExecutionListener() {
                @Override
                public void beforeBegin(TransactionExecution transaction) {
                    note("begin");
                }

                @Override
                public void beforeRollback(TransactionExecution transaction) {
                    note("rollback");
                }
            });
            return manager;
        }
    }

    @Aspect
    @Order(1)
    static class RunAsAdmin {
        @Around("within(*..OtherAdviceTest.Shop) && execution(* nightly())")
        Object logsIn(ProceedingJoinPoint call) throws Throwable {
            logIn("ADMIN");
            return call.proceed();
        }
    }

    @Aspect
    @Order(1)
    static class Tenant {
        @Before("within(*..OtherAdviceTest.Shop) && execution(* forTenant())")
        void chooses() {
            note("tenant");
        }
    }

    @Aspect
    static class Audit {
        @Around("within(*..OtherAdviceTest.Shop) && execution(* nightly()) && @annotation(leased)")
        Object notes(ProceedingJoinPoint call, Leased leased) throws Throwable {
            note("audit");
            return call.proceed();
        }
    }

    @Validated
    public static class Shop {
        @PreAuthorize("hasRole('ADMIN')")
        @Transactional
        @Leased("ship/#{#id}")
        public void ship(Long id, @NotNull String address) {
            note("ship");
        }

        @Secured("ROLE_ADMIN")
        @Leased("nightly")
        public void nightly() {}

        @Secured("ROLE_ADMIN")
        @Leased("secured")
        public void secured() {}

        @PreAuthorize("hasRole('ADMIN')")
        @Transactional
        @Leased("tenant")
        public void forTenant() {}

        @PreAuthorize("this.isOwner(#p0)")
        @Transactional
        @Leased("owned")
        public String owned(String user) {
            return user;
        }

        public boolean isOwner(String user) {
            return TransactionAspectSupport.currentTransactionStatus().hasTransaction() && user.equals("ann");
        }

        @Leased("later")
        public Mono<String> later(@NotNull String text) {
            return Mono.just(text);
        }

        @PreAuthorize("hasRole('ADMIN')")
        @PostAuthorize("returnObject == 'mine'")
        @Transactional
        @Leased(value = "result", ifTaken = Leased.IfTaken.SKIP)
        public @NotNull String result(String result) {
            return result;
        }

        @Leased("filled")
        public String filled(@NotNull Fence fence) {
            return fence.key();
        }

        @PreAuthorize("hasRole('ADMIN')")
        @Retryable(backoff = @Backoff(1))
        @Cacheable(cacheNames = "retried", key = "1")
        @Leased("retried")
        public String retried(List<Fence> tries) {
            tries.add(CurrentLease.fence());
            return tries.get(1).key();
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableReactiveMethodSecurity
    static class ReactiveAdvice {}

    static class ReactiveShop {
        @PreAuthorize("hasRole('ADMIN')")
        @Leased("reactive")
        public Mono<Fence> ship(Fence fence) {
            return Mono.just(fence);
        }
    }

    private static void note(String step) {
        STEPS.add(
                step + CurrentLease.find().map(lease -> " under " + lease.key()).orElse(""));
    }

    private static TestingAuthenticationToken user(String role) {
        return new TestingAuthenticationToken("ann", "", "ROLE_" + role);
    }

    private static void logIn(String role) {
        SecurityContextHolder.getContext().setAuthentication(user(role));
    }

    private static LeaseClient client() {
        return instance.bean(LeaseClient.class);
    }

    @BeforeAll
    static void start() {
        instance = Instance.of(
                UUID.randomUUID().toString(), Advice.class, RunAsAdmin.class, Tenant.class, Audit.class, Shop.class);
        shop = instance.bean(Shop.class);
    }

    @AfterAll
    static void stop() {
        instance.close();
        SecurityContextHolder.clearContext();
    }

    @BeforeEach
    void reset() {
        STEPS.clear();
        logIn("ADMIN");
    }

    @Test
    void aDeniedCallTakesNoKey() throws Exception {
        logIn("USER");
        assertThatThrownBy(() -> shop.ship(1L, "here")).isInstanceOf(AccessDeniedException.class);
        assertThatThrownBy(() -> shop.ship(null, null)).isInstanceOf(AccessDeniedException.class);
        assertThatThrownBy(shop::secured).isInstanceOf(AccessDeniedException.class);
        assertThat(client().inspectAll(List.of("ship/1", "secured"))).isEmpty();
    }

    @Test
    void anInvalidCallLeavesItsKeyFree() throws Exception {
        assertThatThrownBy(() -> shop.ship(2L, null)).isInstanceOf(ConstraintViolationException.class);
        assertThatThrownBy(() -> shop.ship(null, null)).isInstanceOf(ConstraintViolationException.class);
        assertThatThrownBy(shop.later(null)::block).isInstanceOf(ConstraintViolationException.class);
        assertThat(client().inspectAll(List.of("ship/2", "later")).values()).noneMatch(LeaseRecord::namesLease);
    }

    @Test
    void transactionsRetriesAndCachesStayInside() throws Exception {
        shop.ship(3L, "here");
        assertThat(STEPS).containsExactly("begin under ship/3", "ship under ship/3");

        List<Fence> tries = new ArrayList<>();
        assertThat(shop.retried(tries)).isEqualTo(shop.retried(tries));
        assertThat(tries).hasSize(2).containsOnly(tries.get(0));
        Lease taken = client().acquire("retried");
        assertThatThrownBy(() -> shop.retried(tries)).isInstanceOf(LeaseHeldByOtherException.class);
        taken.close();
    }

    @Test
    void checksOfTheResultRollBackAndIgnoreASkip() throws Exception {
        assertThatThrownBy(() -> shop.result("yours")).isInstanceOf(AccessDeniedException.class);
        assertThatThrownBy(() -> shop.result(null)).isInstanceOf(ConstraintViolationException.class);
        assertThat(STEPS).filteredOn("rollback under result"::equals).hasSize(2);

        Lease taken = client().acquire("result");
        assertThat(shop.result("mine")).isNull();
        taken.close();
    }

    @Test
    void anAspectStaysOnItsSideOfTheAuthorization() {
        logIn("USER");
        shop.nightly();
        assertThat(STEPS).containsExactly("audit under nightly");
    }

    @Test
    void aFenceIsFilledInBeforeItIsValidated() {
        assertThat(shop.filled(null)).isEqualTo("filled");
    }

    @Test
    void eachSubscriberIsAuthorizedAndThenGetsALease() throws Exception {
        try (Instance reactive = Instance.of(UUID.randomUUID().toString(), ReactiveAdvice.class, ReactiveShop.class)) {
            Mono<Fence> ship = reactive.bean(ReactiveShop.class).ship(null);
            assertThatThrownBy(ship.contextWrite(ReactiveSecurityContextHolder.withAuthentication(user("USER")))::block)
                    .isInstanceOf(AccessDeniedException.class);
            assertThat(reactive.bean(LeaseClient.class).inspect("reactive")).isEmpty();

            Mono<Fence> allowed = ship.contextWrite(ReactiveSecurityContextHolder.withAuthentication(user("ADMIN")));
            assertThat(allowed.block().token()).isLessThan(allowed.block().token());
        }
    }

    @Test
    void anAspectBetweenTheTransactionAndTheAuthorizationStaysThere() {
        shop.forTenant();
        assertThat(STEPS).containsExactly("begin under tenant", "tenant under tenant");
        logIn("USER");
        assertThatThrownBy(shop::forTenant).isInstanceOf(AccessDeniedException.class);
    }

    @Test
    void aPermissionThatNeedsTheTransactionIsCheckedInIt() {
        assertThat(shop.owned("ann")).isEqualTo("ann");
        assertThatThrownBy(() -> shop.owned("bob")).isInstanceOf(AccessDeniedException.class);
    }
}
