package io.leasehold.examples;

import io.leasehold.Fence;
import io.leasehold.FencingToken;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.LossReason;
import io.leasehold.examples.support.Commands;
import io.leasehold.examples.support.OpenGate;
import io.leasehold.fencing.FencingGate;
import io.leasehold.fencing.JdbcFencingGate;
import io.leasehold.recipe.SingleWriter;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.Callable;

/** Appends to a journal for a test. Like a database engine, it reads the end of the journal once at its promotion, and overwrites what follows. */
final class JournalProcess implements SingleWriter.Listener {

    private final Commands commands = new Commands();
    private final Connection database;
    private final FencingGate gate;
    private volatile long end;
    private volatile boolean isRecovering;

    private JournalProcess(String url, boolean hasGate) throws SQLException {
        this.database = DriverManager.getConnection(url);
        this.gate = hasGate ? JdbcFencingGate.on(database) : new OpenGate();
        database.setAutoCommit(false);
    }

    /** Arguments: the URL of the database, the URI of the leases, and whether there is a gate. */
    public static void main(String... arguments) throws Exception {
        JournalProcess journal = new JournalProcess(arguments[0], Boolean.parseBoolean(arguments[2]));
        try (LeaseClient leases = LeaseClient.open(arguments[1]);
                SingleWriter writer =
                        SingleWriter.open(leases, LeaseSpec.of("journal").ttl(Duration.ofSeconds(2)), journal)) {
            journal.commands.serve(verb -> switch (verb) {
                case "append" -> writer.write(journal::append);
                case "recovering?" -> Boolean.toString(journal.isRecovering);
                default -> throw new IllegalArgumentException(verb);
            });
        }
    }

    @Override
    public void onPromoted(Fence fence) throws Exception {
        System.out.println("role writer " + fence.token());
        isRecovering = true;
        try {
            end = inTransaction(fence, () -> {
                try (Statement sql = database.createStatement();
                        ResultSet row = sql.executeQuery("SELECT COALESCE(MAX(position), 0) FROM journal")) {
                    row.next();
                    return row.getLong(1);
                }
            });
        } finally {
            isRecovering = false;
        }
    }

    @Override
    public void onDemoted(FencingToken token, LossReason reason) {
        System.out.println("role reader " + token);
    }

    private String append(Fence fence) throws Exception {
        String entry = UUID.randomUUID().toString();
        long position = end + 1;
        commands.reach("begin");
        end = inTransaction(fence, () -> {
            try (PreparedStatement sql = database.prepareStatement(
                    "INSERT INTO journal VALUES (?, ?) ON CONFLICT (position) DO UPDATE SET entry = excluded.entry")) {
                sql.setLong(1, position);
                sql.setString(2, entry);
                sql.executeUpdate();
            }
            commands.reach("commit");
            return position;
        });
        return "acknowledged " + entry;
    }

    private long inTransaction(Fence fence, Callable<Long> work) throws Exception {
        try {
            long result = gate.write(fence, work);
            database.commit();
            return result;
        } catch (Exception e) {
            database.rollback();
            throw e;
        }
    }
}
