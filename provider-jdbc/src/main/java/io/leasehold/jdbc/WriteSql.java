package io.leasehold.jdbc;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The parts of a statement that writes one row. They make both the single statement and that of a {@linkplain GroupSql group}, so each condition stands once. */
sealed interface WriteSql {

    /** The statement for one row. */
    String text();

    /** With a further condition at its end. */
    WriteSql and(String condition);

    /** Sets a column to an expression. */
    record Assignment(String column, String value) {}

    /** Changes the row that the condition names. */
    record Update(List<Assignment> assignments, String condition, String text) implements WriteSql {

        Update(List<Assignment> assignments, String condition) {
            this(
                    assignments,
                    condition,
                    assignments.stream()
                            .map(each -> each.column() + " = " + each.value())
                            .collect(Collectors.joining(", ", "update leasehold set ", " where " + condition)));
        }

        static Update where(String condition, Assignment... assignments) {
            return new Update(Stream.of(assignments).toList(), condition);
        }

        @Override
        public Update and(String further) {
            return new Update(assignments, condition + " and " + further);
        }
    }

    /**
     * Adds a row.
     *
     * @param source a query for the {@link #COLUMNS}
     */
    record Insert(String source, String text) implements WriteSql {

        static final String COLUMNS = "version, record, name, written, server";

        Insert(String source) {
            this(source, "insert into leasehold (" + COLUMNS + ") " + source);
        }

        @Override
        public Insert and(String further) {
            return new Insert(source + " and " + further);
        }
    }
}
