package io.leasehold.jdbc;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasehold.Durations;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseRecord;
import io.leasehold.Watch;
import io.leasehold.recordstore.RecordStore.Changes;
import io.leasehold.recordstore.RecordStore.Stored;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.recordstore.json.RecordCodec;
import io.leasehold.recordstore.spi.KeyListeners;
import io.leasehold.recordstore.spi.KeyNames;
import io.leasehold.spi.DaemonThreads;
import io.leasehold.spi.Deadline;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.postgresql.PGConnection;
import org.postgresql.PGNotification;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hears what PostgreSQL notifies. While somebody watches a key, this takes a connection and a thread. A notification carries the record, so a
 * waiter needs no further read.
 *
 * <p>Listening gives way to the application: the connection goes back to a pool that has no other one left. Waiters poll meanwhile.
 */
final class Notifications {

    private static final Logger LOG = LoggerFactory.getLogger(Notifications.class);

    /** PostgreSQL takes less than 8,000 bytes. */
    private static final int LONGEST = 7_999;

    private static final int SECONDS_TO_ANSWER = 5;
    private static final int WAIT_MILLIS = 1_000;

    /** After so many waits without a notification, the connection is tried. */
    private static final int WAITS = 10;

    /** How often waiters are told to poll while listening gives way. */
    private static final Duration POLL = Duration.ofMillis(400);

    private static final Duration LONGEST_GIVING_WAY = Duration.ofSeconds(30);

    private final Connector connector;
    private final String channel;
    private final String scope;
    private final LeaseClock clock;
    private final KeyListeners watchers = new KeyListeners();

    /** Each watched key, by the name that notifications have. */
    private final Map<String, String> keys = new HashMap<>();

    private long lastWatchNanos;
    private boolean hasThread;
    private boolean isListening;
    private boolean isClosed;
    private long gaveWayNanos;
    private Duration givesWayFor = Duration.ZERO;

    /** The scope is the end of the versions that are written to our table. */
    Notifications(Connector connector, String channel, String scope, LeaseClock clock) {
        this.connector = connector;
        this.channel = channel;
        this.scope = "@" + scope;
        this.clock = clock;
    }

    /** What is notified of a write. */
    static String message(String name, String version, String json) {
        String all = name + " " + version + " " + json;
        return all.getBytes(UTF_8).length > LONGEST ? name : all;
    }

    synchronized Watch watch(String key, Changes changes) {
        String name = KeyNames.of(key);
        Watch watch = watchers.add(key, changes);
        keys.put(name, key);
        if (isListening) {
            changes.mayHaveChanged();
        } else if (!hasThread && !isClosed) {
            hasThread = true;
            DaemonThreads.start("leasehold-jdbc", this::listen);
        }
        return () -> forget(name, key, watch);
    }

    private synchronized void forget(String name, String key, Watch watch) {
        watch.close();
        if (!watchers.keys().contains(key)) {
            keys.remove(name);
        }
        lastWatchNanos = clock.nanoTime();
    }

    /** Runs on the thread, which ends soon after the last watch. */
    private void listen() {
        while (isNeeded()) {
            Optional<SqlConnection> connection = isGivingWay() ? Optional.empty() : connector.openSpare();
            try {
                if (connection.isPresent() && listen(connection.get().jdbc())) {
                    return;
                }
            } catch (SQLException e) {
                LOG.debug("waiters are not notified until the database answers again", e);
            } finally {
                connection.ifPresent(connector::close);
            }
            stopListening();
            LockSupport.parkNanos(connector.isPool() ? POLL.toNanos() : TimeUnit.MILLISECONDS.toNanos(WAIT_MILLIS));
        }
    }

    /** True if nobody watches any more, and false if it gives way. */
    private boolean listen(Connection connection) throws SQLException {
        PGConnection ofDriver = connection.unwrap(PGConnection.class);
        // not every data source is a pool; the equals of Tomcat's wrapper throws if it is given the driver's connection
        boolean isBorrowed = connector.isPool() && !ofDriver.equals(connection);
        if (isBorrowed && givesWay()) {
            return false;
        }
        try (Statement statement = connection.createStatement()) {
            statement.execute("listen \"" + channel + "\"");
            try {
                begin();
                Deadline nextProbe = new Deadline(Duration.ofMillis(WAIT_MILLIS), clock);
                for (int waits = 1; isNeeded(); waits++) {
                    if (hear(ofDriver) == 0 && waits % WAITS == 0 && !connection.isValid(SECONDS_TO_ANSWER)) {
                        throw new SQLException("the connection leads nowhere");
                    }
                    if (isBorrowed && nextProbe.isOver()) {
                        if (givesWay()) {
                            return false;
                        }
                        nextProbe = new Deadline(nextProbe.timeout(), clock);
                    }
                }
                return true;
            } finally {
                unlisten(statement, ofDriver);
            }
        }
    }

    /** Whether the pool has no other connection. The longer that lasts, the more rarely listening begins again. */
    private boolean givesWay() {
        boolean isEmpty = !connector.poolHasAnother();
        synchronized (this) {
            gaveWayNanos = clock.nanoTime();
            givesWayFor = isEmpty
                    ? Durations.min(givesWayFor.plusSeconds(2).multipliedBy(2), LONGEST_GIVING_WAY)
                    : Duration.ZERO;
        }
        return isEmpty;
    }

    private synchronized boolean isGivingWay() {
        return !givesWayFor.isZero() && clock.nanoTime() - gaveWayNanos < givesWayFor.toNanos();
    }

    /** A client that takes turns with others watches again at once. So the connection stays a little longer. */
    private synchronized boolean isNeeded() {
        boolean isWatched =
                !keys.isEmpty() || clock.nanoTime() - lastWatchNanos < TimeUnit.MILLISECONDS.toNanos(WAIT_MILLIS);
        hasThread = !isClosed && isWatched;
        isListening &= hasThread;
        return hasThread;
    }

    private synchronized void begin() {
        isListening = true;
        watchers.allMayHaveChanged();
    }

    private synchronized void stopListening() {
        isListening = false;
        if (connector.isPool()) {
            watchers.allMayHaveChanged();
        }
    }

    private int hear(PGConnection connection) throws SQLException {
        PGNotification[] heard = connection.getNotifications(WAIT_MILLIS);
        for (PGNotification each : heard) {
            String[] parts = each.getParameter().split(" ", 3);
            keyOf(parts[0]).ifPresent(key -> {
                if (parts.length < 3 || !parts[1].contains("@")) { // perhaps of another schema, so only a read can tell
                    watchers.mayHaveChanged(key);
                } else if (parts[1].endsWith(scope)) {
                    watchers.wrote(key, () -> stored(key, parts));
                }
            });
        }
        return heard.length;
    }

    private synchronized Optional<String> keyOf(String name) {
        return Optional.ofNullable(keys.get(name));
    }

    private static Stored stored(String key, String[] parts) {
        LeaseRecord record = RecordCodec.decode(key, parts[2].getBytes(UTF_8));
        return new Stored(record, new Version(parts[1]).noting(record));
    }

    /** The connection may go back to a pool, so no notification stays in it. */
    private static void unlisten(Statement statement, PGConnection connection) {
        try {
            statement.execute("unlisten *");
            PGNotification[] unused = connection.getNotifications();
        } catch (SQLException e) {
            LOG.debug("the connection is broken, so it hears nothing more", e);
        }
    }

    synchronized void close() {
        isClosed = true;
    }
}
