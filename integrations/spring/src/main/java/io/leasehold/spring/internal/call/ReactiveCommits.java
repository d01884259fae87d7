package io.leasehold.spring.internal.call;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.ReactiveTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * Tracks the reactive transactions of one application, so that a call which is cut short can wait for their commits. A cancellation does not stop a commit,
 * and Spring does not tell whose it is. Thread-safe.
 */
@NullMarked
final class ReactiveCommits implements TransactionExecutionListener {

    private static final Duration POLL_PERIOD = Duration.ofMillis(5);
    private static final Duration MAX_WAIT = Duration.ofSeconds(5);

    /** A transaction that is past its work takes a moment until Spring reports its commit. */
    private static final int POLLS_UNTIL_REPORTED = 4;

    /** Says whether each one commits. It is weak and is polled, because Spring does not report each end. */
    private final Map<TransactionExecution, Boolean> open = Collections.synchronizedMap(new WeakHashMap<>());

    void watch(Object bean) {
        if (bean instanceof ReactiveTransactionManager && bean instanceof ConfigurableTransactionManager manager) {
            manager.addListener(this);
        }
    }

    @Override
    public void afterBegin(TransactionExecution transaction, @Nullable Throwable failure) {
        if (failure == null && !transaction.isReadOnly()) {
            open.put(transaction, false);
        }
    }

    @Override
    public void beforeCommit(TransactionExecution transaction) {
        open.replace(transaction, true);
    }

    @Override
    public void beforeRollback(TransactionExecution transaction) {
        open.remove(transaction);
    }

    @Override
    public void afterCommit(TransactionExecution transaction, @Nullable Throwable failure) {
        open.remove(transaction);
    }

    /** Completes when the commits have ended that are under way now, and after five seconds at the latest. */
    Mono<Void> awaitAll() {
        List<TransactionExecution> awaited;
        synchronized (open) {
            open.keySet().removeIf(TransactionExecution::isCompleted);
            awaited = List.copyOf(open.keySet());
        }
        return awaited.isEmpty()
                ? Mono.empty()
                : Flux.interval(POLL_PERIOD)
                        .takeUntil(polls -> awaited.stream().noneMatch(each -> mayBeCommitting(each, polls + 1)))
                        .then()
                        .timeout(MAX_WAIT, Mono.fromRunnable(() -> awaited.forEach(each -> open.remove(each, true))));
    }

    private boolean mayBeCommitting(TransactionExecution transaction, long polls) {
        Boolean isCommitting = open.get(transaction);
        return isCommitting != null && !transaction.isCompleted() && (isCommitting || polls < POLLS_UNTIL_REPORTED);
    }
}
