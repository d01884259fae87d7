package io.leasehold.jdbc;

import io.leasehold.internal.sql.Pgpool;
import io.leasehold.jdbc.DriverUrl.UrlVariant;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Optional;

/**
 * Connects to the primary among the servers of a PostgreSQL URL. Usually the driver finds it. But Pgpool lets a standby answer the driver's question, so
 * after a refusal this class asks the primary behind it. Thread-safe.
 */
final class PrimaryFinder {

    static final String SETTING = "targetServerType";

    /** Whether the driver has refused a server that takes writes. Then it is not asked first, which would cost a login each time. */
    private volatile boolean isBehindPgpool;

    /** The variant must leave the setting open. */
    Connection connect(UrlVariant variant) throws SQLException {
        if (isBehindPgpool) {
            Optional<Connection> writable = connectIfWritable(variant);
            if (writable.isPresent()) {
                return writable.get();
            }
            isBehindPgpool = false;
        }
        try {
            return variant.with(SETTING, "primary").connect();
        } catch (SQLException refusal) {
            if (!String.valueOf(refusal.getMessage()).contains(SETTING)) {
                throw refusal;
            }
            Connection connection = connectIfWritable(variant).orElseThrow(() -> refusal);
            isBehindPgpool = true;
            return connection;
        }
    }

    private static Optional<Connection> connectIfWritable(UrlVariant variant) throws SQLException {
        Connection connection = variant.connect();
        boolean isWritable = false;
        try (Statement statement = connection.createStatement();
                ResultSet row =
                        statement.executeQuery(Pgpool.onPrimary("select current_setting('transaction_read_only')"))) {
            isWritable = row.next() && "off".equals(row.getString(1));
            return isWritable ? Optional.of(connection) : Optional.empty();
        } finally {
            if (!isWritable) {
                connection.close();
            }
        }
    }
}
