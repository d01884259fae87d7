package io.leasehold.examples.outbox;

import io.leasehold.Lease;
import io.leasehold.examples.outbox.OutboxTable.Message;
import io.leasehold.fencing.JdbcFencingGate;
import io.leasehold.recipe.Partitions;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Hands the messages of this worker's partitions to a handler. It uses one thread and one connection, however many partitions it has. */
final class Relay implements Partitions.Listener, Runnable {

    private static final Logger LOG = LoggerFactory.getLogger(Relay.class);
    private static final long POLL_MILLIS = 100;
    private static final long RETRY_MILLIS = 1_000;

    private final String url;
    private final Duration ttl;
    private final Handler handler;
    private final Map<Integer, Lease> assigned = new ConcurrentHashMap<>();
    private final Lock batch = new ReentrantLock(true); // fair, or a busy relay would keep onRevoked waiting

    /** The effect of a message. What it writes with this connection is committed once, together with the removal of the message. */
    interface Handler {
        void handle(Connection database, Message message) throws Exception;
    }

    Relay(String url, Duration ttl, Handler handler) {
        this.url = url;
        this.ttl = ttl;
        this.handler = handler;
    }

    @Override
    public void onAssigned(int partition, Lease lease) {
        assigned.put(partition, lease);
    }

    /** Returns when the batch under way has ended. */
    @Override
    public void onRevoked(int partition, Lease lease) {
        batch.lock();
        try {
            assigned.remove(partition);
        } finally {
            batch.unlock();
        }
    }

    /** Polls until the thread is interrupted. */
    @Override
    public void run() {
        try {
            while (true) {
                try (Connection database = DriverManager.getConnection(url)) {
                    poll(database);
                } catch (SQLException e) {
                    LOG.warn("the relay connects again, after {}", e.toString());
                    Thread.sleep(RETRY_MILLIS);
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void poll(Connection database) throws SQLException, InterruptedException {
        try (Statement sql = database.createStatement()) {
            // a worker that is paused inside a batch locks the partition's row of the gate. So the server must end its
            // transaction
            sql.execute("SET idle_in_transaction_session_timeout = " + ttl.toMillis());
        }
        database.setAutoCommit(false);
        while (true) {
            List<Integer> waiting = OutboxTable.partitionsWithMessages(database);
            database.commit();
            int handled = 0;
            for (int partition : waiting) {
                handled += relay(database, partition);
            }
            Thread.sleep(handled == 0 ? POLL_MILLIS : 0);
        }
    }

    /** Runs one batch in one transaction, if the partition is this worker's. Returns how many messages it has committed. */
    private int relay(Connection database, int partition) throws SQLException, InterruptedException {
        batch.lockInterruptibly();
        try {
            Lease lease = assigned.get(partition);
            if (lease == null || !lease.isHeld()) {
                return 0;
            }
            // the gate comes before the read: it waits for the batch of a former owner, and refuses this one if there
            // is a newer owner
            int handled = JdbcFencingGate.on(database).write(lease.fence(), () -> handleOldest(database, partition));
            database.commit();
            return handled;
        } catch (InterruptedException e) {
            throw e;
        } catch (Exception e) {
            LOG.warn("the batch of partition {} failed: {}", partition, e.toString());
            database.rollback(); // throws if the connection is broken
            return 0;
        } finally {
            batch.unlock();
        }
    }

    private int handleOldest(Connection database, int partition) throws Exception {
        List<Message> messages = OutboxTable.oldest(database, partition);
        for (Message message : messages) {
            handler.handle(database, message);
            OutboxTable.remove(database, message);
        }
        return messages.size();
    }
}
