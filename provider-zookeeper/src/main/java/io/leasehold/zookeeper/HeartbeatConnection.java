package io.leasehold.zookeeper;

import io.leasehold.LeaseClock;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.spi.DaemonThreads;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.ZooKeeper.States;
import org.jspecify.annotations.Nullable;

/**
 * A second session, for heartbeats, that waits for a slow server. Thread-safe.
 *
 * <p>ZooKeeper's client drops a connection that is silent for two thirds of the session timeout, and loses the answers that were still to come. The
 * usual session is short, so that it soon leaves a member that is cut from its peers. This one is long, and is given up only if the usual one does
 * better. It is opened with the first heartbeat, so a process that holds its keys briefly has only one session.
 */
final class HeartbeatConnection {

    /** What this session asks for. By default, a server allows 40 s. */
    static final Duration SESSION_TIMEOUT = Duration.ofMinutes(2);

    /** The usual session does better if it gets an answer to a request that was sent so much later. */
    private static final Duration OVERTAKEN_BY = Duration.ofMillis(500);

    private final @Nullable Supplier<Connection> opener;
    private @Nullable Connection connection;
    private int unanswered;
    private long silentSinceNanos;
    private boolean isOvertaken;
    private boolean isClosed;

    /** Without an opener, all heartbeats use the usual session. */
    HeartbeatConnection(Optional<Supplier<Connection>> opener) {
        this.opener = opener.orElse(null);
    }

    /** The client for a heartbeat; empty while it is not connected, or is overtaken. The caller reports the answer. Does not block. */
    synchronized Optional<ZooKeeper> begin() {
        if (opener == null || isClosed) {
            return Optional.empty();
        }
        if (connection == null) {
            connection = opener.get();
            unanswered = 0;
            isOvertaken = false;
        }
        try {
            ZooKeeper zk = connection.current();
            if (isOvertaken || zk.getState() != States.CONNECTED) {
                return Optional.empty();
            }
            if (unanswered++ == 0) {
                silentSinceNanos = now();
            }
            return Optional.of(zk);
        } catch (LeaseUnavailableException e) {
            return Optional.empty();
        }
    }

    /** A heartbeat that got no answer goes on counting, because its connection is still in doubt. */
    synchronized void answered() {
        unanswered = Math.max(0, unanswered - 1);
        silentSinceNanos = now();
        isOvertaken = false;
    }

    /** The usual session got the answer to a request that was sent at that time. A read proves less: a server with a slow disk answers it at once. */
    synchronized void usualAnswered(long sentNanos, boolean isWrite) {
        if (connection != null && unanswered > 0 && sentNanos - silentSinceNanos > OVERTAKEN_BY.toNanos()) {
            isOvertaken = true;
            if (isWrite) {
                DaemonThreads.start("leasehold-zookeeper-close", connection.onClose());
                connection = null;
            }
        }
    }

    /** The network takes real time, whatever clock the leases have. */
    static long now() {
        return LeaseClock.system().nanoTime();
    }

    /** Closes the usual session at the same time, because each may take seconds. */
    void closeWith(Connection usual) {
        Optional<Thread> closing;
        synchronized (this) {
            isClosed = true;
            closing = Optional.ofNullable(connection)
                    .map(open -> DaemonThreads.start("leasehold-zookeeper-close", open.onClose()));
        }
        usual.onClose().run();
        try {
            if (closing.isPresent()) {
                closing.get().join();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
