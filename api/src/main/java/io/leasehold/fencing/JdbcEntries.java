package io.leasehold.fencing;

import io.leasehold.Fence;
import io.leasehold.FencingToken;
import io.leasehold.LeaseId;
import io.leasehold.UnsafeBackendException;
import io.leasehold.internal.text.SharedPhrases;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** Prunes the table of a JDBC gate, on a connection with auto-commit. Each step is a short transaction of its own. */
final class JdbcEntries implements Pruning.Entries {

    private static final int PAGE = 200;
    private static final String NEXT_PAGE = " WHERE lease_key > ? ORDER BY lease_key LIMIT " + PAGE;

    private final GateStatements sql;
    private final Connection connection;
    private final JdbcFencingGate gate;

    JdbcEntries(GateStatements sql, JdbcFencingGate gate) {
        this.sql = sql;
        this.connection = sql.connection();
        this.gate = gate;
    }

    /** Tries the insert of a gate that has not seen the pruning, because a server may accept a constraint and ignore it. */
    void requireUnmarkedInsertsRefused() throws SQLException {
        if (!new FloorsTable(sql).exists() || acceptsUnmarkedInsert()) {
            throw new UnsafeBackendException(
                    SharedPhrases.UNPREPARED_GATE_TABLE,
                    "one that is not prepared for pruning",
                    "one that JdbcFencingGate.enablePruning has changed, on a server that enforces constraints");
        }
    }

    private boolean acceptsUnmarkedInsert() throws SQLException {
        String unique = LeaseId.random().toString();
        connection.setAutoCommit(false);
        try {
            boolean unused = sql.update(JdbcFencingGate.INSERT, unique, 1, 1, unique);
            return true;
        } catch (SQLException e) {
            if (!GateStatements.violatesConstraint(e)) {
                throw e;
            }
            return false;
        } finally {
            endTransaction();
        }
    }

    private void endTransaction() throws SQLException {
        if (!connection.isClosed()) {
            connection.rollback();
            connection.setAutoCommit(true);
        }
    }

    @Override
    public void forEach(Consumer<Fence> visitor) throws SQLException {
        for (List<Fence> page = after(List.of()); !page.isEmpty(); page = after(page)) {
            page.forEach(visitor);
        }
    }

    private List<Fence> after(List<Fence> previous) throws SQLException {
        String last =
                previous.isEmpty() ? "" : previous.get(previous.size() - 1).key();
        List<Fence> page = sql.run(sql.selectEntries() + NEXT_PAGE, List.of(last), statement -> {
            List<Fence> fences = new ArrayList<>();
            try (ResultSet row = statement.executeQuery()) {
                while (row.next()) {
                    fences.add(gate.fence(row.getString(4), row));
                }
            }
            return fences;
        });
        if (!page.isEmpty() && page.equals(previous)) { // the connection cannot spell the last key
            throw JdbcFencingGate.inexact(last, "the same rows again");
        }
        return page;
    }

    @Override
    public void enter(Fence fence) throws SQLException {
        connection.setAutoCommit(false);
        try {
            gate.announce(fence);
            connection.commit();
        } finally {
            endTransaction();
        }
    }

    @Override
    public void raiseFloor(String prefix, FencingToken floor) throws SQLException {
        new FloorsTable(sql).raise(prefix, floor);
    }

    @Override
    public long removeIf(Predicate<Fence> isPruned) throws SQLException {
        long removed = 0;
        for (List<Fence> page = after(List.of()); !page.isEmpty(); page = after(page)) {
            List<Fence> pruned = page.stream().filter(isPruned).toList();
            if (!pruned.isEmpty()) {
                removed += delete(pruned);
            }
        }
        return removed;
    }

    /** A row that a new holder has raised since it was read is above all of them, and stays. */
    private int delete(List<Fence> entries) throws SQLException {
        List<Object> values = new ArrayList<>();
        entries.forEach(entry -> values.add(entry.key()));
        FencingToken highest =
                Collections.max(entries.stream().map(Fence::token).toList());
        values.addAll(List.of(highest.term(), highest.term(), highest.generation()));
        String delete = "DELETE FROM leasehold_gate WHERE lease_key IN (?" + ", ?".repeat(entries.size() - 1)
                + ") AND (term < ? OR (term = ? AND generation <= ?))";
        return sql.run(delete, values, statement -> statement.executeUpdate());
    }
}
