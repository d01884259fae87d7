package io.leasehold.jdbc;

import static org.awaitility.Awaitility.await;

import io.leasehold.tck.LeaseProviderFixture;
import io.leasehold.tck.ParallelLeaseProviderTck;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** The TCK on PostgreSQL behind PgBouncer in transaction mode. */
@Tag("servers")
@Tag("slow")
class JdbcPgbouncerTckTest extends ParallelLeaseProviderTck {

    @TempDir
    static Path directory;

    @TempDir
    static Path ofPooler;

    private static SqlServer server;
    private static SqlServer pooler;

    @BeforeAll
    static void start() {
        server = SqlServer.postgres(directory);
        pooler = SqlServer.pgBouncer(ofPooler, server, "transaction");
    }

    @AfterAll
    static void stop() {
        pooler.close();
        server.close();
    }

    @Override
    protected LeaseProviderFixture newFixture() {
        return new ServerFixture(server, pooler.port()) {
            @Override
            public String name() {
                return super.name() + " behind PgBouncer, transaction mode";
            }

            @Override
            public void restartBackend() {
                super.restartBackend();
                awaitPooler();
            }

            @Override
            public void killBackend() {
                super.killBackend();
                awaitPooler();
            }

            @Override
            public void putBackOlderData() {
                super.putBackOlderData();
                awaitPooler();
            }
        };
    }

    /** If it has met the server while that was down, it refuses clients until it has logged in again. */
    private static void awaitPooler() {
        await().atMost(Duration.ofMinutes(1)).until(pooler::answers);
    }
}
