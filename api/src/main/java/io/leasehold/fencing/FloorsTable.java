package io.leasehold.fencing;

import io.leasehold.FencingToken;
import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseUnavailableException;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.util.List;
import java.util.Objects;

/**
 * Keeps the {@link Floors} of a JDBC gate. All of them are in one row, so that a transaction with an old snapshot fails at that row and cannot
 * overlook a new prefix.
 *
 * <p>The column {@value #MARK} of the gate's table says that this table exists. An insert must name the column. A gate that has not seen the pruning does not
 * name it, so it cannot bring a pruned key back.
 */
final class FloorsTable {

    static final String MARK = "floors_checked";

    private static final String DDL = "CREATE TABLE IF NOT EXISTS leasehold_gate_floors ("
            + "id INT NOT NULL PRIMARY KEY, revision BIGINT NOT NULL, floors TEXT NOT NULL)";
    private static final String LOCK = "UPDATE leasehold_gate_floors SET id = id WHERE id = 1";
    private static final String RAISE =
            "UPDATE leasehold_gate_floors SET revision = revision + 1, floors = ? WHERE id = 1 AND revision = ?";
    private static final String ADD_MARK = "ALTER TABLE leasehold_gate ADD COLUMN " + MARK + " SMALLINT";

    private final GateStatements sql;

    private record Row(long revision, Floors floors) {}

    FloorsTable(GateStatements sql) {
        this.sql = sql;
    }

    /** Each statement leaves a state in which all gates are safe, and from which a second call goes on. */
    void create() throws SQLException {
        if (!exists()) {
            execute(sql.isInnoDb() ? DDL + " ENGINE = InnoDB" : DDL);
            execute("INSERT INTO leasehold_gate_floors (id, revision, floors) SELECT 1, 0, '' FROM"
                    + " (SELECT COUNT(*) AS n FROM leasehold_gate_floors) present WHERE n = 0");
            addMark();
        }
        requireMarkOfInserts();
    }

    private void addMark() throws SQLException {
        if (sql.isInnoDb()) { // without the check, a session that is not strict would insert a 0
            InnoDbGateTable.alter(
                    sql.connection(),
                    ADD_MARK + " DEFAULT 1 NOT NULL, ADD CONSTRAINT leasehold_gate_is_pruned CHECK (" + MARK + " = 1)");
        } else {
            execute(isSqlite() ? ADD_MARK : ADD_MARK + " DEFAULT 1 NOT NULL");
        }
    }

    private void requireMarkOfInserts() throws SQLException {
        String alter = "ALTER TABLE leasehold_gate ALTER COLUMN " + MARK;
        if (sql.isInnoDb()) {
            InnoDbGateTable.alter(sql.connection(), alter + " SET DEFAULT 0");
        } else if (isSqlite()) { // it cannot alter a column
            execute("CREATE TRIGGER IF NOT EXISTS leasehold_gate_is_pruned BEFORE INSERT ON leasehold_gate WHEN NEW."
                    + MARK + " IS NULL BEGIN SELECT RAISE(ABORT, 'this gate is pruned; upgrade Leasehold'); END");
        } else {
            execute(alter + " DROP DEFAULT");
        }
    }

    private boolean isSqlite() throws SQLException {
        return sql.product().equals("SQLite");
    }

    private void execute(String statement) throws SQLException {
        if (sql.product().equals("H2")) { // its lock timeout limits the wait, and it copies the table
            try (Statement unlimited = sql.connection().createStatement()) {
                unlimited.execute(statement);
            }
        } else {
            boolean unused = sql.update(statement);
        }
    }

    /** Asks in a way that cannot fail the caller's transaction, and that takes no snapshot on MariaDB and MySQL. */
    boolean exists() throws SQLException {
        // why not prepared: PostgreSQL refuses a prepared statement whose columns have changed
        try (Statement statement = sql.connection().createStatement()) {
            if (sql.isInnoDb()) { // elsewhere an update has waited for the table already
                statement.setQueryTimeout(sql.timeoutSeconds());
            }
            try (ResultSet none = statement.executeQuery(sql.onPrimary("SELECT * FROM leasehold_gate WHERE 1 = 0"))) {
                ResultSetMetaData columns = none.getMetaData();
                for (int column = 1; column <= columns.getColumnCount(); column++) {
                    if (columns.getColumnName(column).equalsIgnoreCase(MARK)) {
                        return true;
                    }
                }
                return false;
            }
        }
    }

    /**
     * Reads the floors that are committed now, or fails if the snapshot is older. On MariaDB and MySQL they then stay as they are until the transaction
     * ends. Elsewhere the lock is given up at once, because overlapping writers would keep a pruner out for ever.
     */
    Floors latest(String key) throws SQLException {
        String lock = sql.sharedLock();
        if (sql.isInnoDb()) {
            return read(lock, key).floors();
        }
        Connection connection = sql.connection();
        Savepoint unlocked = connection.setSavepoint();
        if (lock.isEmpty()) {
            boolean unused = sql.update(LOCK);
        }
        Floors floors = read(lock, key).floors();
        connection.rollback(unlocked);
        connection.releaseSavepoint(unlocked);
        return floors;
    }

    /** Needs auto-commit. */
    void raise(String prefix, FencingToken floor) throws SQLException {
        while (true) {
            Row row = read("", prefix);
            Floors raised = row.floors().raisedTo(prefix, floor);
            if (raised.equals(row.floors()) || sql.update(RAISE, raised.text(), row.revision())) {
                return;
            }
        }
    }

    private Row read(String lock, String key) throws SQLException {
        String query =
                "SELECT revision, floors" + sql.autoCommitColumn() + " FROM leasehold_gate_floors WHERE id = 1" + lock;
        return sql.run(query, List.of(), statement -> {
            try (ResultSet row = statement.executeQuery()) {
                if (!row.next()) {
                    throw new LeaseUnavailableException("this transaction sees no row in leasehold_gate_floors; roll"
                            + " back and repeat. If the row was deleted, restore it");
                }
                if (!lock.isEmpty()) {
                    sql.requireTransaction(row);
                }
                return new Row(row.getLong(1), parse(Objects.requireNonNullElse(row.getString(2), "NULL"), key));
            }
        });
    }

    private static Floors parse(String text, String key) {
        try {
            return Floors.parse(text.lines().toList());
        } catch (IllegalArgumentException e) {
            throw new InvalidLeaseRecordException(
                    key, "row in table leasehold_gate_floors", text, "lines of the form floor TOKEN:PREFIX");
        }
    }
}
