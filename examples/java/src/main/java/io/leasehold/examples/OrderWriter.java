package io.leasehold.examples;

import io.leasehold.Fence;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseException;
import io.leasehold.LeaseSpec;
import io.leasehold.fencing.JdbcFencingGate;
import io.leasehold.recipe.SingleWriter;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;

/** Several processes open one SQL database. All of them read, and one of them writes. */
final class OrderWriter {

    private static final Duration TTL = Duration.ofSeconds(3);

    private OrderWriter() {}

    /** Arguments: a directory for the SQLite database, and the URI of the leases. */
    public static void main(String... arguments) throws Exception {
        try (Connection database =
                        open("jdbc:sqlite:" + arguments[0] + "/orders.db?journal_mode=WAL&busy_timeout=3000");
                LeaseClient leases = LeaseClient.open(arguments[1]);
                SingleWriter writer =
                        SingleWriter.open(leases, LeaseSpec.of("orders").ttl(TTL))) {
            while (true) {
                try {
                    if (writer.isWriter()) {
                        writer.write(fence -> add(database, fence));
                    }
                    System.out.println((writer.isWriter() ? "writes, " : "reads, ") + count(database) + " orders");
                } catch (LeaseException | SQLException e) { // another process writes now, or the database is busy
                    System.out.println("tries again: " + e.getMessage());
                }
                Thread.sleep(1_000);
            }
        }
    }

    static Connection open(String url) throws SQLException {
        Connection database = DriverManager.getConnection(url);
        try (Statement sql = database.createStatement()) {
            sql.execute("CREATE TABLE IF NOT EXISTS orders (id INTEGER PRIMARY KEY, token TEXT)");
        }
        JdbcFencingGate.createTable(database);
        database.setAutoCommit(false);
        return database;
    }

    /** The gate checks the token in the same transaction. So a process that stood still before this line writes nothing. */
    static int add(Connection database, Fence fence) throws Exception {
        try (Statement sql = database.createStatement()) {
            int added = JdbcFencingGate.on(database)
                    .write(
                            fence,
                            () -> sql.executeUpdate("INSERT INTO orders (token) VALUES ('" + fence.token() + "')"));
            database.commit();
            return added;
        } catch (Exception e) {
            database.rollback();
            throw e;
        }
    }

    static int count(Connection database) throws SQLException {
        try (Statement sql = database.createStatement();
                ResultSet row = sql.executeQuery("SELECT COUNT(*) FROM orders")) {
            row.next();
            return row.getInt(1);
        } finally {
            database.rollback(); // ends the read
        }
    }
}
