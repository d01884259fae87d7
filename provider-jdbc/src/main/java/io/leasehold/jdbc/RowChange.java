package io.leasehold.jdbc;

import io.leasehold.recordstore.RecordStore.Written;
import java.util.List;
import java.util.function.LongFunction;

/**
 * A write that is ready to be sent, alone or in a group.
 *
 * @param values of the statement
 * @param staleness the values of {@link RowWriter#IS_STALE} for a first grant on PostgreSQL; else empty
 * @param tellsAbsence whether a refusal may say that the key has no record, as that of an idle grant does
 * @param applied takes note that the server has written that generation. It runs before the connection goes back, which a pool may have to keep
 */
record RowChange(
        Row row,
        WriteSql sql,
        List<Object> values,
        List<Object> staleness,
        boolean tellsAbsence,
        LongFunction<Written> applied) {

    /** The server has written the row with this version. */
    Written appliedAs(String version) {
        return applied.apply(Long.parseLong(version.substring(0, version.indexOf('/'))));
    }
}
