package io.leasehold.jdbc;

import io.leasehold.LeaseRecord;
import io.leasehold.jdbc.WriteSql.Assignment;
import io.leasehold.jdbc.WriteSql.Update;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.json.GrantText;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;

/**
 * The statement of {@link RecordStore#grantIfIdle}, without the conditions that each grant has. The generation is counted from the row's version. A
 * {@code case} keeps the server from casting a version that it has not checked.
 */
final class IdleGrantSql {

    private static final Update OF_POSTGRESQL = update(
            "split_part(version, '/', 1)",
            "bigint",
            "cast(? as text) || {next} || cast(? as text)",
            "{next} || cast(? as text)",
            "version ~ '^[0-9]{1,18}/' and record ~ " + releasedOnPostgresql()
                    + " and strpos(record, cast(? as text) || {last} || '\"') = 1 and strpos(record, ?) = 0");

    /** The answer carries the value of {@code last_insert_id}. The version is assigned last, because each assignment sees those before it. */
    private static final Update OF_MYSQL = update(
            "substring_index(version, '/', 1)",
            "signed",
            "concat({toText}, last_insert_id({next}), {toText})",
            "concat({next}, ?)",
            "version regexp '^[0-9]{1,18}/' and convert(record using utf8mb4) collate utf8mb4_bin regexp {toText}"
                    + " and locate(concat(unhex(?), cast(concat({last}, '\"') as binary)), {record}) = 1 and locate(unhex(?), {record}) = 0");

    private IdleGrantSql() {}

    /** A part of the statement, which the server prepares once. Its epoch is a decimal number. */
    private static String releasedOnPostgresql() {
        String literal = "E'" + GrantText.releasedIn("EPOCH").replace("\\", "\\\\") + "'";
        return "(" + literal.replace("EPOCH", "' || replace({server}, '.', '[.]') || E'") + ")";
    }

    private static Update update(String last, String integer, String record, String version, String isReleased) {
        UnaryOperator<String> completed = sql ->
                sql.replace("{next}", "(cast({last} as " + integer + ") + 1)").replace("{last}", last);
        return Update.where(
                completed.apply("name = ? and case when version = ?"
                        + " or (server = {server} and written < ? and ? <= {now} and " + isReleased + ")"
                        + " then {next} between ? and {now} else false end"),
                new Assignment("record", completed.apply(record)),
                new Assignment("written", "{now}"),
                new Assignment("server", "{server}"),
                new Assignment("version", completed.apply(version)));
    }

    static Update of(Database database) {
        return database == Database.POSTGRESQL ? OF_POSTGRESQL : OF_MYSQL;
    }

    /**
     * Returns the values of the statement.
     *
     * @param versionEnd the new version without its generation
     * @param since see {@link io.leasehold.recordstore.spi.ServerLife#reachedMicros}
     * @param start of the server, which the generation must reach
     */
    static List<Object> values(
            Database database,
            LeaseRecord grant,
            GrantText text,
            String versionEnd,
            String name,
            String known,
            long since,
            long start) {
        List<Object> values = new ArrayList<>(
                List.of(database.text(text.head()), database.text(text.rest()), versionEnd, name, known, since, since));
        if (database == Database.MYSQL) {
            values.add(database.text(GrantText.releasedIn(grant.incarnation())));
        }
        values.addAll(List.of(
                database.text(text.head()),
                database.text(grant.leaseId().orElseThrow().toString()),
                start));
        return values;
    }
}
