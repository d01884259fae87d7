package io.leasehold.spring.internal.jdbc;

import io.leasehold.Durations;
import io.leasehold.Fence;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.StaleTokenException;
import io.leasehold.UnsafeBackendException;
import io.leasehold.fencing.JdbcFencingGate;
import io.leasehold.internal.sql.InnoDbSessions;
import io.leasehold.spring.FencedTransactions;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLRecoverableException;
import java.sql.SQLTransientException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Collection;
import java.util.Comparator;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Announces and confirms fences at the {@link JdbcFencingGate}, on one connection of the application. Each wait has a limit, and a long one is logged. */
final class DatabaseGate {

    private static final Logger LOG = LoggerFactory.getLogger(FencedTransactions.class);
    private static final Duration NOTABLE_WAIT = Duration.ofSeconds(1);
    private static final int MAX_TRIES = 3;

    /** SQL states of a lost connection, a conflict, a cancelled statement and a lock that was not granted. */
    private static final String TRANSIENT_STATES = "08...|40...|57...|70100|55P03|HYT00";

    private static final int LOCK_WAIT_TIMEOUT_OF_MYSQL = 1205;

    private final Connection connection;
    private final Duration timeout;
    private final JdbcFencingGate gate;
    private final String product;

    DatabaseGate(Connection connection, Duration timeout) throws SQLException {
        this.connection = connection;
        this.timeout = timeout;
        this.gate = JdbcFencingGate.on(connection, timeout);
        this.product = connection.getMetaData().getDatabaseProductName();
    }

    interface Step {
        void run() throws SQLException;
    }

    boolean isPostgres() {
        return product.equals("PostgreSQL");
    }

    private boolean isMySql() {
        return product.equals("MariaDB") || product.equals("MySQL");
    }

    /** Throws if the driver reports an open transaction while the server commits each statement. A write would then last before it is confirmed. */
    void requireTransactionOfServer() throws SQLException {
        if (isMySql() && !connection.getAutoCommit() && InnoDbSessions.hasAutoCommit(connection)) {
            InnoDbSessions.requireExplicitTransaction(connection);
        }
    }

    /** Its transactions take turns anyway, and a second connection would wait for the first. */
    boolean hasOneWriter() {
        return product.equals("SQLite");
    }

    /** Whether a later try may succeed. Such an error does not mean that this database cannot have a gate. */
    static boolean isTransient(SQLException e) {
        return e instanceof SQLTransientException
                || e instanceof SQLRecoverableException
                || String.valueOf(e.getSQLState()).matches(TRANSIENT_STATES)
                || e.getErrorCode() == LOCK_WAIT_TIMEOUT_OF_MYSQL;
    }

    /** Announces a fence in transactions of its own, and creates or migrates the table if needed. The connection has no open transaction. */
    void announceAlone(Fence fence) throws SQLException {
        try {
            if (isAnnouncedAlone(fence)) {
                return;
            }
        } catch (SQLException e) {
            if (isTransient(e)) {
                throw e;
            }
            createTable();
        } catch (UnsafeBackendException e) { // the table confuses two keys, which the migration fixes
            createTable();
        }
        for (int tries = 1; ; tries++) {
            try {
                writable(() -> inTransaction(() -> waiting(fence, () -> gate.announce(fence))));
                return;
            } catch (SQLException e) {
                if (tries == MAX_TRIES
                        || !String.valueOf(e.getSQLState())
                                .startsWith("40")) { // workers of one lease may come together
                    throw e;
                }
            } catch (LeaseUnavailableException e) {
                if (tries == MAX_TRIES || e.getCause() != null) { // with a cause, the wait has timed out
                    throw e;
                }
            }
        }
    }

    private boolean isAnnouncedAlone(Fence fence) throws SQLException {
        try {
            return isAnnounced(fence);
        } finally {
            if (!connection.getAutoCommit()) {
                endRead();
            }
        }
    }

    /** A commit keeps what the pool has set on a new connection. */
    private void endRead() throws SQLException {
        try {
            connection.commit();
        } catch (SQLException e) {
            connection.rollback();
        }
    }

    private void createTable() {
        try {
            writable(() -> inTransaction(() -> JdbcFencingGate.createTable(connection)));
        } catch (SQLException e) {
            LOG.debug("the gate's table could not be created; perhaps another instance was faster", e);
        }
    }

    /** As the connection sees it now. */
    private boolean isAnnounced(Fence fence) throws SQLException {
        Optional<Fence> highest = gate.highest(fence.key());
        if (highest.isPresent() && highest.get().token().compareTo(fence.token()) > 0) {
            throw new StaleTokenException(fence, highest.get());
        }
        return highest.equals(Optional.of(fence));
    }

    /** An error leaves the application's transaction usable. */
    boolean isAnnouncedInTransaction(Fence fence) throws SQLException {
        AtomicBoolean isAnnounced = new AtomicBoolean();
        afterSavepoint(() -> isAnnounced.set(isAnnounced(fence)));
        return isAnnounced.get();
    }

    /** Keeps all other holders out until the application's transaction ends. */
    void announceInTransaction(Fence fence) throws SQLException {
        afterSavepoint(() -> waiting(fence, () -> gate.announce(fence)));
    }

    private void afterSavepoint(Step step) throws SQLException {
        Savepoint before = connection.setSavepoint();
        try {
            step.run();
        } catch (SQLException | RuntimeException e) {
            cleanUpAfter(e, () -> connection.rollback(before));
            throw e;
        }
        connection.releaseSavepoint(before);
    }

    /** From here to the end of the transaction, a successor has to wait. */
    void confirm(Collection<Fence> fences) throws SQLException {
        for (Fence fence :
                fences.stream().sorted(Comparator.comparing(Fence::key)).toList()) {
            waiting(fence, () -> gate.confirm(fence));
        }
    }

    /** Confirms and commits. If this process is paused between the two, the server ends its session before a successor's wait times out. */
    void commit(Collection<Fence> fences, Step commit) throws SQLException {
        long seconds = Math.max(1, timeout.toSeconds() / 2);
        if (isPostgres()) {
            execute("SET LOCAL idle_in_transaction_session_timeout = '" + seconds + "s'");
        } else if (isMySql()) {
            execute("SET @leasehold_wait_timeout = @@session.wait_timeout, SESSION wait_timeout = " + seconds);
        }
        try {
            confirm(fences);
            commit.run();
        } finally {
            if (isMySql()) {
                restoreWaitTimeout();
            }
        }
    }

    private void restoreWaitTimeout() {
        try {
            execute("SET SESSION wait_timeout = @leasehold_wait_timeout");
        } catch (SQLException e) {
            LOG.debug("the connection has ended, which says nothing about the commit", e);
        }
    }

    private void execute(String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    /** Runs a step with auto-commit off, and commits it or rolls it back. */
    void inTransaction(Step step) throws SQLException {
        boolean commitsItself = connection.getAutoCommit();
        connection.setAutoCommit(false);
        try {
            step.run();
            connection.commit();
        } catch (SQLException | RuntimeException | Error e) {
            cleanUpAfter(e, () -> {
                connection.rollback();
                connection.setAutoCommit(commitsItself);
            });
            throw e;
        }
        connection.setAutoCommit(commitsItself);
    }

    private void writable(Step step) throws SQLException {
        if (!connection.isReadOnly()) {
            step.run();
            return;
        }
        connection.setReadOnly(false);
        try {
            step.run();
        } finally {
            connection.setReadOnly(true);
        }
    }

    /** Cleans up after an error, which stays the one that the caller sees. */
    static void cleanUpAfter(Throwable error, Step cleanUp) {
        try {
            cleanUp.run();
        } catch (SQLException e) {
            error.addSuppressed(e);
        }
    }

    private void waiting(Fence fence, Step step) throws SQLException {
        long start = LeaseClock.system().nanoTime();
        try {
            step.run();
        } catch (SQLException e) {
            if (since(start).compareTo(NOTABLE_WAIT.dividedBy(2)) < 0
                    || !isTransient(e)
                    || String.valueOf(e.getSQLState()).matches("08...|40...")) {
                throw e;
            }
            String message = "the gate of '" + fence.key() + "' timed out after " + Durations.rounded(since(start))
                    + "; a transaction of another holder is still open in the database";
            LOG.warn(message);
            throw new LeaseUnavailableException(message, e);
        }
        if (since(start).compareTo(NOTABLE_WAIT) >= 0) {
            LOG.warn(
                    "waited {} at the gate of '{}' for a transaction of another holder",
                    Durations.text(since(start)),
                    fence.key());
        }
    }

    private static Duration since(long start) {
        return Duration.ofNanos(LeaseClock.system().nanoTime() - start).truncatedTo(ChronoUnit.MILLIS);
    }
}
