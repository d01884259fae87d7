package io.leasehold.examples.outbox;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.examples.outbox.OutboxTable.Message;
import io.leasehold.fencing.JdbcFencingGate;
import io.leasehold.recipe.Partitions;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;

/** Each process adds messages to an outbox, and is one of the workers that deliver them. The leases are in the same database. */
final class Outbox {

    static final LeaseSpec WORKERS = LeaseSpec.of("example-outbox").ttl(Duration.ofSeconds(4));

    private Outbox() {}

    /** Argument: the JDBC URL of a PostgreSQL database. */
    public static void main(String... arguments) throws Exception {
        if (arguments.length != 1 || !arguments[0].startsWith("jdbc:postgresql:")) {
            System.err.println("Outbox needs one argument, such as 'jdbc:postgresql://localhost/shop?user=app'");
            System.exit(64);
        }
        String url = arguments[0];
        createTables(url);
        Relay relay = new Relay(url, WORKERS.ttl(), Outbox::deliver);
        try (Connection database = DriverManager.getConnection(url);
                LeaseClient leases = LeaseClient.open(url);
                Partitions worker = Partitions.start(leases, WORKERS, OutboxTable.PARTITIONS, relay)) {
            // after Ctrl+C, the others need not wait for the ttl
            Runtime.getRuntime().addShutdownHook(new Thread(worker::close));
            Thread relaying = new Thread(relay, "relay");
            relaying.setDaemon(true);
            relaying.start();
            while (relaying.isAlive()) {
                for (int order = 0; order < 10; order++) {
                    OutboxTable.add(
                            database, "customer/" + ThreadLocalRandom.current().nextInt(1_000), "an order");
                }
                System.out.println("owns " + worker.owned().size() + " partitions; " + progress(database));
                Thread.sleep(1_000);
            }
        }
    }

    /** An application has a migration for this. */
    static void createTables(String url) throws SQLException {
        try (Connection database = DriverManager.getConnection(url);
                Statement sql = database.createStatement()) {
            // IF NOT EXISTS fails in one of two processes that start together. The lock ends with the connection
            sql.execute("SELECT pg_advisory_lock(hashtext('example_outbox'))");
            sql.execute(OutboxTable.DDL);
            sql.execute("CREATE TABLE IF NOT EXISTS example_deliveries"
                    + " (position BIGINT GENERATED ALWAYS AS IDENTITY, message BIGINT, key TEXT, payload TEXT)");
            JdbcFencingGate.createTable(database);
        }
    }

    /** The effect. No constraint guards it: a message that was handled twice would have two rows. */
    static void deliver(Connection database, Message message) throws SQLException {
        try (PreparedStatement sql =
                database.prepareStatement("INSERT INTO example_deliveries (message, key, payload) VALUES (?, ?, ?)")) {
            sql.setLong(1, message.id());
            sql.setString(2, message.key());
            sql.setString(3, message.payload());
            sql.executeUpdate();
        }
    }

    private static String progress(Connection database) throws SQLException {
        try (Statement sql = database.createStatement();
                ResultSet row = sql.executeQuery(
                        "SELECT COUNT(*), COUNT(*) - COUNT(DISTINCT message) FROM example_deliveries")) {
            row.next();
            return row.getLong(1) + " messages delivered, " + row.getLong(2) + " of them twice";
        }
    }
}
