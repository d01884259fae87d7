package io.leasehold.internal.sql;

import io.leasehold.UnsafeBackendException;
import io.leasehold.internal.Internal;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Refuses databases that speak the protocol of PostgreSQL or MySQL, but lack the locks, isolation or keys on which leases and gates depend. */
@Internal
public final class UnsafeDatabases {

    private static final String NO_SHARED_LOCKS = "does not lock a row that is read with a shared lock";

    private static final List<Product> KNOWN = List.of(
            new Product("CockroachDB", "CockroachDB", "tells no start time, and by default " + NO_SHARED_LOCKS),
            new Product(
                    "YugabyteDB", "-YB-", "has a start time on each node, and may treat READ COMMITTED as a snapshot"),
            new Product("Amazon Redshift", "Redshift", "does not enforce primary keys"),
            new Product("CrateDB", "CrateDB", "has no transactions"),
            new Product("TiDB", "TiDB", "by default " + NO_SHARED_LOCKS),
            new Product("SingleStore", "SingleStoreDB", NO_SHARED_LOCKS),
            new Product("SingleStore", "MemSQL", NO_SHARED_LOCKS),
            new Product("ClickHouse", "ClickHouse", "does not enforce primary keys"));

    private static final int MOST_ACCEPTED = 10_000;

    /** Hash codes, because a URL may have a password. */
    private static final Set<Integer> ACCEPTED = ConcurrentHashMap.newKeySet();

    /** The mark is what the database says of its version. */
    private record Product(String name, String mark, String flaw) {}

    private UnsafeDatabases() {}

    /**
     * Asks the server what it is. The query reads no table and takes no lock.
     *
     * @param connection may be within a transaction
     * @throws UnsafeBackendException with the name of the database, if it is one of those
     * @throws SQLException if the server does not answer
     */
    public static void refuse(Connection connection) throws SQLException {
        DatabaseMetaData driver = connection.getMetaData();
        String product = driver.getDatabaseProductName();
        refuseIfNamedIn(product + " " + driver.getDatabaseProductVersion());
        switch (product) {
            case "PostgreSQL" -> refuseIfNamedIn(answer(connection, "select version()"));
            case "MySQL", "MariaDB" -> refuseIfNamedIn(answer(connection, "select @@version_comment"));
            default -> {}
        }
    }

    /**
     * As {@link #refuse}, but asks only once for each URL, because a gate is made for each transaction.
     *
     * @param connection may be within a transaction
     * @throws SQLException if the server does not answer
     */
    public static void refuseUnlessAccepted(Connection connection) throws SQLException {
        DatabaseMetaData driver = connection.getMetaData();
        int server = Objects.hash(driver.getURL(), driver.getDatabaseProductVersion());
        if (!ACCEPTED.contains(server)) {
            refuse(connection);
            if (ACCEPTED.size() >= MOST_ACCEPTED) {
                ACCEPTED.clear();
            }
            ACCEPTED.add(server);
        }
    }

    private static void refuseIfNamedIn(String version) {
        for (Product product : KNOWN) {
            if (version.contains(product.mark())) {
                throw new UnsafeBackendException(
                        "the database",
                        product.name() + ", which " + product.flaw(),
                        "PostgreSQL, MariaDB or MySQL itself");
            }
        }
    }

    private static String answer(Connection connection, String query) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(query)) {
            return row.next() ? String.valueOf(row.getString(1)) : "";
        }
    }
}
