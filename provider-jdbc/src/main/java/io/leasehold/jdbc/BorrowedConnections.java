package io.leasehold.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Ends a connection of the application's pool so that the pool replaces it, and neither loses it nor lends it again. */
final class BorrowedConnections {

    private static final Logger LOG = LoggerFactory.getLogger(JdbcLeases.class);

    /** A proxy that returns itself when it is asked for a {@link Connection} still passes on the question for one of these types. */
    private static final List<Class<?>> DRIVER_TYPES = Stream.of(
                    "org.postgresql.PGConnection",
                    "org.mariadb.jdbc.Connection",
                    "com.mysql.cj.jdbc.JdbcConnection",
                    "org.h2.jdbc.JdbcConnection")
            .flatMap(name -> load(name).stream())
            .toList();

    private static final String OF_AGROAL = "io.agroal.pool.wrapper.ConnectionWrapper";
    private static final Optional<Class<?>> OF_TOMCAT = load("org.apache.tomcat.jdbc.pool.PooledConnection");

    /** A proxy may answer each {@code unwrap} with a new one. */
    private static final int MAX_LAYERS = 8;

    private BorrowedConnections() {}

    /** Tells the pool if we have aborted this connection, or the driver has closed it. Call it before the connection goes back. */
    static void discardIfDead(Connection borrowed, boolean isAborted) {
        try {
            if (isAborted || ofDriver(borrowed).isClosed()) { // a driver that fails over stays open after an abort
                showError(borrowed);
                discard(borrowed);
            }
        } catch (SQLException | ReflectiveOperationException | RuntimeException e) {
            LOG.debug("the pool has to notice by itself that a connection is dead", e);
        }
    }

    /** Most pools drop a connection when they see its error. The aborted request may have shown them only a cancellation. */
    private static void showError(Connection dead) {
        try (Statement statement = dead.createStatement()) {
            statement.execute("select 1");
        } catch (SQLException expected) {
            // the pool has seen it
        }
    }

    /** By default, Agroal and Tomcat's pool neither look at errors nor test a connection. JDBC has no call for this, but each of them has. */
    private static void discard(Connection dead) throws ReflectiveOperationException {
        for (Connection layer : layersOf(dead)) {
            if (layer.getClass().getName().equals(OF_AGROAL)) {
                Object handler = layer.getClass().getMethod("getHandler").invoke(layer);
                handler.getClass().getMethod("setFlushOnly").invoke(handler);
            }
        }
        Optional<?> pooled = OF_TOMCAT.flatMap(type -> unwrap(dead, type));
        if (pooled.isPresent()) {
            OF_TOMCAT.get().getMethod("setDiscarded", boolean.class).invoke(pooled.get(), true);
        }
    }

    /**
     * Returns the connection to abort: the innermost that the wrappers give away, which may be the borrowed one. After an abort of its own wrapper, Agroal
     * before 3.2 leaves the socket open and never takes the connection back.
     */
    static Connection ofDriver(Connection borrowed) {
        for (Class<?> type : DRIVER_TYPES) {
            if (unwrap(borrowed, type).orElse(null) instanceof Connection connection) {
                return connection;
            }
        }
        List<Connection> layers = layersOf(borrowed);
        return layers.get(layers.size() - 1);
    }

    /** The outermost comes first. */
    private static List<Connection> layersOf(Connection borrowed) {
        List<Connection> layers = new ArrayList<>();
        Optional<Connection> next = Optional.of(borrowed);
        while (next.isPresent() && layers.size() < MAX_LAYERS) {
            layers.add(next.get());
            next = unwrap(next.get(), Connection.class);
        }
        return layers;
    }

    private static <T> Optional<T> unwrap(Connection connection, Class<T> type) {
        try {
            return Optional.ofNullable(connection.unwrap(type));
        } catch (SQLException | RuntimeException e) {
            return Optional.empty();
        }
    }

    private static Optional<Class<?>> load(String name) {
        try {
            return Optional.of(Class.forName(name, false, BorrowedConnections.class.getClassLoader()));
        } catch (ClassNotFoundException | LinkageError e) {
            return Optional.empty();
        }
    }
}
