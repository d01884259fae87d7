package io.leasehold.internal.sql;

import io.leasehold.internal.Internal;
import java.util.regex.Pattern;

/** Keeps queries for PostgreSQL away from the standbys to which Pgpool-II sends plain ones. A standby may lag, and it has its own start time. */
@Internal
public final class Pgpool {

    /**
     * Pgpool balances no query that names a system catalog, and PostgreSQL does not run this unused part. The comment NO LOAD BALANCE would not do:
     * version 4.3 ignores it with {@code allow_sql_comments}.
     */
    private static final String NAMES_CATALOG = "with on_primary as (select 1 from pg_catalog.pg_class) ";

    private static final Pattern BEFORE_QUERY = Pattern.compile("(?i)(?<=^|; )(?=select )");

    private Pgpool() {}

    /**
     * Marks each query for the primary. Writes go there anyway.
     *
     * @param statements separated by a semicolon and a space, which no literal may contain
     * @return statements with the same results
     */
    public static String onPrimary(String statements) {
        return BEFORE_QUERY.matcher(statements).replaceAll(NAMES_CATALOG);
    }
}
