package io.leasehold.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.Fence;
import io.leasehold.Lease;
import io.leasehold.LeaseAdmin.RevokeOrder;
import io.leasehold.LeaseAdmin.Urgency;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.LeaseLostException;
import io.leasehold.LeaseSpec;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.Scheduled;

class LeasedTest {

    private static final Duration PATIENCE = Duration.ofSeconds(5);

    private final String backEnd = UUID.randomUUID().toString();
    private final Instance one = Instance.of(backEnd, Jobs.class);
    private final Instance two = Instance.of(backEnd, Jobs.class);

    @AfterEach
    void close() {
        one.close();
        two.close();
    }

    record Order(int id) {}

    @SuppressWarnings("unused")
    static class Jobs {
        final CountDownLatch began = new CountDownLatch(1);
        final CountDownLatch end = new CountDownLatch(1);
        int runs;

        @Leased("report")
        void report() throws InterruptedException {
            runs++;
            began.countDown();
            end.await();
        }

        @Leased("report")
        int count() {
            return ++runs;
        }

        @Leased(value = "report", waitFor = "1m")
        int countLater() {
            return ++runs;
        }

        @Leased("order/#{#order.id}")
        String keyOf(Order order, Lease lease, Fence fence) {
            assertThat(fence).isEqualTo(lease.fence());
            return lease.key();
        }

        @Leased("report")
        void outer() {
            assertThat(inner.count()).isPositive();
        }

        @Leased(value = "short", atLeastFor = "PT1H")
        void brief() {
            runs++;
        }

        @Leased("later")
        CompletionStage<String> later(CompletableFuture<String> work) {
            return work;
        }

        private Jobs inner = this;
    }

    private boolean isFree(String key) throws InterruptedException {
        return !two.bean(LeaseClient.class).inspect(key).orElseThrow().namesLease();
    }

    private CompletableFuture<Void> start(Work work) {
        return CompletableFuture.runAsync(() -> {
            try {
                work.run();
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            }
        });
    }

    @FunctionalInterface
    private interface Work {
        void run() throws InterruptedException;
    }

    @Test
    void aMethodRunsOnOneInstanceAtATime() throws Exception {
        Jobs here = one.bean(Jobs.class);
        CompletableFuture<Void> report = start(here::report);
        target(here).began.await();
        Jobs there = two.bean(Jobs.class);
        there.report(); // is skipped, and so returns at once
        assertThatThrownBy(there::count).isInstanceOf(LeaseHeldByOtherException.class);
        CompletableFuture<Integer> waiting = CompletableFuture.supplyAsync(there::countLater);
        assertThat(waiting).isNotDone();
        target(here).end.countDown();
        report.join();
        assertThat(waiting.get(60, TimeUnit.SECONDS)).isEqualTo(1);
        await().until(() -> isFree("report"));
    }

    /** A proxy has fields of its own, which nobody sets. */
    private static Jobs target(Jobs proxy) {
        return (Jobs) AopProxyUtils.getSingletonTarget(proxy);
    }

    @Test
    void keysCanBeExpressionsAndTheMethodGetsItsLease() {
        assertThat(one.bean(Jobs.class).keyOf(new Order(7), null, null)).isEqualTo("order/7");
    }

    @Test
    void aCallUnderTheSameLeaseNeedsNoOtherOne() {
        Jobs jobs = one.bean(Jobs.class);
        target(jobs).inner = jobs;
        jobs.outer();
        assertThat(target(jobs).runs).isEqualTo(1);
        assertThat(CurrentLease.find()).isEmpty();
    }

    @Test
    void aShortMethodKeepsItsKeyForAsLongAsItSays() throws Exception {
        one.bean(Jobs.class).brief();
        two.bean(Jobs.class).brief();
        assertThat(target(two.bean(Jobs.class)).runs).isZero();
    }

    @Test
    void theLeaseLastsUntilAnAsynchronousResultIsThere() throws Exception {
        CompletableFuture<String> work = new CompletableFuture<>();
        CompletionStage<String> result = one.bean(Jobs.class).later(work);
        assertThat(isFree("later")).isFalse();
        work.complete("done");
        assertThat(result.toCompletableFuture().get()).isEqualTo("done");
        await().until(() -> isFree("later"));
    }

    @Test
    void aLostLeaseInterruptsTheMethodAndNothingThatFollows() throws Exception {
        Jobs jobs = one.bean(Jobs.class);
        CompletableFuture<Boolean> stillInterrupted = new CompletableFuture<>();
        Thread worker = new Thread(() -> {
            try {
                jobs.report();
            } catch (LeaseLostException e) {
                stillInterrupted.complete(Thread.currentThread().isInterrupted());
            } catch (InterruptedException e) {
                stillInterrupted.completeExceptionally(e);
            }
        });
        worker.start();
        target(jobs).began.await();
        revoke("report");
        assertThat(stillInterrupted.get(30, TimeUnit.SECONDS)).isFalse();
        worker.join();
    }

    private void revoke(String key) throws InterruptedException {
        two.bean(LeaseClient.class).admin().revoke(key, new RevokeOrder("ann", "test", Urgency.NOW), PATIENCE);
    }

    @Test
    void theApplicationSaysHowKeysAreLeased() throws Exception {
        LeaseSpecs specs = key -> LeaseSpec.of(key).ttl(Duration.ofMinutes(3));
        try (Instance other =
                Instance.of(backEnd, context -> context.registerBean(LeaseSpecs.class, () -> specs), Jobs.class)) {
            other.bean(Jobs.class).count();
            assertThat(two.bean(LeaseClient.class)
                            .inspect("report")
                            .orElseThrow()
                            .ttl())
                    .isEqualTo(Duration.ofMinutes(3));
        }
    }

    static class Private {
        @Leased("k")
        private void job() {}
    }

    static class Final {
        @Leased("k")
        final void job() {}
    }

    static class Static {
        @Leased("k")
        static void job() {}
    }

    static final class FinalClass {
        @Leased("k")
        void job() {}
    }

    static class Asynchronous {
        @Async
        @Leased("k")
        void job() {}
    }

    static class Reactive {
        @Leased("k")
        Flow.Publisher<String> job() {
            return subscriber -> {};
        }
    }

    static class WrongTime {
        @Leased(value = "k", waitFor = "soon")
        void job() {}
    }

    static class WaitingFiring {
        @Scheduled(cron = "0 0 2 * * *")
        @Leased(value = "k", waitFor = "1m")
        void job() {}
    }

    static class EmptyKey {
        @Leased("")
        void job() {}
    }

    @ParameterizedTest
    @ValueSource(
            classes = {
                Private.class,
                Final.class,
                Static.class,
                FinalClass.class,
                Asynchronous.class,
                Reactive.class,
                WrongTime.class,
                WaitingFiring.class,
                EmptyKey.class
            })
    void anApplicationDoesNotStartWithAMethodThatCannotBeLeased(Class<?> bean) {
        assertThatThrownBy(() -> Instance.of(backEnd, bean))
                .rootCause()
                .isInstanceOfAny(IllegalStateException.class, IllegalArgumentException.class);
        assertThatThrownBy(() -> Instance.of(backEnd, bean)).hasMessageContaining("job()");
    }

    static class AsynchronousCronJob {
        @Async
        @Scheduled(cron = "0 0 2 * * *")
        @Leased("k")
        void job() {}
    }

    @Test
    void theErrorForAnAsynchronousMethodNamesAtLeastForIfItIsScheduled() {
        assertThatThrownBy(() -> Instance.of(backEnd, AsynchronousCronJob.class))
                .hasMessageContaining("call a @Leased one with atLeastFor");
        assertThatThrownBy(() -> Instance.of(backEnd, Asynchronous.class)).hasMessageNotContaining("atLeastFor");
    }
}
