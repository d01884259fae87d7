package io.leasehold.recipe.internal.election;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.leasehold.Durations;
import io.leasehold.HolderId;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.recipe.LeaderElection;
import io.leasehold.spi.Deadline;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns once when a successor has not been able to start its work for a ttl, and names the previous holders. One of them may be paused with a lock of the
 * resource, and only an operator can end that. Thread-safe.
 */
public final class BlockedStart {

    private static final Logger LOG = LoggerFactory.getLogger(LeaderElection.class);

    /** Successors that fail take turns, so the paused process need not be the last holder. */
    private static final int MAX_HOLDERS = 5;

    /** Fewer may be errors of the application that have nothing to do with each other. */
    private static final int MIN_FAILURES = 3;

    private final LeaseClient client;
    private final Duration ttl;
    private final AtomicBoolean hasWarned = new AtomicBoolean();
    private final AtomicInteger failures = new AtomicInteger();

    /** The last record of each holder, the newest first. */
    @GuardedBy("this")
    private final Deque<LeaseRecord> holders = new ArrayDeque<>();

    /** One ttl from the first of the steps that have failed in a row. */
    private volatile @Nullable Deadline failing;

    /** Code of the application that needs the resource. */
    public interface Step<T extends @Nullable Object, E extends Exception> {
        T run() throws E;
    }

    BlockedStart(LeaseClient client, Duration ttl) {
        this.client = client;
        this.ttl = ttl;
    }

    synchronized void see(LeaseRecord record) {
        holders.removeIf(known -> known.holder().equals(record.holder()));
        holders.addFirst(record);
        if (holders.size() > MAX_HOLDERS) {
            holders.removeLast();
        }
    }

    /** Runs the step on this thread. Some engines make it wait for their lock, and others make it fail again and again. */
    public <T extends @Nullable Object, E extends Exception> T watch(Lease lease, String name, Step<T, E> step)
            throws E {
        Deadline known = failing;
        Deadline patience = known != null ? known : Deadline.ofWait(ttl, client.clock());
        CompletableFuture<Void> timer = client.schedule(() -> warn(lease, name + " has not returned"), ttl);
        try {
            T result = step.run();
            failing = null;
            failures.set(0);
            hasWarned.set(false);
            return result;
        } catch (Exception e) {
            failing = patience;
            if (failures.incrementAndGet() >= MIN_FAILURES && patience.isOver()) {
                warn(lease, name + " has kept failing");
            }
            throw e;
        } finally {
            timer.cancel(false);
        }
    }

    private void warn(Lease lease, String trouble) {
        if (lease.isHeld() && !hasWarned.getAndSet(true)) {
            LOG.warn(
                    "this process holds '{}', but {} for {}. The previous holder {}. If such a process is paused inside the gate or with a lock"
                            + " of the database, kill it; leasehold-watchdog does that for you",
                    lease.key(),
                    trouble,
                    Durations.text(ttl),
                    holdersBefore(lease));
        }
    }

    private synchronized String holdersBefore(Lease lease) {
        List<String> names = holders.stream()
                .filter(record -> record.generation() != lease.token().generation())
                .flatMap(record -> record.holder().stream())
                .map(HolderId::text)
                .toList();
        return names.isEmpty() ? "was not seen" : "was " + String.join(", and before it ", names);
    }
}
