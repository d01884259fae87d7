package io.leasehold.jdbc;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.postgresql.PGConnection;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks PostgreSQL whether it can spare idle connections. Each login there starts a process, so the next burst gains from those that stay open. But the
 * idle connections of all clients must not add up to the server's limit.
 */
record ServerRoom(Connections connections, Statements statements) {

    private static final Logger LOG = LoggerFactory.getLogger(ServerRoom.class);

    /** A pooler such as PgBouncer makes up the number of the process, and has limits that the server does not know. */
    private static final String IS_HALF_EMPTY = "select pg_backend_pid() = ?"
            + " and 2 * (select sum(numbackends) from pg_catalog.pg_stat_database)"
            + " <= least(cast(current_setting('max_connections') as integer),"
            + " (select nullif(rolconnlimit, -1) from pg_catalog.pg_roles where rolname = session_user),"
            + " (select nullif(datconnlimit, -1) from pg_catalog.pg_database where datname = current_database()))";

    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    /** Does not block. The result is false also if the server does not answer in time. */
    CompletableFuture<Boolean> ask() {
        AtomicBoolean hasRoom = new AtomicBoolean();
        CompletableFuture<Boolean> answer = new CompletableFuture<>();
        connections.tell(
                "free connections",
                TIMEOUT,
                connection -> hasRoom.set(isHalfEmpty(connection)),
                () -> answer.complete(hasRoom.get()));
        return answer;
    }

    private boolean isHalfEmpty(Connection connection) {
        try (PreparedStatement query = statements.prepare(
                        connection,
                        IS_HALF_EMPTY,
                        connection.unwrap(PGConnection.class).getBackendPID());
                ResultSet row = query.executeQuery()) {
            return row.next() && row.getBoolean(1);
        } catch (SQLException e) {
            LOG.debug("the server does not report how many connections it has", e);
            return false;
        }
    }
}
