package io.leasehold.jdbc;

import io.leasehold.tck.LeaseProviderFixture;
import io.leasehold.tck.ParallelLeaseProviderTck;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** The TCK on a real server of MySQL, with its own driver. */
@Tag("servers")
@Tag("slow")
class JdbcMysqlTckTest extends ParallelLeaseProviderTck {

    @TempDir
    static Path directory;

    private static SqlServer server;

    @BeforeAll
    static void start() {
        server = SqlServer.innoDb("mysql", directory, "--max-connections=500");
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @Override
    protected LeaseProviderFixture newFixture() {
        return new ServerFixture(server);
    }
}
