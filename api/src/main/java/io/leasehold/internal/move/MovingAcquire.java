package io.leasehold.internal.move;

import io.leasehold.Durations;
import io.leasehold.FencingToken;
import io.leasehold.HolderId;
import io.leasehold.Lease;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseEvent;
import io.leasehold.LeaseEvent.Refused.Outcome;
import io.leasehold.LeaseException;
import io.leasehold.LeaseFencedException;
import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.LeaseLostException;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.UnsafeBackendException;
import io.leasehold.internal.AsyncAcquire;
import io.leasehold.internal.AttributeSize;
import io.leasehold.internal.Stay;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * One acquire of a client that moves. It takes the key in the new store, then reads the step of the move, and then takes the key in the old store.
 *
 * <p>All clients that move take turns in the new store, so each reads a step that is not before that of the last holder. That is why tokens go from the old
 * store to the new one only once. And while the new store is down, these clients keep nobody out of the old one.
 *
 * <p>No thread waits. One step runs at a time, on a thread of either client.
 */
final class MovingAcquire {

    private static final Duration PAUSE = Duration.ofMillis(200);

    private static final int MOST_TERM_CHANGES = 8;

    private final Stores stores;
    private final MovingLeases leases;
    private final LeaseSpec spec;
    private final HolderId holder;
    private final Duration timeout;
    private final LeaseClock clock;
    private final long startNanos;
    private final CompletableFuture<Lease> result = new AsyncAcquire(this::withdrawn);
    private final CompletableFuture<Void> lastStepEnded = new CompletableFuture<>();
    private volatile CompletableFuture<?> pending = new CompletableFuture<>();
    private @Nullable Lease inNew;
    private long termInNew;
    private int termChanges;
    private final AtomicBoolean isReporting = new AtomicBoolean();

    /** A step that may block. */
    private interface Task {
        void run() throws InterruptedException;
    }

    MovingAcquire(Stores stores, MovingLeases leases, LeaseSpec spec, HolderId holder, Duration timeout) {
        this.stores = stores;
        this.leases = leases;
        this.spec = spec;
        this.holder = spec.holder().orElse(holder);
        this.timeout = timeout;
        this.clock = stores.next.client().clock();
        this.startNanos = clock.nanoTime();
    }

    /** Throws at once what is wrong with the arguments, if the step of the move is known. */
    CompletableFuture<Lease> start() {
        if (timeout.isNegative()) {
            throw new IllegalArgumentException("timeout is " + Durations.text(timeout) + "; the minimum is 0");
        }
        AsyncAcquire.observe(result, (lease, error) -> pending.cancel(false));
        Optional<MoveRecord> move = stores.known();
        if (move.isPresent() && !awaitsOldStore(move.get())) {
            askNew(move.get());
        } else {
            after(Duration.ZERO, this::begin);
        }
        return result;
    }

    private CompletableFuture<?> withdrawn() {
        return lastStepEnded.thenCompose(ended -> AsyncAcquire.withdrawn(pending));
    }

    private void begin() throws InterruptedException {
        MoveRecord move = stores.current();
        if (awaitsOldStore(move)) {
            Optional<LeaseRecord> unused = stores.source.inspect(spec.key());
        }
        askNew(move);
    }

    /** A client that is cut from the old store must not take turns in the new one. */
    private boolean awaitsOldStore(MoveRecord move) {
        return move.needsOldStore() && stores.source.isSilent();
    }

    private void askNew(MoveRecord move) {
        if (!move.needsOldStore()) {
            await(stores.next, ask(stores.next, withoutMinimumHold()), this::gotNew, this::fail);
            return;
        }
        requireNoOwnTerm();
        long term = Math.max(move.term(), namesTerm() ? spec.term().getAsLong() : termInNew);
        await(
                stores.next,
                ask(stores.next, forNewStore().term(new MoveTerm(term, move.term()))),
                this::gotNew,
                error -> refusedByNew(move, error));
    }

    private boolean namesTerm() {
        return !spec.followsLowestTerm() && !spec.followsLatestTerm();
    }

    private void requireNoOwnTerm() {
        // the term of a passing lease says something to its recipe, and nothing to a gate
        if (namesTerm() && !spec.attributes().containsKey(AttributeSize.PASSING)) {
            throw new IllegalArgumentException(
                    "the spec of '" + spec.key() + "' names a term of its own, but a live move has to raise the term;"
                            + " stop the application, and use 'leasehold export' and 'leasehold import'");
        }
    }

    /** A part that is given back unused must not keep the key. */
    private LeaseSpec withoutMinimumHold() {
        return LeaseSpec.Copies.withStay(spec.minimumHold(Duration.ZERO), Stay.of(spec));
    }

    /** The limits begin when the caller has both parts, and its listener hears of the holder in the old store. */
    private LeaseSpec forNewStore() {
        LeaseSpec part = LeaseSpec.Copies.partOf(spec, spec.key()).onHeldByOther(this::reportLater);
        part = LeaseSpec.Copies.withStay(part, Stay.of(spec));
        return spec.reclaims() ? part.reclaimAs(holder) : part.holder(holder);
    }

    /** The thread that tries must not block. */
    private void reportLater(LeaseRecord ofNew) {
        if (timeout.isZero() || isReporting.getAndSet(true)) {
            return;
        }
        leases.soon(() -> {
            try {
                LeaseRecord record = holderBehind(ofNew);
                if (!result.isDone()) {
                    spec.onHeldByOther().accept(record);
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            } catch (RuntimeException | Error e) {
                result.completeExceptionally(e);
            } finally {
                isReporting.set(false);
            }
        });
    }

    /** Whoever has the key in the new store may only be waiting for the holder in the old one. */
    private LeaseRecord holderBehind(LeaseRecord ofNew) throws InterruptedException {
        Optional<MoveRecord> move = stores.known().filter(MoveRecord::needsOldStore);
        try {
            return move.isEmpty()
                    ? ofNew
                    : stores.source
                            .inspect(spec.key())
                            .filter(old -> old.namesLease() || old.reservedFor().isPresent())
                            .map(old -> MovingView.shown(move.get(), old))
                            .orElse(ofNew);
        } catch (LeaseUnavailableException | IllegalStateException e) {
            return ofNew;
        }
    }

    private void refusedByNew(MoveRecord used, RuntimeException error) throws InterruptedException {
        if (error instanceof LeaseHeldByOtherException held) {
            LeaseRecord record = holderBehind(held.record());
            spec.onHeldByOther().accept(record);
            fail(new LeaseHeldByOtherException(record, held.retryAfter()));
            return;
        }
        if (error instanceof LeaseFencedException fenced && termChanges++ < MOST_TERM_CHANGES) {
            MoveRecord move = stores.current();
            if (!move.equals(used)) {
                askNew(move);
                return;
            } else if (spec.followsLatestTerm()) {
                termInNew = fenced.currentTerm();
                askNew(move);
                return;
            }
        }
        fail(error);
    }

    private void gotNew(Lease granted) throws InterruptedException {
        inNew = granted;
        askOld();
    }

    private void askOld() throws InterruptedException {
        Lease first = Objects.requireNonNull(inNew);
        MoveRecord move = stores.current(); // must follow the grant in the new store
        if (!move.needsOldStore()) {
            finish(first, Optional.empty(), first.token());
            return;
        }
        if (first.token().term() < move.term()) {
            throw new LeaseUnavailableException("the move began again while '" + spec.key() + "' was acquired");
        }
        Map<String, String> attributes = new HashMap<>(spec.attributes());
        attributes.put(MoveRecord.ALSO_HELD, move.mark(first.fence().leaseId()));
        LeaseSpec marked = withoutMinimumHold().attributes(attributes);
        boolean oldLeads = move.oldLeads();
        OldStoreWait wait = new OldStoreWait(stores, first, spec.ttl());
        CompletableFuture<Lease> asked =
                ask(stores.old(), oldLeads ? marked : marked.term(new MoveTerm(move.closingTerm())));
        await(
                stores.old(),
                asked,
                second -> finish(first, Optional.of(second), (oldLeads ? second : first).token()),
                error -> {
                    if (wait.gaveWay().isPresent()) {
                        giveWay(first, wait.successor(), wait.gaveWay().get());
                    } else {
                        refusedByOld(move, error);
                    }
                });
        wait.watch(asked);
    }

    private void giveWay(Lease first, Optional<HolderId> successor, LeaseUnavailableException why)
            throws InterruptedException {
        try {
            if (successor.isPresent()) {
                first.handOver(successor.get());
            }
        } catch (LeaseException e) {
            why.addSuppressed(e);
        }
        retryAfter(why);
    }

    /** The switch refuses the former term, and closes the old client. */
    private void refusedByOld(MoveRecord used, RuntimeException error) throws InterruptedException {
        boolean mayBeSwitch =
                error instanceof LeaseFencedException || error instanceof UnsafeBackendException || stores.isSwitched();
        if (mayBeSwitch && !stores.current().equals(used)) {
            askOld();
        } else if (error instanceof UnsafeBackendException
                && stores.source
                        .move()
                        .filter(old -> old.leadsTo(used) && old.isClosed())
                        .isPresent()) {
            retryAfter(new LeaseUnavailableException(
                    "the switch has not reached the new store yet; if this lasts, run 'leasehold move --switch' again",
                    error));
        } else if (error instanceof LeaseHeldByOtherException held) {
            fail(new LeaseHeldByOtherException(MovingView.shown(used, held.record()), held.retryAfter()));
        } else {
            if (error instanceof LeaseUnavailableException || error instanceof LeaseOutcomeUnknownException) {
                stores.source.metOutage();
            }
            fail(error);
        }
    }

    private void finish(Lease first, Optional<Lease> second, FencingToken token) {
        MovingLease lease = new MovingLease(stores, leases, first, second, token, spec);
        inNew = null;
        if (second.isPresent() && !lease.parts().stream().allMatch(Lease::isHeld)) {
            lease.parts().forEach(Lease::close);
            retryAfter(new LeaseUnavailableException(
                    "'" + spec.key() + "' was lost in one store during the wait in the other"));
            return;
        }
        leases.granted(lease, holder, passed());
        try {
            if (stores.isSwitched()) {
                lease.dropOldPart();
            }
            spec.atMostFor().ifPresent(lease::holdAtMostFor);
            if (!spec.minimumHold().isZero()) {
                lease.holdAtLeastFor(spec.minimumHold());
            }
            lease.requireHeld(Duration.ZERO);
        } catch (RuntimeException e) {
            lease.close();
            throw e instanceof LeaseLostException
                    ? new LeaseUnavailableException("nothing is held, because " + e.getMessage(), e)
                    : e;
        }
        if (!result.complete(lease)) {
            try (lease) {
                lease.holdAtLeastFor(Duration.ZERO);
            }
        }
        lastStepEnded.complete(null);
    }

    /** What follows an answer. */
    private interface Then<T> {
        void accept(T answer) throws InterruptedException;
    }

    private CompletableFuture<Lease> ask(Store store, LeaseSpec part) {
        try {
            return store.client().acquireAsync(part, left());
        } catch (IllegalStateException closed) {
            if (store.equals(stores.next)) {
                throw closed;
            }
            return CompletableFuture.failedFuture(closed);
        }
    }

    private void await(
            Store store, CompletableFuture<Lease> asked, Then<Lease> onGrant, Then<RuntimeException> onRefusal) {
        follow(asked);
        // on a thread of the new client, because the old one may be closing
        CompletableFuture<Lease> unused = asked.whenComplete((lease, error) -> leases.soon(() -> run(() -> {
            if (lease != null) {
                onGrant.accept(lease);
            } else {
                onRefusal.accept(store.named(unwrapped(error)));
            }
        })));
    }

    private void after(Duration pause, Task task) {
        CompletableFuture<Void> timer = stores.next.client().schedule(() -> {}, pause);
        follow(timer);
        CompletableFuture<Void> unused = timer.whenComplete((done, error) -> leases.soon(() -> run(() -> {
            if (error == null) {
                task.run();
            } else {
                fail(unwrapped(error));
            }
        })));
    }

    private void follow(CompletableFuture<?> step) {
        pending = step;
        if (result.isDone()) {
            step.cancel(false);
        }
    }

    private static RuntimeException unwrapped(Throwable error) {
        Throwable cause = error instanceof CompletionException ? error.getCause() : error;
        return cause instanceof RuntimeException known ? known : new IllegalStateException(error);
    }

    private void run(Task task) {
        try {
            task.run();
        } catch (InterruptedException e) {
            fail(new IllegalStateException("the client is closed", e));
        } catch (LeaseUnavailableException e) {
            retryAfter(e);
        } catch (RuntimeException e) {
            fail(e);
        } catch (Error e) {
            result.completeExceptionally(e);
            giveBack(e);
        }
    }

    private void retryAfter(LeaseUnavailableException error) {
        if (left().isZero() || result.isDone() || stores.next.client().isClosed()) {
            fail(error);
        } else {
            giveBack(error);
            after(Durations.min(PAUSE, left()), this::begin);
        }
    }

    /** Blocks until the new store has the key back, or the caller's next try would meet this one. */
    private void fail(RuntimeException error) {
        giveBack(error);
        result.completeExceptionally(error);
        lastStepEnded.complete(null);
    }

    private void giveBack(Throwable why) {
        Lease unused = inNew;
        inNew = null;
        if (unused != null) {
            Outcome outcome = why instanceof LeaseHeldByOtherException
                    ? Outcome.HELD_BY_OTHER
                    : why instanceof LeaseFencedException ? Outcome.FENCED : Outcome.UNAVAILABLE;
            leases.emit(new LeaseEvent.Refused(
                    spec.key(), unused.fence().leaseId(), outcome, String.valueOf(why.getMessage()), clock.nanoTime()));
            unused.close();
        }
    }

    private Duration passed() {
        return Duration.ofNanos(clock.nanoTime() - startNanos);
    }

    /** Zero when the time is over. The next store is then still tried once. */
    private Duration left() {
        return Durations.max(Duration.ZERO, timeout.minus(passed()));
    }
}
