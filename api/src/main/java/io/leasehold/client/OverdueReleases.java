package io.leasehold.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.leasehold.LeaseScheduler;
import io.leasehold.client.Releaser.PendingRelease;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Keeps the releases that have failed for a whole ttl and may still be needed. A paused server applies the requests in its sockets when it goes on, and the
 * ttl of such a grant begins only then (rule 10.6). Where a store tells no ages, each other client would also have to watch an expired lease for a ttl.
 *
 * <p>They take turns, so that a long outage or a key that hangs costs one thread. When one is confirmed, all others follow. Thread-safe.
 */
final class OverdueReleases {

    private static final Duration PAUSE = Duration.ofSeconds(1);
    private static final Duration MAX_OVERDUE = Duration.ofMinutes(5);

    private final Releaser releaser;
    private final ClientThreads threads;
    private final ValidityClock clock;

    @GuardedBy("this")
    private final Set<PendingRelease> waiting = new LinkedHashSet<>();

    /** Whether a try is planned or under way. */
    @GuardedBy("this")
    private boolean isTrying;

    OverdueReleases(Releaser releaser, ClientThreads threads, ValidityClock clock) {
        this.releaser = releaser;
        this.threads = threads;
        this.clock = clock;
    }

    synchronized void add(PendingRelease release) {
        waiting.add(release);
        planTry();
    }

    @GuardedBy("this")
    private void planTry() {
        if (!isTrying && !waiting.isEmpty()) {
            LeaseScheduler.Timer unused = threads.scheduler.schedule(() -> threads.release(this::tryFirst), PAUSE);
            isTrying = true;
        }
    }

    private void tryFirst() {
        try {
            forgetOld();
            List<PendingRelease> first = take(1);
            if (!first.isEmpty() && releaser.retry(first.get(0))) {
                take(Long.MAX_VALUE).forEach(release -> threads.release(() -> releaser.retry(release)));
            }
        } finally {
            synchronized (this) {
                isTrying = false;
                planTry();
            }
        }
    }

    private synchronized void forgetOld() {
        long now = clock.nanoTime();
        for (PendingRelease release : List.copyOf(waiting)) {
            if (release.overdueAt(now).compareTo(MAX_OVERDUE) > 0) {
                waiting.remove(release);
                releaser.forget(release.request().leaseId());
            }
        }
    }

    /** The releaser adds each again if its try fails. */
    private synchronized List<PendingRelease> take(long most) {
        List<PendingRelease> taken = waiting.stream().limit(most).toList();
        taken.forEach(waiting::remove);
        return taken;
    }
}
