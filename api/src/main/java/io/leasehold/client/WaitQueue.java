package io.leasehold.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.leasehold.Durations;
import io.leasehold.LeaseException;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseScheduler;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderTraits;
import io.leasehold.Watch;
import io.leasehold.internal.InGracePeriod;
import io.leasehold.spi.Backoff;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult.HeldByOther;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The callers that wait for one key. The first one tries when a hint comes, when the current grant should have ended, and when its {@link WaitPlan}
 * says so. A hint is never a grant (rule 9.4).
 *
 * <p>The others share its answers. A caller whose timeout ends before there is one stays for the try that is under way, because it could otherwise
 * only be told of an outage that does not exist.
 */
final class WaitQueue implements Piggyback.Callers {

    /** What a queue is doing. */
    private enum State {
        /** Nobody asks the back end. The next try begins with a hint, with the timer, or when the first caller leaves. */
        RESTING,
        /** A try for the first caller is due or under way. */
        TRYING,
        /** As TRYING, and a hint came meanwhile. The next try follows soon. */
        TRYING_HINTED,
        /** As TRYING, but the first caller's timeout has passed, or the caller went away. The next caller follows at once. */
        TRYING_LAST,
        /** Nobody waits any more. The next caller makes a new queue. */
        ENDED
    }

    private static final Duration FIRST_PAUSE = Duration.ofMillis(50);

    /** After a hint that told nothing new: a back end that hints at each refused try must not make the client spin (rule 9.3). */
    private static final Duration PAUSE_AFTER_IDLE_HINT = Duration.ofMillis(20);

    /** A try that has not begun after so long is lost. A release that carries a caller ends earlier. */
    private static final Duration LONGEST_START = Duration.ofSeconds(5);

    private final ProviderConnection provider;
    private final ClientThreads threads;
    private final ValidityClock clock;
    private final RandomGenerator random;
    private final Acquirer acquirer;
    private final Releaser releaser;
    private final String key;
    private final Piggyback piggyback;
    private final RecentTurns recentTurns;
    private final Consumer<WaitQueue> onEnd;

    @GuardedBy("this")
    private State state = State.TRYING;

    @GuardedBy("this")
    private final Deque<PendingAcquire> callers = new ArrayDeque<>();

    @GuardedBy("this")
    private Watch watch = Watch.NONE;

    @GuardedBy("this")
    private long tryBegan;

    /** Only the try with the newest ticket runs. */
    @GuardedBy("this")
    private long ticket;

    @GuardedBy("this")
    private int runningTries;

    /** Whether the try that is under way is a release of this client. */
    @GuardedBy("this")
    private boolean isPiggybacking;

    /** The callers whose timeout has ended, and who only stay for an answer. */
    @GuardedBy("this")
    private final Set<PendingAcquire> overdue = new LinkedHashSet<>();

    /** The further watches, by key: of the record, and of its session. */
    @GuardedBy("this")
    private final Map<String, Watch> followed = new HashMap<>();

    @GuardedBy("this")
    private LeaseScheduler.Timer timer = () -> {};

    // only a try writes these, and there is one at a time
    private final Backoff inOutage = Backoff.withoutJitter(FIRST_PAUSE, ProviderTraits.LARGEST_TTL);

    private @Nullable LeaseRecord lastMet;

    private volatile boolean isNotified = true;
    private volatile @Nullable PendingAcquire lastRefused;
    private volatile long lastOutageAt;

    /** {@code onEnd} is called when nobody waits any more. */
    WaitQueue(
            ProviderConnection provider,
            ClientThreads threads,
            ValidityClock clock,
            RandomGenerator random,
            Acquirer acquirer,
            Releaser releaser,
            String key,
            Piggyback piggyback,
            RecentTurns recentTurns,
            Consumer<WaitQueue> onEnd) {

        this.provider = provider;
        this.threads = threads;
        this.clock = clock;
        this.tryBegan = clock.nanoTime();
        this.random = random;
        this.acquirer = acquirer;
        this.releaser = releaser;
        this.key = key;
        this.piggyback = piggyback;
        this.recentTurns = recentTurns;
        this.onEnd = onEnd;
    }

    /** Begins to try if the caller is the first. False if this queue has ended. */
    boolean join(PendingAcquire caller) {
        synchronized (this) {
            if (state == State.ENDED) {
                return false;
            }
            callers.add(caller);
            if (callers.size() > 1) {
                return true;
            }
        }
        Watch opened = provider.watchTurn(key, this::wake);
        synchronized (this) {
            if (state != State.ENDED) {
                watch = opened;
                opened = Watch.NONE;
            }
            if (state == State.TRYING_HINTED) {
                state = State.TRYING; // the first try has yet to begin
            }
        }
        opened.close();
        beginTry(caller);
        return true;
    }

    /** The key may be free, or the turn of the first caller may have come. */
    void wake() {
        PendingAcquire first;
        synchronized (this) {
            if (state == State.TRYING) {
                state = State.TRYING_HINTED;
            }
            if (state != State.RESTING) {
                return;
            }
            state = State.TRYING;
            tryBegan = clock.nanoTime();
            timer.cancel();
            first = callers.getFirst();
        }
        beginTry(first);
    }

    private void beginTry(PendingAcquire first) {
        Optional<Piggyback.Hold> own = isAnswerNeeded() ? Optional.empty() : piggyback.awaitedBy(first);
        if (own.isPresent()) {
            restBehind(own.get(), first); // on this thread: the release may come before another one has woken up
        } else {
            dispatch(first);
        }
    }

    private void dispatch(PendingAcquire first) {
        long own;
        synchronized (this) {
            own = ++ticket;
        }
        first.run(
                () -> {
                    synchronized (this) {
                        if (own != ticket) {
                            return;
                        }
                        runningTries++;
                    }
                    try {
                        tryFor(first);
                    } finally {
                        synchronized (this) {
                            runningTries--;
                        }
                    }
                },
                threads);
    }

    /** Tries again and ends the waits that are over, in case a task or a timer was lost. */
    void repair() {
        List<PendingAcquire> all;
        boolean isTryLost;
        synchronized (this) {
            all = List.copyOf(callers);
            isTryLost = state != State.RESTING
                    && runningTries == 0
                    && !all.isEmpty()
                    && clock.nanoTime() - tryBegan > LONGEST_START.toNanos();
            if (isTryLost) {
                ticket++;
                tryBegan = clock.nanoTime();
            }
        }
        if (isTryLost) {
            dispatch(all.get(0));
        } else if (!all.isEmpty()) {
            wake();
        }
        all.stream().filter(PendingAcquire::isOverdue).forEach(this::leave);
    }

    private synchronized boolean isAnswerNeeded() {
        return !overdue.isEmpty();
    }

    /** A try without a request: this client knows who has the key. */
    private void restBehind(Piggyback.Hold own, PendingAcquire first) {
        try {
            tellLastMet(first);
            lastMet = own.record();
            first.spec.onHeldByOther().accept(own.record());
        } catch (RuntimeException | Error e) {
            first.result.completeExceptionally(e);
        }
        tried(first, new Rest(own.left(), Duration.ZERO));
    }

    /** This client is about to release the key. If the first caller rests without a place, that write is its try. */
    @Override
    public Optional<Attempt> reserveFirst() {
        PendingAcquire first;
        synchronized (this) {
            if (state != State.RESTING || !piggyback.mayCarry(callers.getFirst())) {
                return Optional.empty();
            }
            state = State.TRYING;
            isPiggybacking = true;
            tryBegan = clock.nanoTime();
            timer.cancel();
            first = callers.getFirst();
        }
        try {
            return Optional.of(acquirer.joining(first));
        } catch (RuntimeException | Error e) { // of the application's term supplier
            first.result.completeExceptionally(e);
            tried(first, Rest.NONE);
            return Optional.empty();
        }
    }

    @Override
    public void answered(Attempt attempt, AcquireResult result) {
        acquirer.joined(attempt, result);
        dispatch(attempt.caller);
    }

    @Override
    public void failed(Attempt attempt, Throwable cause) {
        LeaseException why = acquirer.notJoined(attempt, cause);
        if (cause instanceof InterruptedException || Thread.currentThread().isInterrupted()) {
            dispatch(attempt.caller); // the releasing thread has left, which says nothing about the store
        } else {
            tried(attempt.caller, noAnswer(attempt.caller, why));
        }
    }

    private void tryFor(PendingAcquire first) {
        Rest rest = Rest.NONE;
        try {
            if (!first.result.isDone()) {
                HeldLease lease = ask(first);
                if (lease != null) {
                    grant(first, lease);
                    return;
                }
                rest = heldByOther(first);
            }
        } catch (LeaseUnavailableException | LeaseOutcomeUnknownException e) {
            rest = noAnswer(first, e);
        } catch (InterruptedException e) { // by the caller that runs the try, or because the client closes
            Thread.currentThread().interrupt();
            first.result.completeExceptionally(e);
        } catch (RuntimeException | Error e) {
            first.result.completeExceptionally(e);
        }
        tried(first, rest);
    }

    private @Nullable HeldLease ask(PendingAcquire first) throws InterruptedException {

        tellLastMet(first);
        HeldLease lease = acquirer.tryInQueue(first);
        inOutage.reset();
        forgetOutage();
        return lease;
    }

    private void grant(PendingAcquire first, HeldLease lease) {
        if (WaitPlan.mayHurry(provider.traits())) {
            recentTurns.grantedAfterWait(key, lease.fence.token().generation());
        }
        Duration gap = WaitPlan.gapBefore(first, lease);
        Runnable handOut = () -> {
            if (!first.result.complete(lease)) {
                releaser.giveBack(lease);
            }
            tried(first, Rest.NONE);
        };
        if (gap.isZero()) {
            handOut.run();
        } else {
            LeaseScheduler.Timer unused = threads.scheduler.schedule(() -> first.run(handOut, threads), gap);
        }
    }

    /** The caller may be granted at its first try. */
    private void tellLastMet(PendingAcquire first) {
        if (!first.wasRefused() && lastMet != null) {
            first.spec.onHeldByOther().accept(lastMet);
        }
    }

    private void forgetOutage() {
        PendingAcquire refused = lastRefused;
        if (refused != null && refused.metOutage()) {
            lastRefused = null;
        }
    }

    /** How long to rest after a try. */
    private record Rest(Duration untilNextPoll, Duration ifHinted) {
        private static final Rest NONE = new Rest(Duration.ZERO, Duration.ZERO);
    }

    private Rest heldByOther(PendingAcquire first) {
        HeldByOther held = Objects.requireNonNull(first.heldBy());
        lastRefused = first;
        LeaseRecord record = held.record();
        LeaseRecord before = lastMet;
        lastMet = record;
        if (first.staysInVain(held)) {
            first.result.completeExceptionally(first.refusal());
            return Rest.NONE;
        }
        WaitPlan plan = WaitPlan.after(held, before, first, recentTurns, provider.traits(), random);
        isNotified = plan.isNotified();
        follow(plan.followedKeys());
        Duration poll = plan.untilNextPoll();
        return new Rest(poll, record.equals(before) ? Durations.min(poll, PAUSE_AFTER_IDLE_HINT) : Duration.ZERO);
    }

    /** Opens and closes watches, outside of the monitor: they may hint at once. */
    private void follow(List<String> keys) {
        List<String> missing;
        List<Watch> toClose = new ArrayList<>();
        synchronized (this) {
            if (keys.isEmpty() && followed.isEmpty()) {
                return;
            }
            missing = new ArrayList<>(keys);
            missing.removeAll(followed.keySet());
            followed.entrySet().removeIf(open -> !keys.contains(open.getKey()) && toClose.add(open.getValue()));
        }
        for (String wanted : missing) {
            Watch opened = provider.watchFree(wanted, this::wake);
            synchronized (this) {
                if (state == State.ENDED) {
                    toClose.add(opened);
                } else {
                    followed.put(wanted, opened);
                }
            }
        }
        toClose.forEach(Watch::close);
    }

    /**
     * While the back end does not answer, each pause is twice as long as the one before. A hint that came during the
     * failed try is dropped, but one that comes during the pause begins the next try.
     */
    private Rest noAnswer(PendingAcquire first, LeaseException why) {
        first.noAnswer(why);
        lastOutageAt = clock.nanoTime();
        lastRefused = first;
        Duration pause = inOutage.nextAtMost(first.timing.longestPause());
        Duration now = InGracePeriod.causeOf(why)
                .map(grace -> Durations.min(pause, grace.left()))
                .orElse(pause);
        return new Rest(now, now);
    }

    private void tried(PendingAcquire first, Rest rest) {
        List<Runnable> next = new ArrayList<>();
        synchronized (this) {
            isPiggybacking = false;
            boolean leaves = overdue.remove(first) || state == State.TRYING_LAST || first.result.isDone();
            Duration pauseNow = state == State.TRYING_HINTED ? rest.ifHinted : rest.untilNextPoll;
            if (state != State.ENDED) {
                state = State.RESTING;
            }
            for (PendingAcquire caller : List.copyOf(overdue)) {
                if (!lacksAnswer(caller)) {
                    next.add(remove(caller));
                }
            }
            if (leaves) {
                next.add(remove(first));
            } else if (pauseNow.isZero()) {
                next.add(this::wake);
            } else {
                timer = threads.scheduler.schedule(this::wake, pauseNow);
            }
        }
        next.forEach(Runnable::run);
    }

    /** The caller went away, or its timeout has passed. */
    void leave(PendingAcquire caller) {
        Runnable next;
        synchronized (this) {
            if (callers.peekFirst() == caller && state != State.RESTING) {
                state = State.TRYING_LAST;
                if (isPiggybacking) {
                    limitWaitForRelease(caller);
                } else {
                    limitWaitForThread(caller);
                }
                return;
            }
            if (callers.peekFirst() == caller && !caller.result.isDone() && (!isNotified || lacksAnswer(caller))) {
                state = State.TRYING_LAST; // its turn may have come unseen
                tryBegan = clock.nanoTime();
                timer.cancel();
                limitWaitForThread(caller);
                next = () -> dispatch(caller);
            } else if (lacksAnswer(caller) && overdue.add(caller)) {
                next = awaitAnswer(caller);
            } else {
                next = remove(caller);
            }
        }
        next.run();
    }

    /** The last try of an asynchronous caller may stand behind thousands of others. */
    private void limitWaitForThread(PendingAcquire caller) {
        if (threads.queuedRequests() > 0) {
            LeaseScheduler.Timer unused =
                    threads.scheduler.schedule(() -> dismissUnlessBegun(caller), caller.longestLastRequest());
        }
    }

    private void dismissUnlessBegun(PendingAcquire caller) {
        synchronized (this) {
            if (callers.peekFirst() != caller || state != State.TRYING_LAST || runningTries > 0) {
                return;
            }
            ticket++;
        }
        tried(caller, caller.wasRefused() ? Rest.NONE : noAnswer(caller, provider.overloaded(key)));
    }

    /** A release may take longer than the caller's own last request would. */
    @GuardedBy("this")
    private void limitWaitForRelease(PendingAcquire caller) {
        Duration left =
                Durations.max(Duration.ZERO, caller.longestLastRequest().minusNanos(clock.nanoTime() - tryBegan));
        LeaseScheduler.Timer end = threads.scheduler.schedule(
                () -> caller.result.completeExceptionally(new LeaseOutcomeUnknownException(
                        "acquire of '" + key + "' got no answer in time and is given up in the background")),
                left);
        CompletableFuture<HeldLease> unused = caller.result.whenComplete((lease, error) -> end.cancel());
    }

    /** An outage from before the call is no answer, because it may be over. */
    @GuardedBy("this")
    private boolean lacksAnswer(PendingAcquire caller) {
        PendingAcquire refused = lastRefused;
        return state != State.ENDED
                && !caller.result.isDone()
                && !caller.wasRefused()
                && (refused == null || (refused.metOutage() && lastOutageAt - caller.calledAt < 0));
    }

    /** Returns what follows outside of the monitor. */
    @GuardedBy("this")
    private Runnable awaitAnswer(PendingAcquire caller) {
        boolean isResting = state == State.RESTING;
        Duration left = caller.longestLastRequest().minusNanos(isResting ? 0 : clock.nanoTime() - tryBegan);
        if (left.isNegative() || left.isZero()) {
            return remove(caller);
        }
        return () -> {
            LeaseScheduler.Timer end = threads.scheduler.schedule(() -> leave(caller), left);
            CompletableFuture<HeldLease> unused = caller.result.whenComplete((lease, error) -> end.cancel());
            if (isResting) {
                wake();
            }
        };
    }

    /** Takes a caller out of the queue. Returns what follows outside of the monitor. */
    @GuardedBy("this")
    private Runnable remove(PendingAcquire caller) {
        boolean wasFirst = callers.peekFirst() == caller;
        callers.remove(caller);
        overdue.remove(caller);
        PendingAcquire refused = lastRefused; // those behind it waited for the same reason
        RuntimeException why = caller.result.isDone()
                ? null
                : refused == null || caller.wasRefused() ? caller.refusal() : refused.refusal();
        Runnable endLeaving = caller.place.get() == null ? () -> {} : acquirer.beginToLeave();
        Watch toClose = callers.isEmpty() ? end() : Watch.NONE;
        return () -> {
            if (why != null) {
                caller.dismiss(why);
            }
            acquirer.giveUpPlace(caller);
            endLeaving.run();
            caller.hasLeft.complete(null);
            toClose.close();
            if (wasFirst) {
                wake();
            }
        };
    }

    /** Nobody waits any more. The caller closes the watch when it has left the monitor. */
    @GuardedBy("this")
    private Watch end() {
        state = State.ENDED;
        timer.cancel();
        onEnd.accept(this);
        List<Watch> open = new ArrayList<>(followed.values());
        open.add(watch);
        followed.clear();
        return () -> open.forEach(Watch::close);
    }

    /** The client closes and tells all who wait. A try that is under way may never end, because its thread ends with the client. */
    void close() {
        // must precede the end: a close() beside the shutdown hook then finds either this queue or this call
        Runnable endLeaving = acquirer.beginToLeave();
        List<PendingAcquire> left;
        boolean isTrying;
        Watch toClose;
        synchronized (this) {
            left = List.copyOf(callers);
            isTrying = state != State.RESTING;
            callers.clear();
            overdue.clear();
            toClose = end();
        }
        try {
            toClose.close();
            left.forEach(caller -> caller.result.completeExceptionally(new IllegalStateException(Admission.CLOSED)));
            left.forEach(acquirer::giveUpPlace);
        } finally {
            endLeaving.run();
        }
        left.stream().skip(isTrying ? 1 : 0).forEach(caller -> caller.hasLeft.complete(null));
    }
}
