package io.leasehold.spring;

import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.reactive.TransactionContext;
import org.springframework.transaction.reactive.TransactionSynchronization;
import reactor.core.publisher.Mono;
import reactor.util.context.ContextView;

/** The reactive transaction around one subscription. It keeps that subscription's lease, so that the next holder sees the commit. Thread-safe. */
final class CallerTransaction implements TransactionSynchronization {

    private final IdleLeases idleLeases;
    private @Nullable Holding kept;
    private boolean isOver;

    private CallerTransaction(IdleLeases idleLeases) {
        this.idleLeases = idleLeases;
    }

    /** Must run at the subscription: a grant comes on another thread, where a cancellation may be ending the transaction. */
    static Optional<CallerTransaction> join(ContextView subscriber) {
        return subscriber
                .<TransactionContext>getOrEmpty(TransactionContext.class)
                .map(CallerTransaction::register);
    }

    private static CallerTransaction register(TransactionContext context) {
        synchronized (context) { // Spring does not guard it against parallel calls
            CallerTransaction joined = new CallerTransaction(
                    (IdleLeases) context.getResources().computeIfAbsent(IdleLeases.class, key -> new IdleLeases()));
            Set<TransactionSynchronization> callbacks = context.getSynchronizations();
            boolean isRegistered = callbacks != null && context.isActualTransactionActive() && callbacks.add(joined);
            if (!isRegistered || context.getSynchronizations() == null) { // a rollback may have ended meanwhile
                Optional<Holding> unused = joined.end();
            }
            return joined;
        }
    }

    /** Includes the leases of the transactions that this one has suspended. */
    IdleLeases idleLeases() {
        return idleLeases;
    }

    /** Becomes a user of the lease. False if there is no transaction to wait for. */
    synchronized boolean keep(Holding holding) {
        if (isOver || !holding.tryRetain()) {
            return false;
        }
        kept = holding;
        return true;
    }

    @Override
    public Mono<Void> afterCompletion(int status) {
        return Mono.defer(() -> Mono.justOrEmpty(end())).flatMap(holding -> Mono.fromFuture(holding.releaseAsync()));
    }

    private synchronized Optional<Holding> end() {
        Optional<Holding> holding = Optional.ofNullable(kept);
        kept = null;
        isOver = true;
        return holding;
    }
}
