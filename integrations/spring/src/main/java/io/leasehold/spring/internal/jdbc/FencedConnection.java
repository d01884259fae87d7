package io.leasehold.spring.internal.jdbc;

import io.leasehold.spring.internal.scope.LeaseScope;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ReflectionUtils;

/** Wraps a connection and its statements, and reports the application's calls to a {@link ConnectionFence}. */
public final class FencedConnection implements InvocationHandler {

    private final Connection target;
    private final ConnectionFence fence;

    /** Whether the target comes from another fenced data source. Null until a statement needs to know: asking would connect a lazy one. */
    private @Nullable Boolean isFencedInside;

    private FencedConnection(Connection target, ConnectionFence fence) {
        this.target = target;
        this.fence = fence;
    }

    public static Connection of(Connection target, ConnectionFence fence) {
        return proxy(Connection.class, new FencedConnection(target, fence));
    }

    /** Whether the calling thread's writes on this connection pass the gate. */
    public static boolean isFencing(Connection connection) {
        return !LeaseScope.fences().isEmpty() && fenceOf(connection).isPresent();
    }

    /** Empty if the connection comes from no fenced data source. */
    public static Optional<ConnectionFence> fenceOf(Connection connection) {
        try {
            return connection.isWrapperFor(ConnectionFence.class)
                    ? Optional.of(connection.unwrap(ConnectionFence.class))
                    : Optional.empty();
        } catch (SQLException e) {
            return Optional.empty(); // not every driver answers that
        }
    }

    private static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(
                Proxy.newProxyInstance(FencedConnection.class.getClassLoader(), new Class<?>[] {type}, handler));
    }

    private boolean isFencedInside() {
        if (isFencedInside == null) {
            isFencedInside = fenceOf(target).isPresent();
        }
        return isFencedInside;
    }

    @Override
    public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] given) throws SQLException {
        Object[] arguments = given == null ? new Object[0] : given;
        switch (method.getName()) {
            case "equals" -> {
                return isSame(proxy, arguments[0]);
            }
            case "isWrapperFor" -> {
                return arguments[0] == ConnectionFence.class || target.isWrapperFor((Class<?>) arguments[0]);
            }
            case "unwrap" -> {
                return unwrap(proxy, (Class<?>) arguments[0]);
            }
            case "createStatement", "prepareStatement", "prepareCall" -> {
                Statement statement = (Statement) Objects.requireNonNull(call(target, method, arguments));
                return isFencedInside()
                        ? statement
                        : proxy(method.getReturnType(), new FencedStatement(statement, proxy, textOf(arguments)));
            }
            case "commit" -> {
                fence.commit(target::commit);
                return null;
            }
            case "setAutoCommit" -> {
                if ((Boolean) arguments[0] && !target.getAutoCommit()) { // that commits
                    fence.commit(() -> target.setAutoCommit(true));
                    return null;
                }
            }
            case "rollback" -> {
                if (arguments.length == 0) {
                    fence.rolledBack();
                } else {
                    fence.rolledBackInPart();
                }
            }
            case "setSavepoint" -> {
                if (!isFencedInside()) {
                    fence.savepoint();
                }
            }
            case "setReadOnly" -> fence.setReadOnly((Boolean) arguments[0]);
            case "setSchema", "setCatalog" -> fence.moved();
            default -> {}
        }
        return call(target, method, arguments);
    }

    @SuppressWarnings("ReferenceEquality") // why: a proxy is only equal to itself
    private static boolean isSame(Object proxy, Object other) {
        return proxy == other;
    }

    private Object unwrap(Object proxy, Class<?> type) throws SQLException {
        if (type.isInstance(proxy)) {
            return proxy;
        }
        if (isFencedInside()) {
            return target.unwrap(type);
        }
        if (type == ConnectionFence.class) {
            return fence;
        }
        fence.unwrapped();
        return target.unwrap(type);
    }

    private static String textOf(Object @Nullable [] arguments) {
        return arguments != null && arguments.length > 0 && arguments[0] instanceof String sql ? sql : "";
    }

    private static @Nullable Object call(Object target, Method method, Object @Nullable [] arguments)
            throws SQLException {
        try {
            return method.invoke(target, arguments);
        } catch (InvocationTargetException e) {
            if (e.getCause() instanceof SQLException error) {
                throw error;
            }
            ReflectionUtils.rethrowRuntimeException(e.getTargetException());
            throw new AssertionError(e);
        } catch (IllegalAccessException e) {
            throw new LinkageError("a method of JDBC is not accessible", e);
        }
    }

    private final class FencedStatement implements InvocationHandler {
        private final Statement statement;
        private final Object connection;
        private final String prepared;

        /** Of a plain statement. */
        private final List<String> batch = new ArrayList<>();

        private FencedStatement(Statement statement, Object connection, String prepared) {
            this.statement = statement;
            this.connection = connection;
            this.prepared = prepared;
        }

        @Override
        public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] arguments) throws SQLException {
            String name = method.getName();
            if (name.startsWith("execute")) {
                AtomicReference<@Nullable Object> result = new AtomicReference<>();
                fence.execute(
                        statement,
                        sqlOf(name, textOf(arguments)),
                        () -> result.set(call(statement, method, arguments)));
                return result.get();
            } else if (name.equals("getConnection")) {
                return connection;
            } else if (name.equals("equals") && arguments != null) {
                return isSame(proxy, arguments[0]);
            } else if (name.equals("addBatch") && arguments != null) {
                batch.add(textOf(arguments));
            } else if (name.equals("clearBatch")) {
                batch.clear();
            }
            return call(statement, method, arguments);
        }

        private String sqlOf(String execution, String given) {
            if (execution.endsWith("Batch") && prepared.isEmpty()) {
                String all = String.join("\n;", batch);
                batch.clear();
                return all;
            }
            return given.isEmpty() ? prepared : given;
        }
    }
}
