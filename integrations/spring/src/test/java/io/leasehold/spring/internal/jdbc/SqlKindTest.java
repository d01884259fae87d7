package io.leasehold.spring.internal.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SqlKindTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', textBlock = """
            SELECT count(*) FROM t WHERE a IN (1, 2)               | READ            | READ
            /* delete */ (select 'insert into' from "update")      | READ            | READ
            select * from t for update                             | READ            | READ
            select book(7)                                         | CALLING_QUERY   | CALLING_QUERY
            select "Book"(7)                                       | CALLING_QUERY   | CALLING_QUERY
            with gone as (delete from t returning *) select 1      | WRITE           | WRITE
            select * into copy from t                              | WRITE           | WRITE
            select 1; update t set a = 1                           | WRITE           | WRITE
            {call book(?)}                                         | WRITE           | WRITE
            anything unknown                                       | WRITE           | WRITE
            set local app.tenant = 7                               | SETTING         | SETTING
            rollback to savepoint a                                | SETTING         | SETTING
            truncate t                                             | WRITE           | SELF_COMMITTING
            create index concurrently i on t (a)                   | SELF_COMMITTING | SELF_COMMITTING
            vacuum                                                 | SELF_COMMITTING | SELF_COMMITTING
            update t set a = 1; commit                             | SELF_COMMITTING | SELF_COMMITTING
            start transaction                                      | BEGIN           | BEGIN
            commit;                                                | COMMIT          | COMMIT
            """)
    void theTextTellsWhatAStatementMayDo(String sql, SqlKind onPostgres, SqlKind elsewhere) {
        assertThat(SqlKind.of(sql, true)).isEqualTo(onPostgres);
        assertThat(SqlKind.of(sql, false)).isEqualTo(elsewhere);
    }
}
