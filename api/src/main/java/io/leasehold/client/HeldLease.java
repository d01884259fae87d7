package io.leasehold.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.leasehold.Durations;
import io.leasehold.Fence;
import io.leasehold.FencingToken;
import io.leasehold.HolderId;
import io.leasehold.Lease;
import io.leasehold.Lease.LeaseState;
import io.leasehold.LeaseLostException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseScheduler;
import io.leasehold.LeaseSpec;
import io.leasehold.LossReason;
import io.leasehold.client.LeasePhase.Ended;
import io.leasehold.client.Piggyback.LocalTurns;
import io.leasehold.client.ValidityClock.ValidityWindow;
import io.leasehold.internal.EndOfLease;
import io.leasehold.internal.KeptUntilCommit;
import io.leasehold.internal.shutdown.Abandonable;
import io.leasehold.internal.shutdown.ThreadBound;
import io.leasehold.spi.WriteLeaseProvider.LeaseGuard;
import java.lang.ref.Reference;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * One lease that this client was granted. It is held until its {@link ValidityWindow} is over, and each confirmed heartbeat moves the window on.
 * Then it has {@link Ended} for one reason, for good.
 *
 * <p>Every change is one compare-and-set on the phase, so a lease that one thread saw as over is over for every thread (rules 1.4, 5.3, 5.5).
 * The application has a {@link Handle}. The client does not refer to the handle, so that the {@link LeakDetector} notices a forgotten lease.
 */
final class HeldLease {

    record Miss(long atNanos, Throwable why) {}

    /** A length of time that began at a reading of the monotonic clock. */
    record Span(long since, Duration length) {

        long left(long now) {
            return length.toNanos() - (now - since);
        }
    }

    /** What is to happen to a lease by itself, each once at a time. */
    enum Alarm {
        HEARTBEAT,
        EARLY_HEARTBEAT,
        EXPIRY,
        LIMIT
    }

    final LeaseSpec spec;
    final Timing timing;
    final LeaseGuard guard;
    final Fence fence;

    /** When the first window began. */
    final long validFrom;

    /** When the client learnt of the grant. It may have waited in the queue since {@link #validFrom}. */
    final long grantedAt;

    /** For so long the key stays taken at the least. */
    volatile Span minimumHold;

    /** After so long the lease ends, whatever heartbeats were confirmed; null if it has no such limit. */
    volatile @Nullable Span limit;

    /** Heartbeats without an answer since the last one that had one. */
    final AtomicInteger misses = new AtomicInteger();

    /** The last of those heartbeats. */
    volatile @Nullable Miss lastMiss;

    final HeartbeatTries tries;

    volatile LocalTurns localTurns;

    /** The leases with which it shares its heartbeats; null if it has heartbeats of its own. */
    volatile KeepAlive.@Nullable Group group;

    /** Whether the application dropped its handle. Then the client sends no heartbeat any more, and the lease expires. */
    volatile boolean isForgotten;

    /** Whether the grant found nobody to take it. No work was done under it, so its minimum hold does not count. */
    volatile boolean isUnused;

    /** Whether the back end confirmed the release. Then nothing more is to be asked. */
    volatile boolean isFreed;

    /** Whether the application has got the lease, so that it has heartbeats. */
    volatile boolean isStarted;

    /** Whether its work may go on although nobody waits for that any more. A client that closes then leaves the key to expire. */
    volatile boolean isAbandoned;

    /** The application's thread to which a blocking call has returned the lease; null if any thread may work under it. */
    volatile @Nullable Thread worker;

    /** Of the lease that this one has replaced while its key waited for a transaction; else null. */
    volatile UncommittedKeys.@Nullable Wait earlierWait;

    /** Whether a client that closed has left the key to expire. A release has nothing to do then. */
    volatile boolean isLeft;

    /** Completes when a release has been tried, which shows that the work is over. */
    final CompletableFuture<Void> released = new CompletableFuture<>();

    final EndOfLease ended = new EndOfLease();

    /** Whether the event of its end is on its way to the listeners. */
    boolean isEndPublished;

    private final ValidityClock clock;
    private final BiConsumer<HeldLease, LossReason> onEnd;
    private final AtomicReference<LeasePhase> phase;

    @GuardedBy("this")
    private final Map<Alarm, LeaseScheduler.Timer> alarms = new EnumMap<>(Alarm.class);

    /** Java tells of a dropped handle only while somebody refers to this. The client refers to each lease that it holds, and so to this. */
    LeakDetector.@Nullable Tracked tracked;

    /** The thread that ends the lease calls {@code onEnd}, once, after the phase has changed. */
    HeldLease(
            LeaseSpec spec,
            Timing timing,
            LeaseGuard guard,
            ValidityWindow window,
            ValidityClock clock,
            HeartbeatTries tries,
            BiConsumer<HeldLease, LossReason> onEnd) {
        this.spec = spec;
        this.timing = timing;
        this.guard = guard;
        this.fence = guard.fence();
        this.clock = clock;
        this.tries = tries;
        this.onEnd = onEnd;
        this.phase = new AtomicReference<>(window);
        this.validFrom = window.start().nano();
        this.grantedAt = clock.nanoTime();
        this.localTurns = new LocalTurns(1, grantedAt);
        this.minimumHold = new Span(grantedAt, timing.minimumHold());
        spec.atMostFor().ifPresent(this::limitTo);
    }

    /** The term that the holder is in now. Calls the application's supplier, if the spec has one. */
    long currentTerm() {
        return spec.followsLowestTerm() || spec.followsLatestTerm()
                ? fence.token().term()
                : spec.term().getAsLong();
    }

    boolean isHeld() {
        return remainingNanos() > 0;
    }

    void expireIfDue() {
        long unused = remainingNanos();
    }

    Duration remaining() {
        return Duration.ofNanos(remainingNanos());
    }

    /** Zero if the lease is over. Ends the lease if its window is over. */
    private long remainingNanos() {
        while (phase.get() instanceof ValidityWindow window) {
            long remaining = withinLimit(clock.remaining(window));
            if (remaining > 0 || end(window, LossReason.EXPIRED, Optional.empty())) {
                return remaining;
            }
        }
        return 0;
    }

    private long withinLimit(long remaining) {
        Span longest = limit;
        return longest == null ? remaining : Math.max(0, Math.min(remaining, longest.left(clock.nanoTime())));
    }

    void limitTo(Duration fromNow) {
        limit = new Span(clock.nanoTime(), Durations.min(fromNow, Timing.FOREVER));
    }

    /** The limit, if it has passed. */
    Optional<Duration> reachedLimit() {
        return Optional.ofNullable(limit)
                .filter(span -> span.left(clock.nanoTime()) <= 0)
                .map(Span::length);
    }

    /** What is left of the minimum hold; not positive if that is over. */
    Duration holdLeft() {
        return isUnused ? Duration.ZERO : Duration.ofNanos(minimumHold.left(clock.nanoTime()));
    }

    /** Ends the lease. False if it was over already. */
    boolean end(LossReason reason) {
        return end(reason, Optional.empty());
    }

    boolean end(LossReason reason, Optional<LeaseRecord> observed) {
        while (isHeld()) {
            if (phase.get() instanceof ValidityWindow window && end(window, reason, observed)) {
                return true;
            }
        }
        return false;
    }

    private boolean end(ValidityWindow from, LossReason reason, Optional<LeaseRecord> observed) {
        boolean changed = phase.compareAndSet(from, new Ended(reason, from, clock.nanoTime(), observed));
        if (changed) {
            onEnd.accept(this, reason);
        }
        return changed;
    }

    /** Takes a confirmed heartbeat. False if it adds nothing: an answer after the end of the window revives nothing (rule 5.5). */
    boolean extend(ValidityWindow next) {
        while (isHeld() && phase.get() instanceof ValidityWindow window) {
            if (next.deadline() - window.deadline() <= 0) {
                return false;
            }
            if (phase.compareAndSet(window, next)) {
                misses.set(0);
                lastMiss = null;
                return true;
            }
        }
        return false;
    }

    /** Why the lease is over; EXPIRED while it is not. */
    LossReason endReason() {
        return phase.get() instanceof Ended over ? over.reason() : LossReason.EXPIRED;
    }

    /** For people; empty unless the lease was lost. */
    String explanation() {
        return phase.get() instanceof Ended over ? LossCause.of(this, over, clock) : "";
    }

    LeaseState state() {
        if (isHeld()) {
            return misses.get() == 0 ? LeaseState.SAFE : LeaseState.AT_RISK;
        }
        return endReason() == LossReason.RESIGNED ? LeaseState.RELEASED : LeaseState.LOST;
    }

    /** Replaces an alarm. A lease that is over has none. */
    synchronized void schedule(Alarm alarm, LeaseScheduler scheduler, Runnable task, Duration delay) {
        alarms.getOrDefault(alarm, () -> {}).cancel();
        if (phase.get() instanceof ValidityWindow) {
            alarms.put(alarm, scheduler.schedule(task, delay));
        }
    }

    synchronized void cancelAlarms() {
        alarms.values().forEach(LeaseScheduler.Timer::cancel);
        alarms.clear();
    }

    /** The application's side of a lease. */
    static final class Handle implements Lease, Abandonable, ThreadBound, KeptUntilCommit {

        private final HeldLease lease;
        private final Releaser releaser;
        private final KeepAlive keepAlive;

        Handle(HeldLease lease, Releaser releaser, KeepAlive keepAlive) {
            this.keepAlive = keepAlive;
            this.lease = lease;
            this.releaser = releaser;
        }

        @Override
        public String key() {
            return lease.fence.key();
        }

        @Override
        public FencingToken token() {
            return lease.fence.token();
        }

        @Override
        public Fence fence() {
            return lease.fence;
        }

        @Override
        public Map<String, String> attributes() {
            return lease.spec.attributes();
        }

        @Override
        public boolean isHeld() {
            return lease.isHeld();
        }

        @Override
        public LeaseState state() {
            return lease.state();
        }

        @Override
        public Duration remaining() {
            return lease.remaining();
        }

        @Override
        public void requireHeld(Duration minRemaining) {
            Duration remaining = lease.remaining();
            if (!lease.isHeld()) {
                throw new LeaseLostException(lease.fence, lease.endReason(), lease.explanation());
            }
            if (remaining.compareTo(minRemaining) < 0) {
                throw new LeaseLostException(lease.fence, remaining, minRemaining);
            }
        }

        @Override
        public void holdAtMostFor(Duration fromNow) {
            LeaseSpec unused = lease.spec.atMostFor(fromNow); // refuses what is out of bounds
            requireHeld(Duration.ZERO);
            lease.limitTo(fromNow);
            keepAlive.watchLimit(lease);
        }

        @Override
        public void holdAtLeastFor(Duration fromNow) {
            releaser.requireHoldable(fromNow);
            requireHeld(Duration.ZERO);
            lease.minimumHold = new Span(lease.clock.nanoTime(), fromNow);
        }

        @Override
        @SuppressWarnings("ReachabilityFenceUsage") // why: it is called when the lease has ended, and holds until then
        public CompletionStage<LossReason> ended() {
            CompletableFuture<LossReason> ended = lease.ended.ask();
            // whoever waits for the end uses the lease, although nobody may refer to this handle any more
            CompletableFuture<LossReason> unused =
                    ended.whenComplete((reason, error) -> Reference.reachabilityFence(this));
            return ended.minimalCompletionStage();
        }

        @Override
        public void abandon() {
            lease.isAbandoned = true;
        }

        @Override
        public boolean isLeft() {
            return lease.isLeft;
        }

        @Override
        public void bindTo(@Nullable Thread worker) {
            // a thread of the client takes leases for recipes, and may end while they work
            boolean isOfClient = Thread.currentThread().equals(worker) && releaser.isOnThreadOfClient();
            lease.worker = isOfClient ? null : worker;
        }

        @Override
        public boolean isBoundTo(Thread thread) {
            return thread.equals(lease.worker);
        }

        @Override
        public void release() throws InterruptedException {
            releaser.release(lease);
        }

        @Override
        public CompletableFuture<Void> releaseAsync() {
            return releaser.background.release(lease);
        }

        @Override
        public void handOver(HolderId successor) throws InterruptedException {
            if (!releaser.handOver(lease, successor)) {
                throw new LeaseLostException(lease.fence, lease.endReason(), lease.explanation());
            }
        }

        @Override
        public void close() {
            releaseUnless(releaser.uncommitted.keep(lease));
        }

        @Override
        public void closeWithoutWrites() {
            releaseUnless(releaser.uncommitted.keepForEarlierLease(lease));
        }

        private void releaseUnless(boolean isKept) {
            if (isKept) {
                bindTo(Thread.currentThread()); // a client that closes waits for this thread's commit
            } else {
                releaser.close(lease);
            }
        }

        @Override
        public CompletableFuture<Void> keyFreed() {
            return lease.released;
        }

        /** Key, token and state. */
        @Override
        public String toString() {
            return "Lease[" + lease.fence + ", " + lease.state() + "]";
        }
    }
}
