package io.leasehold.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.Fence;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseLostException;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.annotation.Configuration;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.reactive.AbstractReactiveTransactionManager;
import org.springframework.transaction.reactive.GenericReactiveTransaction;
import org.springframework.transaction.reactive.TransactionSynchronization;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;
import org.springframework.transaction.reactive.TransactionalOperator;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** The lease of a reactive method lasts until the transaction has ended. */
class ReactiveTransactionsTest {

    private static final Duration MAX_WAIT = Duration.ofSeconds(30);

    private final Instance instance =
            Instance.of(UUID.randomUUID().toString(), Transactions.class, Manager.class, Calls.class);
    private final Calls calls = instance.bean(Calls.class);
    private final Manager manager = instance.bean(Manager.class);
    private final LeaseClient client = instance.bean(LeaseClient.class);
    private final TransactionalOperator transaction = TransactionalOperator.create(manager);

    @Configuration(proxyBeanMethods = false)
    @EnableTransactionManagement
    static class Transactions {}

    /** Begins a new transaction each time, which ends when the test allows it. */
    @SuppressWarnings("serial")
    static class Manager extends AbstractReactiveTransactionManager {
        final CompletableFuture<Void> isEnding = new CompletableFuture<>();
        final CompletableFuture<Void> mayEnd = new CompletableFuture<>();
        final AtomicInteger commits = new AtomicInteger();
        volatile boolean rollsBackAtOnce;

        @Override
        protected Object doGetTransaction(TransactionSynchronizationManager state) {
            return new Object();
        }

        @Override
        protected Mono<Void> doBegin(
                TransactionSynchronizationManager state, Object transaction, TransactionDefinition definition) {
            return Mono.empty();
        }

        @Override
        protected Mono<Void> doCommit(TransactionSynchronizationManager state, GenericReactiveTransaction status) {
            commits.incrementAndGet();
            return end();
        }

        private Mono<Void> end() {
            isEnding.complete(null);
            return Mono.fromFuture(mayEnd, true);
        }

        @Override
        protected Mono<Void> doRollback(TransactionSynchronizationManager state, GenericReactiveTransaction status) {
            return rollsBackAtOnce ? Mono.empty() : end();
        }
    }

    static class Calls {
        @Leased("k")
        Mono<Fence> once(Mono<?> work, Fence fence) {
            return work.thenReturn(fence);
        }

        @Leased(value = "k", interrupt = false)
        Mono<Void> uninterrupted() {
            return Mono.empty();
        }

        @Leased(value = "k", waitFor = "1m")
        Mono<Fence> waiting(Mono<?> work, Fence fence) {
            return work.thenReturn(fence);
        }

        @Leased(value = "p", permits = 2, waitFor = "1m")
        Flux<Fence> withPermit(Mono<?> work, Fence fence) {
            return work.thenReturn(fence).flux();
        }

        @Leased("k")
        @Transactional
        Mono<String> inOwnTransaction() {
            return Mono.just("written");
        }

        @Leased("k")
        @Transactional
        Mono<Void> inOwnTransaction(Mono<?> work) {
            return work.then();
        }
    }

    @AfterEach
    void close() {
        instance.close();
    }

    private Mono<Fence> once() {
        return calls.once(Mono.empty(), null);
    }

    @ParameterizedTest
    @ValueSource(strings = {"commit", "rollback", "failed commit"})
    void theKeyIsFreeOnlyWhenTheCallersTransactionHasEnded(String end) {
        Mono<Fence> call =
                calls.once(end.equals("rollback") ? Mono.error(new IllegalStateException()) : Mono.empty(), null);
        CompletableFuture<Fence> result =
                transaction.transactional(call).onErrorComplete().toFuture();
        manager.isEnding.join();
        assertThat(client.held()).hasSize(1);

        if (end.equals("failed commit")) {
            manager.mayEnd.completeExceptionally(new IllegalStateException("the commit has failed"));
        }
        manager.mayEnd.complete(null);
        assertThat(result).succeedsWithin(MAX_WAIT);
        assertThat(once().block(MAX_WAIT)).isNotNull();
    }

    @Test
    void aCancellationDoesNotOvertakeTheMethodsOwnCommit() {
        Disposable call = calls.inOwnTransaction().subscribe();
        manager.isEnding.join();
        call.dispose();
        assertThat(client.held()).hasSize(1);

        manager.mayEnd.complete(null);
        await().until(() -> client.held().isEmpty());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void neitherACancellationNorAnErrorOvertakesTheCommitOfAService(boolean isError) {
        CompletableFuture<Void> timeout = new CompletableFuture<>();
        Mono<?> service = transaction.transactional(Mono.just("written")).timeout(Mono.fromFuture(timeout));
        Disposable call = calls.once(service, null).onErrorComplete().subscribe();
        manager.isEnding.join();
        if (isError) {
            timeout.complete(null);
        } else {
            call.dispose();
        }
        await().during(Duration.ofMillis(200)).until(() -> client.held().size() == 1);

        manager.mayEnd.complete(null);
        await().atMost(Duration.ofSeconds(4)).until(() -> client.held().isEmpty());
    }

    @Test
    void aTransactionOfSomebodyElseThatDoesNotCommitKeepsNoKey() {
        CompletableFuture<Void> hasBegun = new CompletableFuture<>();
        Disposable other = transaction.transactional(Mono.never()).subscribe();
        Disposable call = calls.once(Mono.never().doOnRequest(count -> hasBegun.complete(null)), null)
                .subscribe();
        hasBegun.join();
        call.dispose();
        await().atMost(Duration.ofSeconds(4)).until(() -> client.held().isEmpty());
        other.dispose();
    }

    @Test
    @Tag("slow")
    void aCommitThatHangsKeepsTheKeyOnlyForAWhile() {
        Disposable call = calls.once(transaction.transactional(Mono.just("written")), null)
                .subscribe();
        manager.isEnding.join();
        call.dispose();
        await().atMost(MAX_WAIT).until(() -> client.held().isEmpty());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aMethodThatIsCancelledInAnInnerTransactionFreesItsKey(boolean hasNestedCall) {
        CompletableFuture<Void> hasBegun = new CompletableFuture<>();
        Mono<?> inner = transaction.transactional(Mono.never().doOnRequest(count -> hasBegun.complete(null)));
        Disposable call = calls.inOwnTransaction(hasNestedCall ? once().then(inner) : inner)
                .subscribe();
        hasBegun.join();
        call.dispose();
        manager.mayEnd.complete(null); // the outer rollback ends first

        await().until(() -> client.held().isEmpty());
        assertThat(manager.commits).hasValue(0);
    }

    @Test
    void aTransactionWhoseLeaseWasGivenUpCannotCommit() {
        try (Timers timers = new Timers()) {
            CompletableFuture<Void> result =
                    transaction.transactional(once().then(suspension())).toFuture();
            manager.isEnding.join();
            timers.runAll();
            assertThat(client.held()).isEmpty();

            manager.mayEnd.complete(null);
            assertThatThrownBy(result::join).hasRootCauseInstanceOf(LeaseLostException.class);
            assertThat(manager.commits).as("only the inner one").hasValue(1);
        }
    }

    @Test
    void aLongTransactionOfTheMethodKeepsItsLeaseAndCommits() {
        try (Timers timers = new Timers()) {
            CompletableFuture<Void> result =
                    calls.inOwnTransaction(suspension()).toFuture();
            manager.isEnding.join();
            timers.runAll();
            assertThat(client.held()).hasSize(1);

            manager.mayEnd.complete(null);
            assertThat(result).succeedsWithin(MAX_WAIT);
            assertThat(manager.commits).hasValue(2);
        }
    }

    @Test
    void theTimerDoesNotOvertakeACommit() {
        CompletableFuture<Void> isCommitting = new CompletableFuture<>();
        CompletableFuture<Void> mayCommit = new CompletableFuture<>();
        TransactionSynchronization slow = new TransactionSynchronization() {
            @Override
            public Mono<Void> beforeCompletion() {
                isCommitting.complete(null);
                return Mono.fromFuture(mayCommit);
            }
        };
        Mono<?> work = once().then(suspension())
                .then(TransactionSynchronizationManager.forCurrentTransaction())
                .doOnNext(current -> current.registerSynchronization(slow));
        manager.mayEnd.complete(null);
        try (Timers timers = new Timers()) {
            CompletableFuture<?> result = transaction.transactional(work).toFuture();
            isCommitting.join();
            timers.runAll();
            assertThat(client.held()).hasSize(1);

            mayCommit.complete(null);
            assertThat(result).succeedsWithin(MAX_WAIT);
            assertThat(client.held()).isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aLostLeaseStopsTheCallersCommitIfItWouldInterruptTheMethod(boolean interrupts) {
        manager.mayEnd.complete(null);
        Mono<?> loss = Mono.fromCompletionStage(() -> {
            Lease lease = client.held().get(0);
            lease.holdAtMostFor(Duration.ofMillis(1));
            return lease.ended().toCompletableFuture();
        });
        transaction
                .transactional((interrupts ? once() : calls.uninterrupted()).then(loss))
                .onErrorComplete(LeaseLostException.class)
                .block(MAX_WAIT);
        assertThat(manager.commits).hasValue(interrupts ? 0 : 1);
    }

    @Test
    void aCallbackThatFailsAfterTheCommitDoesNotKeepTheKey() {
        TransactionSynchronization failing = new TransactionSynchronization() {
            @Override
            public Mono<Void> afterCommit() {
                return Mono.error(new IllegalStateException("on purpose"));
            }
        };
        Mono<?> work = TransactionSynchronizationManager.forCurrentTransaction()
                .doOnNext(current -> current.registerSynchronization(failing));
        manager.mayEnd.complete(null);
        assertThatThrownBy(calls.inOwnTransaction(work)::block).isInstanceOf(IllegalStateException.class);
        assertThat(client.held()).isEmpty();

        try (Timers timers = new Timers()) {
            assertThatThrownBy(transaction.transactional(work.then(once()))::block)
                    .isInstanceOf(IllegalStateException.class);
            timers.runAll();
            assertThat(client.held()).isEmpty();
        }
        assertThat(manager.commits).hasValue(2);
    }

    @Test
    void anOuterRollbackDoesNotOvertakeTheCommitOfANestedMethod() {
        manager.rollsBackAtOnce = true;
        try (Timers timers = new Timers()) {
            Disposable call = calls.inOwnTransaction(calls.inOwnTransaction()).subscribe();
            manager.isEnding.join();
            call.dispose();
            assertThat(client.held()).hasSize(1);

            manager.mayEnd.complete(null);
            await().until(() -> {
                timers.runAll();
                return client.held().isEmpty();
            });
        }
    }

    private Mono<Void> suspension() {
        return transaction.transactional(Mono.empty());
    }

    /** Runs Reactor's timers without their delays. */
    private static final class Timers implements AutoCloseable {
        private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();

        Timers() {
            Schedulers.onScheduleHook("timers", task -> {
                tasks.add(task);
                return task;
            });
        }

        void runAll() {
            while (!tasks.isEmpty()) {
                tasks.remove().run();
            }
        }

        @Override
        public void close() {
            Schedulers.resetOnScheduleHook("timers");
        }
    }

    @Test
    void laterCallsShareTheLeaseEvenInAnInnerTransaction() {
        manager.mayEnd.complete(null);
        List<Fence> fences = transaction
                .transactional(Flux.concat(once(), once(), transaction.transactional(once()), once()))
                .collectList()
                .block(MAX_WAIT);
        assertThat(fences).hasSize(4).containsOnly(fences.get(0));
        assertThat(client.held()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void parallelCallsOfOneTransactionTakeTurns(int allowed) {
        manager.mayEnd.complete(null);
        AtomicInteger running = new AtomicInteger();
        AtomicInteger most = new AtomicInteger();
        Mono<?> work = Mono.fromRunnable(() -> most.accumulateAndGet(running.incrementAndGet(), Math::max))
                .then(Mono.delay(Duration.ofMillis(2)))
                .doOnNext(tick -> running.decrementAndGet());
        Flux<Fence> all =
                Flux.range(0, 20).flatMap(i -> allowed == 1 ? calls.waiting(work, null) : calls.withPermit(work, null));

        assertThat(transaction.transactional(all).count().block(MAX_WAIT)).isEqualTo(20);
        assertThat(most).hasValueBetween(1, allowed);
        await().until(() -> client.held().isEmpty());
    }

    @Test
    void aCancelledTransactionLeavesNoLeaseAndNoWaiter() {
        manager.mayEnd.complete(null);
        for (int i = 0; i < 200; i++) {
            Flux<Fence> two = Flux.merge(calls.waiting(Mono.empty(), null), calls.waiting(Mono.never(), null));
            transaction
                    .transactional(two)
                    .take(Duration.ofNanos(10_000L * i + 1))
                    .blockLast(MAX_WAIT);
        }
        assertThat(calls.waiting(Mono.empty(), null).block(MAX_WAIT)).isNotNull();
        await().until(() -> client.held().isEmpty());
    }

    /** Drops the callbacks as a rollback does that has copied them just before the call joined. */
    @Test
    void aTransactionThatHasOverlookedTheCallKeepsItsKeyOnlyUntilItEnds() {
        try (Timers timers = new Timers()) {
            Mono<?> work = once().then(TransactionSynchronizationManager.forCurrentTransaction())
                    .doOnNext(current -> {
                        current.clearSynchronization();
                        current.initSynchronization();
                    });
            CompletableFuture<?> result = transaction.transactional(work).toFuture();
            manager.isEnding.join();
            timers.runAll();
            assertThat(client.held()).hasSize(1);

            manager.mayEnd.complete(null);
            assertThat(result).succeedsWithin(MAX_WAIT);
            await().until(() -> client.held().isEmpty());
        }
    }

    @Test
    void theFinishedCallsOfAnOpenTransactionLeaveNoTimerThatRepeats() {
        Queue<AtomicInteger> runsOfTimers = new ConcurrentLinkedQueue<>();
        Schedulers.onScheduleHook("runs", task -> {
            AtomicInteger runs = new AtomicInteger();
            runsOfTimers.add(runs);
            return () -> {
                runs.incrementAndGet();
                task.run();
            };
        });
        try {
            manager.mayEnd.complete(null);
            Mono<Integer> heldAfterPause = once().repeat(9)
                    .then(Mono.delay(Duration.ofMillis(2500)))
                    .map(tick -> client.held().size());
            assertThat(transaction.transactional(heldAfterPause).block(MAX_WAIT))
                    .isEqualTo(1);
        } finally {
            Schedulers.resetOnScheduleHook("runs");
        }
        assertThat(runsOfTimers).isNotEmpty().allMatch(runs -> runs.get() <= 1);
        assertThat(client.held()).isEmpty();
    }

    @Test
    void parallelCallsWithTransactionsOfTheirOwnTakeTurns() {
        manager.mayEnd.complete(null);
        CompletableFuture<Void> hasBegun = new CompletableFuture<>();
        CompletableFuture<Void> allWait = new CompletableFuture<>();
        Mono<?> work = transaction.transactional(
                Mono.fromRunnable(() -> hasBegun.complete(null)).then(Mono.fromFuture(allWait)));
        CompletableFuture<Void> mayAsk = new CompletableFuture<>();
        Mono<Fence> call = calls.waiting(work, null);
        Flux<Fence> all = Flux.merge(Mono.fromFuture(mayAsk).thenMany(Flux.merge(call, call)), call);
        CompletableFuture<Long> count = transaction.transactional(all).count().toFuture();
        hasBegun.join();
        mayAsk.complete(null);
        allWait.complete(null);

        assertThat(count).succeedsWithin(MAX_WAIT).isEqualTo(3L);
    }

    @Test
    void aTransactionThatIsCancelledWhileSuspendedDoesNotKeepTheKeyForEver() {
        try (Timers timers = new Timers()) {
            CompletableFuture<Void> hasBegun = new CompletableFuture<>();
            Mono<?> inner = transaction.transactional(Mono.never().doOnRequest(count -> hasBegun.complete(null)));
            Disposable call = transaction.transactional(once().then(inner)).subscribe();
            hasBegun.join();
            assertThat(client.held()).hasSize(1);
            call.dispose();
            manager.mayEnd.complete(null); // the outer rollback ends first

            timers.runAll();
            assertThat(client.held()).isEmpty();
        }
    }
}
