package io.leasehold.jdbc;

import io.leasehold.Durations;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseException;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.jdbc.ConnectionSupply.Idle;
import io.leasehold.recordstore.RecordStore.Answers;
import io.leasehold.recordstore.spi.ParallelRequests;
import io.leasehold.recordstore.spi.Retries;
import io.leasehold.spi.Deadline;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends requests to the database on threads of its own, so that a caller can leave at its timeout or when it is interrupted. JDBC cannot do
 * that: its timeouts cover neither connecting nor a server that stands still.
 *
 * <p>A thread that nobody waits for ends by the network timeout of its connection. A connection that got no answer is never used again.
 */
final class Connections implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Connections.class);

    /** More requests wait for a thread. */
    private static final int MOST = 16;

    /** So much later than the caller, the thread gives up. A late answer saves the connection, and a slow server takes long to give a new one. */
    private static final int SLACK_MILLIS = 5_000;

    /** Of the heartbeats that are under way, only so many wait for longer than the slack. If they get no answer, their second tries need threads. */
    private static final int MOST_PATIENT = MOST / 2;

    private static final Duration JUST_NOW = Duration.ofMillis(100);

    private final ConnectionSupply supply;
    private final LeaseClock clock;
    private final ParallelRequests threads;
    private final AtomicInteger heartbeats = new AtomicInteger();
    private volatile Answered lastAnswer = new Answered(0, 0);

    private record Answered(long atNanos, long tookNanos) {}

    /** Gives connections. */
    interface Source {
        Connection getConnection() throws SQLException;
    }

    /** Uses a connection that commits each statement by itself. */
    interface Request<T> {
        T on(Connection connection) throws SQLException;

        /** A connection that was silent for so long must answer a ping first, because it may lead nowhere. */
        default Duration trustsSilence() {
            return Duration.ofSeconds(2);
        }
    }

    /** May have an unknown outcome without harm. On a slow server, its time does not suffice for a ping before it. */
    interface Heartbeat<T> extends Request<T> {
        @Override
        default Duration trustsSilence() {
            return Duration.ofMinutes(3);
        }
    }

    /** A request has surely changed nothing, and may succeed in a moment. */
    private static final class PassingException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        PassingException(String message, SQLException cause) {
            super(message, cause);
        }
    }

    /** Opens nothing yet. */
    Connections(Source database, boolean isPool, LeaseClock clock) {
        this.supply = new ConnectionSupply(database, isPool, MOST, clock);
        this.clock = clock;
        this.threads = new ParallelRequests(MOST, "leasehold-jdbc", clock);
    }

    ConnectionSupply supply() {
        return supply;
    }

    /** Waits for the answer, and repeats what was refused for a passing reason. If surely nothing changed, throws {@link LeaseUnavailableException}. */
    <T> T ask(Duration timeout, Request<T> request) throws Exception {
        try {
            return Retries.within(timeout, PassingException.class::isInstance, left -> askOnce(left, request));
        } catch (PassingException e) {
            throw new LeaseUnavailableException(String.valueOf(e.getMessage()), e.getCause());
        } catch (CompletionException e) {
            throw e.getCause() instanceof Exception cause ? cause : e;
        }
    }

    /** Throws what is checked as the cause of a {@link CompletionException}. */
    private <T> T askOnce(Duration timeout, Request<T> request) throws InterruptedException {
        AtomicBoolean isDecided = new AtomicBoolean(); // the request is either sent or given up, never both
        CompletableFuture<T> answer = new CompletableFuture<>();
        Answers<T> caller = new Answers<>() {
            @Override
            public void answered(String key, T result) {
                answer.complete(result);
            }

            @Override
            public void failed(String key, Exception cause) {
                answer.completeExceptionally(cause);
            }
        };
        threads.send(
                "the database", timeout, caller, left -> send(request, isDecided, new Deadline(left, clock), timeout));
        try {
            return answer.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (ExecutionException e) {
            throw e.getCause() instanceof RuntimeException cause ? cause : new CompletionException(e.getCause());
        } catch (TimeoutException e) {
            throw isDecided.getAndSet(true)
                    ? new CompletionException(
                            new SQLTimeoutException("the database did not answer within " + Durations.text(timeout), e))
                    : noConnection(timeout);
        } finally {
            isDecided.set(true);
        }
    }

    private static LeaseUnavailableException noConnection(Duration timeout) {
        return new LeaseUnavailableException(
                "no connection to the database was ready within " + Durations.text(timeout));
    }

    /** Asks once more if the connection was cut, as the restart of a server does it. A read changes nothing. */
    <T> T read(Duration timeout, Request<T> request) throws Exception {
        Deadline deadline = new Deadline(timeout, clock);
        try {
            return ask(timeout, request);
        } catch (SQLTimeoutException e) {
            throw e;
        } catch (SQLException e) {
            if (deadline.isOver()) {
                throw e;
            }
            return ask(deadline.left(), request);
        }
    }

    /** Does not wait for the answer. */
    <T> void ask(String key, Duration timeout, Request<T> request, Answers<T> answers) {
        threads.send(
                key, timeout, answers, left -> send(request, new AtomicBoolean(), new Deadline(left, clock), timeout));
    }

    /** Sends a request whose outcome does not matter. */
    void tell(String key, Duration timeout, Consumer<Connection> request) {
        Answers<Boolean> nobody = new Answers<>() {
            @Override
            public void answered(String unused, Boolean answer) {}

            @Override
            public void failed(String unused, Exception cause) {
                LOG.debug("a request about '{}' was not sent", key, cause);
            }
        };
        try {
            ask(
                    key,
                    timeout,
                    connection -> {
                        request.accept(connection);
                        return true;
                    },
                    nobody);
        } catch (RejectedExecutionException e) { // the provider is being closed
            nobody.failed(key, e);
        }
    }

    private <T> T send(Request<T> request, AtomicBoolean isDecided, Deadline deadline, Duration timeout)
            throws SQLException, InterruptedException {
        Connection connection = connect(request.trustsSilence(), deadline, timeout);
        boolean works = true;
        try {
            return sendOn(connection, request, isDecided, deadline);
        } catch (SQLException e) {
            works = SqlErrors.isRefusal(e) && !SqlErrors.isReadOnly(e); // a new connection may lead to the new primary
            if (!SqlErrors.isRefusal(e)) {
                throw e;
            }
            String message = "the database refuses a request: " + e.getMessage();
            if (SqlErrors.isConflict(e)) {
                throw new PassingException(message, e);
            }
            throw new LeaseUnavailableException(message, e);
        } catch (RuntimeException e) {
            works = e instanceof LeaseException;
            throw e;
        } finally {
            if (works && !connection.isClosed()) {
                supply.giveBack(connection);
            } else {
                supply.discardBroken(connection);
            }
        }
    }

    private <T> T sendOn(Connection connection, Request<T> request, AtomicBoolean isDecided, Deadline deadline)
            throws SQLException {
        long left = deadline.left().toMillis();
        if (left <= 0 || wouldBeLate(request, deadline) || isDecided.getAndSet(true)) {
            throw new LeaseUnavailableException("there was no time left to ask the database");
        }
        int usual = connection.getNetworkTimeout();
        int own = request instanceof Heartbeat ? 1 : 0;
        boolean isPatient = heartbeats.addAndGet(own) <= MOST_PATIENT || own == 0;
        long longest = (isPatient ? left : Math.min(left, SLACK_MILLIS)) + SLACK_MILLIS;
        try {
            connection.setNetworkTimeout(Runnable::run, (int) Math.min(longest, Integer.MAX_VALUE));
            long start = clock.nanoTime();
            T answer = request.on(connection);
            long end = clock.nanoTime();
            lastAnswer = new Answered(end, end - start);
            return answer;
        } finally {
            heartbeats.addAndGet(-own);
            if (!connection.isClosed()) {
                connection.setNetworkTimeout(Runnable::run, usual); // not every pool does it
            }
        }
    }

    /**
     * After a late answer, the next heartbeat would have to read first. One that was never sent is simply sent again, with a new timeout. And a request
     * that has waited for the connection of a slow one must not keep it from the next heartbeat for nothing.
     */
    private boolean wouldBeLate(Request<?> request, Deadline deadline) {
        Answered last = lastAnswer;
        long sinceAnswer = clock.nanoTime() - last.atNanos();
        boolean hasWaited = deadline.timeout().minus(deadline.left()).compareTo(JUST_NOW) > 0;
        return (hasWaited || request instanceof Heartbeat)
                && sinceAnswer < JUST_NOW.toNanos()
                && deadline.left().toNanos() < last.tookNanos();
    }

    private Connection connect(Duration silence, Deadline deadline, Duration timeout) throws InterruptedException {
        try {
            while (true) {
                Idle next = supply.take(deadline.left()).orElseThrow(() -> noConnection(timeout));
                if (clock.nanoTime() - next.sinceNanos() < silence.toNanos() || answers(next.connection(), deadline)) {
                    return next.connection();
                }
                supply.discardBroken(next.connection());
            }
        } catch (SQLException e) {
            String message = "cannot connect to the database: " + SqlErrors.describe(e);
            if (SqlErrors.isNotReady(e) || supply.hasBorrowed()) { // some pools refuse at once when they are empty
                throw new PassingException(message, e);
            }
            throw new LeaseUnavailableException(message, e);
        }
    }

    /** A server that needs more than half of the time for this could not answer the request either. */
    private static boolean answers(Connection connection, Deadline deadline) {
        try {
            return connection.isValid((int) Math.max(1, (deadline.left().toMillis() + 1_000) / 2_000));
        } catch (SQLException e) {
            return false;
        }
    }

    @Override
    public void close() {
        threads.close();
        supply.close();
    }
}
