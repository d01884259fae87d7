package io.leasehold.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.Fence;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseHeldByOtherException;
import jakarta.validation.Constraint;
import jakarta.validation.ConstraintValidator;
import jakarta.validation.ConstraintValidatorContext;
import jakarta.validation.ConstraintViolationException;
import jakarta.validation.Payload;
import jakarta.validation.constraints.NotNull;
import jakarta.validation.constraints.Positive;
import jakarta.validation.constraints.Size;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.aspectj.lang.ProceedingJoinPoint;
import org.aspectj.lang.annotation.Around;
import org.aspectj.lang.annotation.Aspect;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.EnableAspectJAutoProxy;
import org.springframework.context.event.EventListener;
import org.springframework.core.annotation.Order;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.security.access.AccessDeniedException;
import org.springframework.security.access.prepost.PreAuthorize;
import org.springframework.security.access.prepost.PreFilter;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.config.annotation.method.configuration.EnableMethodSecurity;
import org.springframework.security.config.annotation.method.configuration.EnableReactiveMethodSecurity;
import org.springframework.security.core.context.ReactiveSecurityContextHolder;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.validation.annotation.Validated;
import org.springframework.validation.beanvalidation.MethodValidationPostProcessor;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The lease protects the application's permissions, validators and aspects, and a call that they reject costs the next caller nothing. */
class AdviceInPlaceTest {

    private static final Duration MAX_WAIT = Duration.ofSeconds(30);

    /** What the instances share, as they would in a database. */
    private static final List<String> WORK = new CopyOnWriteArrayList<>();

    private static final List<String> CHECKED_CODES = new CopyOnWriteArrayList<>();

    private final String backEnd = UUID.randomUUID().toString();
    private final List<Instance> instances = new ArrayList<>();

    @Retention(RetentionPolicy.RUNTIME)
    @Constraint(validatedBy = Codes.class)
    public @interface OneTimeCode {
        String message() default "is used up";

        Class<?>[] groups() default {};

        Class<? extends Payload>[] payload() default {};
    }

    public static class Codes implements ConstraintValidator<OneTimeCode, String> {
        @Override
        public boolean isValid(String code, ConstraintValidatorContext context) {
            CHECKED_CODES.add(code);
            return Collections.frequency(CHECKED_CODES, code) == 1;
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAspectJAutoProxy
    @EnableMethodSecurity
    static class Servlet {}

    @Configuration(proxyBeanMethods = false)
    @EnableAspectJAutoProxy
    @EnableReactiveMethodSecurity
    static class WebFlux {}

    @Configuration(proxyBeanMethods = false)
    static class Validating {
        @Bean
        static MethodValidationPostProcessor validation() {
            return OtherAdviceTest.Advice.validation();
        }
    }

    @Aspect
    @Order(1)
    static class Early {
        @Around("within(*..AdviceInPlaceTest.Shop) && execution(* pay(..))")
        Object once(ProceedingJoinPoint call) throws Throwable {
            return WORK.isEmpty() ? call.proceed() : null;
        }

        @Around("within(*..AdviceInPlaceTest.Shop) && execution(* payLater(..))")
        Object onceLater(ProceedingJoinPoint call) throws Throwable {
            return WORK.isEmpty() ? call.proceed() : Mono.empty();
        }

        @Around("within(*..AdviceInPlaceTest.Shop) && execution(* book*(..))")
        Object fillsIn(ProceedingJoinPoint call) throws Throwable {
            return call.proceed(new Object[] {"acme"});
        }

        @Around("within(*..AdviceInPlaceTest.Shop) && execution(* order*(..)) && args(count)")
        Object answers(ProceedingJoinPoint call, int count) throws Throwable {
            try {
                return count == 7 ? "cached" : call.proceed();
            } catch (ConstraintViolationException | AccessDeniedException e) {
                return "rejected";
            }
        }
    }

    @Validated
    public static class Shop {
        final List<LeaseSkippedEvent> skips = new CopyOnWriteArrayList<>();

        @EventListener
        public void skipped(LeaseSkippedEvent event) {
            skips.add(event);
        }

        public List<LeaseSkippedEvent> skips() {
            return skips;
        }

        public boolean isOpen() {
            return WORK.isEmpty();
        }

        public boolean isLeased() {
            return CurrentLease.find().isPresent();
        }

        @PreAuthorize("hasRole('ADMIN')")
        @Leased(value = "k", waitFor = "1m")
        public void pay() {
            WORK.add("payment");
        }

        @PreAuthorize("hasRole('ADMIN')")
        @Leased(value = "k", waitFor = "1m")
        public Mono<Void> payLater() {
            return Mono.fromRunnable(() -> WORK.add("payment"));
        }

        @PreAuthorize("this.isOpen()")
        @Leased(value = "k", waitFor = "1m")
        public void refund() {
            WORK.add("refund");
        }

        @PreAuthorize("hasRole('ADMIN') and this.isOpen()")
        @Leased(value = "k", waitFor = "1m")
        public Mono<Void> refundLater() {
            return Mono.fromRunnable(() -> WORK.add("refund"));
        }

        @PreFilter("this.isLeased()")
        @Leased("k")
        public List<String> filtered(List<String> items) {
            return items;
        }

        @PreFilter("filterObject == authentication.name")
        @Leased(value = "k", waitFor = "1m")
        public Mono<List<String>> filteredLater(List<String> names) {
            return Mono.just(names);
        }

        @PreAuthorize("#fence.key() == 'k'")
        @Leased("k")
        public Flux<String> fenced(Fence fence) {
            return Flux.just("a", "b");
        }

        @Leased("k")
        public void register(@OneTimeCode String code) {
            WORK.add(code);
        }

        @Leased("k")
        public Mono<Void> registerLater(@OneTimeCode String code) {
            return Mono.fromRunnable(() -> WORK.add(code));
        }

        @Leased("k")
        public String book(@NotNull String tenant) {
            return tenant;
        }

        @Leased("k")
        public Mono<String> bookLater(@NotNull String tenant) {
            return Mono.just(tenant);
        }

        @PreAuthorize("#count < 10")
        @Leased(value = "k", atLeastFor = "10m")
        public String order(@Positive int count) {
            return "ordered";
        }

        @PreAuthorize("#count < 10")
        @Leased(value = "k", atLeastFor = "10m")
        public Mono<String> orderLater(@Positive int count) {
            return Mono.just("ordered");
        }

        @Leased(value = "p", permits = 1, atLeastFor = "10m")
        public @NotNull String confirm(@Positive int count, String result) {
            return result;
        }

        @Leased("user/#{#name}")
        public void rename(@Size(max = 20) String name) {}
    }

    private Shop shop(Class<?> security) {
        Instance instance = Instance.of(backEnd, security, Validating.class, Early.class, Shop.class);
        instances.add(instance);
        return instance.bean(Shop.class);
    }

    private LeaseClient client() {
        return instances.get(0).bean(LeaseClient.class);
    }

    private static TestingAuthenticationToken admin() {
        return new TestingAuthenticationToken("ann", "", "ROLE_ADMIN");
    }

    private static <T> T asAdmin(Mono<T> call) {
        return call.contextWrite(ReactiveSecurityContextHolder.withAuthentication(admin()))
                .block(MAX_WAIT);
    }

    @AfterEach
    void close() {
        instances.forEach(Instance::close);
        WORK.clear();
        CHECKED_CODES.clear();
    }

    /** Both calls have done all that precedes the lease before one of them gets it. */
    private void assertDoneOnce(Class<?> security, Consumer<Shop> call) throws Exception {
        List<Shop> shops = List.of(shop(security), shop(security));
        List<CompletableFuture<Void>> calls = new ArrayList<>();
        try (LeaseClient other = LeaseClient.open("local:" + backEnd);
                Lease busy = other.acquire("k")) {
            for (Shop shop : shops) {
                calls.add(CompletableFuture.runAsync(() -> callAsAdmin(shop, call), task -> new Thread(task).start()));
            }
            await().until(() -> client().inspect("k").orElseThrow().queue().size() == 2);
        }
        assertThat(calls).allSatisfy(each -> assertThat(each).succeedsWithin(MAX_WAIT));
        assertThat(WORK).hasSize(1);
    }

    private static void callAsAdmin(Shop shop, Consumer<Shop> call) {
        SecurityContextHolder.getContext().setAuthentication(admin());
        try {
            call.accept(shop);
        } catch (AccessDeniedException e) {
            assertThat(WORK).isNotEmpty();
        }
    }

    @Test
    void anAspectForIdempotencyPaysOnce() throws Exception {
        assertDoneOnce(Servlet.class, Shop::pay);
    }

    @Test
    void anAspectForIdempotencyPaysOnceInAReactiveMethod() throws Exception {
        assertDoneOnce(WebFlux.class, shop -> asAdmin(shop.payLater()));
    }

    @Test
    void aPermissionSeesTheLastHoldersWork() throws Exception {
        assertDoneOnce(Servlet.class, Shop::refund);
    }

    @ParameterizedTest
    @ValueSource(classes = {Servlet.class, WebFlux.class})
    void thePermissionOfAReactiveMethodSeesItsCallerAndTheLastHoldersWork(Class<?> security) throws Exception {
        assertDoneOnce(security, shop -> asAdmin(shop.refundLater()));
    }

    @Test
    void argumentsAreFilteredOnlyUnderTheLease() {
        assertThat(shop(Servlet.class).filtered(new ArrayList<>(List.of("a")))).containsExactly("a");
    }

    @Test
    void theFilterOfAReactiveMethodSeesItsCaller() throws Exception {
        Shop shop = shop(Servlet.class);
        CompletableFuture<List<String>> names;
        try (Lease busy = client().acquire("k")) {
            SecurityContextHolder.getContext().setAuthentication(admin());
            names = shop.filteredLater(new ArrayList<>(List.of("ann", "bob"))).toFuture();
            SecurityContextHolder.clearContext();
        }
        assertThat(names).succeedsWithin(MAX_WAIT).isEqualTo(List.of("ann"));
    }

    @Test
    void aReactivePermissionThatNeedsTheLeaseIsCheckedUnderIt() {
        assertThat(asAdmin(shop(WebFlux.class).fenced(null).collectList())).containsExactly("a", "b");
    }

    @Test
    void aValidatorRunsOnceAlsoAtABusyKey() throws Exception {
        Shop shop = shop(Servlet.class);
        shop.register("1");
        shop.registerLater("2").block(MAX_WAIT);
        assertThat(CHECKED_CODES).containsExactly("1", "2");

        try (Lease busy = client().acquire("k")) {
            assertThatThrownBy(() -> shop.register("1")).isInstanceOf(ConstraintViolationException.class);
            assertThatThrownBy(shop.registerLater("2")::block).isInstanceOf(ConstraintViolationException.class);
            assertThat(shop.skips()).isEmpty();
            assertThatThrownBy(() -> shop.register("3")).isInstanceOf(LeaseHeldByOtherException.class);
        }
        assertThat(CHECKED_CODES).containsExactly("1", "2", "1", "2", "3");
        assertThat(WORK).containsExactly("1", "2");
    }

    @Test
    void anArgumentThatMakesTheKeyTooLongGetsItsViolation() {
        assertThatThrownBy(() -> shop(Servlet.class).rename("x".repeat(600)))
                .isInstanceOf(ConstraintViolationException.class);
    }

    @Test
    void anAspectCanCompleteTheArguments() throws Exception {
        Shop shop = shop(Servlet.class);
        assertThat(shop.book(null)).isEqualTo("acme");
        assertThat(shop.bookLater(null).block(MAX_WAIT)).isEqualTo("acme");
        try (Lease busy = client().acquire("k")) {
            assertThatThrownBy(() -> shop.book(null)).isInstanceOf(LeaseHeldByOtherException.class);
            assertThatThrownBy(shop.bookLater(null)::block).isInstanceOf(LeaseHeldByOtherException.class);
        }
    }

    @Test
    void aRejectionThatAnAspectHidesLeavesNoHold() {
        Shop shop = shop(Servlet.class);
        assertThat(shop.order(-1)).isEqualTo("rejected");
        assertThat(shop.order(10)).isEqualTo("rejected");
        assertThat(shop(Servlet.class).order(1)).isEqualTo("ordered");
        assertThatThrownBy(() -> shop.order(1)).isInstanceOf(LeaseHeldByOtherException.class);
    }

    @Test
    void aRejectedSubscriberLeavesNoHold() {
        Shop shop = shop(WebFlux.class);
        assertThatThrownBy(() -> asAdmin(shop.orderLater(-1))).isInstanceOf(ConstraintViolationException.class);
        assertThatThrownBy(() -> asAdmin(shop.orderLater(10))).isInstanceOf(AccessDeniedException.class);
        assertThat(asAdmin(shop(WebFlux.class).orderLater(1))).isEqualTo("ordered");
        assertThatThrownBy(() -> asAdmin(shop.orderLater(1))).isInstanceOf(LeaseHeldByOtherException.class);
    }

    @Test
    void aCallThatAnAspectAnswersKeepsTheHold() {
        Shop shop = shop(Servlet.class);
        assertThat(shop.order(7)).isEqualTo("cached");
        assertThatThrownBy(() -> shop.order(1)).isInstanceOf(LeaseHeldByOtherException.class);
    }

    @Test
    void anInvalidResultKeepsTheHoldOfAPermitButAnInvalidArgumentDoesNot() {
        Shop shop = shop(Servlet.class);
        assertThatThrownBy(() -> shop.confirm(-1, "done")).isInstanceOf(ConstraintViolationException.class);
        assertThatThrownBy(() -> shop.confirm(1, null)).isInstanceOf(ConstraintViolationException.class);
        assertThatThrownBy(() -> shop.confirm(1, "done")).isInstanceOf(LeaseHeldByOtherException.class);
    }

    @Test
    void aCorrectedCallInTheSameTransactionKeepsTheHold() {
        Shop shop = shop(OtherAdviceTest.Advice.class);
        new TransactionTemplate(instances.get(0).bean(DataSourceTransactionManager.class))
                .executeWithoutResult(status -> assertThat(List.of(shop.order(-1), shop.order(1), shop.order(-1)))
                        .containsExactly("rejected", "ordered", "rejected"));
        assertThatThrownBy(() -> shop.order(1)).isInstanceOf(LeaseHeldByOtherException.class);
    }
}
