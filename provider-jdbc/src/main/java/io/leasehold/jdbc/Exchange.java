package io.leasehold.jdbc;

import io.leasehold.spi.DaemonThreads;
import io.leasehold.spi.Deadline;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One request on its way to the database. It is either sent or given up, never both, and another thread can end it. Thread-safe. */
final class Exchange {

    private static final Logger LOG = LoggerFactory.getLogger(Exchange.class);

    /** Set only on the provider's own threads. */
    private static final ThreadLocal<Exchange> CURRENT = new ThreadLocal<>();

    final Deadline deadline;
    final boolean isHeartbeat;

    /** Whether a thread works on it. */
    volatile boolean hasThread;

    // guarded by this
    private boolean isDecided;
    private long sentNanos;
    private @Nullable Connection connection;
    private @Nullable Statement statement;
    private @Nullable Thread aborter;

    Exchange(Deadline deadline, boolean isHeartbeat) {
        this.deadline = deadline;
        this.isHeartbeat = isHeartbeat;
    }

    /** False if the caller has given up. Otherwise this thread calls {@link #end} after the request. */
    synchronized boolean begin(Connection on, long nowNanos) {
        if (isDecided) {
            return false;
        }
        isDecided = true;
        connection = on;
        sentNanos = nowNanos;
        CURRENT.set(this);
        return true;
    }

    /** Notes the statement that the request of this thread is about to run. */
    static void runs(Statement next) {
        Exchange own = CURRENT.get();
        if (own != null) {
            synchronized (own) {
                own.statement = next;
            }
        }
    }

    /** Waits for an abort that has begun, because its cancellation must not hit the next user of the connection. */
    void end() {
        CURRENT.remove();
        Thread aborting;
        synchronized (this) {
            connection = null;
            aborting = aborter;
        }
        try {
            if (aborting != null) {
                aborting.join();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Returns whether the request is surely never sent. */
    synchronized boolean giveUp() {
        boolean isUnsent = !isDecided;
        isDecided = true;
        return isUnsent;
    }

    synchronized boolean isDecided() {
        return isDecided;
    }

    synchronized boolean isAborted() {
        return aborter != null;
    }

    synchronized long sentNanos() {
        return sentNanos;
    }

    /** Ends a request that is under way, and its connection. A server goes on waiting for a lock after a mere disconnect. Does not block. */
    synchronized void abort() {
        Connection used = connection;
        Statement running = statement;
        if (used != null && aborter == null) {
            aborter = DaemonThreads.start("leasehold-jdbc-abort", () -> abort(used, running));
        }
    }

    private static void abort(Connection used, @Nullable Statement running) {
        try {
            try {
                if (running != null) {
                    running.cancel();
                }
            } finally {
                used.abort(Runnable::run);
            }
        } catch (SQLException | RuntimeException e) {
            LOG.debug("a request could not be ended; the network timeout does that", e);
        }
    }
}
