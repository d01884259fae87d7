package io.leasehold.spring.internal.reads;

import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.ConnectionProxy;
import org.springframework.jdbc.datasource.SimpleConnectionHandle;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/**
 * Warns once for each method whose lease begins inside a transaction at {@code REPEATABLE READ} on MySQL or MariaDB. Such a transaction may read an
 * older snapshot, and these servers let it overwrite newer rows. It asks only connections that are open already, and never throws. Thread-safe.
 */
public final class SnapshotWarning {

    /** A logger of its own, because the warning cannot see a locking read, which is safe. */
    private static final String LOGGER = "io.leasehold.spring.isolation";

    private static final Logger LOG = LoggerFactory.getLogger(LOGGER);

    private static final boolean HAS_JDBC = ClassUtils.isPresent(
            "org.springframework.jdbc.datasource.ConnectionHolder", SnapshotWarning.class.getClassLoader());

    private final Set<Caller> asked = ConcurrentHashMap.newKeySet();
    private final Set<Method> warned = ConcurrentHashMap.newKeySet();

    /** Asking can cost a round trip, so it is done once for each isolation level that the callers of a method declare. */
    private record Caller(Method method, @Nullable Integer declaredIsolation) {}

    /** Call this when the method has got its lease. */
    public void check(Method method) {
        if (!HAS_JDBC || !TransactionSynchronizationManager.isActualTransactionActive() || !LOG.isWarnEnabled()) {
            return;
        }
        Caller caller = new Caller(method, TransactionSynchronizationManager.getCurrentTransactionIsolationLevel());
        if (asked.contains(caller)) {
            return;
        }
        try {
            for (Connection connection : connectionsOfThread()) {
                if (!mayBeUnopened(connection)) {
                    asked.add(caller);
                    if (readsSnapshot(connection) && warned.add(method)) {
                        warn(method);
                    }
                }
            }
        } catch (SQLException | RuntimeException | LinkageError e) {
            LOG.debug("the isolation level of the caller's transaction is not known", e);
        }
    }

    /** Leaves out each handle that would take its connection only now, as those of JPA do. */
    private static List<Connection> connectionsOfThread() {
        List<Connection> connections = new ArrayList<>();
        for (Object resource :
                TransactionSynchronizationManager.getResourceMap().values()) {
            if (resource instanceof ConnectionHolder holder
                    && holder.getConnectionHandle() instanceof SimpleConnectionHandle handle) {
                connections.add(handle.getConnection());
            }
        }
        for (HibernateSession session : HibernateSession.Finder.ofThread()) {
            session.connectionOfTransaction().ifPresent(connections::add);
        }
        return connections;
    }

    /**
     * A lazy proxy of Spring opens its connection at almost any call, and a routing data source behind it would then choose too early. Only the proxy's
     * text tells whether that has happened: until then, it names its data source. Another wrapper may hide that text.
     */
    private static boolean mayBeUnopened(Connection connection) throws SQLException {
        if (!connection.isWrapperFor(ConnectionProxy.class)) {
            return false;
        }
        String text = connection.toString();
        return text.contains("DataSource [")
                || text.startsWith(connection.getClass().getName() + "@");
    }

    /** Opens no connection, and never throws. */
    static boolean isKnownToReadSnapshot(Connection connection) {
        try {
            return !mayBeUnopened(connection) && readsSnapshot(connection);
        } catch (SQLException | RuntimeException e) {
            return false;
        }
    }

    private static boolean readsSnapshot(Connection connection) throws SQLException {
        return connection.getMetaData().getDatabaseProductName().matches("MySQL|MariaDB")
                && !connection.getAutoCommit()
                && connection.getTransactionIsolation() == Connection.TRANSACTION_REPEATABLE_READ;
    }

    private static void warn(Method method) {
        LOG.warn(
                "{} got its lease inside a transaction at REPEATABLE READ. If that has read anything before, it does not see the last holder's update,"
                        + " and can overwrite it. Take the lease outside any transaction, or give the caller READ COMMITTED"
                        + " (docs/how-to/lock-an-entity.md#if-you-cannot-take-the-lease-first)."
                        + " If the method reads with FOR UPDATE or in a transaction of its own, set logging.level.{}=error",
                ClassUtils.getQualifiedMethodName(method),
                LOGGER);
    }
}
