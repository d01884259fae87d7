package io.leasehold.spring.internal.jdbc;

import io.leasehold.Fence;
import io.leasehold.StaleTokenException;
import io.leasehold.spring.internal.jdbc.DatabaseGate.Step;
import io.leasehold.spring.internal.scope.LeaseScope;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Fences one borrowed connection. Each lease of the thread is announced before the first statement under it, and confirmed before each commit of a
 * write. In between, the gate is not locked.
 */
public final class ConnectionFence {

    /** Then the announcement is made in the caller's transaction. */
    private static final Duration WAIT_FOR_CONNECTION = Duration.ofSeconds(1);

    private final Connection connection;
    private final Optional<DataSource> source;
    private final Duration timeout;
    private final Consumer<String> onRefusal;
    private @Nullable DatabaseGate gate;

    /** For each fence that was announced here, what forbids writes under it: a successor, or a database without a gate. */
    private final Map<Fence, Optional<RuntimeException>> announced = new HashMap<>();

    private boolean isReadOnly;
    private Transaction transaction = new Transaction();

    private static final class Transaction {
        /** Under which a statement has run. */
        private final Set<Fence> fences = new LinkedHashSet<>();

        private final Set<Fence> announcedInside = new HashSet<>();
        private boolean hasStatements;
        private boolean hasWritten;
        private boolean isKnownToServer;
        private @Nullable RuntimeException refusal;
    }

    public ConnectionFence(
            Connection connection, Optional<DataSource> source, Duration timeout, Consumer<String> onRefusal) {
        this.connection = connection;
        this.source = source;
        this.timeout = timeout;
        this.onRefusal = onRefusal;
    }

    private DatabaseGate gate() throws SQLException {
        if (gate == null) {
            gate = new DatabaseGate(connection, timeout);
        }
        return gate;
    }

    void setReadOnly(boolean value) {
        isReadOnly = value;
    }

    /** The connection may mean another schema now, which has another gate. */
    void moved() {
        announced.clear();
    }

    /** A commit of an announcement would end it. */
    void savepoint() throws SQLException {
        announce(LeaseScope.fences());
        transaction.hasStatements = true;
    }

    /** Spring has begun a transaction that may write. An error is kept for its first write or its commit. */
    public void begin(List<Fence> fences) {
        try {
            announce(fences);
            noteWrite(fences);
        } catch (SQLException e) {
            transaction.refusal = failed(e);
        } catch (RuntimeException e) {
            refuse(e);
        }
    }

    /** Runs a statement of the application. */
    void execute(Statement statement, String sql, Step execution) throws SQLException {
        List<Fence> all = LeaseScope.fences();
        List<Fence> fences = LeaseScope.decided(all);
        if (fences.size() < all.size() && !(transaction.hasStatements && hasSnapshot())) {
            announce(all); // the method may work on what its security check reads
        }
        boolean commitsItself = connection.getAutoCommit();
        if (fences.isEmpty() && transaction.fences.isEmpty()) {
            transaction.hasStatements = !commitsItself;
            execution.run();
            return;
        }
        announce(fences);
        SqlKind kind = kindOf(statement, sql, fences, commitsItself);
        if (commitsItself) {
            executeAlone(statement, kind, fences, execution);
        } else {
            executeInTransaction(kind, fences, execution);
        }
        if (kind == SqlKind.SETTING && sql.toLowerCase(Locale.ROOT).matches("(?s).*\\b(search_path|schema|use)\\b.*")) {
            moved();
        }
    }

    private SqlKind kindOf(Statement statement, String sql, List<Fence> fences, boolean commitsItself)
            throws SQLException {
        if (statement.getResultSetConcurrency() == ResultSet.CONCUR_UPDATABLE) {
            if (commitsItself) {
                throw new IllegalStateException("under a lease, a result set can be updated only in a transaction");
            }
            return SqlKind.WRITE;
        }
        SqlKind kind = SqlKind.of(sql, gate().isPostgres());
        if (kind == SqlKind.SETTING
                && !commitsItself
                && sql.toLowerCase(Locale.ROOT).contains("autocommit")) {
            return SqlKind.SELF_COMMITTING;
        }
        if (kind != SqlKind.CALLING_QUERY) {
            return kind;
        }
        boolean hasNoGate = obstacle(fences)
                .filter(error -> !(error instanceof StaleTokenException))
                .isPresent();
        return isReadOnly || connection.isReadOnly() || hasNoGate ? SqlKind.READ : SqlKind.WRITE;
    }

    private void executeAlone(Statement statement, SqlKind kind, List<Fence> fences, Step execution)
            throws SQLException {
        if (kind == SqlKind.BEGIN) {
            throw new IllegalStateException(
                    "under a lease, a transaction cannot begin with SQL; use Spring's transactions, or setAutoCommit(false)");
        }
        try {
            if (kind == SqlKind.WRITE) {
                noteWrite(fences);
                gate().inTransaction(() -> {
                    executeWithoutCursor(statement, execution);
                    gate().commit(fences, connection::commit);
                });
                return;
            }
            if (kind == SqlKind.SELF_COMMITTING) {
                noteWrite(fences);
                gate().inTransaction(() -> gate().commit(fences, connection::commit));
            }
            execution.run();
        } catch (StaleTokenException e) {
            throw refuse(e);
        } finally {
            transaction = new Transaction();
        }
    }

    /** The commit would close a cursor before the application has read it. */
    private static void executeWithoutCursor(Statement statement, Step execution) throws SQLException {
        int fetchSize = statement.getFetchSize();
        statement.setFetchSize(0);
        execution.run();
        statement.setFetchSize(fetchSize);
    }

    private void executeInTransaction(SqlKind kind, List<Fence> fences, Step execution) throws SQLException {
        transaction.hasStatements = true;
        transaction.fences.addAll(fences);
        if (kind == SqlKind.COMMIT) {
            commit(execution);
        } else if (kind == SqlKind.ROLLBACK) {
            execution.run();
            rolledBack();
        } else {
            if (kind == SqlKind.WRITE || kind == SqlKind.SELF_COMMITTING) {
                noteWrite(fences);
            }
            if (kind == SqlKind.SELF_COMMITTING || (kind == SqlKind.BEGIN && !gate().isPostgres())) {
                confirm();
                transaction.isKnownToServer = false;
            }
            execution.run();
        }
    }

    /** The application takes the driver's own connection, on which it can write unseen. */
    void unwrapped() throws SQLException {
        List<Fence> fences = LeaseScope.fences();
        if (fences.isEmpty() || isReadOnly) {
            return;
        }
        announce(fences);
        if (connection.getAutoCommit()) {
            obstacle(fences).filter(StaleTokenException.class::isInstance).ifPresent(stale -> {
                onRefusal.accept(((StaleTokenException) stale).refused().key());
                throw stale;
            });
        } else {
            transaction.hasStatements = true;
            noteWrite(fences);
        }
    }

    private void noteWrite(List<Fence> fences) throws SQLException {
        if (!transaction.isKnownToServer) {
            gate().requireTransactionOfServer();
            transaction.isKnownToServer = true;
        }
        transaction.fences.addAll(fences);
        transaction.hasWritten = true;
        obstacle(transaction.fences).ifPresent(this::refuse);
        requireNotRefused();
    }

    private Optional<RuntimeException> obstacle(Collection<Fence> fences) {
        return fences.stream()
                .flatMap(fence -> announced.getOrDefault(fence, Optional.empty()).stream())
                .findFirst();
    }

    private RuntimeException refuse(RuntimeException why) {
        if (transaction.refusal == null) {
            transaction.refusal = why;
            if (why instanceof StaleTokenException stale) {
                onRefusal.accept(stale.refused().key());
            }
        }
        return why;
    }

    public void requireNotRefused() {
        if (transaction.refusal != null) {
            throw transaction.refusal;
        }
    }

    /** Throws if even a read is unsafe: an earlier holder could still change what it sees. */
    private void announce(List<Fence> fences) throws SQLException {
        for (Fence fence : fences) {
            if (!announced.containsKey(fence)) {
                announced.put(fence, tryToAnnounce(fence));
            }
        }
    }

    private Optional<RuntimeException> tryToAnnounce(Fence fence) throws SQLException {
        try {
            if (transaction.hasStatements) {
                announceBeside(fence);
            } else {
                gate().announceAlone(fence);
            }
            return Optional.empty();
        } catch (StaleTokenException e) {
            return Optional.of(e);
        } catch (SQLException e) {
            if (DatabaseGate.isTransient(e)) {
                throw e;
            }
            return Optional.of(failed(e)); // a replica, or a user who may only read
        }
    }

    public static RuntimeException failed(SQLException e) {
        return new IllegalStateException("the gate of the database failed: " + e, e);
    }

    private boolean hasSnapshot() throws SQLException {
        return connection.getTransactionIsolation() > Connection.TRANSACTION_READ_COMMITTED && !gate().hasOneWriter();
    }

    /** The lease was acquired in a transaction that is under way. */
    private void announceBeside(Fence fence) throws SQLException {
        boolean hasSnapshot = hasSnapshot();
        if (source.isPresent() && !gate().hasOneWriter()) {
            Optional<Connection> second =
                    SecondConnection.of(source.get(), hasSnapshot ? timeout : WAIT_FOR_CONNECTION);
            if (second.isPresent()) {
                try (Connection beside = second.get()) {
                    new DatabaseGate(beside, timeout).announceAlone(fence);
                }
            }
        }
        if (gate().isAnnouncedInTransaction(fence)) {
            return;
        }
        if (hasSnapshot) {
            throw refuse(new IllegalStateException(
                    "this transaction reads a snapshot from before it got the lease of '" + fence.key()
                            + "', or found no second connection in the pool, so it may miss what the last holder wrote."
                            + " Begin it inside the @Leased method, or use READ COMMITTED"));
        }
        gate().announceInTransaction(fence);
        transaction.announcedInside.add(fence);
    }

    /** Throws unless each lease of the transaction is still the latest. */
    public void confirm() throws SQLException {
        requireNotRefused();
        if (needsConfirmation()) {
            try {
                gate().confirm(transaction.fences);
            } catch (StaleTokenException e) {
                throw refuse(e);
            }
        }
    }

    private boolean needsConfirmation() {
        return transaction.hasWritten && !transaction.fences.isEmpty();
    }

    /** Commits, or rolls back and throws. */
    void commit(Step commit) throws SQLException {
        try {
            requireNotRefused();
            if (needsConfirmation()) {
                gate().commit(transaction.fences, commit);
            } else {
                commit.run();
            }
        } catch (SQLException | RuntimeException e) {
            if (e instanceof StaleTokenException stale) {
                refuse(stale);
            }
            if (transaction.refusal != null || needsConfirmation()) {
                DatabaseGate.cleanUpAfter(e, connection::rollback);
            }
            rolledBack();
            throw e;
        }
        transaction = new Transaction();
    }

    /** An announcement inside the transaction may be undone, and has to be made again. */
    void rolledBackInPart() {
        announced.keySet().removeAll(transaction.announcedInside);
    }

    void rolledBack() {
        rolledBackInPart();
        transaction = new Transaction();
    }
}
