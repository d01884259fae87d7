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
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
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
    private final ServerLife server;
    private final Optional<Notifications> notifications;

    /** Uses a table that exists. If {@code believesClock}, the server's clock tells how old a record is. */
    JdbcRecordStore(Connections connections, Table table, boolean believesClock, LeaseClock clock) {
        this.connections = connections;
        this.table = table;
        this.believesClock = believesClock;
        this.server = new ServerLife(clock);
        this.notifications = table.database() == Database.POSTGRESQL
                ? Optional.of(new Notifications(connections, table, clock))
                : Optional.empty();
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
}
