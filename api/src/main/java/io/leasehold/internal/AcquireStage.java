package io.leasehold.internal;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A future in the chain that begins with an {@link AsyncAcquire}. A stage that is ended from outside never runs its action, which may be the one that closes
 * the lease. So the call ends when all its stages are cancelled, or when the stage that would get the lease times out. A stage refuses to be cancelled
 * while the lease is open.
 */
public abstract sealed class AcquireStage<T> extends CompletableFuture<T> permits AsyncAcquire, AcquireStage.Later {

    /** How many of the dependents only observe, or wait no longer. */
    private final AtomicInteger indifferent = new AtomicInteger();

    /** Whether this stage only passes the lease on, as a copy of the call or its {@code exceptionally} does. */
    private volatile boolean passesLeaseOn;

    AcquireStage() {}

    abstract AsyncAcquire call();

    /** Nobody waits for this stage any more. Returns whether the call is to be cancelled for that. */
    abstract boolean leave();

    /** As {@link #whenComplete}, for an action that does not take the lease, and so is no reason for the call to go on. */
    public static <T> void observe(CompletableFuture<T> future, BiConsumer<? super T, ? super Throwable> action) {
        CompletableFuture<T> unused = future.whenComplete(action);
        if (future instanceof AcquireStage<T> stage) {
            stage.indifferent.incrementAndGet();
        }
    }

    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
        if (!call().isDone()) {
            return new Later<>(call(), this);
        }
        return call().hasOpenLease() ? new Later<>(call(), null) : new CompletableFuture<>();
    }

    @Override
    public CompletableFuture<T> copy() {
        return passingOn(super.copy());
    }

    @Override
    public CompletableFuture<T> exceptionally(Function<Throwable, ? extends T> recovery) {
        return passingOn(super.exceptionally(recovery));
    }

    @Override
    public CompletableFuture<T> exceptionallyAsync(Function<Throwable, ? extends T> recovery) {
        return passingOn(super.exceptionallyAsync(recovery));
    }

    @Override
    public CompletableFuture<T> exceptionallyAsync(Function<Throwable, ? extends T> recovery, Executor executor) {
        return passingOn(super.exceptionallyAsync(recovery, executor));
    }

    @Override
    public CompletableFuture<T> exceptionallyCompose(Function<Throwable, ? extends CompletionStage<T>> recovery) {
        return passingOn(super.exceptionallyCompose(recovery));
    }

    @Override
    public CompletableFuture<T> exceptionallyComposeAsync(Function<Throwable, ? extends CompletionStage<T>> recovery) {
        return passingOn(super.exceptionallyComposeAsync(recovery));
    }

    @Override
    public CompletableFuture<T> exceptionallyComposeAsync(
            Function<Throwable, ? extends CompletionStage<T>> recovery, Executor executor) {
        return passingOn(super.exceptionallyComposeAsync(recovery, executor));
    }

    private CompletableFuture<T> passingOn(CompletableFuture<T> next) {
        if (next instanceof AcquireStage<T> stage) {
            stage.passesLeaseOn = hasUnusedLease();
        }
        return next;
    }

    /** Whether no action of the application gets the lease before the dependents of this stage do. */
    boolean hasUnusedLease() {
        return this instanceof AsyncAcquire || passesLeaseOn;
    }

    @Override
    public CompletableFuture<T> orTimeout(long timeout, TimeUnit unit) {
        return withTimer(super.orTimeout(timeout, unit));
    }

    @Override
    public CompletableFuture<T> completeOnTimeout(T value, long timeout, TimeUnit unit) {
        return withTimer(super.completeOnTimeout(value, timeout, unit));
    }

    private CompletableFuture<T> withTimer(CompletableFuture<T> self) {
        indifferent.incrementAndGet(); // the dependent that cancels the timer
        return self;
    }

    private boolean loseDependent() {
        return indifferent.incrementAndGet() >= getNumberOfDependents() && leave();
    }

    /** A stage that the application has added. */
    static final class Later<T> extends AcquireStage<T> {
        private final AsyncAcquire call;

        /** Null if the call had ended before, so that a chain which grows for ever keeps no former stage in memory. */
        private final @Nullable AcquireStage<?> source;

        private final AtomicBoolean hasLeft = new AtomicBoolean();

        private Later(AsyncAcquire call, @Nullable AcquireStage<?> source) {
            this.call = call;
            this.source = source;
        }

        @Override
        AsyncAcquire call() {
            return call;
        }

        @Override
        boolean leave() {
            return source != null && !hasLeft.getAndSet(true) && source.loseDependent();
        }

        @Override
        public boolean cancel(boolean mayInterrupt) {
            return endFromOutside(() -> call.hasOpenLease() ? isCancelled() : super.cancel(mayInterrupt));
        }

        @Override
        public boolean complete(T value) {
            return timeOut(() -> super.complete(value));
        }

        @Override
        public boolean completeExceptionally(Throwable error) {
            return timeOut(() -> super.completeExceptionally(error));
        }

        /** Ends the call only if this stage was to get the lease. Otherwise an earlier stage still has its work to do. */
        private boolean timeOut(BooleanSupplier end) {
            if (source != null && source.hasUnusedLease()) {
                return endFromOutside(end);
            }
            hasLeft.set(true); // a framework may cancel a stage after it has taken its result
            return end.getAsBoolean();
        }

        private boolean endFromOutside(BooleanSupplier end) {
            boolean endsCall = !call.isDone() && leave();
            boolean result = end.getAsBoolean(); // first, or this stage would fail with the call's cancellation
            if (endsCall) {
                call.cancel(false);
            }
            return result;
        }

        /** Whoever ends the copy leaves the chain alone. */
        @Override
        public CompletableFuture<T> copy() {
            return minimalCompletionStage().toCompletableFuture();
        }
    }
}
