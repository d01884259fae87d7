package io.leasehold.jdbc;

import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseRecord;
import io.leasehold.jdbc.WriteSql.Assignment;
import io.leasehold.jdbc.WriteSql.Insert;
import io.leasehold.jdbc.WriteSql.Update;
import io.leasehold.recordstore.RecordStore.Stored;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.recordstore.RecordStore.Write;
import io.leasehold.recordstore.RecordStore.Written;
import io.leasehold.recordstore.json.GrantText;
import io.leasehold.recordstore.spi.KeyNames;
import io.leasehold.recordstore.spi.RequestRunner;
import io.leasehold.recordstore.spi.ServerLife;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Writes and deletes rows, and has waiters notified of a write. Each write is one request, whose condition the server checks. Thread-safe. */
final class RowWriter {

    private static final String ON_PRIMARY = "not ({readOnly}){commits}{lockTimeout}";

    /** A grant counts only on the server that it was decided for, and only if that has not crashed since. */
    private static final String ON_SERVER = "? = concat({server}, ' ', {start})";

    static final String HAS_VERSION = "name = ? and version = ?";

    private static final Insert INSERT =
            new Insert("values (?, {toText}, ?, " + RowReader.NOW_IF_COMMITS + ", {server})");
    private static final Update UPDATE = update("{now}");

    /** For a bystander's write. The order of the assignments matters: on MySQL, each sees those before it. */
    private static final Update UPDATE_KEEPING_AGE = update("case when server = {server} then written else {now} end");

    /** A first grant is selected from the row of the cleanup, so there is none if that has another version. */
    private static final Insert CREATE =
            new Insert("select ?, {toText}, ?, {now}, {server} from leasehold where " + HAS_VERSION).and(ON_PRIMARY);

    /** The row of a first grant, if the cleanup has another version by now. */
    static final String IS_STALE = HAS_VERSION + " and not exists (select 1 from leasehold where " + HAS_VERSION + ")";

    /**
     * Ends a first grant on PostgreSQL. The insert's snapshot can miss a deletion, so a later snapshot checks the cleanup again before the commit. A
     * lock would not do there: new shared locks pass a waiting writer, so the cleanup could starve.
     */
    private static final String UNDO_IF_STALE =
            " on conflict do nothing; delete from leasehold where " + IS_STALE + "; commit";

    private static final Update IDLE_GRANT_ON_POSTGRESQL = idleGrantOn(Database.POSTGRESQL);
    private static final Update IDLE_GRANT_ON_MYSQL = idleGrantOn(Database.MYSQL);

    /** The read shows the row from before the update, and its last column the version that the update has written. */
    private static final String IDLE_GRANT_AND_READ = "with granted as (" + IDLE_GRANT_ON_POSTGRESQL.text()
            + " returning version) " + RowReader.READ.replace(" from (", ", (select version from granted) from (");

    /** Each statement that may be a grant, with the condition of a grant. */
    private static final Map<WriteSql, WriteSql> OF_GRANT = Stream.<WriteSql>of(UPDATE, UPDATE_KEEPING_AGE, CREATE)
            .collect(Collectors.toUnmodifiableMap(sql -> sql, sql -> sql.and(ON_SERVER)));

    /**
     * Follows an update that waiters need to know of, in the same request. The notification has a transaction of its own, see {@link Notifier}. The
     * read shows the record only if the update was refused.
     */
    private static final String NOTIFY_OR_READ =
            "; commit; select pg_notify(?, ?) from leasehold where name = ? and version = ?; " + RowReader.READ
                    + " and version <> ?";

    /** PostgreSQL's state for each statement after an error within a transaction. */
    private static final String IN_FAILED_TRANSACTION = "25P02";

    private static final String DELETE = "delete from leasehold where " + HAS_VERSION + "{commits}{lockTimeout}";

    private final Table table;
    private final StoreOptions options;
    private final Statements statements;
    private final ServerState state;
    private final RowReader reader;
    private final Notifier notifier;
    private final Consumer<Row> onApplied;

    RowWriter(
            Table table,
            StoreOptions options,
            Statements statements,
            ServerState state,
            RowReader reader,
            Notifier notifier,
            Consumer<Row> onApplied) {
        this.table = table;
        this.options = options;
        this.statements = statements;
        this.state = state;
        this.reader = reader;
        this.notifier = notifier;
        this.onApplied = onApplied;
    }

    private static Update update(String written) {
        return Update.where(
                        HAS_VERSION,
                        new Assignment("version", "?"),
                        new Assignment("record", "{toText}"),
                        new Assignment("written", written),
                        new Assignment("server", "{server}"))
                .and(ON_PRIMARY);
    }

    private static Update idleGrantOn(Database database) {
        return IdleGrantSql.of(database).and(ON_PRIMARY).and(ON_SERVER);
    }

    Written write(SqlConnection connection, Write write) throws SQLException {
        state.requireWritable();
        Optional<RowChange> change = changeOf(write);
        if (change.isEmpty()) {
            return Written.REFUSED;
        }
        LeaseRecord record = write.record();
        boolean hasWaiters = !record.queue().isEmpty() || !record.claim().isZero();
        if (hasWaiters
                && !isLocalTurn(write)
                && isNotified(record)
                && options.canCreate()
                && !write.expected().equals(Version.ABSENT)) {
            return updateAndNotify(connection, change.get(), write.expected());
        }
        return isApplied(connection, change.get().sql().text(), change.get().values())
                ? appliedWithoutHurry(change.get().row())
                : Written.REFUSED;
    }

    /** Empty if the write is refused before it is sent, see {@link ServerState#epochFor}. */
    Optional<RowChange> changeOf(Write write) throws SQLException {
        LeaseRecord record = write.record();
        Row row = Row.of(write.key(), record, options);
        List<Object> values = row.values(table.database());
        if (write.expected().equals(Version.ABSENT)) {
            return Optional.of(change(row, INSERT, values, List.of()));
        }
        WriteSql sql = write.expected().keepsAge(record) ? UPDATE_KEEPING_AGE : UPDATE;
        values.add(write.expected().text());
        boolean isGrant = !write.expected().text().startsWith(record.generation() + "/");
        return isGrant ? grant(row, sql, values, List.of()) : Optional.of(change(row, sql, values, List.of()));
    }

    /** As {@link #changeOf}, for the first grant of a key. */
    Optional<RowChange> creationOf(String key, LeaseRecord record, Version cleanup) throws SQLException {
        Row row = Row.of(key, record, options);
        String ofCleanup = KeyNames.of(LeaseAdmin.CLEANUP);
        List<Object> values = row.values(table.database());
        values.addAll(List.of(ofCleanup, cleanup.text()));
        return grant(row, CREATE, values, List.of(row.name(), row.version(), ofCleanup, cleanup.text()));
    }

    private Optional<RowChange> grant(Row row, WriteSql sql, List<Object> values, List<Object> staleness)
            throws SQLException {
        if (row.record().incarnation().isEmpty()) {
            return Optional.of(change(row, sql, values, staleness));
        }
        return state.epochFor(row.record()).map(epoch -> {
            values.add(epoch);
            return change(row, Objects.requireNonNull(OF_GRANT.get(sql)), values, staleness);
        });
    }

    private RowChange change(Row row, WriteSql sql, List<Object> values, List<Object> staleness) {
        return new RowChange(row, sql, values, staleness, false, _ -> appliedWithoutHurry(row));
    }

    /** A release that grants the key to a caller of its own client names no mailbox. That caller learns of it from the answer, and the others can wait. */
    private static boolean isLocalTurn(Write write) {
        LeaseRecord record = write.record();
        return !record.claim().isZero()
                && record.mailbox().isEmpty()
                && !write.expected().keepsAge(record);
    }

    private Written updateAndNotify(SqlConnection connection, RowChange update, Version expected) throws SQLException {
        Row row = update.row();
        List<Object> values = new ArrayList<>(update.values());
        values.addAll(List.of(table.name(), row.message(), row.name(), row.version(), row.name(), row.version()));
        String all = "begin isolation level read committed; " + update.sql().text() + NOTIFY_OR_READ;
        try (PreparedStatement request = statements.prepare(connection, all, values.toArray())) {
            request.execute();
            request.getMoreResults();
            if (request.getUpdateCount() > 0) {
                notifier.drop(row.key());
                return applied(row);
            }
            request.getMoreResults(); // of the commit
            request.getMoreResults(); // of the notification
            request.getMoreResults();
            return new Written(Optional.empty(), reader.stored(row.key(), request.getResultSet()));
        } catch (SQLException e) {
            return outcomeAfter(e, connection, row, expected);
        }
    }

    /** The error may be that of the notification, and the update committed. So it is thrown as it is only if surely nothing changed. */
    private Written outcomeAfter(SQLException error, SqlConnection connection, Row row, Version expected)
            throws SQLException {
        Optional<Stored> now;
        try {
            now = reader.read(connection, row.key());
        } catch (SQLException second) {
            connection.rollBackAfter(error);
            throw SqlErrors.hasState(second, IN_FAILED_TRANSACTION) || !SqlErrors.isRefusal(error)
                    ? error
                    : new SQLException(
                            "a write may have been committed before this error: " + error.getMessage(), "08007", error);
        }
        Version version = now.map(Stored::version).orElse(Version.ABSENT);
        if (version.equals(expected)) {
            throw error;
        }
        return version.text().equals(row.version()) ? applied(row) : new Written(Optional.empty(), now);
    }

    Written create(SqlConnection connection, String key, LeaseRecord record, Version cleanup) throws SQLException {
        state.requireWritable();
        Optional<RowChange> creation = creationOf(key, record, cleanup);
        if (creation.isEmpty()) {
            return Written.REFUSED;
        }
        String sql = creation.get().sql().text();
        List<Object> values = new ArrayList<>(creation.get().values());
        boolean isCreated = switch (table.database()) {
            case POSTGRESQL -> {
                values.addAll(creation.get().staleness());
                String all = "begin isolation level read committed; " + sql + UNDO_IF_STALE;
                yield changedRows(connection, all, values) == 1; // 2 if the insert was undone
            }
            // without "ignore", MariaDB's driver logs a warning for each key that has a record
            case MYSQL ->
                isApplied(connection, sql.replace("insert into", "insert ignore into") + " lock in share mode", values);
            case H2 -> isApplied(connection, sql + " for update", values);
        };
        return isCreated ? appliedWithoutHurry(creation.get().row()) : Written.REFUSED;
    }

    /** Prepares the grant of an idle key. */
    RowChange idleGrant(LeaseRecord grant, Version known, ServerLife server) {
        long since = server.reachedMicros(grant.incarnation()); // on this thread: the caller cannot have given up yet
        long start = server.now().start();
        Row row = Row.of(grant.key(), grant, options);
        GrantText text = GrantText.of(row.json());
        String versionEnd = row.version().substring(row.version().indexOf('/'));
        String expected = known.text().startsWith((grant.generation() - 1) + "/") ? known.text() : "?";
        List<Object> values =
                IdleGrantSql.values(table.database(), grant, text, versionEnd, row.name(), expected, since, start);
        values.add(grant.incarnation() + " " + start);
        LongFunction<Written> granted = generation -> {
            LeaseRecord record = grant.toBuilder().generation(generation).build();
            Optional<Version> version = appliedWithoutHurry(
                            new Row(row.key(), row.name(), generation + versionEnd, record, text.with(generation)))
                    .version();
            return new Written(version, version.map(written -> new Stored(record, written)));
        };
        Update sql = table.database() == Database.POSTGRESQL ? IDLE_GRANT_ON_POSTGRESQL : IDLE_GRANT_ON_MYSQL;
        return new RowChange(row, sql, values, List.of(), true, granted);
    }

    /** Sends an {@link #idleGrant}. */
    Written grantIfIdle(SqlConnection connection, RowChange grant) throws SQLException {
        state.requireWritable();
        return table.database() == Database.POSTGRESQL
                ? grantAndRead(connection, grant)
                : grantOnMySql(connection, grant.values(), grant.applied());
    }

    private Written grantAndRead(SqlConnection connection, RowChange grant) throws SQLException {
        Row row = grant.row();
        Object[] all =
                Stream.concat(grant.values().stream(), Stream.of(row.name())).toArray();
        try (PreparedStatement request = statements.prepare(connection, IDLE_GRANT_AND_READ, all);
                ResultSet answer = request.executeQuery()) {
            answer.next();
            state.heard(answer);
            String version = answer.getString(RowReader.ADDED_COLUMN);
            return version == null
                    ? Written.refusedFor(reader.recordIn(row.key(), answer).orElseGet(() -> Stored.absent(row.key())))
                    : grant.appliedAs(version);
        }
    }

    /** If a proxy drops the generation, this looks like a request that came twice: the client reads the record, and finds its grant. */
    private Written grantOnMySql(SqlConnection connection, List<Object> values, LongFunction<Written> granted)
            throws SQLException {
        try (PreparedStatement update =
                statements.prepareForKey(connection, IDLE_GRANT_ON_MYSQL.text(), values.toArray())) {
            if (update.executeUpdate() == 0) {
                return Written.REFUSED;
            }
            try (ResultSet generation = update.getGeneratedKeys()) {
                return generation.next() && generation.getLong(1) > 0
                        ? granted.apply(generation.getLong(1))
                        : Written.REFUSED;
            }
        }
    }

    boolean delete(SqlConnection connection, String key, Version expected) throws SQLException {
        return deletedRows(connection, DELETE, KeyNames.of(key), expected.text()) == 1;
    }

    /** Returns the request that deletes those of the rows that still have their version. */
    RequestRunner.Request<SqlConnection, Integer> deletionOf(Map<String, Version> expected) {
        List<String> values = new ArrayList<>();
        expected.keySet().forEach(key -> values.add(KeyNames.of(key)));
        expected.forEach((key, version) -> values.add(KeyNames.of(key) + " " + version.text()));
        String marks = String.join(", ", Collections.nCopies(expected.size(), "?"));
        String sql = table.database()
                .deleteWhere("name in (" + marks + ") and concat(name, ' ', version) in (" + marks + "){commits}");
        return (connection, left) -> connection.run(left, () -> deletedRows(connection, sql, values.toArray()));
    }

    private int deletedRows(SqlConnection connection, String sql, Object... values) throws SQLException {
        try (PreparedStatement delete = statements.prepare(connection, sql, values)) {
            return delete.executeUpdate();
        }
    }

    private int changedRows(SqlConnection connection, String transaction, List<Object> values) throws SQLException {
        try (PreparedStatement all = statements.prepare(connection, transaction, values.toArray())) {
            int rows = 0;
            for (connection.executeTransaction(all); all.getUpdateCount() >= 0; all.getMoreResults()) {
                rows += all.getUpdateCount();
            }
            return rows;
        }
    }

    private boolean isApplied(SqlConnection connection, String sql, List<Object> values) throws SQLException {
        try (PreparedStatement statement = statements.prepare(connection, sql, values.toArray())) {
            return statement.executeUpdate() > 0;
        } catch (SQLException e) {
            if (!SqlErrors.hasState(e, "23...")) {
                throw e;
            }
            return false; // the row exists: another client was first
        }
    }

    private Written appliedWithoutHurry(Row row) {
        if (isNotified(row.record())) {
            notifier.sendSoon(row.key(), row.message());
        }
        return applied(row);
    }

    private Written applied(Row row) {
        onApplied.accept(row);
        return Written.as(new Version(row.version()).noting(row.record()));
    }

    /** Nobody waits for a heartbeat. On a slow server, its notification could take the only connection from the next one. */
    private boolean isNotified(LeaseRecord record) {
        boolean isHeartbeat =
                record.namesLease() ? record.beat() > 0 : record.key().startsWith(LeaseAdmin.SESSIONS);
        return !options.scope().isEmpty() && !isHeartbeat;
    }
}
