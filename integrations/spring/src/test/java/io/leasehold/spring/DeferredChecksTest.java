package io.leasehold.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.LeaseSpec;
import io.leasehold.spring.JpaShop.Bill;
import io.leasehold.spring.JpaShop.Caller;
import io.leasehold.spring.JpaShop.Customer;
import jakarta.validation.ConstraintViolationException;
import jakarta.validation.Validation;
import jakarta.validation.constraints.NotNull;
import jakarta.validation.constraints.Size;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInvocation;
import org.aspectj.lang.annotation.Aspect;
import org.aspectj.lang.annotation.Before;
import org.hibernate.validator.messageinterpolation.ParameterMessageInterpolator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.EnableAspectJAutoProxy;
import org.springframework.context.event.EventListener;
import org.springframework.core.annotation.Order;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.support.CronTrigger;
import org.springframework.security.access.AccessDeniedException;
import org.springframework.security.access.prepost.PreAuthorize;
import org.springframework.security.authorization.AuthorizationResult;
import org.springframework.security.authorization.method.HandleAuthorizationDenied;
import org.springframework.security.authorization.method.MethodAuthorizationDeniedHandler;
import org.springframework.security.config.annotation.method.configuration.EnableMethodSecurity;
import org.springframework.security.config.annotation.method.configuration.EnableReactiveMethodSecurity;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.ResourceHolderSupport;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.validation.annotation.Validated;
import org.springframework.validation.beanvalidation.MethodValidationPostProcessor;
import reactor.core.publisher.Mono;

/** When a security check that reads data runs, and what a stranger gets. */
class DeferredChecksTest {

    private static final String EARLY = "early";
    private static final String INSIDE = "inside";

    @AutoClose
    private static final JpaShop SHOP = new JpaShop();

    private final Access access = new Access();
    private Runnable beforeKeyIsAskedFor = () -> {};
    private Instance instance;
    private Till till;

    @EnableMethodSecurity
    @EnableTransactionManagement
    static class Application {
        final List<LeaseSkippedEvent> skipped = new ArrayList<>();

        @Bean
        static MethodValidationPostProcessor validation() {
            MethodValidationPostProcessor validation = new MethodValidationPostProcessor();
            validation.setValidatorFactory(Validation.byDefaultProvider()
                    .configure()
                    .messageInterpolator(new ParameterMessageInterpolator())
                    .buildValidatorFactory());
            return validation;
        }

        @EventListener
        void note(LeaseSkippedEvent event) {
            skipped.add(event);
        }
    }

    public static class Access {
        final List<String> runs = new ArrayList<>();
        public boolean isOwner = true;
        Runnable reads = () -> {};

        public boolean allows() {
            runs.add(CurrentLease.find().isPresent() ? INSIDE : EARLY);
            reads.run();
            return isOwner;
        }
    }

    static class Masking implements MethodAuthorizationDeniedHandler {
        @Override
        public Object handleDeniedInvocation(MethodInvocation call, AuthorizationResult result) {
            return "***";
        }
    }

    @Validated
    @PreAuthorize("@access.allows()")
    static class Till {
        @Leased(value = "bill", ifTaken = Leased.IfTaken.THROW)
        @Transactional
        public void run(@NotNull Runnable work) {
            work.run();
        }

        @Leased("bill")
        public void skippable() {}

        @Leased("#{#name.trim()}")
        public void named(@NotNull @Size(max = 9) String name) {}

        @Leased(value = "#{#name}", permits = 2)
        public void limited(String name) {}

        @Leased("#{#name.trim()}")
        @HandleAuthorizationDenied(handlerClass = Masking.class)
        public String masked(String name) {
            return "secret";
        }

        @Scheduled(fixedDelay = 3_600_000)
        @Leased("job")
        public void job() {}

        @Leased(value = "held", atLeastFor = "1h", ifTaken = Leased.IfTaken.THROW)
        public void held() {}
    }

    static class Owners {
        @Leased("held")
        public void lookUp() {}

        @PreAuthorize("@access.isOwner || true")
        @Leased("held")
        public void lookUpChecked() {}
    }

    /** No check behind an aspect is tried early or deferred. */
    @Aspect
    @Order(0)
    @EnableAspectJAutoProxy
    static class Audit {
        @Before("execution(* held())")
        void note() {}
    }

    @BeforeEach
    void start() {
        startWith(context -> {});
    }

    private void startWith(Consumer<AnnotationConfigApplicationContext> more) {
        SHOP.reset();
        instance = Instance.of(
                UUID.randomUUID().toString(),
                context -> {
                    more.accept(context);
                    context.registerBean(PlatformTransactionManager.class, () -> SHOP.transactions);
                    context.registerBean("access", Access.class, () -> access);
                    context.registerBean(LeaseSpecs.class, () -> key -> {
                        beforeKeyIsAskedFor.run();
                        return LeaseSpec.of(key);
                    });
                },
                Application.class,
                Masking.class,
                Owners.class,
                ManualScheduler.class,
                Till.class);
        till = instance.bean(Till.class);
    }

    @AfterEach
    void stop() {
        instance.close();
    }

    private LeaseClient client() {
        return instance.bean(LeaseClient.class);
    }

    private void lastHolderPays() {
        beforeKeyIsAskedFor = () -> SHOP.elsewhere.execute("update Bill set paid = paid + 1 where id = 1");
    }

    private static long paid() {
        return SHOP.number("select paid from Bill where id = 1");
    }

    private static void assertDenied(Runnable call) {
        assertThatThrownBy(() -> SHOP.as(Caller.OPEN_IN_VIEW, call)).isInstanceOf(AccessDeniedException.class);
    }

    @ParameterizedTest
    @EnumSource
    void noPaymentIsLostAndNothingIsWarnedOf(Caller caller) {
        access.reads = () -> SHOP.bill(1);
        lastHolderPays();
        String warnings = Warnings.during(() -> SHOP.as(caller, () -> {
            SHOP.entities.find(Customer.class, 1L); // as a request loads its user
            till.run(() -> SHOP.bill(1).paid++);
        }));
        assertThat(paid()).isEqualTo(2);
        assertThat(warnings).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void anEntityThatABeanOfTheRequestKeepsIsReadOnceAndSaved(Caller caller) {
        List<Bill> kept = new ArrayList<>();
        access.reads = () -> kept.add(SHOP.bill(1));
        lastHolderPays();
        SHOP.as(caller, () -> till.run(() -> kept.get(0).paid++));
        assertThat(paid()).isEqualTo(2);
        assertThat(SHOP.statistics().getEntityLoadCount()).isEqualTo(1);
    }

    static Stream<Named<Consumer<Runnable>>> contexts() {
        DataSourceTransactionManager jdbc = new DataSourceTransactionManager(SHOP.elsewhere.getDataSource());
        DataSourceTransactionManager unsynchronized = new DataSourceTransactionManager(SHOP.elsewhere.getDataSource());
        unsynchronized.setTransactionSynchronization(DataSourceTransactionManager.SYNCHRONIZATION_NEVER);
        return Stream.of(
                Named.of("open-in-view", call -> SHOP.as(Caller.OPEN_IN_VIEW, call)),
                Named.of("a transaction of JPA", call -> SHOP.as(Caller.TRANSACTION, call)),
                Named.of("SUPPORTS", within(SHOP.transactions, TransactionDefinition.PROPAGATION_SUPPORTS)),
                Named.of("a transaction of JDBC", within(jdbc, TransactionDefinition.PROPAGATION_REQUIRED)),
                Named.of("no synchronization", within(unsynchronized, TransactionDefinition.PROPAGATION_REQUIRED)));
    }

    private static Consumer<Runnable> within(PlatformTransactionManager manager, int propagation) {
        TransactionTemplate template = new TransactionTemplate(manager);
        template.setPropagationBehavior(propagation);
        return call -> template.executeWithoutResult(status -> call.run());
    }

    @ParameterizedTest
    @MethodSource("contexts")
    void inAContextTheCheckRunsOnlyInsideTheLease(Consumer<Runnable> context) {
        context.accept(till::skippable);
        assertThat(access.runs).containsExactly(INSIDE);
    }

    @Test
    void withoutOneItIsTriedEarlyAlsoBesideABrokersChannel() {
        till.skippable();
        TransactionSynchronizationManager.bindResource("broker", new ResourceHolderSupport() {});
        try {
            till.skippable();
        } finally {
            TransactionSynchronizationManager.unbindResource("broker");
        }
        assertThat(access.runs).containsExactly(EARLY, INSIDE, EARLY, INSIDE);
    }

    @Test
    void atABusyKeyAStrangerIsDeniedAndNeitherRefusedNorSkippedNorValidated() throws Exception {
        access.isOwner = false;
        Lease taken = client().acquire("bill");
        assertDenied(() -> till.run(() -> {}));
        assertDenied(() -> till.run(null));
        assertDenied(till::skippable);
        assertThat(instance.bean(Application.class).skipped).isEmpty();
        taken.close();
    }

    @Test
    void theOwnerIsRefusedOrSkippedOrValidatedThere() throws Exception {
        Lease taken = client().acquire("bill");
        SHOP.as(Caller.OPEN_IN_VIEW, () -> {
            assertThatThrownBy(() -> till.run(() -> {})).isInstanceOf(LeaseHeldByOtherException.class);
            assertThatThrownBy(() -> till.run(null)).isInstanceOf(ConstraintViolationException.class);
            till.skippable();
        });
        assertThat(instance.bean(Application.class).skipped).hasSize(1);
        taken.close();
    }

    @Test
    void noValidatorRunsAfterACheckThatCouldNotDecide() throws Exception {
        access.reads = () -> {
            throw new IllegalStateException("needs the lease");
        };
        Lease taken = client().acquire("bill");
        assertThatThrownBy(() -> SHOP.as(Caller.OPEN_IN_VIEW, () -> till.run(null)))
                .isInstanceOf(LeaseHeldByOtherException.class);
        taken.close();
    }

    @Test
    void argumentsThatMakeNoKeyGetTheDenialBeforeTheViolation() {
        String tooLong = "x".repeat(9_999);
        SHOP.as(Caller.OPEN_IN_VIEW, () -> {
            assertThatThrownBy(() -> till.named(null)).isInstanceOf(ConstraintViolationException.class);
            assertThatThrownBy(() -> till.named(tooLong)).isInstanceOf(ConstraintViolationException.class);
        });
        access.isOwner = false;
        assertDenied(() -> till.named(null));
        assertDenied(() -> till.named(tooLong));
        assertDenied(() -> till.limited("x".repeat(LeaseSpec.MAX_KEY_BYTES)));
    }

    @Test
    void soDoesAKeyThatTheSpecsBeanRefuses() {
        access.isOwner = false;
        beforeKeyIsAskedFor = () -> {
            throw new IllegalStateException("unknown tenant");
        };
        assertDenied(till::skippable);
    }

    @ParameterizedTest
    @CsvSource({"false, false", "true, false", "false, true", "true, true"})
    void aLeasedGetterInTheCheckLeavesAStrangerNoMinimumHold(boolean hasOwnCheck, boolean isBehindAnAspect) {
        if (isBehindAnAspect) {
            instance.close();
            startWith(context -> context.register(Audit.class));
        }
        Owners owners = instance.bean(Owners.class);
        access.reads = hasOwnCheck ? owners::lookUpChecked : owners::lookUp;
        access.isOwner = false;
        assertDenied(till::held);
        access.isOwner = true;
        SHOP.as(Caller.OPEN_IN_VIEW, till::held);
        assertThatThrownBy(till::held).isInstanceOf(LeaseHeldByOtherException.class);
    }

    @Test
    void aHandlerAnswersWhetherTheKeyIsFreeOrBusyOrMissing() throws Exception {
        access.isOwner = false;
        Lease taken = client().acquire("busy");
        SHOP.as(Caller.OPEN_IN_VIEW, () -> {
            assertThat(till.masked("free")).isEqualTo("***");
            assertThat(till.masked("busy")).isEqualTo("***");
            assertThat(till.masked(null)).isEqualTo("***");
        });
        taken.close();
    }

    @Test
    void aDeniedCallerUsesUpNoScheduledRun() throws Exception {
        access.isOwner = false;
        assertDenied(till::job);
        instance.bean(TaskScheduler.class)
                .schedule(() -> assertDenied(till::skippable), new CronTrigger("* * * * * *"));
        instance.bean(ManualScheduler.class).fireAfter(Instant.now());
        assertThat(access.runs).containsExactly(EARLY, EARLY);
        assertThat(client().inspectAll(List.of("job", "bill"))).isEmpty();
    }

    @EnableReactiveMethodSecurity
    static class ReactiveApplication {}

    static class ReactiveTill {
        @PreAuthorize("@access.allows()")
        @Leased("bill")
        public Mono<String> read() {
            return Mono.just("secret");
        }
    }

    @Test
    void aReactiveMethodKeepsTheEarlyTry() throws Exception {
        access.isOwner = false;
        try (Instance reactive = Instance.of(
                UUID.randomUUID().toString(),
                context -> context.registerBean("access", Access.class, () -> access),
                ReactiveApplication.class,
                ReactiveTill.class)) {
            assertDenied(() -> reactive.bean(ReactiveTill.class).read().block());
            assertThat(reactive.bean(LeaseClient.class).inspect("bill")).isEmpty();
        }
    }
}
