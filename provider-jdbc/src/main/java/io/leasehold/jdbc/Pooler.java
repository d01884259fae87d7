package io.leasehold.jdbc;

import io.leasehold.internal.sql.Pgpool;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Optional;
import org.postgresql.PGConnection;
import org.postgresql.PGStatement;

/** Finds out whether a pooler such as PgBouncer lends PostgreSQL's sessions to other clients between two statements. It leaves nothing in them. */
final class Pooler {

    private static final int ROUNDS = 2;

    /** There are other drivers for PostgreSQL. */
    private static final boolean HAS_DRIVER =
            Pooler.class.getClassLoader().getResource("org/postgresql/PGConnection.class") != null;

    private Pooler() {}

    /** Also true if that cannot be ruled out. */
    static boolean sharesSessions(Connection connection, Connector connector) throws SQLException {
        if (!isOfUsualDriver(connection)) {
            return true;
        }
        int own = process(connection);
        if (own == connection.unwrap(PGConnection.class).getBackendPID()) { // a pooler makes this number up
            return false;
        }
        Optional<SqlConnection> second = connector.openSpare();
        try {
            return second.isEmpty() || !staysApart(connection, own, second.get().jdbc());
        } finally {
            second.ifPresent(connector::close);
        }
    }

    /** Whether the connection is one of {@code org.postgresql:postgresql}. */
    static boolean isOfUsualDriver(Connection connection) throws SQLException {
        return HAS_DRIVER && connection.isWrapperFor(PGConnection.class);
    }

    /** A pooler that shares sessions gives out the one used last, or each in turn. Either shows in this order of questions. */
    private static boolean staysApart(Connection first, int own, Connection second) throws SQLException {
        if (process(first) != own) {
            return false;
        }
        int other;
        try {
            int usual = second.getNetworkTimeout();
            second.setNetworkTimeout(
                    Runnable::run, first.getNetworkTimeout() / 4); // the pooler may have no session left
            other = process(second);
            second.setNetworkTimeout(Runnable::run, usual);
        } catch (SQLException e) {
            return false;
        }
        for (int i = 0; i < ROUNDS; i++) {
            if (other == own || process(first) != own || process(second) != other) {
                return false;
            }
        }
        return true;
    }

    private static int process(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(Pgpool.onPrimary("select pg_backend_pid()"))) {
            row.next();
            return row.getInt(1);
        }
    }

    /** Keeps the driver from preparing a statement under a name, which may be taken in the next session. */
    static void leaveUnprepared(Statement statement) throws SQLException {
        if (HAS_DRIVER && statement.isWrapperFor(PGStatement.class)) {
            statement.unwrap(PGStatement.class).setPrepareThreshold(0);
        }
    }
}
