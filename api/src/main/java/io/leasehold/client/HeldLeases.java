package io.leasehold.client;

import io.leasehold.HeldTooLongException;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseEvent;
import io.leasehold.LeaseId;
import io.leasehold.LossReason;
import io.leasehold.client.ValidityClock.ValidityWindow;
import io.leasehold.spi.WriteLeaseProvider.LeaseGuard;
import java.lang.StackWalker.StackFrame;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The leases that a client holds. Takes each in when it is granted, and tells everybody concerned when it ends. */
final class HeldLeases {

    private static final Logger LOG = LoggerFactory.getLogger(LeaseClient.class);

    private final Map<LeaseId, HeldLease> leases = new ConcurrentHashMap<>();

    /** Leases that are lost, until the application has been told. */
    private final Set<HeldLease> untold = ConcurrentHashMap.newKeySet();

    private final ClientThreads threads;
    private final ValidityClock clock;
    private final OpenCalls calls;
    private final LeakDetector leaks;
    private final KeepAlive keepAlive;
    private final Releaser releaser;
    private final Piggyback piggyback;

    HeldLeases(
            ClientThreads threads,
            ValidityClock clock,
            OpenCalls calls,
            LeakDetector leaks,
            KeepAlive keepAlive,
            Releaser releaser,
            Piggyback piggyback) {
        this.piggyback = piggyback;
        this.threads = threads;
        this.clock = clock;
        this.calls = calls;
        this.leaks = leaks;
        this.keepAlive = keepAlive;
        this.releaser = releaser;
    }

    /** The back end granted a key. Its heartbeats begin when the application gets the lease: a grant that nobody takes ends by itself. */
    HeldLease granted(PendingAcquire caller, LeaseGuard guard, ValidityWindow window) {
        HeldLease lease =
                new HeldLease(caller.spec, caller.timing, guard, window, clock, keepAlive.newTries(), this::ended);
        lease.localTurns = Objects.requireNonNullElse(caller.localTurns, lease.localTurns);
        lease.minimumHold = caller.minimumHoldFrom(lease.grantedAt);
        KeyCache.granted(guard.leaseId());
        leases.put(guard.leaseId(), lease);
        piggyback.began(lease);
        threads.emit(() -> {
            long now = clock.nanoTime();
            Duration waited = Duration.ofNanos(now - caller.calledAt);
            return new LeaseEvent.Granted(lease.fence, guard.holder(), window.deadline(), waited, now);
        });
        giveBackIfClosing(lease);
        keepAlive.watchExpiry(lease);
        return lease;
    }

    private void giveBackIfClosing(HeldLease lease) {
        if (calls.isClosing()) {
            releaser.giveBack(lease);
            calls.requireNotClosed();
        }
    }

    /**
     * Gives the lease to the application, and starts its heartbeats.
     *
     * @throws IllegalStateException if the client closes, which may have freed the key because no work had begun
     */
    Lease handle(HeldLease lease, @Nullable StackFrame callSite) {
        keepAlive.start(lease);
        giveBackIfClosing(lease); // must follow the start
        HeldLease.Handle handle = new HeldLease.Handle(lease, releaser, keepAlive);
        leaks.track(handle, lease, callSite);
        return handle;
    }

    /** Tells each end that has gone untold, and keeps the other leases alive. */
    void repair() {
        for (HeldLease lease : leases.values()) {
            if (lease.isHeld()) {
                keepAlive.repair(lease);
            } else if (leases.containsKey(lease.fence.leaseId())) {
                untold.add(lease);
            }
        }
        List.copyOf(untold).forEach(lease -> ended(lease, lease.endReason()));
        keepAlive.repairGroups();
    }

    /** A repair may call this a second time. */
    private void ended(HeldLease lease, LossReason reason) {
        if (reason != LossReason.RESIGNED) {
            untold.add(lease);
        }
        long now = clock.nanoTime();
        Duration heldFor = Duration.ofNanos(now - lease.grantedAt);
        leases.remove(lease.fence.leaseId());
        KeyCache.ended(lease.fence.leaseId());
        keepAlive.stop(lease);
        if (reason != LossReason.RESIGNED) {
            piggyback.ended(lease.fence.key(), lease.fence.leaseId());
        }
        Optional<Duration> limit = reason == LossReason.EXPIRED ? lease.reachedLimit() : Optional.empty();
        synchronized (lease) { // so that the end is the last that the listeners hear of it
            if (!lease.isEndPublished) {
                limit.ifPresent(length -> threads.addEvent(() -> new LeaseEvent.BeatMissed(
                        lease.fence,
                        Duration.ZERO,
                        Duration.ZERO,
                        Optional.of(new HeldTooLongException(lease.fence, length)),
                        now)));
                threads.addEvent(() -> reason == LossReason.RESIGNED
                        ? new LeaseEvent.Released(lease.fence, heldFor, now)
                        : new LeaseEvent.Lost(lease.fence, reason, heldFor, now, lease.explanation()));
                lease.isEndPublished = true;
            }
        }
        lease.ended.tell(reason, threads::runUrgently, () -> untold.remove(lease));
        threads.deliverEvents(); // not before: the application's executor may run a slow listener on this thread
        if (reason != LossReason.RESIGNED && !lease.isForgotten) {
            LOG.warn(
                    "lost the lease of '{}' with token {}: {}; {}",
                    lease.fence.key(),
                    lease.fence.token(),
                    reason,
                    lease.explanation());
        }
        limit.ifPresent(length -> releaser.releaseAfterLimit(lease, length));
        // the work of a lost lease may still run, so its key waits for the release. But an old writer must not block a
        // failover (rule 4.3)
        boolean isNeverReleased = lease.isForgotten;
        if ((reason == LossReason.FENCED || isNeverReleased)
                && lease.timing.lockDelay().isZero()) {
            releaser.releaseLost(lease, Duration.ZERO);
        }
    }

    /** After a restore from a checkpoint no clock of this process can be believed. */
    void loseAll() {
        clock.beginNewLife();
        List.copyOf(leases.values()).forEach(HeldLease::expireIfDue);
    }

    /** The server may have lost leases. They are written back before a caller with a shorter ttl can get their keys. */
    void heartbeatNow() {
        leases.values().forEach(keepAlive::heartbeatNow);
        keepAlive.heartbeatGroupsNow();
    }

    int count() {
        return leases.size();
    }

    List<Lease> handles() {
        return leases.values().stream()
                .filter(HeldLease::isHeld)
                .map(lease -> (Lease) new HeldLease.Handle(lease, releaser, keepAlive))
                .toList();
    }

    /** Ends all leases in this client, and returns them. */
    List<HeldLease> resignAll() {
        return leases.values().stream()
                .filter(lease -> lease.end(LossReason.RESIGNED))
                .toList();
    }
}
