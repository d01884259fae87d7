package io.leasehold.jdbc;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseRecord;
import io.leasehold.Watch;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.json.RecordCodec;
import io.leasehold.recordstore.spi.KeyNames;
import io.leasehold.recordstore.spi.Pages;
import io.leasehold.recordstore.spi.ServerLife;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.postgresql.PGConnection;
import org.postgresql.PGNotification;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps each record in a row of a table. A write is one statement, whose condition is the version of the row.
 *
 * <p>A version is {@code GENERATION/RANDOM}. So no two writes have the same version, even if a server has taken over that knows only one of
 * them.
 */
final class JdbcRecordStore implements RecordStore {

    private static final Logger LOG = LoggerFactory.getLogger(JdbcRecordStore.class);

    private static final String READ = "select {now}, {server}, written, server, version, record"
            + " from (select 1 as one) always left join leasehold on name = ?";
    private static final String INSERT =
            "insert into leasehold (version, record, name, written, server) values (?, ?, ?, {now}, {server})";
    private static final String UPDATE =
            "update leasehold set version = ?, record = ?, written = {now}, server = {server}"
                    + " where name = ? and version = ? and ? in ('', {server})";

    /** For a bystander's write. The order of the assignments matters: on MySQL, each sees those before it. */
    private static final String UPDATE_KEEPING_AGE =
            UPDATE.replace("written = {now}", "written = case when server = {server} then written else {now} end");

    private static final String NOTIFY = "select pg_notify('leasehold', ?)";
    private static final String DELETE = "delete from leasehold where name = ? and version = ?";
    private static final String NAMES = "select name from leasehold where name > ? order by name limit 1000";

    private final Connections connections;
    private final Table table;
    private final boolean believesClock;
    private final LeaseClock clock;
    private final ServerLife server;
    private final Optional<Notifications> notifications;

    /** Uses a table that exists. If {@code believesClock}, the server's clock tells how old a record is. */
    JdbcRecordStore(Connections connections, Table table, boolean believesClock, LeaseClock clock) {
        this.connections = connections;
        this.table = table;
        this.believesClock = believesClock;
        this.clock = clock;
        this.server = new ServerLife(clock);
        this.notifications =
                table.database() == Database.POSTGRESQL ? Optional.of(new Notifications()) : Optional.empty();
    }

    Table table() {
        return table;
    }

    private PreparedStatement prepare(Connection connection, String sql, Object... values) throws SQLException {
        PreparedStatement statement = connection.prepareStatement(table.sql(sql));
        for (int i = 0; i < values.length; i++) {
            statement.setObject(i + 1, values[i]);
        }
        return statement;
    }

    @Override
    public Optional<Stored> read(String key, Duration timeout) throws Exception {
        return connections.read(timeout, connection -> read(connection, key));
    }

    private Optional<Stored> read(Connection connection, String key) throws SQLException {
        try (PreparedStatement read = prepare(connection, READ, KeyNames.of(key));
                ResultSet row = read.executeQuery()) {
            row.next();
            server.tells(row.getString(2), row.getLong(1));
            String version = row.getString(5);
            if (version == null) {
                return Optional.empty();
            }
            Duration age = believesClock ? server.age(row.getString(4), row.getLong(3)) : Duration.ZERO;
            LeaseRecord record = RecordCodec.decode(key, row.getString(6).getBytes(UTF_8));
            return Optional.of(new Stored(record, new Version(version).noting(record), age));
        }
    }

    @Override
    public Written compareAndSet(String key, Version expected, LeaseRecord record, Duration timeout) throws Exception {
        return connections.ask(timeout, connection -> write(connection, new Write(key, expected, record)));
    }

    private Written write(Connection connection, Write write) throws SQLException {
        LeaseRecord record = write.record();
        String name = KeyNames.of(write.key());
        String json = new String(RecordCodec.encode(record), UTF_8);
        String version = record.generation() + "/" + UUID.randomUUID();
        List<Object> values = new ArrayList<>(List.of(version, json, name));
        boolean isNew = write.expected().equals(Version.ABSENT);
        if (!isNew) {
            values.add(write.expected().text());
            // a grant counts only on the server that it was decided for
            boolean isGrant = !write.expected().text().startsWith(record.generation() + "/");
            values.add(isGrant ? record.incarnation() : "");
        }
        String update = write.expected().keepsAge(record) ? UPDATE_KEEPING_AGE : UPDATE;
        try (PreparedStatement statement = prepare(connection, isNew ? INSERT : update, values.toArray())) {
            if (statement.executeUpdate() == 0) {
                return Written.REFUSED;
            }
        } catch (SQLException e) {
            if (!String.valueOf(e.getSQLState()).startsWith("23")) {
                throw e;
            }
            return Written.REFUSED; // the row exists: another client was first
        }
        boolean isHeartbeat = record.namesLease() && record.beat() > 0; // nobody waits for it
        if (notifications.isPresent() && !isHeartbeat) {
            notify(connection, Notifications.message(name, version, json));
        }
        return Written.as(new Version(version).noting(record));
    }

    /**
     * In a transaction of its own, which has nothing to force to the disk: PostgreSQL commits those with notifications one after the other, in
     * all databases of the server.
     */
    private void notify(Connection connection, String message) {
        try (PreparedStatement notify = prepare(connection, NOTIFY, message)) {
            boolean unused = notify.execute();
        } catch (SQLException e) {
            LOG.debug("a record was written, but nobody was notified", e);
        }
    }

    @Override
    public boolean delete(String key, Version expected, Duration timeout) throws Exception {
        return connections.ask(timeout, connection -> {
            try (PreparedStatement delete = prepare(connection, DELETE, KeyNames.of(key), expected.text())) {
                return delete.executeUpdate() == 1;
            }
        });
    }

    @Override
    public Iterable<String> keys(String prefix, Duration timeout) {
        return () -> {
            String[] last = {""};
            return new Pages<>(() -> {
                List<String> names = connections.read(timeout, connection -> names(connection, last[0]));
                names.forEach(name -> last[0] = name);
                return names.isEmpty() ? Optional.empty() : Optional.of(KeyNames.keys(names, prefix));
            });
        };
    }

    private List<String> names(Connection connection, String after) throws SQLException {
        List<String> names = new ArrayList<>();
        try (PreparedStatement select = prepare(connection, NAMES, after);
                ResultSet rows = select.executeQuery()) {
            while (rows.next()) {
                names.add(rows.getString(1));
            }
        }
        return names;
    }

    /** On several connections: a row that is locked holds up no other one. */
    @Override
    public void readAll(List<String> keys, Duration timeout, Answers<Optional<Stored>> answers) {
        keys.forEach(key -> connections.ask(key, timeout, connection -> read(connection, key), answers));
    }

    @Override
    public Life life(String key) {
        return server.now();
    }

    @Override
    public boolean hasOneLife() {
        return true;
    }

    @Override
    public Optional<Instant> time(Duration timeout) throws Exception {
        read(LeaseAdmin.CLEANUP, timeout);
        return Optional.of(server.time());
    }

    @Override
    public Watch watch(String key, Changes changes) {
        return notifications.isPresent() ? notifications.get().watch(key, changes) : Watch.NONE;
    }

    @Override
    public void close() {
        notifications.ifPresent(Notifications::close);
        connections.close();
    }

    /**
     * Hears what PostgreSQL notifies. While somebody watches a key, this takes a connection and a thread. A notification carries the record, so a
     * waiter needs no further read.
     */
    private final class Notifications {

        /** PostgreSQL takes less than 8,000 bytes. */
        private static final int LONGEST = 7_999;

        private static final int SECONDS_TO_ANSWER = 5;
        private static final int WAIT_MILLIS = 1_000;

        /** After so many waits without a notification, the connection is tried. */
        private static final int WAITS = 10;

        private final Map<String, List<Watcher>> watchers = new HashMap<>();
        private long lastWatchNanos;
        private boolean hasThread;
        private boolean isListening;
        private boolean isClosed;

        private record Watcher(String key, Changes changes) {}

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
                Thread thread = new Thread(this::listen, "leasehold-jdbc");
                thread.setDaemon(true);
                thread.start();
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
            boolean isWatched = !watchers.isEmpty()
                    || clock.nanoTime() - lastWatchNanos < TimeUnit.MILLISECONDS.toNanos(WAIT_MILLIS);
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
}
