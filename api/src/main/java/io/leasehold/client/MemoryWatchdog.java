package io.leasehold.client;

import io.leasehold.spi.DaemonThreads;
import java.lang.ref.SoftReference;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Lets the clients of this JVM repair themselves after the heap was full. A client works by tasks that each schedule the next one, and an
 * {@link OutOfMemoryError} can end such a chain anywhere, even in the handler of that error.
 *
 * <p>The JVM clears all soft references before it throws that error. So one thread watches such a reference. It allocates nothing until the reference is
 * cleared, and runs only while a client is open. The JVM may also clear it without an error, so repairs must be harmless for a healthy client.
 */
final class MemoryWatchdog {

    private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Some damage shows only when a task has not run for seconds. */
    private static final int ROUNDS = 4;

    private static final int PAUSES_PER_ROUND = 3;

    private static final Set<Client> CLIENTS = ConcurrentHashMap.newKeySet();
    private static volatile @Nullable Thread thread;

    /** What can be repaired. */
    interface Client {

        /** Does not block. Returns whether the client needs a further round. */
        boolean repair();
    }

    private MemoryWatchdog() {}

    static synchronized void add(Client client) {
        if (thread == null) {
            thread = DaemonThreads.start("leasehold-watchdog", MemoryWatchdog::run);
        }
        CLIENTS.add(client);
    }

    /** After the last client, waits a moment for the end of the thread. */
    static void remove(Client client) {
        Thread ending;
        synchronized (MemoryWatchdog.class) {
            ending = CLIENTS.remove(client) && CLIENTS.isEmpty() ? thread : null;
            if (ending == null) {
                return;
            }
            thread = null;
        }
        LockSupport.unpark(ending);
        try {
            TimeUnit.NANOSECONDS.timedJoin(ending, PAUSE_NANOS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static synchronized boolean isWanted() {
        return Thread.currentThread().equals(thread);
    }

    private static void run() {
        SoftReference<Object> canary = new SoftReference<>(new Object());
        int roundsLeft = 0;
        for (long pauses = 0; isWanted(); pauses++) {
            try {
                if (canary.get() == null) {
                    roundsLeft = ROUNDS;
                    canary = new SoftReference<>(new Object());
                }
                if (roundsLeft > 0 && pauses % PAUSES_PER_ROUND == 0) {
                    roundsLeft = Math.max(roundsLeft - 1, repairAll() ? 1 : 0);
                }
            } catch (Throwable e) { // nothing is logged, because the heap may still be full
                roundsLeft = ROUNDS;
            }
            Thread.interrupted();
            LockSupport.parkNanos(PAUSE_NANOS);
        }
    }

    private static boolean repairAll() {
        boolean needsMore = false;
        for (Client client : CLIENTS) {
            needsMore |= client.repair();
        }
        return needsMore;
    }
}
