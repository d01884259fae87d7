package io.leasehold.client;

import io.leasehold.Capability;
import io.leasehold.Durations;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseEvent;
import io.leasehold.LeaseId;
import io.leasehold.LossReason;
import io.leasehold.client.HeldLease.Alarm;
import io.leasehold.client.ValidityClock.Start;
import io.leasehold.client.ValidityClock.ValidityWindow;
import io.leasehold.spi.WriteLeaseProvider.Heartbeat;
import io.leasehold.spi.WriteLeaseProvider.HeartbeatResult;
import io.leasehold.spi.WriteLeaseProvider.HeartbeatResult.StillHeld;
import io.leasehold.spi.WriteLeaseProvider.SharedHeartbeat;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the heartbeats of each lease, at most one at a time (rules 6.1 to 6.4), and notices when the window of a lease is over.
 *
 * <p>A heartbeat without an answer is soon followed by the next one. If a client holds many leases and the provider can extend them together, they
 * join a {@link Group}.
 */
final class KeepAlive {

    private static final Logger LOG = LoggerFactory.getLogger(LeaseClient.class);

    private final ProviderConnection provider;
    private final ClientThreads threads;
    private final ValidityClock clock;
    private final RandomGenerator random;
    private final LeakDetector leaks;
    private final IntSupplier countHeld;
    private final int shareFrom; // from how many on leases share their heartbeats, if the provider can do that
    private final Map<SharedHeartbeat, Group> groups = new HashMap<>(); // guarded by itself

    KeepAlive(
            ProviderConnection provider,
            ClientThreads threads,
            ValidityClock clock,
            RandomGenerator random,
            LeakDetector leaks,
            IntSupplier countHeld,
            int shareFrom) {
        this.provider = provider;
        this.threads = threads;
        this.clock = clock;
        this.random = random;
        this.leaks = leaks;
        this.countHeld = countHeld;
        this.shareFrom = shareFrom;
    }

    /** The application learns soon of the end of the window although nobody asks (rule 5.3). A group does this for its leases. */
    void watchExpiry(HeldLease lease) {
        Duration remaining = lease.remaining();
        if (!remaining.isZero() && lease.group == null) {
            lease.schedule(Alarm.EXPIRY, threads.scheduler, () -> watchExpiry(lease), remaining);
        }
    }

    void watchLimit(HeldLease lease) {
        HeldLease.Span limit = lease.limit;
        if (limit != null && lease.isHeld()) {
            lease.schedule(
                    Alarm.LIMIT, threads.scheduler, () -> watchLimit(lease), untilAfter(limit.length(), limit.since()));
        }
    }

    void start(HeldLease lease) {
        watchLimit(lease);
        heartbeatAfter(lease, jittered(lease.timing.period()), lease.validFrom);
    }

    private Duration jittered(Duration period) {
        return Duration.ofNanos((long) (period.toNanos() * (0.95 + random.nextDouble() * 0.10)));
    }

    private void heartbeatAfter(HeldLease lease, Duration delay, long from) {
        lease.schedule(
                Alarm.HEARTBEAT,
                threads.scheduler,
                () -> threads.heartbeat(() -> heartbeat(lease)),
                untilAfter(delay, from));
    }

    /** What is left of a delay that began earlier. */
    private Duration untilAfter(Duration delay, long from) {
        return Durations.max(Duration.ZERO, delay.minusNanos(clock.nanoTime() - from));
    }

    private void heartbeat(HeldLease lease) {
        leaks.noticeDropped();
        if (letsOthersAsk(lease)) {
            lease.misses.incrementAndGet();
            heartbeatSoon(lease);
        } else {
            send(lease);
        }
    }

    /**
     * While the back end does not answer, only a few of many leases ask. With the first answer, all others follow. A lease whose window is half over asks
     * in any case: perhaps only the keys of the others fail.
     */
    private boolean letsOthersAsk(HeldLease lease) {
        return provider.isSilent()
                && random.nextDouble() * countHeld.getAsInt() > shareFrom
                && lease.remaining().toNanos() > lease.timing.windowNanos(lease.guard.ttl()) / 2;
    }

    private void heartbeatSoon(HeldLease lease) {
        heartbeatAfter(lease, pauseAfterMiss(lease.timing), clock.nanoTime());
    }

    private static Duration pauseAfterMiss(Timing timing) {
        return timing.period().dividedBy(10);
    }

    private void send(HeldLease lease) {
        if (!isWanted(lease)) {
            return;
        }
        Heartbeat heartbeat;
        try {
            heartbeat =
                    new Heartbeat(lease.guard, lease.currentTerm(), countHeld.getAsInt() >= shareFrom && mayShare());
        } catch (RuntimeException | Error e) { // the application's code: it may cost this lease, but no other
            if (lease.misses.get() == 0) {
                LOG.warn(
                        "the lease of '{}' cannot be extended: its term supplier failed: {}",
                        lease.fence.key(),
                        e.toString());
            }
            missed(lease, clock.nanoTime(), e);
            return;
        }
        if (heartbeat.currentTerm() > lease.fence.token().term()) {
            lease.end(LossReason.FENCED);
            return;
        }
        Start start = clock.start(); // must precede the send: a slow answer may not extend the lease
        try {
            Duration timeout = lease.timing.heartbeatTimeout(lease.misses.get(), lease.remaining());
            answered(lease, start, provider.heartbeat(heartbeat, timeout));
        } catch (RuntimeException | Error e) {
            missed(lease, start.nano(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            missed(lease, start.nano(), e);
        }
    }

    /** Asked each time, because a provider may withdraw it. */
    private boolean mayShare() {
        return !provider.traits().withdrawn().containsKey(Capability.BATCHED_HEARTBEATS);
    }

    private static boolean isWanted(HeldLease lease) {
        return !lease.isForgotten && lease.isHeld();
    }

    private void answered(HeldLease lease, Start start, HeartbeatResult result) {
        if (result instanceof StillHeld held) {
            extend(lease, start);
            threads.deliverEvents();
            if (held.sharedBy().isPresent()) {
                share(lease, held.sharedBy().get());
            } else {
                heartbeatAfter(lease, jittered(lease.timing.period()), start.nano());
            }
        } else if (result instanceof HeartbeatResult.Fenced) {
            lease.end(LossReason.FENCED);
        } else if (result instanceof HeartbeatResult.Lost lost) {
            lease.end(lost.reason());
        }
    }

    private void extend(HeldLease lease, Start sent) {
        ValidityWindow window = ValidityWindow.of(sent, lease.timing, lease.guard.ttl());
        synchronized (lease) { // so that no extension is told after the end
            if (lease.extend(window)) {
                threads.addEvent(() -> {
                    long now = clock.nanoTime();
                    return new LeaseEvent.Extended(
                            lease.fence, window.deadline(), Duration.ofNanos(now - sent.nano()), now);
                });
            }
        }
    }

    private void missed(HeldLease lease, long sentAt, Throwable why) {
        if (isWanted(lease)) {
            tellMissed(lease, sentAt, why);
            heartbeatSoon(lease);
        }
    }

    private void tellMissed(HeldLease lease, long sentAt, Throwable why) {
        lease.misses.incrementAndGet();
        threads.emit(() -> {
            long now = clock.nanoTime();
            Duration took = Duration.ofNanos(now - sentAt);
            return new LeaseEvent.BeatMissed(lease.fence, lease.remaining(), took, Optional.of(why), now);
        });
    }

    /** The lease is over: nothing here refers to it any more, however long its period. */
    void stop(HeldLease lease) {
        lease.cancelAlarms();
        Group group = lease.group;
        if (group != null) {
            group.remove(lease);
        }
    }

    private void share(HeldLease lease, SharedHeartbeat shared) {
        synchronized (groups) {
            groups.computeIfAbsent(shared, same -> new Group(shared, lease.timing))
                    .join(lease);
        }
    }

    /** Leases that one heartbeat extends. What concerns one lease alone sends it back to heartbeats of its own. */
    final class Group {

        private final SharedHeartbeat shared;
        private final Map<LeaseId, HeldLease> leases = new ConcurrentHashMap<>();

        /** Those that the heartbeat under way extends. One that leaves is not among them, also if it comes back. */
        private final Set<LeaseId> asked = ConcurrentHashMap.newKeySet();

        private final AtomicInteger misses = new AtomicInteger();

        /** Of the lease that wants the most heartbeats. */
        private volatile Timing timing;

        /** The lease that has asked alone since the last heartbeat got no answer; else null. */
        private volatile @Nullable HeldLease probe;

        private final AtomicBoolean isChecking = new AtomicBoolean();
        private final AtomicInteger failedChecks = new AtomicInteger();

        private volatile boolean isOver;

        Group(SharedHeartbeat shared, Timing timing) {
            this.shared = shared;
            this.timing = timing;
            heartbeatAfter(timing.period(), clock.nanoTime());
            watchExpiry();
        }

        private void heartbeatAfter(Duration delay, long from) {
            threads.scheduler.schedule(() -> threads.heartbeat(this::heartbeat), untilAfter(delay, from));
        }

        /** As for a single lease: the application learns soon of an end although nobody asks (rule 5.3). */
        private void watchExpiry() {
            if (!isOver) {
                Duration next = Durations.max(shortestRemaining(), pauseAfterMiss(timing));
                threads.scheduler.schedule(this::watchExpiry, next);
            }
        }

        private Duration shortestRemaining() {
            return leases.values().stream()
                    .map(HeldLease::remaining)
                    .filter(remaining -> !remaining.isZero())
                    .min(Comparator.naturalOrder())
                    .orElse(Duration.ZERO);
        }

        void join(HeldLease lease) {
            if (lease.timing.period().compareTo(timing.period()) < 0) {
                timing = lease.timing;
            }
            lease.group = this;
            leases.put(lease.fence.leaseId(), lease);
            if (!lease.isHeld()) { // since its heartbeat was answered
                remove(lease);
            }
        }

        /** False if it has left before. */
        boolean remove(HeldLease lease) {
            boolean wasHere = leases.remove(lease.fence.leaseId(), lease);
            if (wasHere) {
                asked.remove(lease.fence.leaseId());
                lease.group = null;
                shared.leave(lease.fence.leaseId());
            }
            return wasHere;
        }

        /** The lease leaves, and sends a heartbeat of its own now. */
        private void goAlone(HeldLease lease) {
            if (remove(lease)) {
                KeepAlive.this.watchExpiry(lease);
                threads.heartbeat(() -> send(lease));
            }
        }

        private void heartbeat() {
            leaks.noticeDropped();
            boolean mayShare = mayShare();
            leases.values().stream()
                    .filter(lease -> !mayShare || !mayBeShared(lease))
                    .forEach(this::goAlone);
            synchronized (groups) {
                if (leases.isEmpty()) {
                    groups.remove(shared);
                    isOver = true;
                    return;
                }
            }
            // the answer does not count for leases that come while it is under way
            asked.clear();
            asked.addAll(leases.keySet());
            Start start = clock.start();
            try {
                Duration timeout = timing.heartbeatTimeout(misses.get(), shortestRemaining());
                answered(start, provider.heartbeat(shared, timeout));
            } catch (RuntimeException | Error e) {
                missed(start, e);
                return;
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                missed(start, e);
                return;
            }
            check();
        }

        /** The next heartbeat is scheduled already, so slow reads delay nothing. */
        private void check() {
            if (!isChecking.compareAndSet(false, true)) {
                return;
            }
            try {
                goAlone(shared.check(timing.requestTimeout(failedChecks.get())));
                failedChecks.set(0);
            } catch (RuntimeException e) {
                failedChecks.incrementAndGet();
                LOG.debug("the records of shared leases could not be checked", e);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            } finally {
                isChecking.set(false);
            }
        }

        private void goAlone(Collection<LeaseId> notExtended) {
            notExtended.stream().map(leases::get).filter(Objects::nonNull).forEach(this::goAlone);
        }

        /** A lease that was dropped, or whose term has moved on or is not known now, finds out with a heartbeat of its own. */
        private static boolean mayBeShared(HeldLease lease) {
            try {
                return !lease.isForgotten
                        && lease.currentTerm() <= lease.fence.token().term();
            } catch (RuntimeException | Error e) {
                return false; // why: the same happens there, and is told
            }
        }

        private void answered(Start start, Collection<LeaseId> notExtended) {
            goAlone(notExtended);
            asked.stream().map(leases::get).filter(Objects::nonNull).forEach(lease -> extend(lease, start));
            threads.deliverEvents();
            misses.set(0);
            probe = null;
            heartbeatAfter(timing.period(), start.nano());
        }

        /**
         * In some stores, keys fail one by one. So after each miss, one lease asks alone. If it is answered and the group stays without an answer, all
         * leases go on alone.
         */
        private void missed(Start start, Throwable why) {
            misses.incrementAndGet();
            HeldLease last = probe;
            boolean othersAreAnswered = last != null && last.isHeld() && last.misses.get() == 0;
            leases.values().stream().filter(KeepAlive::isWanted).forEach(lease -> tellMissed(lease, start.nano(), why));
            leases.values().stream()
                    .limit(othersAreAnswered ? Long.MAX_VALUE : 1)
                    .forEach(lease -> {
                        probe = lease;
                        goAlone(lease);
                    });
            heartbeatAfter(pauseAfterMiss(timing), clock.nanoTime());
        }
    }
}
