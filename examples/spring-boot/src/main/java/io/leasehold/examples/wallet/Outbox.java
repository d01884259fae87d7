package io.leasehold.examples.wallet;

import java.util.List;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Repository;

/** The ids of the entries that the partner has not heard of. An id is added in the transaction of its entry. */
@Repository
class Outbox {

    private final JdbcClient database;

    Outbox(JdbcClient database) {
        this.database = database;
    }

    void add(long entry) {
        database.sql("INSERT INTO outbox VALUES (?)").param(entry).update();
    }

    List<Long> oldest() {
        return database.sql("SELECT entry FROM outbox ORDER BY entry LIMIT 100")
                .query((row, _) -> row.getLong("entry"))
                .list();
    }

    void remove(List<Long> entries) {
        database.sql("DELETE FROM outbox WHERE entry IN (:entries)")
                .param("entries", entries)
                .update();
    }
}
