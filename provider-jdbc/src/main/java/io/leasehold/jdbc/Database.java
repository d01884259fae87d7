package io.leasehold.jdbc;

import io.leasehold.UnsafeBackendException;
import io.leasehold.internal.sql.Pgpool;
import io.leasehold.internal.text.SharedPhrases;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.HexFormat;

/** A kind of database. Most statements are the same for all, with these expressions in them. */
enum Database {
    /**
     * The start of the server also changes if an older copy of the data is put back. The recovery from the crash of one process keeps it, but resets the
     * statistics. Before version 15 these are slow to read, so they count only where that recovery can lose commits.
     */
    POSTGRESQL(
            "cast(extract(epoch from now()) * 1000000 as bigint)",
            "cast(extract(epoch from pg_postmaster_start_time()) as varchar)",
            "cast(extract(epoch from greatest(pg_postmaster_start_time(), case"
                    + " when current_setting('server_version_num') >= '150000' or current_setting('synchronous_commit') = 'off'"
                    + " then pg_stat_get_bgwriter_stat_reset_time() end)) * 1000000 as bigint)",
            "case when current_setting('fsync') = 'off' then 'fsync is off'"
                    + " when current_setting('synchronous_commit') = 'off' then 'synchronous_commit is off' else '' end"),
    /** Also MariaDB. Each user may call {@code uuid_short}, which has the second of the server's start in its middle bits. */
    MYSQL(
            "timestampdiff(microsecond, '1970-01-01', utc_timestamp(6))",
            "left(concat(@@server_id, '@', convert(@@hostname using ascii)), 64)",
            "(((uuid_short() >> 24) & 4294967295) + 1) * 1000000",
            "case when @@innodb_flush_log_at_trx_commit = 1 then ''"
                    + " else concat('innodb_flush_log_at_trx_commit is ', @@innodb_flush_log_at_trx_commit) end"),
    H2(
            "cast(extract(epoch from current_timestamp) * 1000000 as bigint)",
            "'h2'",
            "0",
            "'" + SharedPhrases.H2_COMMITS_LATE + " to the disk up to half a second later'");

    final String now;
    final String server;
    final String start;
    final String loss;

    /**
     * Names what differs.
     *
     * @param now the server's time in microseconds
     * @param server differs between any two servers that replace each other
     * @param start the server's time in microseconds when it last started or recovered; 0 if it does not tell
     * @param loss why a crash can lose the last commits; empty if it cannot
     */
    Database(String now, String server, String start, String loss) {
        this.now = now;
        this.server = server;
        this.start = start;
        this.loss = loss;
    }

    /** Finds the kind by the name that the driver gives. */
    static Database named(String product) {
        return switch (product) {
            case "PostgreSQL" -> POSTGRESQL;
            case "MySQL", "MariaDB" -> MYSQL;
            case "H2" -> H2;
            default ->
                throw new IllegalArgumentException(
                        "the database is '" + product + "'; needed: PostgreSQL, MySQL, MariaDB or H2");
        };
    }

    /** A condition for a server that is no primary. MySQL still lets administrators write there, and a proxy may send only the reads there. */
    String readOnly() {
        return switch (this) {
            case POSTGRESQL -> "pg_is_in_recovery()";
            case MYSQL -> "concat(@@read_only) not in ('0', 'OFF')";
            case H2 -> "1 = 0";
        };
    }

    /**
     * Why a power cut can lose commits that a crash does not; empty if it cannot. With a binary log, the recovery of MariaDB and MySQL undoes each
     * transaction that this log lacks.
     */
    String lossInPowerCut() {
        return this == MYSQL
                ? "case when @@log_bin and @@sync_binlog <> 1 then concat('sync_binlog is ', @@sync_binlog) else '' end"
                : "''";
    }

    /** A condition for a server whose commits wait for a standby. If one is cancelled or its session ends, PostgreSQL shows it without the standby. */
    String waitsForStandby() {
        return this == POSTGRESQL
                ? "(current_setting('synchronous_standby_names') <> '' and current_setting('synchronous_commit') not in ('off', 'local'))"
                : "1 = 0";
    }

    /**
     * A further condition that is always true, and ends the statement's wait for a locked row. PostgreSQL would wait for ever, also after its client was
     * killed. The setting ends with the transaction, so it reaches no other user of a pool.
     */
    String lockTimeout() {
        return this == POSTGRESQL ? " and set_config('lock_timeout', '1s', true) <> ''" : "";
    }

    /** A further condition that fails a statement which the server would not commit by itself. */
    String commits() {
        return this == MYSQL ? " and " + AutoCommit.CONDITION : "";
    }

    /** The statements in the form that a proxy sends to the primary, as far as one is known. */
    String onPrimary(String statements) {
        return this == POSTGRESQL ? Pgpool.onPrimary(statements) : statements;
    }

    /**
     * Whether records travel as bytes, because the connection's character set may lack characters. They are sent as hexadecimal digits: the server
     * takes the bytes of a prepared statement for text in that character set.
     */
    boolean hasBytes() {
        return this == MYSQL;
    }

    /** A text as a statement takes it, see {@link #hasBytes}. */
    String text(String text) {
        return hasBytes() ? HexFormat.of().formatHex(text.getBytes(StandardCharsets.UTF_8)) : text;
    }

    /**
     * A statement that deletes rows which are chosen by their names. It locks them in the order of the names, so two such statements cannot deadlock.
     * InnoDB must not scan a small table instead, because it would lock each row of it.
     */
    String deleteWhere(String condition) {
        return switch (this) {
            case POSTGRESQL ->
                "delete from leasehold where name = any(array(select name from leasehold where " + condition
                        + " order by name for update))";
            case MYSQL -> "delete leasehold from leasehold force index (primary) where " + condition;
            case H2 -> "delete from leasehold where " + condition;
        };
    }

    /** Whether reads of this session can show a write that is never committed. PostgreSQL has no such level. */
    boolean readsUncommitted(Connection connection) throws SQLException {
        if (this != MYSQL) {
            return this == H2 && connection.getTransactionIsolation() == Connection.TRANSACTION_READ_UNCOMMITTED;
        }
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("show variables where value = 'READ-UNCOMMITTED'"
                        + " and variable_name in ('tx_isolation', 'transaction_isolation')")) {
            return rows.next();
        }
    }

    /** Refuses a server whose replicas would drop grants: they evaluate the condition on the server's name anew. */
    void requireSafeReplication(Connection connection) throws SQLException {
        if (this != MYSQL) {
            return;
        }
        try (Statement statement = connection.createStatement();
                ResultSet rows =
                        statement.executeQuery("show variables where (variable_name = 'log_bin' and value = 'ON')"
                                + " or (variable_name = 'binlog_format' and value = 'STATEMENT')")) {
            int matching = 0;
            while (rows.next()) {
                matching++;
            }
            if (matching == 2) {
                throw new UnsafeBackendException("binlog_format", "STATEMENT", "ROW or MIXED, or replicas miss grants");
            }
        }
    }
}
