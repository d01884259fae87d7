package io.leasehold.spring.internal.scope;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** The end of a thread's present transactions. All who ask within one transaction share it, because Spring cannot forget a callback. */
@NullMarked
public final class TransactionsEnd implements TransactionSynchronization {

    private static final ThreadLocal<@Nullable TransactionsEnd> OF_THREAD = new ThreadLocal<>();

    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    private TransactionsEnd() {}

    /** Empty if the thread has no transaction. */
    public static Optional<CompletableFuture<Void>> ofThisThread() {
        boolean isSynchronized = TransactionSynchronizationManager.isSynchronizationActive();
        if (!isSynchronized && TransactionSynchronizationManager.isActualTransactionActive()) {
            return Optional.empty(); // Spring runs the callbacks of a transaction that has ended
        }
        TransactionsEnd known = isSynchronized ? OF_THREAD.get() : null;
        if (known != null && !known.ended.isDone()) {
            return Optional.of(known.ended);
        }
        TransactionsEnd end = new TransactionsEnd();
        OpenTransactions.afterAll(() -> end.ended.complete(null));
        if (end.ended.isDone()) {
            return Optional.empty();
        } else if (isSynchronized) {
            TransactionSynchronizationManager.registerSynchronization(end);
            OF_THREAD.set(end);
        }
        return Optional.of(end.ended);
    }

    @Override
    public void suspend() {
        OF_THREAD.remove();
    }

    @Override
    public void resume() {
        OF_THREAD.set(this);
    }

    @Override
    public void afterCompletion(int status) {
        OF_THREAD.remove();
    }
}
