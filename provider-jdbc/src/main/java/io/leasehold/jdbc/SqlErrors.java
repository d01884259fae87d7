package io.leasehold.jdbc;

import java.io.EOFException;
import java.net.ConnectException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Tells what an error of a driver means for a statement that commits by itself. */
final class SqlErrors {

    /** Rolled back for another transaction's sake, or no lock in time. 90131 is H2's. */
    private static final String CONFLICTS = "40001|40P01|55P03|HYT00|90131";

    /** A value does not fit, the right is missing, something is missing, or resources are used up. 90096 is H2's missing right. */
    private static final String REFUSALS = "22...|42...|53...|90096";

    /** PostgreSQL starts, shuts down or has too many connections. */
    private static final String NOT_READY = "57P0[123]|53300";

    /** PgBouncer and Supabase's pooler give these states to all their errors, so only the message tells that they are full. */
    private static final String POOLER_ERRORS = "08P01|XX000";

    private static final Pattern POOLER_IS_FULL = Pattern.compile("(?i)max[ _](db_|user_)?client");

    // MySQL and MariaDB give most errors the state HY000, so their numbers count
    private static final Set<Integer> MYSQL_CONFLICTS = Set.of(1020, 1205);
    private static final Set<Integer> MYSQL_READ_ONLY = Set.of(1036, 1290, 1836);
    private static final Set<Integer> MYSQL_REFUSALS = Set.of(1114, 1366, 1665);
    private static final Set<Integer> MYSQL_NOT_READY = Set.of(1040, 1047, 1053, 1203, 1226);

    private SqlErrors() {}

    static boolean hasState(SQLException e, String pattern) {
        return String.valueOf(e.getSQLState()).matches(pattern);
    }

    /** Whether nothing was changed, and the same statement may succeed at once. */
    static boolean isConflict(SQLException e) {
        return hasState(e, CONFLICTS) || MYSQL_CONFLICTS.contains(e.getErrorCode());
    }

    static boolean isReadOnly(SQLException e) {
        return hasState(e, "25006|90097") || MYSQL_READ_ONLY.contains(e.getErrorCode());
    }

    /** Whether surely nothing was changed. */
    static boolean isRefusal(SQLException e) {
        return isConflict(e)
                || isReadOnly(e)
                || hasState(e, "25...|" + REFUSALS)
                || MYSQL_REFUSALS.contains(e.getErrorCode());
    }

    /**
     * Whether PostgreSQL has rolled the transaction back for a reason that is no {@linkplain #isRefusal refusal}, as a constraint or a trigger gives. Errors
     * of the connection, of a pooler, of the machine and of an operator tell no outcome.
     */
    static boolean isObjection(SQLException e) {
        return e.getSQLState() != null && !isRefusal(e) && !hasState(e, "08...|57...|58...|XX000|40003");
    }

    /** Whether an attempt to connect has reached a server or a pool that may give a connection in a moment. */
    static boolean isNotReady(SQLException e) {
        if (hasCause(e, ConnectException.class) || hasCause(e, UnknownHostException.class)) {
            return false;
        }
        boolean isPoolEmpty =
                e instanceof SQLTransientConnectionException && e.getCause() == null && e.getSQLState() == null;
        return isPoolEmpty
                || hasState(e, NOT_READY)
                || (hasState(e, POOLER_ERRORS)
                        && POOLER_IS_FULL.matcher(describe(e)).find())
                || MYSQL_NOT_READY.contains(e.getErrorCode())
                || hasCause(e, SocketException.class)
                || hasCause(e, EOFException.class);
    }

    /** Whether no server has answered, so that the error says nothing about the URL's settings. */
    static boolean isOfNetwork(SQLException e) {
        return hasCause(e, SocketException.class)
                || hasCause(e, SocketTimeoutException.class)
                || hasCause(e, UnknownHostException.class);
    }

    /** The driver's message, and what it leaves out. */
    static String describe(SQLException e) {
        String message = String.valueOf(e.getMessage());
        if (message.contains(PrimaryFinder.SETTING)) {
            return message + " (each server that answers is read-only)";
        }
        Throwable cause = e.getCause();
        return cause == null || cause.getMessage() == null || message.contains(cause.getMessage())
                ? message
                : message + " (" + cause + ")";
    }

    private static boolean hasCause(Throwable e, Class<? extends Throwable> type) {
        return Stream.iterate(e, Objects::nonNull, Throwable::getCause)
                .limit(10)
                .anyMatch(type::isInstance);
    }
}
