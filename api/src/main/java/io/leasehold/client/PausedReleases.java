package io.leasehold.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.leasehold.LeaseScheduler;
import io.leasehold.client.Releaser.PendingRelease;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** The releases that have failed, and wait for their next try. Their keys may be taken, so the pauses end when the store is back. Thread-safe. */
@NullMarked
final class PausedReleases {

    private final ClientThreads threads;
    private final Consumer<PendingRelease> retry;

    @GuardedBy("this")
    private final Set<Pause> pauses = new LinkedHashSet<>();

    /** Has an identity, so that the timer of a pause that has ended does not end the next one of its release. */
    private final class Pause implements Runnable {
        private final PendingRelease release;

        Pause(PendingRelease release) {
            this.release = release;
        }

        @Override
        public void run() {
            if (remove(this)) {
                threads.release(() -> retry.accept(release));
            }
        }
    }

    PausedReleases(ClientThreads threads, Consumer<PendingRelease> retry) {
        this.threads = threads;
        this.retry = retry;
    }

    void add(PendingRelease release, Duration length) {
        Pause pause = new Pause(release);
        synchronized (this) {
            pauses.add(pause);
        }
        LeaseScheduler.Timer unused = threads.scheduler.schedule(pause, length);
    }

    /** Does not block, and runs no try on the calling thread. */
    synchronized void endAll() {
        if (!pauses.isEmpty()) {
            List<Pause> all = List.copyOf(pauses);
            LeaseScheduler.Timer unused = threads.scheduler.schedule(() -> all.forEach(Pause::run), Duration.ZERO);
        }
    }

    private synchronized boolean remove(Pause pause) {
        return pauses.remove(pause);
    }
}
