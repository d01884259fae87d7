package io.leasehold.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Lease;
import io.leasehold.LeaseLostException;
import io.leasehold.testing.TestLeases;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.aspectj.lang.ProceedingJoinPoint;
import org.aspectj.lang.annotation.Around;
import org.aspectj.lang.annotation.Aspect;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.EnableAspectJAutoProxy;
import org.springframework.core.Ordered;
import org.springframework.resilience.annotation.EnableResilientMethods;
import org.springframework.resilience.annotation.Retryable;
import reactor.core.publisher.Mono;

/** Advice that repeats or delays a method runs inside the lease, and can outlast it. */
class RetriesTest {

    @AutoClose
    private final TestLeases leases = TestLeases.open();

    @AutoClose
    private final Instance instance = Instance.of(leases.client(), Resilient.class, Payments.class, Throttle.class);

    private final Payments payments = instance.bean(Payments.class);
    private final AtomicInteger attempts = new AtomicInteger();

    /** Spring Boot applies the retry's post-processor before ours, too. */
    @EnableResilientMethods(proxyTargetClass = true, order = Ordered.LOWEST_PRECEDENCE - 2)
    @EnableAspectJAutoProxy(proxyTargetClass = true)
    static class Resilient {}

    static class Payments {
        @Leased("k")
        public Mono<Void> withoutAdvice() {
            return Mono.empty();
        }

        @Leased("k")
        @Retryable(maxRetries = Long.MAX_VALUE, delay = 1)
        public void pay(Consumer<Lease> attempt, Lease lease) {
            attempt.accept(lease);
        }

        @Leased(value = "k", interrupt = false)
        @Retryable(delay = 1)
        public void payUndisturbed(Consumer<Lease> attempt, Lease lease) {
            attempt.accept(lease);
        }

        @Leased(value = "k", interrupt = false)
        @Retryable(delay = 1)
        public Mono<Void> payLater(Consumer<Lease> attempt, Lease lease) {
            return Mono.fromRunnable(() -> attempt.accept(lease));
        }

        @Leased(value = "k", interrupt = false)
        public void throttled(Consumer<Lease> whileWaiting, Runnable work) {
            work.run();
        }
    }

    @Aspect
    static class Throttle {
        @Around(value = "execution(* throttled(..)) && args(whileWaiting, ..)", argNames = "call,whileWaiting")
        public Object delay(ProceedingJoinPoint call, Consumer<Lease> whileWaiting) throws Throwable {
            whileWaiting.accept(CurrentLease.find().orElseThrow());
            return call.proceed();
        }
    }

    private Consumer<Lease> failingAfter(Consumer<Lease> event) {
        return lease -> {
            if (attempts.incrementAndGet() == 1) {
                event.accept(lease);
                throw new IllegalStateException("the first attempt");
            }
        };
    }

    @Test
    void aFirstAttemptUsesUpNoLookOfATest() {
        assertThat(looksOf(() -> payments.pay(lease -> {}, null))).isZero();
        assertThat(looksOf(payments.payLater(lease -> {}, null)::block))
                .isEqualTo(looksOf(payments.withoutAdvice()::block));
    }

    private int looksOf(Runnable call) {
        int before = leases.looks();
        call.run();
        return leases.looks() - before;
    }

    @Test
    void anOrdinaryFailureIsRetried() {
        payments.pay(failingAfter(lease -> {}), null);
        assertThat(attempts.getAndSet(0)).isEqualTo(2);
        payments.payLater(failingAfter(lease -> {}), null).block();
        assertThat(attempts).hasValue(2);
    }

    @Test
    void aLossEndsRetriesWithoutALimitAlthoughTheMethodHasSwallowedItsInterrupt() {
        CompletableFuture<Boolean> staysInterrupted = CompletableFuture.supplyAsync(
                () -> {
                    assertThatThrownBy(() -> payments.pay(failingAfter(this::loseAndSwallowInterrupt), null))
                            .isInstanceOf(LeaseLostException.class);
                    return Thread.interrupted();
                },
                task -> Thread.ofPlatform().daemon().start(task));
        assertThat(staysInterrupted).succeedsWithin(Duration.ofSeconds(30)).isEqualTo(false);
        assertThat(attempts).hasValue(1);
    }

    private void loseAndSwallowInterrupt(Lease lease) {
        CompletableFuture<Void> unused = CompletableFuture.runAsync(() -> leases.expire(lease));
        assertThatThrownBy(new CountDownLatch(1)::await).isInstanceOf(InterruptedException.class);
    }

    @Test
    void aMethodThatIsNotInterruptedGetsNoFurtherAttempt() {
        assertThatThrownBy(() -> payments.payUndisturbed(failingAfter(leases::expire), null))
                .isInstanceOf(LeaseLostException.class);
        assertThat(attempts).hasValue(1);
    }

    @Test
    void norDoesAMonoToWhichTheRetrySubscribesAgain() {
        assertThatThrownBy(payments.payLater(failingAfter(leases::expire), null)::block)
                .hasCauseInstanceOf(LeaseLostException.class);
        assertThat(attempts).hasValue(1);
    }

    @Test
    void norDoesAMethodWhoseClientHasClosed() {
        assertThatThrownBy(() -> payments.payUndisturbed(
                        failingAfter(lease -> leases.client().close()), null))
                .isInstanceOf(LeaseLostException.class);
        assertThat(attempts).hasValue(1);
    }

    @Test
    void aMethodDoesNotBeginAfterAThrottleThatHasOutlastedItsLease() {
        assertThatThrownBy(() -> payments.throttled(leases::expire, attempts::incrementAndGet))
                .isInstanceOf(LeaseLostException.class);
        assertThat(attempts).hasValue(0);
    }
}
