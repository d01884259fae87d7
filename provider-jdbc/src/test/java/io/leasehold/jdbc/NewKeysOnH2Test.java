package io.leasehold.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaseAdmin;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.recordstore.RecordStore.Written;
import java.sql.Connection;
import java.util.concurrent.Future;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class NewKeysOnH2Test extends NewKeysTest {

    @Override
    String url() {
        return "jdbc:h2:mem:new-keys;DB_CLOSE_DELAY=-1;LOCK_TIMEOUT=30000";
    }

    @Override
    String countBlocked() {
        return "select count(*) from information_schema.sessions where blocker_id is not null";
    }

    /** H2 refuses an insert that has waited for a deletion even without the lock. So only this test shows that there is one. */
    @ParameterizedTest
    @ValueSource(
            ints = {
                Connection.TRANSACTION_READ_COMMITTED,
                Connection.TRANSACTION_REPEATABLE_READ,
                Connection.TRANSACTION_SERIALIZABLE
            })
    void aFirstGrantWaitsForAWriteOfTheCleanup(int isolation) throws Exception {
        try (JdbcRecordStore store = open(isolation)) {
            Version cleanup = insert(store, LeaseAdmin.CLEANUP);
            Future<Written> grant;
            try (Connection writing = begin(change(LeaseAdmin.CLEANUP))) {
                grant = threads.submit(() -> create(store, "order", cleanup));
                awaitBlocked(grant);
                writing.commit();
            }
            assertThat(grant.get().version()).isEmpty();
        }
    }
}
