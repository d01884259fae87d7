package io.leasehold.fencing;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates or migrates the gate's table on MySQL and MariaDB, whose default collations take keys for one that differ in case, accents or a last space. */
final class InnoDbGateTable {

    private static final Logger LOG = LoggerFactory.getLogger(JdbcFencingGate.class);

    /** MySQL's and MariaDB's. Old servers have neither, and confuse only keys that differ in spaces at their end. */
    private static final String EXACT_COLLATION =
            "SELECT COALESCE(MIN(collation_name), 'utf8mb4_bin') FROM information_schema.collations"
                    + " WHERE collation_name IN ('utf8mb4_0900_bin', 'utf8mb4_nopad_bin')";

    private static final String PRESENT_COLLATION = "SELECT collation_name FROM information_schema.columns"
            + " WHERE table_schema = DATABASE() AND table_name = 'leasehold_gate' AND column_name = 'lease_key'";

    /** All passes of the gate queue up behind a migration that waits for a transaction. */
    private static final int SECONDS_TO_WAIT = 5;

    private InnoDbGateTable() {}

    static void create(Statement statement) throws SQLException {
        String collation = first(statement, EXACT_COLLATION);
        String column = "lease_key VARCHAR(512) CHARACTER SET utf8mb4 COLLATE " + collation + " NOT NULL";
        statement.execute(JdbcFencingGate.DDL.replace("lease_key VARCHAR(512) NOT NULL", column) + " ENGINE = InnoDB");
        String present = first(statement, PRESENT_COLLATION);
        if (!present.isEmpty() && !present.equals(collation)) {
            migrate(statement, "ALTER TABLE leasehold_gate MODIFY " + column + ", ENGINE = InnoDB");
        }
    }

    /** A table that stays as it is still serves all keys that it tells apart. */
    private static void migrate(Statement statement, String alter) throws SQLException {
        try {
            alter(statement.getConnection(), alter);
        } catch (SQLException e) {
            LOG.warn(
                    "the gate refuses keys that differ only in case or accents until this has run: {}; it failed: {}",
                    alter,
                    e.getMessage());
        }
    }

    /** Limits the wait for open transactions, and not the time that the change itself takes. */
    static void alter(Connection connection, String alter) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            long usual = Long.parseLong(first(statement, "SELECT @@session.lock_wait_timeout"));
            statement.execute("SET SESSION lock_wait_timeout = " + SECONDS_TO_WAIT);
            try {
                statement.execute(alter);
            } finally {
                statement.execute("SET SESSION lock_wait_timeout = " + usual);
            }
        }
    }

    private static String first(Statement statement, String query) throws SQLException {
        try (ResultSet row = statement.executeQuery(query)) {
            return row.next() ? Objects.requireNonNullElse(row.getString(1), "") : "";
        }
    }
}
