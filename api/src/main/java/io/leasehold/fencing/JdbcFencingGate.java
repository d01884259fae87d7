package io.leasehold.fencing;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasehold.Durations;
import io.leasehold.Fence;
import io.leasehold.FencingToken;
import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseId;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.UnsafeBackendException;
import io.leasehold.internal.sql.InnoDbSessions;
import io.leasehold.internal.sql.UnsafeDatabases;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/**
 * A gate inside a database: checks and raises the token in the caller's own transaction, so that the check and the write are one
 * atomic step. It supports H2, SQLite, PostgreSQL, MariaDB and MySQL. The table is made by {@link #createTable}. Its key needs a collation
 * that tells any two texts apart. With {@link #DDL}, it has none on MariaDB and MySQL; a key that meets the row of another one then gets an
 * {@link UnsafeBackendException}. So does each use of a database that only speaks the protocol of PostgreSQL or MySQL, such as CockroachDB or TiDB.
 *
 * <pre>{@code
 * connection.setAutoCommit(false);
 * try {
 *     JdbcFencingGate.on(connection).write(lease.fence(), () -> insertInto(connection, order));
 *     connection.commit();
 * } catch (Exception e) {
 *     connection.rollback(); // or the next commit would include half of this order
 *     throw e;
 * }
 * }</pre>
 *
 * <p><b>Transactions.</b> The gate never commits and never rolls back the caller's transaction. A rollback undoes the write and
 * the raise together. So a read that leads to a write in a <em>later</em> transaction counts only once its own transaction was
 * committed; and, as always, {@link #enter} comes before the first read of a transaction.
 *
 * <p><b>Isolation.</b> Every pass, also one with the highest fence again, updates the key's row, so it holds the row's write lock
 * to the end of the transaction:
 * <ul>
 *   <li>READ COMMITTED: a concurrent pass waits at its update, which then judges the committed row again. An older
 *       writer is refused, a newer one sees what the older one wrote.
 *   <li>REPEATABLE READ, SNAPSHOT, SERIALIZABLE: if the row changed after the transaction's snapshot, the database fails the
 *       update (SQL state 40001 or its own); the exception is thrown as it is, and the caller rolls back and repeats.
 *   <li>SQLite: the update takes the one write lock; where the snapshot is older than that, SQLITE_BUSY is thrown.
 *   <li>The first pass of a key inserts the row. Of two at once the primary key lets one in; the other, rolled back to a savepoint,
 *       starts again at the update.
 *   <li>MariaDB, MySQL: a pass inserts or locks the row in one statement, and then reads it. So new keys lock no gaps.
 * </ul>
 *
 * <p><b>In two steps.</b> With {@link #write}, transactions of one lease take turns, and one that is paused keeps its successor out. To avoid both,
 * commit an {@link #announce} before the first read under a lease, and call {@link #confirm} just before each commit. A commit of an older holder
 * then either precedes the announcement, so that the successor reads it, or is refused. Both ways can be mixed on one table.
 *
 * <p><b>Pruning.</b> {@link #enablePruning} prepares the table once, and {@link #prune} then deletes the rows of keys
 * that the lease store has deleted. Both need auto-commit. If only the driver has it on, they turn it on in the server too.
 *
 * <p>Not thread-safe, as connections are not: one gate per connection, which costs little to make.
 */
public final class JdbcFencingGate implements FencingGate {

    /** The table: one row per key. Only {@link #prune} may delete rows. */
    public static final String DDL = "CREATE TABLE IF NOT EXISTS leasehold_gate ("
            + "lease_key VARCHAR(512) NOT NULL PRIMARY KEY, "
            + "term BIGINT NOT NULL, "
            + "generation BIGINT NOT NULL, "
            + "lease_id VARCHAR(32) NOT NULL)";

    private static final int TRIES = 3;

    // why also equal: an update that changes nothing still takes the row's lock and moves its version
    private static final String RAISE =
            "UPDATE leasehold_gate SET term = ?, generation = ?, lease_id = ? WHERE lease_key = ?"
                    + " AND (term < ? OR (term = ? AND (generation < ? OR (generation = ? AND lease_id = ?))))";
    static final String INSERT =
            "INSERT INTO leasehold_gate (lease_key, term, generation, lease_id) VALUES (?, ?, ?, ?)";
    private static final String MARKED_INSERT = "INSERT INTO leasehold_gate (lease_key, term, generation, lease_id, "
            + FloorsTable.MARK + ") VALUES (?, ?, ?, ?, 1)";
    private static final String OR_LOCK = " ON DUPLICATE KEY UPDATE term = term";
    private static final String LOCK = "UPDATE leasehold_gate SET term = term WHERE lease_key = ?";

    /** Writers queue up behind a pruner that waits for a transaction. */
    private static final int PRUNER_SECONDS = 5;

    private final Connection connection;
    private final GateStatements sql;
    private final FloorsTable floors;
    private boolean writing;

    private JdbcFencingGate(Connection connection, int timeoutSeconds) {
        this.connection = connection;
        this.sql = new GateStatements(connection, timeoutSeconds);
        this.floors = new FloorsTable(sql);
    }

    /** A gate over a connection, which needs auto-commit off whenever the gate is passed. The gate does not close it. */
    public static JdbcFencingGate on(Connection connection) {
        return new JdbcFencingGate(connection, 0);
    }

    /**
     * A gate whose statements wait for another transaction only so long. Then the driver throws an {@link SQLException}, and the caller rolls back.
     *
     * @param timeout positive; rounded up to whole seconds
     */
    public static JdbcFencingGate on(Connection connection, Duration timeout) {
        if (timeout.isNegative() || timeout.isZero()) {
            throw new IllegalArgumentException("timeout is " + Durations.text(timeout) + "; it must be positive");
        }
        return new JdbcFencingGate(connection, (int)
                Math.min(Integer.MAX_VALUE, timeout.minusNanos(1).toSeconds() + 1));
    }

    /**
     * Makes the table if it is absent, in the connection's own transaction or auto-commit. One process should call it,
     * like a migration. On MariaDB and MySQL, it also gives an existing table an exact collation and keeps its rows; if that fails, it logs the
     * statement to run.
     *
     * @throws SQLException if the database refuses
     */
    public static void createTable(Connection connection) throws SQLException {
        UnsafeDatabases.refuse(connection);
        try (Statement statement = connection.createStatement()) {
            if (new GateStatements(connection, 0).isInnoDb()) {
                InnoDbGateTable.create(statement);
            } else {
                statement.execute(DDL);
            }
        }
    }

    /**
     * Creates the table as {@link #createTable} does, and prepares it for {@link #prune}. One process should call it, like a migration. It adds the table
     * {@code leasehold_gate_floors}, which all writers must be allowed to read and update, and a column to {@code leasehold_gate}. All rows stay.
     *
     * <p>From now on, a constraint refuses new keys from a writer that does not support pruning. Blocks for up to 5 seconds while
     * transactions use the gate. After an exception or a crash, call it again.
     *
     * @throws IllegalStateException if auto-commit is off
     * @throws UnsafeBackendException if the server does not enforce that constraint
     * @throws SQLException if the database refuses
     */
    public static void enablePruning(Connection connection) throws SQLException {
        requireAutoCommit(connection);
        createTable(connection);
        turnOnAutoCommitOfServer(connection);
        JdbcFencingGate gate = new JdbcFencingGate(connection, PRUNER_SECONDS);
        gate.floors.create();
        new JdbcEntries(gate.sql, gate).requireUnmarkedInsertsRefused();
    }

    /**
     * As {@link FencingGate#prune}, in many short transactions of its own. A statement waits for the transactions of writers as long as this gate's
     * timeout says, or else for 5 seconds. On MariaDB and MySQL, it has to wait once for all transactions that have passed the gate, and new ones
     * wait behind it.
     *
     * @throws IllegalStateException if auto-commit is off: the gate never commits a transaction of its caller
     * @throws UnsafeBackendException if {@link #enablePruning} has not prepared the table
     * @throws SQLException the database's own refusal; a repetition is safe
     */
    @Override
    public long prune(LeaseClient leases, String prefix) throws Exception {
        requireAutoCommit(connection);
        UnsafeDatabases.refuse(connection);
        turnOnAutoCommitOfServer(connection);
        JdbcFencingGate gate = sql.timeoutSeconds() > 0 ? this : new JdbcFencingGate(connection, PRUNER_SECONDS);
        JdbcEntries entries = new JdbcEntries(gate.sql, gate);
        entries.requireUnmarkedInsertsRefused();
        return Pruning.run(entries, leases, prefix);
    }

    private static void requireAutoCommit(Connection connection) throws SQLException {
        if (!connection.getAutoCommit()) {
            throw new IllegalStateException(
                    "auto-commit of the connection is off; pruning commits its own transactions and needs it on");
        }
    }

    /** A driver that wrongly reports auto-commit as on may also ignore its setter. */
    private static void turnOnAutoCommitOfServer(Connection connection) throws SQLException {
        GateStatements sql = new GateStatements(connection, 0);
        if (sql.isInnoDb() && !InnoDbSessions.hasAutoCommit(connection)) {
            boolean unused = sql.update("SET autocommit = 1");
        }
    }

    /**
     * As {@link FencingGate#write}, in the connection's transaction. It holds the key's row until the transaction ends.
     *
     * @throws UnsafeBackendException if the driver or the server says that the connection commits by itself: the check would not be one step with the write
     * @throws LeaseUnavailableException if another transaction made the key's row and this one's isolation hides it: roll back and
     *     repeat
     * @throws SQLException the database's own refusal: roll back; a repetition is safe
     */
    @Override
    public <T extends @Nullable Object> T write(Fence fence, Callable<T> write) throws Exception {
        if (writing) {
            throw GateCheck.reentered(fence);
        }
        requireSafeTransaction();
        admit(fence);
        writing = true;
        try {
            return write.call();
        } finally {
            writing = false;
        }
    }

    /**
     * Reads the highest fence of a key, as this transaction sees it. Locks nothing.
     *
     * @throws SQLException the database's own refusal
     */
    public Optional<Fence> highest(String key) throws SQLException {
        return find(key, "");
    }

    /**
     * Raises the gate to this fence. Commit at once, and before anything is read under the lease.
     *
     * @throws io.leasehold.StaleTokenException if a newer holder was here
     * @throws SQLException the database's own refusal: roll back; a repetition is safe
     */
    public void announce(Fence fence) throws SQLException {
        requireSafeTransaction();
        admit(fence);
    }

    /**
     * Checks that the gate still stands at this fence, and keeps it there until the transaction ends. On PostgreSQL, MariaDB and MySQL, transactions
     * of the same lease do not wait for each other here.
     *
     * @throws io.leasehold.StaleTokenException if a newer holder was here
     * @throws LeaseUnavailableException if the fence was not announced, so that what the transaction has read may be out of date
     * @throws SQLException the database's own refusal: roll back
     */
    public void confirm(Fence fence) throws SQLException {
        requireSafeTransaction();
        String lock = sql.sharedLock();
        if (lock.isEmpty()) {
            boolean unused = sql.update(LOCK, fence.key());
        }
        Optional<Fence> highest = find(fence.key(), lock);
        GateCheck.require(fence, highest.orElse(null));
        if (!highest.equals(Optional.of(fence))) {
            throw new LeaseUnavailableException(
                    "the gate of this database does not know " + fence + "; roll back, announce it and repeat");
        }
    }

    private void requireSafeTransaction() throws SQLException {
        if (connection.getAutoCommit()) {
            throw new UnsafeBackendException("auto-commit of the gate's connection", "on", "off");
        }
        UnsafeDatabases.refuseUnlessAccepted(connection);
    }

    private void admit(Fence fence) throws SQLException {
        if (sql.isInnoDb()) {
            admitOnInnoDb(fence);
            return;
        }
        for (int tried = 0; tried < TRIES; tried++) {
            if (raise(fence)) {
                return;
            }
            Optional<Fence> highest = highest(fence.key());
            if (highest.isPresent()) {
                GateCheck.require(fence, highest.get()); // passes if the row was made after the update looked
            } else if (insert(fence)) {
                return;
            }
        }
        throw new LeaseUnavailableException("the gate's row of '" + fence.key()
                + "' was made by another transaction and is hidden from this one; roll back and repeat");
    }

    /** An update that finds no row would lock a gap, and two such locks let the inserts deadlock. Counts of rows depend on a setting of the driver. */
    private void admitOnInnoDb(Fence fence) throws SQLException {
        boolean isPrunable = floors.exists();
        if (isPrunable) {
            Floors latest = floors.latest(fence.key());
            if (!latest.admits(fence) && find(fence.key(), " FOR UPDATE").isEmpty()) {
                latest.require(fence);
            }
        }
        insertWith((isPrunable ? MARKED_INSERT : INSERT) + OR_LOCK, fence);
        Fence highest = find(fence.key(), " FOR UPDATE").orElseThrow(() -> inexact(fence.key(), "no row"));
        GateCheck.require(fence, highest);
        if (!highest.equals(fence)) {
            boolean unused = raise(fence);
        }
    }

    static UnsafeBackendException inexact(String key, String found) {
        return new UnsafeBackendException(
                "the collation of leasehold_gate.lease_key",
                found + " for the key '" + key + "'",
                "one that tells any two keys apart, which JdbcFencingGate.createTable sets on MariaDB and MySQL, and a connection in UTF-8");
    }

    /** Locks and raises the row if the fence passes; false if it does not, or there is none. */
    private boolean raise(Fence fence) throws SQLException {
        FencingToken token = fence.token();
        String leaseId = fence.leaseId().toString();
        return sql.update(
                RAISE,
                token.term(),
                token.generation(),
                leaseId,
                fence.key(),
                token.term(),
                token.term(),
                token.generation(),
                token.generation(),
                leaseId);
    }

    private Optional<Fence> find(String key, String lock) throws SQLException {
        return sql.run(sql.selectEntries() + " WHERE lease_key = ?" + lock, List.of(key), statement -> {
            try (ResultSet row = statement.executeQuery()) {
                if (!row.next()) {
                    return Optional.empty();
                }
                if (!lock.isEmpty()) {
                    sql.requireTransaction(row);
                }
                return Optional.of(fence(key, row));
            }
        });
    }

    Fence fence(String key, ResultSet row) throws SQLException {
        // a session in another character set than its driver's stores a wrong key, and reads it back as the right one
        String stored =
                sql.isInnoDb() ? new String(HexFormat.of().parseHex(row.getString(5)), UTF_8) : row.getString(4);
        if (!key.equals(stored)) {
            throw inexact(key, "the row of '" + stored + "'");
        }
        long term = row.getLong(1);
        long generation = row.getLong(2);
        String leaseId = row.getString(3);
        try {
            return new Fence(key, new FencingToken(term, generation), LeaseId.parse(leaseId));
        } catch (IllegalArgumentException e) {
            throw new InvalidLeaseRecordException(
                    key,
                    "row in table leasehold_gate",
                    term + ", " + generation + ", " + leaseId,
                    "two numbers of at least 1 and 32 hexadecimal digits");
        }
    }

    /** Makes the row; false if another transaction was first. The savepoint keeps a refusal from failing the caller's transaction. */
    private boolean insert(Fence fence) throws SQLException {
        boolean isPrunable = floors.exists();
        Savepoint savepoint = connection.setSavepoint();
        try {
            insertWith(isPrunable ? MARKED_INSERT : INSERT, fence);
        } catch (SQLException e) {
            if (!GateStatements.violatesConstraint(e)) {
                throw e;
            }
            connection.rollback(savepoint);
            return false;
        }
        if (isPrunable) {
            requireAboveFloor(fence, savepoint); // must follow the insert: until then, the key can come and be pruned
        }
        connection.releaseSavepoint(savepoint);
        return true;
    }

    /** The row may not stay unchecked, even if the caller commits after an exception. */
    private void requireAboveFloor(Fence fence, Savepoint beforeInsert) throws SQLException {
        try {
            floors.latest(fence.key()).require(fence);
        } catch (SQLException | RuntimeException e) {
            try {
                connection.rollback(beforeInsert);
            } catch (SQLException ended) {
                e.addSuppressed(ended);
            }
            throw e;
        }
    }

    private void insertWith(String insert, Fence fence) throws SQLException {
        FencingToken token = fence.token();
        boolean unused = sql.update(
                insert,
                fence.key(),
                token.term(),
                token.generation(),
                fence.leaseId().toString());
    }
}
