package io.leasehold.spring.internal.jdbc;

import io.leasehold.spi.DaemonThreads;
import io.leasehold.spring.FencedTransactions;
import io.leasehold.spring.internal.base.SpringInternals;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;

/** Borrows a connection for a thread that has one already. If all threads of a pool do that, none comes, so the wait has a limit. */
final class SecondConnection {

    private static final Logger LOG = LoggerFactory.getLogger(FencedTransactions.class);
    private static final Executor THREADS = Executors.newCachedThreadPool(DaemonThreads.named("leasehold-gate"));

    private SecondConnection() {}

    /** Empty if none comes in time. */
    static Optional<Connection> of(DataSource source, Duration timeout) {
        CompletableFuture<Connection> connection = new CompletableFuture<>();
        try {
            DataSource target = routed(source);
            THREADS.execute(() -> open(target, connection));
            return Optional.of(connection
                    .orTimeout(timeout.toNanos(), TimeUnit.NANOSECONDS)
                    .join());
        } catch (RuntimeException e) {
            LOG.debug("there is no second connection for the gate", e);
            return Optional.empty();
        }
    }

    private static void open(DataSource source, CompletableFuture<Connection> wanted) {
        try {
            Connection connection = source.getConnection();
            if (!wanted.complete(connection)) {
                connection.close();
            }
        } catch (SQLException | RuntimeException e) {
            wanted.completeExceptionally(e);
        }
    }

    /** The route is known only to the calling thread. */
    private static DataSource routed(DataSource source) {
        return source instanceof AbstractRoutingDataSource ? routed(SpringInternals.targetOf(source)) : source;
    }
}
