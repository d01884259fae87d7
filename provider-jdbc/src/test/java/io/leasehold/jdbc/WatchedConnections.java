package io.leasehold.jdbc;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;

/** Notes the statements of a store, and can hold them up before they are sent. */
final class WatchedConnections implements ConnectionSource {

    private final ConnectionSource source;
    private final Queue<String> statements = new ConcurrentLinkedQueue<>();
    private final AtomicInteger opened = new AtomicInteger();
    private final AtomicInteger held = new AtomicInteger();
    private volatile CompletableFuture<Void> gate = CompletableFuture.completedFuture(null);

    private volatile Predicate<String> holds = _ -> true;

    WatchedConnections(ConnectionSource source) {
        this.source = source;
    }

    @Override
    public Connection getConnection() throws SQLException {
        Connection real = source.getConnection();
        opened.incrementAndGet();
        return (Connection) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Connection.class}, (_, method, arguments) -> {
                    if (method.getName().equals("prepareStatement")) {
                        passGate((String) arguments[0]);
                    }
                    try {
                        return method.invoke(real, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
    }

    private void passGate(String statement) {
        if (!statement.contains("select pg_notify(?, message)")) {
            statements.add(statement);
            held.incrementAndGet();
            if (holds.test(statement)) {
                gate.join();
            }
            held.decrementAndGet();
        }
    }

    void hold() {
        gate = new CompletableFuture<>();
    }

    void letGroupsPass() {
        holds = statement -> !isOfGroup(statement);
    }

    int held() {
        return held.get();
    }

    void goOn() {
        gate.complete(null);
    }

    int opened() {
        return opened.get();
    }

    /** Returns and forgets those that read or write records. */
    List<String> takeStatements() {
        List<String> taken = List.copyOf(statements);
        statements.clear();
        return taken;
    }

    static boolean isOfGroup(String statement) {
        return statement.contains("as member");
    }
}
