package io.leasehold.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.leasehold.LeaseScheduler;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a burst of heartbeats from starting a thread for each. When a hundred are under way, the next one waits for one of their threads, but only for as
 * long as its lease can afford. Then it gets a thread of its own, which also takes others that wait. So a slow server gets as many threads as it needs.
 * Thread-safe.
 */
@NullMarked
final class HeartbeatThrottle {

    private static final int USUAL_THREADS = 100;

    private final ClientThreads threads;

    /** Each has the timer that ends its wait. The oldest is first. */
    @GuardedBy("this")
    private final Map<Runnable, LeaseScheduler.Timer> waiting = new LinkedHashMap<>();

    @GuardedBy("this")
    private int busyThreads;

    HeartbeatThrottle(ClientThreads threads) {
        this.threads = threads;
    }

    /** Does not block. The heartbeat begins at the latest after {@code patience}. */
    void send(Runnable heartbeat, Duration patience) {
        synchronized (this) {
            if (busyThreads >= USUAL_THREADS && patience.compareTo(Duration.ZERO) > 0) {
                waiting.put(heartbeat, threads.scheduler.schedule(() -> stopWaiting(heartbeat), patience));
                return;
            }
            busyThreads++;
        }
        threads.heartbeat(() -> work(heartbeat));
    }

    private void stopWaiting(Runnable heartbeat) {
        boolean wasWaiting;
        synchronized (this) {
            wasWaiting = waiting.remove(heartbeat) != null;
        }
        if (wasWaiting) {
            send(heartbeat, Duration.ZERO);
        }
    }

    private void work(Runnable first) {
        Runnable heartbeat = first;
        try {
            do {
                heartbeat.run();
                heartbeat = nextOrLeave();
            } while (heartbeat != null);
        } catch (RuntimeException | Error e) {
            leave();
            throw e;
        }
    }

    /** The close of the client interrupts the thread. */
    private synchronized @Nullable Runnable nextOrLeave() {
        if (waiting.isEmpty() || Thread.currentThread().isInterrupted()) {
            leave();
            return null;
        }
        Map.Entry<Runnable, LeaseScheduler.Timer> oldest =
                waiting.entrySet().iterator().next();
        oldest.getValue().cancel();
        waiting.remove(oldest.getKey());
        return oldest.getKey();
    }

    private synchronized void leave() {
        busyThreads--;
    }
}
