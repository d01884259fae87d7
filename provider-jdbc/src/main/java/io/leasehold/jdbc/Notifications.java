package io.leasehold.jdbc;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasehold.LeaseClock;
import io.leasehold.LeaseRecord;
import io.leasehold.Watch;
import io.leasehold.recordstore.RecordStore.Changes;
import io.leasehold.recordstore.RecordStore.Stored;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.recordstore.json.RecordCodec;
import io.leasehold.recordstore.spi.KeyNames;
import io.leasehold.spi.DaemonThreads;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.postgresql.PGConnection;
import org.postgresql.PGNotification;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hears what PostgreSQL notifies. While somebody watches a key, this takes a connection and a thread. A notification carries the record, so a
 * waiter needs no further read.
 */
final class Notifications {

    private static final Logger LOG = LoggerFactory.getLogger(Notifications.class);

    /** PostgreSQL takes less than 8,000 bytes. */
    private static final int LONGEST = 7_999;

    private static final int SECONDS_TO_ANSWER = 5;
    private static final int WAIT_MILLIS = 1_000;

    /** After so many waits without a notification, the connection is tried. */
    private static final int WAITS = 10;

    private final Connections connections;
    private final Table table;
    private final LeaseClock clock;
    private final Map<String, List<Watcher>> watchers = new HashMap<>();
    private long lastWatchNanos;
    private boolean hasThread;
    private boolean isListening;
    private boolean isClosed;

    private record Watcher(String key, Changes changes) {}

    Notifications(Connections connections, Table table, LeaseClock clock) {
        this.connections = connections;
        this.table = table;
        this.clock = clock;
    }

    /** What is notified of a write. */
    static String message(String name, String version, String json) {
        String all = name + " " + version + " " + json;
        return all.getBytes(UTF_8).length > LONGEST ? name : all;
    }

    synchronized Watch watch(String key, Changes changes) {
        String name = KeyNames.of(key);
        Watcher watcher = new Watcher(key, changes);
        watchers.computeIfAbsent(name, unused -> new ArrayList<>()).add(watcher);
        if (isListening) {
            changes.mayHaveChanged();
        } else if (!hasThread && !isClosed) {
            hasThread = true;
            DaemonThreads.start("leasehold-jdbc", this::listen);
        }
        return () -> forget(name, watcher);
    }

    private synchronized void forget(String name, Watcher watcher) {
        watchers.computeIfPresent(name, (unused, all) -> all.remove(watcher) && all.isEmpty() ? null : all);
        lastWatchNanos = clock.nanoTime();
    }

    /** Runs on the thread, which ends soon after the last watch. */
    private void listen() {
        while (isNeeded()) {
            try {
                Connection connection = connections.open();
                try {
                    listen(connection);
                    return;
                } finally {
                    connections.close(connection);
                }
            } catch (SQLException e) {
                LOG.debug("waiters are not notified until the database answers again", e);
                synchronized (this) {
                    isListening = false;
                }
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(WAIT_MILLIS));
            }
        }
    }

    private void listen(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute("listen \"" + table.name() + "\"");
            begin();
            for (int waits = 1; isNeeded(); waits++) {
                boolean isSilent = hear(connection.unwrap(PGConnection.class)) == 0;
                if (isSilent && waits % WAITS == 0 && !connection.isValid(SECONDS_TO_ANSWER)) {
                    throw new SQLException("the connection leads nowhere");
                }
            }
            unlisten(statement);
        }
    }

    /** A client that takes turns with others watches again at once. So the connection stays a little longer. */
    private synchronized boolean isNeeded() {
        boolean isWatched =
                !watchers.isEmpty() || clock.nanoTime() - lastWatchNanos < TimeUnit.MILLISECONDS.toNanos(WAIT_MILLIS);
        hasThread = !isClosed && isWatched;
        isListening &= hasThread;
        return hasThread;
    }

    private synchronized void begin() {
        isListening = true;
        watchers.values()
                .forEach(all -> all.forEach(watcher -> watcher.changes().mayHaveChanged()));
    }

    private int hear(PGConnection connection) throws SQLException {
        PGNotification[] heard = connection.getNotifications(WAIT_MILLIS);
        for (PGNotification each : heard) {
            String[] parts = each.getParameter().split(" ", 3);
            for (Watcher watcher : watchersOf(parts[0])) {
                if (parts.length < 3) {
                    watcher.changes().mayHaveChanged();
                } else {
                    watcher.changes().wrote(() -> stored(watcher.key(), parts));
                }
            }
        }
        return heard.length;
    }

    private synchronized List<Watcher> watchersOf(String name) {
        return List.copyOf(watchers.getOrDefault(name, List.of()));
    }

    private static Stored stored(String key, String[] parts) {
        LeaseRecord record = RecordCodec.decode(key, parts[2].getBytes(UTF_8));
        return new Stored(record, new Version(parts[1]).noting(record));
    }

    /** The connection may go back to a pool. */
    private static void unlisten(Statement statement) {
        try {
            statement.execute("unlisten *");
        } catch (SQLException e) {
            LOG.debug("the connection is broken, so it hears nothing more", e);
        }
    }

    synchronized void close() {
        isClosed = true;
    }
}
