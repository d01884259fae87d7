package io.leasehold.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.recordstore.RecordStore.Written;
import java.nio.file.Path;
import java.sql.Connection;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("servers")
class NewKeysOnPostgresqlTest extends NewKeysTest {

    private static SqlServer server;

    @BeforeAll
    static void start(@TempDir Path directory) {
        server = SqlServer.postgres(directory);
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @Override
    String url() {
        return server.url();
    }

    @Override
    String countBlocked() {
        return "select count(*) from pg_stat_activity where wait_event_type = 'Lock'";
    }

    @Test
    void aFirstGrantDoesNotHoldUpTheCleanup() throws Exception {
        try (JdbcRecordStore store = open(Connection.TRANSACTION_READ_COMMITTED)) {
            Version cleanup = insert(store, LeaseAdmin.CLEANUP);
            insert(store, "order");
            Future<Written> grant;
            try (Connection deleting = begin("delete from leasehold where name = 'order'")) {
                grant = threads.submit(() -> create(store, "order", cleanup));
                awaitBlocked(grant);
                server.run("set lock_timeout = '10s'; " + change(LeaseAdmin.CLEANUP));
                deleting.commit();
            }
            assertThat(grant.get().version()).isEmpty();
        }
    }

    @Test
    void aFirstGrantThatFailsLeavesNoTransactionOpen() throws Exception {
        try (JdbcRecordStore store = open(Connection.TRANSACTION_READ_COMMITTED)) {
            Version cleanup = insert(store, LeaseAdmin.CLEANUP);
            server.run("alter table leasehold add check (1 / (length(name) - 1) >= 0)");
            assertThatThrownBy(() -> create(store, "x", cleanup))
                    .isInstanceOf(LeaseUnavailableException.class)
                    .hasMessageContaining("division by zero");
            assertThat(server.run("select count(*) from pg_stat_activity where state like 'idle in%'"))
                    .isEqualTo("0");
            assertThat(create(store, "order", cleanup).version()).isPresent();
        }
    }
}
