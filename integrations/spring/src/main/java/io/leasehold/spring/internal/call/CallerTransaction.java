package io.leasehold.spring.internal.call;

import io.leasehold.Lease.LeaseState;
import io.leasehold.LeaseLostException;
import io.leasehold.LossReason;
import io.leasehold.spring.Leased;
import io.leasehold.spring.internal.method.LeasedMethod;
import io.leasehold.spring.internal.scope.Holding;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.Ordered;
import org.springframework.transaction.reactive.TransactionContext;
import org.springframework.transaction.reactive.TransactionSynchronization;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.context.ContextView;

/** Keeps a subscription's lease until the reactive transaction around it has ended, so that the next holder sees the commit. Thread-safe. */
final class CallerTransaction implements TransactionSynchronization {

    private static final Logger LOG = LoggerFactory.getLogger(Leased.class);

    /** Spring may never report the end of a transaction that is cancelled while it is suspended, even if it resumes it afterwards. Nor does it if an {@code afterCommit} fails. */
    private static final Duration MAX_SILENCE = Duration.ofSeconds(30);

    private static final Duration CHECK_PERIOD = Duration.ofSeconds(1);

    private final TransactionContext context;
    private final IdleLeases idleLeases;
    private final boolean endsAtLoss;

    /** The lease without which the transaction may not commit. */
    private @Nullable Holding needed;

    /** That lease, while this is one of its users. */
    private @Nullable Holding kept;

    private boolean isOwn;
    private boolean isCommitting;
    private int completions;
    private boolean isOver;
    private boolean isSuspended;
    private boolean hasSignOfLife;
    private @Nullable Disposable timer;
    private @Nullable Disposable check;

    private CallerTransaction(TransactionContext context, IdleLeases idleLeases, boolean endsAtLoss) {
        this.context = context;
        this.endsAtLoss = endsAtLoss;
        this.idleLeases = idleLeases;
    }

    /** Must run at the subscription: a grant comes on another thread, where a cancellation may be ending the transaction. */
    static Optional<CallerTransaction> join(ContextView subscriber, LeasedMethod method) {
        return subscriber
                .<TransactionContext>getOrEmpty(TransactionContext.class)
                .map(context -> register(context, method));
    }

    static boolean isActive(ContextView subscriber) {
        return subscriber
                .<TransactionContext>getOrEmpty(TransactionContext.class)
                .filter(TransactionContext::isActualTransactionActive)
                .isPresent();
    }

    /** Lets the subscriber's transaction become a user of the lease when its commit begins. False if it has none. */
    static boolean keepDuringCommit(ContextView subscriber, LeasedMethod method, Holding holding) {
        return join(subscriber, method)
                .map(transaction -> transaction.need(holding))
                .orElse(false);
    }

    private synchronized boolean need(Holding holding) {
        needed = holding;
        isOwn = true;
        return !isOver;
    }

    private static CallerTransaction register(TransactionContext context, LeasedMethod method) {
        synchronized (context) { // Spring does not guard it against parallel calls
            CallerTransaction joined = new CallerTransaction(
                    context,
                    (IdleLeases) context.getResources().computeIfAbsent(IdleLeases.class, key -> new IdleLeases()),
                    method.mayBeInterrupted());
            Set<TransactionSynchronization> callbacks = context.getSynchronizations();
            boolean isRegistered = callbacks != null
                    && context.isActualTransactionActive()
                    && callbacks.addAll(List.of(joined, joined.new CommitEnd()));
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
        needed = holding;
        kept = holding;
        if (isSuspended) {
            startTimer();
        } else if (check == null) {
            check = Flux.interval(CHECK_PERIOD)
                    .takeWhile(tick -> isOverlooked())
                    .subscribe(tick -> endIfOver().ifPresent(CallerTransaction::releaseOverlooked));
        }
        return true;
    }

    /** A rollback on another thread copies Spring's callbacks and clears them right afterwards. One that joins between the two gets no report. */
    private synchronized boolean isOverlooked() {
        Set<TransactionSynchronization> callbacks = context.getSynchronizations();
        boolean hasHadReport = isSuspended || isCommitting || completions > 0 || timer != null;
        return !hasHadReport && (callbacks == null || !callbacks.contains(this));
    }

    /** A suspension can overlook a parallel call too. That looks like the end until the inner transaction has begun, as it does to any call that comes then. */
    private synchronized Optional<Holding> endIfOver() {
        return isOverlooked() && context.getSynchronizations() == null ? end() : Optional.empty();
    }

    private static void releaseOverlooked(Holding holding) {
        CompletableFuture<Void> unused = holding.releaseAsync();
    }

    @Override
    public Mono<Void> suspend() {
        return Mono.fromRunnable(() -> setSuspended(true));
    }

    @Override
    public Mono<Void> resume() {
        return Mono.fromRunnable(() -> setSuspended(false));
    }

    private synchronized void setSuspended(boolean suspended) {
        isSuspended = suspended;
        if (needed != null) {
            needed.noteSuspended(this, suspended);
        }
        hasSignOfLife = true;
        if (kept != null && timer == null) {
            startTimer();
        }
    }

    private synchronized void startTimer() {
        hasSignOfLife = false;
        timer = Mono.delay(MAX_SILENCE).subscribe(tick -> endIfSilent().ifPresent(CallerTransaction::giveUp));
    }

    private synchronized Optional<Holding> endIfSilent() {
        if (isCommitting || isOver) {
            return Optional.empty();
        } else if (hasSignOfLife) {
            startTimer();
            return Optional.empty();
        }
        timer = null; // disposing it would cancel the task that runs this
        return end();
    }

    private static void giveUp(Holding holding) {
        boolean wasHeld = holding.lease().isHeld();
        CompletableFuture<Void> unused = holding.releaseAsync();
        if (wasHeld && !holding.lease().isHeld()) {
            LOG.warn(
                    "{} is released although Spring has not reported the end of its reactive transaction. That happens after a cancellation in an inner transaction, and if an afterCommit fails. If the transaction still runs, it can no longer commit: put @Leased on the method that begins it",
                    holding.lease().fence());
        }
    }

    /** Spring rolls the transaction back if this fails. */
    @Override
    public Mono<Void> beforeCommit(boolean readOnly) {
        return Mono.fromRunnable(this::beginCommit);
    }

    private synchronized void beginCommit() {
        isCommitting = true;
        if (needed != null && endsAtLoss && needed.lease().state() == LeaseState.LOST) {
            throw LeasedInterceptor.explained(needed.lease(), LossReason.EXPIRED);
        } else if (needed != null && kept == null && !needed.tryRetain()) {
            throw new LeaseLostException(
                    needed.lease().fence(),
                    LossReason.RESIGNED,
                    "it was released before the commit of its reactive transaction, which is rolled back."
                            + " Put @Leased on the method that begins the transaction");
        }
        kept = needed;
    }

    @Override
    public Mono<Void> beforeCompletion() {
        return Mono.fromRunnable(this::countCompletion);
    }

    private synchronized void countCompletion() {
        completions++;
    }

    /** Comes first, because Spring reports nothing more after an {@code afterCommit} that fails. */
    private final class CommitEnd implements TransactionSynchronization, Ordered {
        @Override
        public int getOrder() {
            return HIGHEST_PRECEDENCE;
        }

        @Override
        public Mono<Void> afterCommit() {
            return release(CallerTransaction.this::committed);
        }
    }

    /** The application's further callbacks still run under the lease. In the method's own transaction, its subscription sees to that. */
    private synchronized Optional<Holding> committed() {
        return isOwn ? end() : leaveToTimer();
    }

    @Override
    public Mono<Void> afterCompletion(int status) {
        return release(this::completed);
    }

    /** A second completion during the commit is the rollback of a cancelled outer transaction, which Spring reports to this one. The commit goes on. */
    private synchronized Optional<Holding> completed() {
        return isCommitting && completions > 1 ? leaveToTimer() : end();
    }

    private synchronized Optional<Holding> leaveToTimer() {
        isCommitting = false;
        if (timer != null) {
            timer.dispose();
        }
        if (kept == null) {
            return end();
        }
        startTimer();
        return Optional.empty();
    }

    private static Mono<Void> release(Supplier<Optional<Holding>> ended) {
        return Mono.defer(() -> Mono.justOrEmpty(ended.get()))
                .flatMap(holding -> Mono.fromFuture(holding.releaseAsync()));
    }

    private synchronized Optional<Holding> end() {
        Optional<Holding> holding = Optional.ofNullable(kept);
        kept = null;
        isOver = true;
        if (check != null) {
            check.dispose();
        }
        if (timer != null) {
            timer.dispose();
        }
        return holding;
    }
}
