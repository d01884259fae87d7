package io.leasehold.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.Fence;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.LeaseLostException;
import io.leasehold.LeaseRecord;
import io.leasehold.spring.Leased.IfTaken;
import io.leasehold.spring.internal.scope.LeaseScope;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.annotation.Bean;
import org.springframework.core.task.TaskExecutor;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.support.JdbcUtils;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.transaction.support.TransactionTemplate;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** For how long a call has its lease, and what it does without one. */
class CallsTest {

    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private final String backEnd = UUID.randomUUID().toString();
    private final Instance instance = Instance.of(backEnd, Calls.class, Infrastructure.class);
    private final Calls calls = instance.bean(Calls.class);
    private final LeaseClient other = LeaseClient.open("local:" + backEnd);

    static class Infrastructure {
        private static final ThreadLocal<String> DECORATED = new ThreadLocal<>();

        @Bean
        PlatformTransactionManager orders() {
            return manager();
        }

        @Bean
        PlatformTransactionManager invoices() {
            return manager();
        }

        private static PlatformTransactionManager manager() {
            JdbcDataSource database = new JdbcDataSource();
            database.setURL("jdbc:h2:mem:");
            return new DataSourceTransactionManager(database);
        }

        @Bean
        ThreadPoolTaskExecutor executor() {
            ThreadPoolTaskExecutor executor = new ThreadPoolTaskExecutor();
            executor.setTaskDecorator(task -> () -> {
                DECORATED.set("decorated");
                task.run();
            });
            return executor;
        }
    }

    static class Calls {
        @Leased("#{#key}")
        <T> T under(String key, Supplier<T> work) {
            return work.get();
        }

        @Leased("k")
        CompletableFuture<String> later(CompletableFuture<String> work) {
            return work;
        }

        @Leased("k")
        Mono<String> mono(Mono<String> work) {
            return work;
        }

        @Leased(value = "k", waitFor = "1m")
        Flux<String> flux(Flux<String> work) {
            return work;
        }

        @Leased(value = "k", waitFor = "10ms", ifTaken = IfTaken.THROW)
        void mustRun() {}

        @Leased(value = "k", ifTaken = IfTaken.SKIP)
        int mayRun() {
            return 1;
        }

        @Leased(value = "k", atMostFor = "100ms")
        void hang() throws InterruptedException {
            new CountDownLatch(1).await();
        }
    }

    @AfterEach
    void close() {
        instance.close();
        other.close();
    }

    private boolean isTaken() {
        try {
            return other.inspect("k").filter(LeaseRecord::namesLease).isPresent();
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    private void inTransaction(String manager, Runnable work) {
        new TransactionTemplate(instance.bean(manager, PlatformTransactionManager.class))
                .executeWithoutResult(status -> work.run());
    }

    @Test
    void aLeaseLastsUntilEachTransactionOfItsCallerHasEnded() {
        inTransaction("orders", () -> {
            inTransaction("invoices", () -> {
                Fence first = calls.under("k", CurrentLease::fence);
                assertThat(CurrentLease.find()).isEmpty();
                assertThat(calls.under("k", CurrentLease::fence)).isEqualTo(first);
            });
            assertThat(isTaken()).isTrue();
        });
        assertThat(isTaken()).isFalse();
    }

    @Test
    void aRollbackEndsTheLeaseToo() {
        assertThatThrownBy(() -> inTransaction(
                        "orders",
                        () -> calls.under("k", () -> {
                            throw new IllegalStateException("on purpose");
                        })))
                .hasMessage("on purpose");
        assertThat(isTaken()).isFalse();
        assertThat(LeaseScope.fences()).isEmpty();
    }

    /** As when the server has ended the session of a paused transaction. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aTransactionThatLosesItsConnectionEndsTheLeaseToo(boolean rollsBack) {
        DataSource database = ((DataSourceTransactionManager) instance.bean("orders", PlatformTransactionManager.class))
                .getDataSource();
        assertThatThrownBy(() -> inTransaction("orders", () -> {
                    calls.under("k", () -> 1);
                    JdbcUtils.closeConnection(DataSourceUtils.getConnection(database));
                    if (rollsBack) {
                        throw new IllegalStateException("on purpose");
                    }
                }))
                .isInstanceOf(TransactionSystemException.class);
        assertThat(isTaken()).isFalse();
        assertThat(LeaseScope.fences()).isEmpty();
    }

    @Test
    void anOuterKeyCanBeEnteredAgainUnderAnotherOne() {
        assertThat(calls.under("k", () -> calls.under("b", () -> calls.under("k", LeaseScope::fences))))
                .extracting(Fence::key)
                .containsExactly("k", "b");
    }

    @Test
    void aLeaseFollowsWorkIntoAnExecutorAndLeavesWithIt() {
        TaskExecutor executor = instance.bean(TaskExecutor.class);
        Supplier<String> seen = () -> CompletableFuture.supplyAsync(
                        () -> Infrastructure.DECORATED.get() + " "
                                + CurrentLease.find().map(Lease::key),
                        executor)
                .join();
        assertThat(calls.under("k", seen)).isEqualTo("decorated Optional[k]");
        assertThat(seen.get()).isEqualTo("decorated Optional.empty");
    }

    @Test
    void aCancelledResultLeavesTheKeyToTheWorkAndNoLonger() {
        CompletableFuture<String> work = new CompletableFuture<>();
        calls.later(work).cancel(true);
        assertThat(isTaken()).isTrue();
        work.complete("done");
        assertThat(isTaken()).isFalse();
    }

    @Test
    void eachSubscriptionHasALeaseUntilItEnds() {
        Mono<String> mono = calls.mono(Mono.delay(Duration.ofMillis(10)).map(tick -> "taken: " + isTaken()));
        assertThat(isTaken()).isFalse();
        assertThat(List.of(mono.block(PATIENCE), mono.block(PATIENCE))).containsOnly("taken: true");
        assertThat(calls.flux(Flux.just("a").concatWith(mono)).collectList().block(PATIENCE))
                .containsExactly("a", "taken: true");
        assertThatThrownBy(() -> calls.mono(Mono.error(new IllegalStateException("on purpose")))
                        .block(PATIENCE))
                .hasMessage("on purpose");
        assertThat(isTaken()).isFalse();
    }

    @Test
    void aCancellationEndsTheLeaseOrTheWait() {
        Disposable holder = calls.flux(Flux.never()).subscribe();
        await().until(this::isTaken);
        assertThatThrownBy(() -> calls.mono(Mono.just("a")).block(PATIENCE))
                .isInstanceOf(LeaseHeldByOtherException.class);
        calls.flux(Flux.never()).subscribe().dispose();
        holder.dispose();
        await().until(() ->
                !isTaken() && instance.bean(LeaseClient.class).held().isEmpty());
    }

    @Test
    void aCallCanThrowOrBeSkipped() throws InterruptedException {
        try (Lease taken = other.acquire("k")) {
            assertThatThrownBy(calls::mustRun).isInstanceOf(LeaseHeldByOtherException.class);
            assertThat(calls.mayRun()).isZero();
        }
    }

    @Test
    void aMethodThatHangsIsInterruptedAtItsLimit() {
        assertThatThrownBy(calls::hang).isInstanceOf(LeaseLostException.class);
        await().until(() -> !isTaken());
    }

    static class Misspelt {
        @Leased("order/#{#orderID}")
        void job(int orderId) {}
    }

    @Test
    void aKeyIsNeverMadeOfNothing() {
        assertThatThrownBy(() -> Instance.of(backEnd, Misspelt.class))
                .hasMessageContaining("#orderID")
                .hasMessageContaining("[orderId]");
        assertThatThrownBy(() -> calls.under(null, () -> 1)).hasMessageContaining("#key is null");
    }
}
