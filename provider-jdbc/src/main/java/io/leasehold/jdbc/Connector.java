package io.leasehold.jdbc;

import io.leasehold.Durations;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.recordstore.spi.ConnectionDriver;
import io.leasehold.spi.DaemonThreads;
import io.leasehold.spi.Deadline;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Opens and closes all connections of one store: those of its runner, and a spare one that serves no requests. Thread-safe. */
final class Connector implements ConnectionDriver<SqlConnection> {

    private static final Logger LOG = LoggerFactory.getLogger(JdbcLeases.class);

    /** A pool that needs this much longer than at its best has no connection left. */
    private static final Duration POOL_IS_EMPTY = Duration.ofMillis(500);

    private static final Duration MAX_WAIT_FOR_SPARE = Duration.ofSeconds(10);

    /** A first key on MySQL borrows four times, which makes nine round trips. From here on, they no longer fit into the 5 s of an attempt. */
    private static final Duration SLOW_PREPARATION = Duration.ofMillis(500);

    /** Covers the rest of that attempt, and the next one. */
    private static final Duration COUNTS_AS_SLOW_FOR = Duration.ofSeconds(10);

    private final ConnectionSource source;
    private final boolean isPool;
    private final Semaphore slots;
    private final AutoCommit autoCommit = new AutoCommit();
    private final AtomicInteger openConnections = new AtomicInteger();
    private final AtomicLong breaks = new AtomicLong();
    private final AtomicBoolean isOpeningSpare = new AtomicBoolean();
    private final AtomicReference<@Nullable SqlConnection> anchor = new AtomicReference<>();
    private volatile boolean hasGivenTwo;
    private volatile Duration fastestOpening = MAX_WAIT_FOR_SPARE;
    private volatile Deadline slowToBorrow = new Deadline(Duration.ZERO, LeaseClock.system());

    /** The runner needs a lower bound than this one, so that the spare connection fits. */
    Connector(ConnectionSource source, boolean isPool, int maxConnections) {
        this.source = source;
        this.isPool = isPool;
        this.slots = new Semaphore(maxConnections);
    }

    @Override
    public SqlConnection open() throws InterruptedException {
        slots.acquire();
        try {
            return openInSlot();
        } catch (SQLException e) {
            throw new LeaseUnavailableException("cannot connect to the database: " + SqlErrors.describe(e), e);
        }
    }

    private SqlConnection openInSlot() throws SQLException {
        Deadline opening = new Deadline(Duration.ZERO, LeaseClock.system());
        Connection jdbc;
        try {
            jdbc = source.getConnection();
        } catch (SQLException | RuntimeException | Error e) {
            slots.release();
            throw e;
        }
        fastestOpening = Durations.min(fastestOpening, opening.elapsed());
        if (openConnections.incrementAndGet() > 1) {
            hasGivenTwo = true;
        }
        try {
            SqlConnection connection = new SqlConnection(jdbc, isPool, autoCommit, breaks::incrementAndGet);
            Deadline preparation = new Deadline(SLOW_PREPARATION, LeaseClock.system());
            autoCommit.turnOn(jdbc);
            if (preparation.isOver() && hasGivenTwo) { // the very first one also loads classes and examines the server
                slowToBorrow = new Deadline(COUNTS_AS_SLOW_FOR, LeaseClock.system());
            }
            return connection;
        } catch (SQLException | RuntimeException | Error e) {
            discardIfDead(jdbc, false);
            close(jdbc, () -> autoCommit.restore(jdbc), false);
            throw e;
        }
    }

    /** Blocks for a connection beside those of the runner, which the caller closes. Empty if the source gives none now. */
    Optional<SqlConnection> openSpare() {
        if (isOpeningSpare.getAndSet(true)) {
            return Optional.empty();
        }
        CompletableFuture<Optional<SqlConnection>> spare = new CompletableFuture<>();
        // an empty pool lets its caller wait for long, and has no timeout that we could set
        DaemonThreads.start("leasehold-jdbc-connect", () -> {
            Optional<SqlConnection> opened = tryOpen();
            if (!spare.complete(opened)) {
                opened.ifPresent(this::close);
            }
        });
        Duration ofPool = Durations.min(POOL_IS_EMPTY.plus(fastestOpening.multipliedBy(2)), MAX_WAIT_FOR_SPARE);
        try {
            return spare.get((isPool ? ofPool : MAX_WAIT_FOR_SPARE).toNanos(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException e) {
            LOG.debug("the data source gives no further connection in time", e);
        }
        spare.complete(Optional.empty());
        return spare.join();
    }

    private Optional<SqlConnection> tryOpen() {
        try {
            return slots.tryAcquire() ? Optional.of(openInSlot()) : Optional.empty();
        } catch (SQLException | RuntimeException e) {
            LOG.debug("the data source gives no further connection", e);
            return Optional.empty();
        } finally {
            isOpeningSpare.set(false);
        }
    }

    /** Takes the spare connection until {@link #shutDown}, because a database in memory ends with its last connection. */
    void keepDatabaseOpen() {
        anchor.set(openSpare().orElse(null));
    }

    void shutDown() {
        Optional.ofNullable(anchor.getAndSet(null)).ifPresent(this::close);
    }

    /** Borrows one more connection of the application's pool for a moment. False if that has none now. */
    boolean poolHasAnother() {
        Optional<SqlConnection> spare = openSpare();
        spare.ifPresent(this::close);
        return spare.isPresent();
    }

    @Override
    public void close(SqlConnection connection) {
        close(connection.jdbc(), connection::restore, connection.isAborted());
    }

    private interface Restoring {
        void run() throws SQLException;
    }

    private void close(Connection jdbc, Restoring settings, boolean isAborted) {
        openConnections.decrementAndGet(); // first, or a pool of one would seem to give two
        try (jdbc) {
            if (!isPool) {
                jdbc.close(); // so that restoring sends nothing
            }
            // Tomcat's wrapper stays open around a dead connection, so only a failure of restoring shows that
            boolean mayBeDead = true;
            try {
                settings.run();
                mayBeDead = jdbc.isClosed();
            } finally {
                if (mayBeDead) {
                    discardIfDead(jdbc, isAborted);
                }
            }
        } catch (SQLException e) {
            LOG.debug("a connection did not close cleanly", e);
        } finally {
            slots.release();
        }
    }

    private void discardIfDead(Connection jdbc, boolean isAborted) {
        if (isPool) {
            BorrowedConnections.discardIfDead(jdbc, isAborted);
        }
    }

    @Override
    public void abort(SqlConnection connection) throws SQLException {
        connection.abort();
    }

    @Override
    public boolean canDisconnect(SqlConnection connection) {
        return connection.canDisconnect();
    }

    @Override
    public void disconnect(SqlConnection connection) throws SQLException {
        connection.disconnect();
    }

    @Override
    public boolean survives(SqlConnection connection, Exception failure) {
        return !connection.isBroken();
    }

    @Override
    public boolean ping(SqlConnection connection, Duration timeout) throws SQLException {
        return connection.ping(timeout);
    }

    /** Whether a request has surely changed nothing, and may succeed in a moment. */
    boolean isTurnedAway(Exception failure) {
        // some pools refuse at once when they are empty, and a connection that we have of them is soon free
        boolean hasBorrowed = isPool && openConnections.get() > 0;
        return failure instanceof LeaseUnavailableException
                && failure.getCause() instanceof SQLException e
                && (SqlErrors.isConflict(e) || SqlErrors.isNotReady(e) || (hasBorrowed && !SqlErrors.isRefusal(e)));
    }

    /** Says for one read whether to send it again. It also gets one more try if its connection was cut, as by the restart of a server. */
    Predicate<Exception> mayRepeatRead() {
        AtomicBoolean wasCut = new AtomicBoolean();
        return failure -> isTurnedAway(failure) || (failure instanceof SQLException && !wasCut.getAndSet(true));
    }

    /** How often a connection has failed, missed its ping or was aborted. */
    long breaks() {
        return breaks.get();
    }

    boolean isPool() {
        return isPool;
    }

    /** Whether the server has lately been slow to prepare a connection. The wait for a busy pool does not count. */
    boolean isSlowToBorrow() {
        return !slowToBorrow.isOver();
    }

    /** Whether two connections were ever open together. */
    boolean hasGivenTwo() {
        return hasGivenTwo;
    }
}
