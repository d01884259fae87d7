package io.leasehold.examples.outbox;

import io.leasehold.recipe.Partitions;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;

/**
 * The messages that wait for a worker. Each method runs in the caller's transaction.
 *
 * <p>A message waits for as long as its row exists. A checkpoint such as "done up to id 17" would lose messages, because the transaction that has drawn id 16
 * can commit later.
 */
final class OutboxTable {

    static final int PARTITIONS = 64;

    static final String DDL = """
            CREATE TABLE IF NOT EXISTS example_outbox (
                id BIGINT GENERATED ALWAYS AS IDENTITY, partition INT, key TEXT NOT NULL, payload TEXT NOT NULL,
                PRIMARY KEY (partition, id))""";

    private static final int BATCH = 100;

    record Message(long id, int partition, String key, String payload) {}

    private OutboxTable() {}

    /** Adds a message. Call it in the transaction that makes the change which the message tells of. */
    static void add(Connection database, String key, String payload) throws SQLException {
        try (PreparedStatement sql =
                database.prepareStatement("INSERT INTO example_outbox (partition, key, payload) VALUES (?, ?, ?)")) {
            sql.setInt(1, Partitions.partitionOf(key, PARTITIONS));
            sql.setString(2, key);
            sql.setString(3, payload);
            sql.executeUpdate();
        }
    }

    static List<Integer> partitionsWithMessages(Connection database) throws SQLException {
        List<Integer> partitions = new ArrayList<>();
        try (Statement sql = database.createStatement();
                ResultSet row = sql.executeQuery("SELECT n FROM generate_series(0, " + (PARTITIONS - 1) + ") n"
                        + " WHERE EXISTS (SELECT FROM example_outbox WHERE partition = n)")) {
            while (row.next()) {
                partitions.add(row.getInt(1));
            }
        }
        return partitions;
    }

    static List<Message> oldest(Connection database, int partition) throws SQLException {
        List<Message> messages = new ArrayList<>();
        try (PreparedStatement sql = database.prepareStatement(
                "SELECT id, key, payload FROM example_outbox WHERE partition = ? ORDER BY id LIMIT " + BATCH)) {
            sql.setInt(1, partition);
            try (ResultSet row = sql.executeQuery()) {
                while (row.next()) {
                    messages.add(new Message(row.getLong(1), partition, row.getString(2), row.getString(3)));
                }
            }
        }
        return messages;
    }

    static void remove(Connection database, Message message) throws SQLException {
        try (PreparedStatement sql =
                database.prepareStatement("DELETE FROM example_outbox WHERE partition = ? AND id = ?")) {
            sql.setInt(1, message.partition());
            sql.setLong(2, message.id());
            sql.executeUpdate();
        }
    }
}
