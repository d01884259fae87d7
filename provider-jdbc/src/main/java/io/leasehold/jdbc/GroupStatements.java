package io.leasehold.jdbc;

import io.leasehold.LeaseRecord;
import io.leasehold.jdbc.RequestGroups.Answer;
import io.leasehold.jdbc.RequestGroups.Kind;
import io.leasehold.jdbc.RequestGroups.Part;
import io.leasehold.jdbc.RequestGroups.Purpose;
import io.leasehold.jdbc.RequestGroups.RowLocked;
import io.leasehold.recordstore.RecordStore.Stored;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.recordstore.RecordStore.Written;
import io.leasehold.recordstore.spi.KeyNames;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Sends the statements of {@link RequestGroups} to PostgreSQL, and finds each member's answer. Thread-safe. */
final class GroupStatements {

    private final Statements statements;
    private final ServerState state;
    private final RowReader reader;
    private final Kind<List<String>, Map<String, Supplier<Stored>>> reads = this::readAll;
    private final Kind<Map<String, Version>, Boolean> deletions = this::deleteAll;

    /** By the text of the single statement. */
    private final Map<String, Kind<RowChange, Written>> writes = new ConcurrentHashMap<>();

    GroupStatements(Statements statements, ServerState state, RowReader reader) {
        this.statements = statements;
        this.state = state;
        this.reader = reader;
    }

    /** Its answer is that of {@link RowReader#readAll}, and may have further keys. */
    Part<List<String>, Map<String, Supplier<Stored>>> reading(List<String> keys) {
        return new Part<>(reads, Purpose.READ, keys, keys);
    }

    Part<Map<String, Version>, Boolean> deleting(Map<String, Version> expected) {
        return new Part<>(deletions, Purpose.WRITE, expected.keySet(), expected);
    }

    Part<RowChange, Written> writing(RowChange change) {
        LeaseRecord record = change.row().record();
        boolean isRelease = !record.namesLease() || !record.claim().isZero(); // the second grants a waiter's turn
        return part(change, isRelease ? Purpose.RELEASE : Purpose.WRITE);
    }

    Part<RowChange, Written> extending(RowChange heartbeat) {
        return part(heartbeat, Purpose.HEARTBEAT);
    }

    private Part<RowChange, Written> part(RowChange change, Purpose purpose) {
        Kind<RowChange, Written> kind = writes.computeIfAbsent(change.sql().text(), _ -> {
            String sql = GroupSql.of(change);
            return (connection, changes) -> writeAll(connection, sql, changes);
        });
        return new Part<>(kind, purpose, List.of(change.row().key()), change);
    }

    private List<Answer<Map<String, Supplier<Stored>>>> readAll(SqlConnection connection, List<List<String>> members)
            throws SQLException {
        Map<String, Supplier<Stored>> found = reader.readAll(
                connection, members.stream().flatMap(List::stream).distinct().toList());
        Answer<Map<String, Supplier<Stored>>> answer = () -> Optional.of(found);
        return members.stream().map(_ -> answer).toList();
    }

    /** A row that is left may only have been locked, so its member goes on alone. */
    private List<Answer<Boolean>> deleteAll(SqlConnection connection, List<Map<String, Version>> members)
            throws SQLException {
        List<List<Object>> rows = members.stream()
                .flatMap(expected -> expected.entrySet().stream())
                .map(row -> List.<Object>of(
                        KeyNames.of(row.getKey()), row.getValue().text()))
                .toList();
        Set<String> deleted = transact(connection, GroupSql.DELETE, rows, GroupStatements::names);
        return members.stream()
                .map(expected -> expected.keySet().stream().map(KeyNames::of).allMatch(deleted::contains))
                .<Answer<Boolean>>map(isDone -> () -> isDone ? Optional.of(true) : Optional.empty())
                .toList();
    }

    private List<Answer<Written>> writeAll(SqlConnection connection, String sql, List<RowChange> changes)
            throws SQLException {
        state.requireWritable();
        Map<String, RowChange> byName = new HashMap<>();
        List<List<Object>> rows = new ArrayList<>();
        for (RowChange change : changes) {
            byName.put(change.row().name(), change);
            rows.add(Stream.of(List.<Object>of(change.row().name()), change.values(), change.staleness())
                    .flatMap(List::stream)
                    .toList());
        }
        Map<String, Answer<Written>> answers = transact(connection, sql, rows, results -> answers(results, byName));
        return changes.stream()
                .map(change -> Objects.requireNonNull(answers.get(change.row().name())))
                .toList();
    }

    private Map<String, Answer<Written>> answers(PreparedStatement results, Map<String, RowChange> byName)
            throws SQLException {
        ResultSet rows = results.getResultSet();
        Set<String> undone = results.getMoreResults(PreparedStatement.KEEP_CURRENT_RESULT) ? names(results) : Set.of();
        Map<String, Answer<Written>> answers = new HashMap<>();
        rows.next();
        state.heard(rows);
        do {
            String name = rows.getString(GroupSql.NAME);
            answers.put(
                    name,
                    undone.contains(name)
                            ? () -> Optional.of(Written.REFUSED)
                            : answerIn(rows, Objects.requireNonNull(byName.get(name))));
        } while (rows.next());
        return answers;
    }

    private Answer<Written> answerIn(ResultSet row, RowChange change) throws SQLException {
        String key = change.row().key();
        String version = row.getString(GroupSql.WRITTEN_VERSION);
        if (version != null) {
            Written written = change.appliedAs(version);
            return () -> Optional.of(written);
        } else if (row.getBoolean(GroupSql.IS_LOCKED)) {
            return () -> {
                throw new RowLocked(key);
            };
        }
        Optional<Supplier<Stored>> shown = reader.shownIn(key, row, change.tellsAbsence());
        return () ->
                Optional.of(shown.map(Supplier::get).map(Written::refusedFor).orElse(Written.REFUSED));
    }

    private static Set<String> names(PreparedStatement results) throws SQLException {
        Set<String> names = new HashSet<>();
        for (ResultSet rows = results.getResultSet(); rows.next(); ) {
            names.add(rows.getString(1));
        }
        return names;
    }

    /** Reads the results of a transaction that was committed, from the one behind its {@code begin}. */
    private interface Results<T> {
        T of(PreparedStatement transaction) throws SQLException;
    }

    /** Sends a transaction in one request, with an array for each column of the rows. */
    private <T> T transact(SqlConnection connection, String sql, List<List<Object>> rows, Results<T> results)
            throws SQLException {
        Object[] columns = new Object[rows.getFirst().size()];
        for (int i = 0; i < columns.length; i++) {
            int index = i;
            // the driver sends an array of one type as it is, but escapes each character of an Object[]
            IntFunction<Object[]> array = rows.getFirst().get(i) instanceof Long ? Long[]::new : String[]::new;
            Object[] column = rows.stream().map(row -> row.get(index)).toArray(array);
            columns[i] = connection.jdbc().createArrayOf(GroupSql.typeOf(column[0]), column);
        }
        try (PreparedStatement transaction = statements.prepare(connection, sql, columns)) {
            connection.executeTransaction(transaction);
            transaction.getMoreResults();
            return results.of(transaction);
        }
    }
}
