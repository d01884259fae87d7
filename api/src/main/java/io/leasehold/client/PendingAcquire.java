package io.leasehold.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.leasehold.Durations;
import io.leasehold.HolderId;
import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderTraits;
import io.leasehold.client.Piggyback.LocalTurns;
import io.leasehold.internal.FailureDetector;
import io.leasehold.internal.InGracePeriod;
import io.leasehold.internal.Stay;
import io.leasehold.internal.SuspectedDeadHolder;
import io.leasehold.spi.Deadline;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest.Patience;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult.HeldByOther;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** One call of the application that wants a key, until it is granted, refused or given up. */
final class PendingAcquire {

    /** What a request may take although the caller's timeout ends earlier: a shorter one would often be given up for nothing (rule 9.5). */
    static final Duration LAST_REQUEST = Duration.ofSeconds(2);

    /** How long a caller that only tries once waits for the answer. */
    static final Duration ONE_TRY = Duration.ofSeconds(5);

    private static final Duration LEAST_REST_OF_HOLD = Duration.ofSeconds(1);

    final LeaseSpec spec;
    final Timing timing;
    final HolderId holder;
    private final Deadline deadline;

    /** How long the application waits for another holder, also after a stay. Zero for a single try, whose timeout is only for the store's answer. */
    private final Duration maxWait;

    final long calledAt;
    private final ValidityClock clock;

    /** Fails with what the blocking call throws. It is cancelled if the caller went away. */
    final CompletableFuture<HeldLease> result = new CompletableFuture<>();

    /** Completes when the caller is out of its {@link WaitQueue}, no try runs for it, and the release of its place has begun. */
    final CompletableFuture<Void> hasLeft = new CompletableFuture<>();

    /** What the caller has seen of the key while it waits. */
    final TurnStatistics turns;

    /** The holder that seems to be dead, if the caller only stays for that; else null. */
    private final @Nullable SuspectedDeadHolder silentHolder;

    private final boolean staysForGracePeriod;

    /** Who had the key when the back end answered last. */
    private volatile @Nullable HeldByOther heldBy;

    /** When the caller began to watch a holder that should have ended; null while it watches none. */
    private volatile @Nullable Long watchesSince;

    /** Why the last try got no answer; null if it got one. */
    private volatile @Nullable RuntimeException failure;

    private volatile long failedAt;

    /** How many requests have timed out since the back end answered last. */
    private final AtomicInteger timeouts = new AtomicInteger();

    /**
     * The attempt that has a place in the queue of the record. Whoever sends a request about it takes it from here. So nobody else can give it up
     * while the request may bring the turn.
     */
    final AtomicReference<@Nullable Attempt> place = new AtomicReference<>();

    /** Including its own, if a release of this client has granted it the key; else null. */
    volatile @Nullable LocalTurns localTurns;

    /** For how many turns its last attempt has offered to stay. */
    volatile long offeredTurns = Long.MAX_VALUE;

    /** What the thread of a caller that blocks is to do; null if the caller does not block. */
    @GuardedBy("this")
    private @Nullable BlockingQueue<Runnable> tries;

    /** Refuses what does not fit together before any traffic (rules 13.2, 13.3). */
    PendingAcquire(
            LeaseSpec spec,
            Duration timeout,
            Duration maxWait,
            ProviderTraits traits,
            HolderId ofClient,
            ValidityClock clock) {
        this.deadline = clock.deadlineAfter(timeout);
        this.maxWait = maxWait;
        this.spec = spec;
        this.timing = Timing.of(spec, traits);
        long term = spec.term().getAsLong();
        if (term < 1) {
            throw new IllegalArgumentException("term is " + term + "; the minimum is 1");
        }
        this.holder = spec.holder().orElse(ofClient);

        this.clock = clock;
        this.calledAt = clock.nanoTime();
        this.turns = new TurnStatistics(clock);
        this.silentHolder = null;
        this.staysForGracePeriod = false;
    }

    /** The same call goes on, after the caller's own timeout has passed. */
    private PendingAcquire(
            PendingAcquire caller, @Nullable SuspectedDeadHolder silentHolder, boolean staysForGracePeriod) {
        this.spec = caller.spec;
        this.timing = caller.timing;
        this.holder = caller.holder;
        this.clock = caller.clock;
        this.calledAt = caller.calledAt;
        this.maxWait = caller.maxWait;
        this.deadline = clock.deadlineAfter(silentHolder == null ? maxWait : silentHolder.longestStay());
        this.turns = new TurnStatistics(clock);
        this.silentHolder = silentHolder;
        this.staysForGracePeriod = staysForGracePeriod;
    }

    PendingAcquire stayFor(SuspectedDeadHolder holder) {
        PendingAcquire stay = new PendingAcquire(this, holder, false);
        stay.watchesSince = Objects.requireNonNullElseGet(watchesSince, clock::nanoTime);
        return stay;
    }

    /** A minimum hold then counts from the grant, because the same run is late on the other instances too. */
    PendingAcquire stayFor(InGracePeriod grace) {
        return new PendingAcquire(this, SuspectedDeadHolder.during(grace), true);
    }

    /** The wait for another holder, which a grace period has used up. Empty if this is not the stay for one, or if the caller does not wait. */
    Optional<PendingAcquire> waitAfterGracePeriod() {
        return staysForGracePeriod && maxWait.compareTo(Duration.ZERO) > 0
                ? Optional.of(new PendingAcquire(this, null, false))
                : Optional.empty();
    }

    /**
     * The minimum hold of a grant. It begins when a store that tells ages would have granted the key, or a frequent job would find its own last hold at
     * each run. A short rest stays, so that other callers who watch see this one.
     */
    HeldLease.Span minimumHoldFrom(long grantedAt) {
        Duration hold = timing.minimumHold();
        Long since = watchesSince;
        long mostEarlier = Math.max(0, hold.minus(LEAST_REST_OF_HOLD).toNanos());
        return new HeldLease.Span(grantedAt - (since == null ? 0 : Math.min(grantedAt - since, mostEarlier)), hold);
    }

    boolean waitsOutHolder() {
        return silentHolder != null;
    }

    /** Whether the caller only stays for a dead holder, and this record shows that the key is in use. */
    boolean meetsLivingHolder(LeaseRecord record) {
        return silentHolder != null && silentHolder.isDisprovedBy(record);
    }

    /** Whether the caller only stays for a dead holder, and has no reason for that any more. */
    boolean staysInVain(HeldByOther held) {
        return meetsLivingHolder(held.record())
                || (silentHolder != null && held.retryAfter().toNanos() > timeLeft());
    }

    Patience patience() {
        Duration left = deadline.left();
        return new Patience(left, turns.turnsWithin(left), turns.missedTurns(), takesFinishedHold());
    }

    /** The same patience, with what the caller may do now about a minimum hold that should have ended. */
    Patience updated(Patience patience) {
        boolean takes = takesFinishedHold();
        return takes == patience.waitsOutHolder()
                ? patience
                : new Patience(patience.left(), patience.turns(), patience.missedTurns(), takes);
    }

    /** A caller that has seen a hold begin measures all of it, and so needs no wall clock. */
    private boolean takesFinishedHold() {
        return waitsOutHolder() || (Stay.of(spec).takesFinishedHold() && turns.missedTurns() == 0);
    }

    /** What is left of the caller's timeout, in nanoseconds; not positive once it has ended. */
    long timeLeft() {
        return deadline.timeout().minus(deadline.elapsed()).toNanos();
    }

    boolean triesOnce() {
        return deadline.timeout().isZero();
    }

    /** Whether even the last request should have ended. */
    boolean isOverdue() {
        return timeLeft() < -longestLastRequest().toNanos();
    }

    /** For how long after its start the caller waits for a request that is under way when the timeout ends. */
    Duration longestLastRequest() {
        return triesOnce() ? ONE_TRY : LAST_REQUEST;
    }

    /** How long one acquire that is sent now may take. A timeout of zero only says that the caller does not wait for another holder. */
    Duration requestTimeout() {
        return Durations.min(timing.requestTimeout(timeouts.get()), Durations.max(LAST_REQUEST, timeForRequests()));
    }

    /** As {@link #timeLeft}, but a caller with a timeout of zero has the time of one try. */
    Duration timeForRequests() {
        return (triesOnce() ? ONE_TRY : Duration.ZERO).plusNanos(timeLeft());
    }

    /** A request has failed after so many nanoseconds. If it was slow, the next one gets more time. */
    void requestFailedAfter(long nanos) {
        if (timing.isSlow(nanos)) {
            timeouts.incrementAndGet();
        }
    }

    /** How many are in front in the queue of the record; empty without a place in it. */
    OptionalInt inFront(LeaseRecord record) {
        Attempt inQueue = place.get();
        return inQueue == null ? OptionalInt.empty() : inQueue.placeIn(record);
    }

    @Nullable
    HeldByOther heldBy() {
        return heldBy;
    }

    void refused(HeldByOther by) {
        turns.saw(by.record());
        if (silentHolder == null) {
            noteWatch(by.record());
        }
        heldBy = by;
        failure = null;
        timeouts.set(0);
    }

    private void noteWatch(LeaseRecord record) {
        HeldByOther before = heldBy;
        if (!FailureDetector.isFinishedHold(
                record, Instant.ofEpochMilli(clock.source().wallMillis()))) {
            watchesSince = null;
        } else if (watchesSince == null || (before != null && FailureDetector.showsLife(before.record(), record))) {
            watchesSince = clock.nanoTime();
        }
    }

    void noAnswer(RuntimeException why) {
        failedAt = clock.nanoTime();
        failure = why;
    }

    /** Whether the last try got no answer. */
    boolean metOutage() {
        return failure != null;
    }

    boolean wasRefused() {
        return heldBy != null || failure != null;
    }

    /** What the caller is told if its timeout ends now. */
    RuntimeException refusal() {
        RuntimeException noAnswer = failure;
        if (noAnswer != null) {
            return noAnswer.getCause() instanceof InGracePeriod grace
                    ? grace.refusalAfter(Duration.ofNanos(clock.nanoTime() - failedAt))
                    : noAnswer;
        }
        HeldByOther other = heldBy;
        return other != null
                ? new LeaseHeldByOtherException(other.record(), other.retryAfter())
                : new LeaseUnavailableException("timed out after " + Durations.rounded(deadline.timeout())
                        + ": an earlier caller of this client still waits for the first answer about '" + spec.key()
                        + "'");
    }

    /** Ends the call. If the answer is that to another caller, the spec's listener has yet to learn of it. */
    void dismiss(RuntimeException why) {
        try {
            if (heldBy == null && why instanceof LeaseHeldByOtherException held) {
                spec.onHeldByOther().accept(held.record());
            }
            result.completeExceptionally(why);
        } catch (RuntimeException | Error e) {
            result.completeExceptionally(e);
        }
    }

    /** From now on the caller's thread runs the tries that are put into the queue; null if it does so no more. */
    synchronized void runTriesOf(@Nullable BlockingQueue<Runnable> queue) {
        tries = queue;
    }

    /** Runs a try on the caller's thread if that blocks, so that no other thread has to wake up. */
    void run(Runnable oneTry, ClientThreads threads) {
        synchronized (this) {
            if (tries != null) {
                tries.add(oneTry);
                return;
            }
        }
        threads.request(oneTry);
    }
}
