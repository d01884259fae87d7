package io.leasehold.jdbc;

import io.leasehold.jdbc.WriteSql.Assignment;
import io.leasehold.jdbc.WriteSql.Insert;
import io.leasehold.jdbc.WriteSql.Update;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Turns the statement for one row into PostgreSQL's transaction for many. Each parameter becomes an array, and the server evaluates the single
 * statement's conditions for each member.
 *
 * <ul>
 *   <li>Updates and deletions skip locked rows. An insert waits only for another insert of its key, for 50 ms at most, and all go in the order of their
 *       names. So groups neither deadlock nor hold each other up.
 *   <li>Rows are found one by one, and changed as an upsert. For a join with a small table, the server would plan a scan, and keep that plan while the table
 *       grows. {@code offset 0} keeps it from making a join of a subquery.
 * </ul>
 */
final class GroupSql {

    // The columns that the answer to a write has behind those of RowReader.READ.
    static final int NAME = RowReader.ADDED_COLUMN;
    static final int WRITTEN_VERSION = NAME + 1;
    static final int IS_LOCKED = NAME + 2;

    /** The answer leaves longer records out. It precedes the commit, so it has to fit into the network's buffers, or a paused client would keep rows locked. */
    private static final int MAX_SHOWN_BYTES = 1024;

    private static final String BEGIN = "begin isolation level read committed; ";
    private static final String COMMIT = "; commit";

    private static final Pattern LITERAL_OR_PARAMETER = Pattern.compile("'[^']*'|\\?");
    private static final Pattern OF_SERVER = Pattern.compile("\\{(now|server|start|loss|readOnly|waitsForStandby)}");

    /** Takes the names and the versions, and answers with the names of the deleted rows. */
    static final String DELETE = BEGIN + deletion(RowWriter.HAS_VERSION, List.of("", "")) + COMMIT;

    private GroupSql() {}

    /**
     * Returns the transaction for changes like this one. It takes the names, the {@link RowChange#values} and the {@link RowChange#staleness}. Its first
     * answer has a row for each member. For first grants, a second one has the names of those that were undone.
     */
    static String of(RowChange example) {
        String write = "with asked as (select * from unnest(" + array("") + ", " + arrays(example.values())
                + ") as member (wanted, " + columns(example.values())
                + ") where (select set_config('lock_timeout', '50ms', true)) <> ''), changed as ("
                + change(example.sql()) + " returning name as taken, version as given) select " + RowReader.COLUMNS
                + ", wanted, given, " + isLocked(example.sql())
                + " from asked left join changed on taken = wanted left join lateral (select written, server, version,"
                + " case when octet_length(record) <= " + MAX_SHOWN_BYTES + " then record end as record"
                + " from leasehold where name = wanted and given is null offset 0) as shown on true";
        String undo = example.staleness().isEmpty() ? "" : "; " + deletion(RowWriter.IS_STALE, example.staleness());
        return BEGIN + evaluatedOnce(write) + undo + COMMIT;
    }

    private static String change(WriteSql sql) {
        return switch (sql) {
            case Update update ->
                "insert into leasehold (" + each(update, Assignment::column) + ", name)"
                        + " select fresh.* from asked, lateral (" + source(update) + " for update skip locked) as fresh"
                        + " on conflict (name) do update set "
                        + each(update, set -> set.column() + " = excluded." + set.column());
            case Insert insert ->
                "insert into leasehold (" + Insert.COLUMNS + ") select fresh.* from asked, lateral ("
                        + ofMember(insert.source()) + " offset 0) as fresh"
                        + " where (select 1 from leasehold where name = wanted) is null"
                        + " order by wanted on conflict do nothing";
        };
    }

    /** The condition holds for the row as the statement found it, and yet the row has not changed. */
    private static String isLocked(WriteSql sql) {
        return switch (sql) {
            case Update update -> "given is null and exists (" + source(update) + " offset 0)";
            case Insert _ -> "false";
        };
    }

    private static String source(Update update) {
        return ofMember(
                "select " + each(update, Assignment::value) + ", name from leasehold where " + update.condition());
    }

    private static String each(Update update, Function<Assignment, String> part) {
        return update.assignments().stream().map(part).collect(Collectors.joining(", "));
    }

    /** Does not touch the table again if no row meets the condition. */
    private static String deletion(String condition, List<Object> example) {
        return "with doomed as (select found.name from unnest(" + arrays(example) + ") as member (" + columns(example)
                + "), lateral (select name from leasehold where " + ofMember(condition)
                + " for update skip locked) as found) delete from leasehold"
                + " where exists (select from doomed) and name = any(array(select name from doomed)) returning name";
    }

    /** Puts the member's columns in the place of the parameters. The group has a lock timeout of its own. */
    private static String ofMember(String sql) {
        AtomicInteger number = new AtomicInteger();
        return LITERAL_OR_PARAMETER
                .matcher(sql.replace("{lockTimeout}", "").replace("{toText}", "?"))
                .replaceAll(found -> found.group().equals("?")
                        ? "p" + number.incrementAndGet()
                        : Matcher.quoteReplacement(found.group()));
    }

    private static String evaluatedOnce(String sql) {
        return OF_SERVER.matcher(sql).replaceAll("(select $0)");
    }

    private static String columns(List<Object> example) {
        return IntStream.rangeClosed(1, example.size()).mapToObj(i -> "p" + i).collect(Collectors.joining(", "));
    }

    private static String arrays(List<Object> example) {
        return example.stream().map(GroupSql::array).collect(Collectors.joining(", "));
    }

    /** The subquery hides the length, so that the server keeps one plan. */
    private static String array(Object example) {
        return "(select cast(? as " + typeOf(example) + "[]))";
    }

    static String typeOf(Object value) {
        return value instanceof Long ? "int8" : "text";
    }
}
