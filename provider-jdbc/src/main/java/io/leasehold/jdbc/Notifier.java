package io.leasehold.jdbc;

import io.leasehold.LeaseScheduler;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the messages that {@link Notifications} hears. Thread-safe.
 *
 * <p>They go in transactions of their own, which need no fsync: PostgreSQL commits those with notifications one after the other, in all databases of
 * the server.
 */
final class Notifier {

    /** For so long, messages that are not urgent are collected for one statement. */
    private static final Duration DELAY = Duration.ofMillis(10);

    private static final Logger LOG = LoggerFactory.getLogger(Notifier.class);

    private static final String NOTIFY = "select pg_notify(?, message) from unnest(cast(? as text[])) message";
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final Duration TIMEOUT_AT_CLOSE = Duration.ofMillis(500);

    /** Under this name, which no key has, a connection of a busy pool is kept for the collected messages. */
    private static final String COLLECTED = "";

    private final Connections connections;
    private final Statements statements;
    private final String channel;
    private final LeaseScheduler scheduler;

    /** The last message of each key. */
    private final Map<String, String> collected = new LinkedHashMap<>();

    private boolean isScheduled;

    /** Whether a message has come since the last statement began. */
    private boolean hasNews;

    Notifier(Connections connections, Statements statements, String channel, LeaseScheduler scheduler) {
        this.connections = connections;
        this.statements = statements;
        this.channel = channel;
        this.scheduler = scheduler;
    }

    /** A newer message for the key was sent together with its write. */
    synchronized void drop(String key) {
        collected.remove(key);
    }

    /** Does not block. A later message for the key replaces this one. */
    synchronized void sendSoon(String key, String message) {
        collected.put(key, message);
        hasNews = true;
        if (!isScheduled) {
            isScheduled = true;
            connections.supply().keepFor(COLLECTED, TIMEOUT);
            scheduler.schedule(this::startSending, DELAY);
        }
    }

    private void startSending() {
        connections.tell(channel, TIMEOUT, this::sendCollected, this::sent);
    }

    /** One statement is under way at a time. On a slow network, these would otherwise take all connections. */
    private synchronized void sent() {
        isScheduled = hasNews && !collected.isEmpty();
        hasNews = false;
        connections.supply().keepFor(COLLECTED, isScheduled ? TIMEOUT : Duration.ZERO);
        if (isScheduled) {
            scheduler.schedule(this::startSending, DELAY);
        }
    }

    private void sendCollected(Connection connection) {
        List<String> messages;
        synchronized (this) {
            messages = List.copyOf(collected.values());
            collected.clear();
            hasNews = false;
        }
        if (!messages.isEmpty()) {
            send(connection, messages);
        }
        synchronized (this) { // before the connection goes back, or a pool would not get it
            if (!hasNews) {
                connections.supply().keepFor(COLLECTED, Duration.ZERO);
            }
        }
    }

    private void send(Connection connection, List<String> messages) {
        try (PreparedStatement notify =
                statements.prepare(connection, NOTIFY, channel, connection.createArrayOf("text", messages.toArray()))) {
            boolean unused = notify.execute();
        } catch (SQLException e) {
            LOG.debug("a record was written, but nobody was notified", e);
        }
    }

    /** Sends what is collected: a process often ends right after its release. */
    void close() {
        synchronized (this) {
            if (collected.isEmpty()) {
                return;
            }
        }
        try {
            boolean unused = connections.ask(TIMEOUT_AT_CLOSE, connection -> {
                sendCollected(connection);
                return true;
            });
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (Exception e) {
            LOG.debug("the last writes were not notified", e);
        }
    }
}
