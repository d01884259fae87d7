package io.leasehold.examples.embedded;

import io.leasehold.Fence;
import io.leasehold.FencingToken;
import io.leasehold.LossReason;
import io.leasehold.fencing.JdbcFencingGate;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** SQLite in WAL mode, so that a writer never blocks the readers. The gate is a table in the same file. */
final class SqliteJournal implements Journal {

    private final String url;
    private @Nullable Connection open;
    private long last;

    SqliteJournal(Path file) {
        url = "jdbc:sqlite:" + file + "?journal_mode=WAL&synchronous=FULL&busy_timeout=3000";
    }

    @Override
    public synchronized void onPromoted(Fence fence) throws Exception {
        Connection database = DriverManager.getConnection(url);
        open = database; // onDemoted closes it, also after an exception
        JdbcFencingGate.createTable(database);
        database.setAutoCommit(false);
        JdbcFencingGate.on(database).enter(fence);
        last = recover(database);
        database.commit(); // only now does the gate refuse older writers
    }

    private static long recover(Connection database) throws SQLException {
        try (Statement sql = database.createStatement()) {
            sql.execute("CREATE TABLE IF NOT EXISTS journal (position INTEGER PRIMARY KEY, entry TEXT)");
            try (ResultSet row = sql.executeQuery("SELECT MAX(position) FROM journal")) {
                row.next();
                return row.getLong(1);
            }
        }
    }

    @Override
    public synchronized long append(Fence fence, String entry) throws Exception {
        Connection database = requireOpen();
        try (PreparedStatement insert = database.prepareStatement("INSERT INTO journal VALUES (?, ?)")) {
            insert.setLong(1, ++last);
            insert.setString(2, entry);
            JdbcFencingGate.on(database).write(fence, insert::executeUpdate);
            database.commit();
            return last;
        } catch (Exception e) {
            try {
                database.rollback(); // or this connection would keep the write lock
            } catch (SQLException rolledBack) { // by SQLite itself, as on a full disk
                database.close(); // or each further statement would commit by itself, apart from the gate
            }
            throw e;
        }
    }

    private Connection requireOpen() {
        if (open == null) {
            throw new IllegalStateException("this process was demoted");
        }
        return open;
    }

    @Override
    public synchronized void onDemoted(FencingToken token, LossReason reason) {
        try {
            if (open != null) {
                open.close();
            }
        } catch (SQLException e) {
            throw new IllegalStateException("cannot close " + url, e);
        } finally {
            open = null;
        }
    }

    @Override
    public List<String> entries() throws SQLException {
        List<String> entries = new ArrayList<>();
        try (Connection reader = DriverManager.getConnection(url);
                Statement sql = reader.createStatement();
                ResultSet row = sql.executeQuery("SELECT entry FROM journal ORDER BY position")) {
            while (row.next()) {
                entries.add(row.getString(1));
            }
        }
        return entries;
    }
}
