package io.leasehold.repository;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Cancels the deposit of the how-to on WebFlux during a slow commit, while another instance deposits into the same account. */
class CancellationDrillsTest {

    /** Has one balance for all instances. Others see a write only after its commit, which the drill can hold up and nobody can cancel. */
    private static final String DATABASE = """
            import org.springframework.transaction.TransactionDefinition;
            import org.springframework.transaction.reactive.*;
            import reactor.core.publisher.Mono;
            static volatile int committed;
            @Configuration
            @EnableTransactionManagement
            class Transactions {}
            @Component
            class Database extends AbstractReactiveTransactionManager {
                protected Object doGetTransaction(TransactionSynchronizationManager state) { return state; }
                protected boolean isExistingTransaction(Object state) { return ((TransactionSynchronizationManager) state).hasResource("begun"); }
                protected Mono<Void> doBegin(TransactionSynchronizationManager state, Object transaction, TransactionDefinition definition) {
                    return Mono.fromRunnable(() -> state.bindResource("begun", true));
                }
                protected Mono<Void> doCommit(TransactionSynchronizationManager state, GenericReactiveTransaction status) {
                    int balance = (Integer) state.getResource("balance");
                    return Mono.fromFuture(CompletableFuture.runAsync(
                            () -> { work.begin(); committed = balance; work.finish(balance); }, commit -> new Thread(commit).start()), true);
                }
                protected Mono<Void> doRollback(TransactionSynchronizationManager state, GenericReactiveTransaction status) { return Mono.empty(); }
            }
            """;

    /** The page's method saves through a service that has {@code @Transactional}. */
    private static final String APPLICATION = """
            import org.springframework.beans.factory.annotation.Autowired;
            static volatile Mono<Boolean> timeout = Mono.never();
            @Service
            class Balances {
                @Transactional
                public Mono<Void> save(int balance) {
                    return TransactionSynchronizationManager.forCurrentTransaction().doOnNext(state -> state.bindResource("balance", balance)).then();
                }
            }
            @Service
            class Accounts {
                @Autowired Balances balances;
                SHOWN
                Mono<Integer> balance(int id) { return Mono.fromSupplier(() -> committed); }
                Mono<Void> save(int id, int balance) { return balances.save(balance).timeout(timeout); }
            }
            public void start() { startSpring(); }
            public Object read() { return committed; }
            public void serve(long amount) throws Exception {
                CompletableFuture<?> cancellation = given(CompletableFuture.class);
                Mono<Boolean> signal = cancellation.isDone() ? Mono.never() : Mono.fromFuture(cancellation, true).thenReturn(true);
                boolean isInside = given(Boolean.class);
                timeout = isInside ? signal : Mono.never();
                bean(Accounts.class).deposit(7, (int) amount)
                        .takeUntilOther(isInside ? Mono.never() : signal)
                        .onErrorComplete(TimeoutException.class)
                        .block();
            }
            """;

    enum Cancellation {
        DISCONNECT,
        TIMEOUT_INSIDE_THE_METHOD
    }

    @TempDir
    Path directory;

    @ParameterizedTest
    @EnumSource
    void aCancellationDuringTheCommitLosesNoDeposit(Cancellation cause) throws Exception {
        cancelDuringTheCommit(deposit(), cause);
    }

    @ParameterizedTest
    @EnumSource
    void norIfOnlyTheCalledServiceHasATransaction(Cancellation cause) throws Exception {
        cancelDuringTheCommit(deposit().replacing("@Transactional", ""), cause);
    }

    @ParameterizedTest
    @EnumSource
    void aMethodWithoutItsLeaseIsNoticed(Cancellation cause) {
        PageCode code = deposit().replacing("@Leased.*", "");
        assertThatThrownBy(() -> cancelDuringTheCommit(code, cause))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("the balance after two committed deposits");
    }

    private static PageCode deposit() {
        return PageCode.of("webflux-and-coroutines", "Mono<Void> deposit(");
    }

    private void cancelDuringTheCommit(PageCode deposit, Cancellation cause) throws Exception {
        CompletableFuture<Void> cancellation = new CompletableFuture<>();
        boolean isInside = cause == Cancellation.TIMEOUT_INSIDE_THE_METHOD;
        try (Drill drill = new Drill(deposit.with(APPLICATION).with(DATABASE), directory, cancellation, isInside)) {
            DrillInstance first = drill.instances().get(0);
            DrillInstance second = drill.instances().get(1);
            drill.holdUp(() -> first.serve(100));
            cancellation.complete(null);
            drill.inBackground(() -> second.serve(20));
            drill.pass(Duration.ofSeconds(10));
            drill.passUntil(
                    "the second deposit is committed, unless the first still has the key",
                    () -> !drill.work().done().isEmpty() || !first.leases.held().isEmpty());
            drill.letGo();
            drill.passUntil("both are committed", () -> drill.work().done().size() == 2);

            assertThat(second.read())
                    .as("the balance after two committed deposits")
                    .isEqualTo(120);
        }
    }
}
