package io.leasehold.client;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseScheduler;
import io.leasehold.internal.AttributeSize;
import io.leasehold.internal.shutdown.CallbackWait;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The leases that a client has ended because it closes. It frees the key of each whose work cannot be running. The others wait for the application's
 * release, as a lost lease does, or are left to expire. Thread-safe.
 */
final class ClosingLeases {

    private static final Logger LOG = LoggerFactory.getLogger(LeaseClient.class);

    /** How soon a thread is noticed that has stopped without a release. */
    private static final Duration POLL = Duration.ofMillis(100);

    private static final int NAMED_KEYS = 5;

    private final ClientThreads threads;
    private final Releaser releaser;
    private final boolean mayWait;

    /** The threads that are inside {@code close()}. */
    private final Set<Thread> closers = ConcurrentHashMap.newKeySet();

    private volatile List<HeldLease> inUse = List.of();

    /** Without {@code mayWait}, only an abandoned lease counts as being in use. */
    ClosingLeases(ClientThreads threads, Releaser releaser, boolean mayWait) {
        this.threads = threads;
        this.releaser = releaser;
        this.mayWait = mayWait;
    }

    void noteClosingThread() {
        closers.add(Thread.currentThread());
    }

    /** Frees the keys that are not in use, and keeps the other leases in mind. Completes when the store has answered. Does not block. */
    CompletableFuture<Void> freeUnused(List<HeldLease> ended) {
        Map<Thread, Boolean> hasStopped = new HashMap<>();
        List<HeldLease> kept = new ArrayList<>();
        List<Runnable> releases = new ArrayList<>();
        for (HeldLease lease : ended) {
            if (lease.released.isDone()) {
                continue;
            }
            if (!lease.isStarted) {
                releases.add(() -> releaser.giveBack(lease));
            } else if (hasLongHold(lease) || !mayBeAtWork(lease, hasStopped)) {
                releases.add(() -> releaser.close(lease));
            } else {
                kept.add(lease);
            }
        }
        inUse = kept;
        return threads.releaseAll(releases.stream());
    }

    /** The rest of a minimum hold replaces the lease. A shorter one would free the key before the lease expires. */
    private static boolean hasLongHold(HeldLease lease) {
        return lease.holdLeft().compareTo(lease.timing.publishedTtl()) > 0;
    }

    private boolean mayBeAtWork(HeldLease lease, Map<Thread, Boolean> hasStopped) {
        if (lease.isAbandoned) {
            return true;
        } else if (!mayWait || lease.spec.attributes().containsKey(AttributeSize.PASSING)) {
            return false;
        }
        Thread worker = lease.worker;
        return worker == null
                || !(closers.contains(worker) || hasStopped.computeIfAbsent(worker, CallbackWait::hasStopped));
    }

    /** Completes when each lease is released for which that can be expected. Follows {@link #freeUnused}. */
    CompletableFuture<Void> released() {
        CompletableFuture<Void> released = CompletableFuture.allOf(inUse.stream()
                .filter(lease -> !lease.isAbandoned && !lease.isForgotten)
                .map(lease -> lease.released)
                .toArray(CompletableFuture<?>[]::new));
        pollUntil(released);
        return released;
    }

    private void pollUntil(CompletableFuture<Void> released) {
        if (!released.isDone()) {
            LeaseScheduler.Timer unused = threads.scheduler.schedule(
                    () -> {
                        CompletableFuture<Void> unusedToo = freeUnused(inUse);
                        pollUntil(released);
                    },
                    POLL);
        }
    }

    /** The client waits no longer. */
    void leaveRest() {
        List<HeldLease> left =
                inUse.stream().filter(lease -> !lease.released.isDone()).toList();
        left.forEach(lease -> lease.isLeft = true);
        if (!left.isEmpty()) {
            LOG.warn(
                    "the client has closed, and leaves {} of its keys to expire, such as {}. Their leases were not released, so their work may still run."
                            + " To hand over at once, end the work and close each lease before the client",
                    left.size(),
                    left.stream()
                            .limit(NAMED_KEYS)
                            .map(lease -> lease.fence.key())
                            .toList());
        }
    }
}
