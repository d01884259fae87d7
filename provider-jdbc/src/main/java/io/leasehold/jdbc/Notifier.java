package io.leasehold.jdbc;

import io.leasehold.LeaseScheduler;
import io.leasehold.recordstore.spi.RequestRunner;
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

    private final RequestRunner<SqlConnection> requests;
    private final KeptConnection kept;
    private final Statements statements;
    private final String channel;
    private final LeaseScheduler scheduler;

    /** The last message of each key. */
    private final Map<String, String> collected = new LinkedHashMap<>();

    private boolean isScheduled;

    /** Whether a message has come since the last statement began. */
    private boolean hasNews;

    Notifier(
            RequestRunner<SqlConnection> requests,
            KeptConnection kept,
            Statements statements,
            String channel,
            LeaseScheduler scheduler) {
        this.requests = requests;
        this.kept = kept;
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
            kept.keepFor(COLLECTED, TIMEOUT);
            scheduler.schedule(this::startSending, DELAY);
        }
    }

    private void startSending() {
        try {
            requests.sendInBackground(TIMEOUT, this::sendCollected, this::sent);
        } catch (IllegalStateException e) {
            LOG.debug("the store is closed, and has sent what was collected", e);
        }
    }

    /** One statement is under way at a time. On a slow network, these would otherwise take all connections. */
    private synchronized void sent() {
        isScheduled = hasNews && !collected.isEmpty();
        hasNews = false;
        kept.keepFor(COLLECTED, isScheduled ? TIMEOUT : Duration.ZERO);
        if (isScheduled) {
            scheduler.schedule(this::startSending, DELAY);
        }
    }

    private boolean sendCollected(SqlConnection connection, Duration timeout) throws SQLException {
        List<String> messages;
        synchronized (this) {
            messages = List.copyOf(collected.values());
            collected.clear();
            hasNews = false;
        }
        try {
            return !messages.isEmpty() && connection.run(timeout, () -> send(connection, messages));
        } catch (SQLException | RuntimeException e) {
            LOG.debug("a record was written, but nobody was notified", e);
            throw e;
        } finally {
            synchronized (this) { // before the connection goes back, or a pool would not get it
                if (!hasNews) {
                    kept.keepFor(COLLECTED, Duration.ZERO);
                }
            }
        }
    }

    private boolean send(SqlConnection connection, List<String> messages) throws SQLException {
        try (PreparedStatement notify = statements.prepare(
                connection,
                NOTIFY,
                channel,
                connection.jdbc().createArrayOf("text", messages.toArray(String[]::new)))) {
            return notify.execute();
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
            boolean unused = requests.send(TIMEOUT_AT_CLOSE, this::sendCollected);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (Exception e) {
            LOG.debug("the last writes were not notified", e);
        }
    }
}
