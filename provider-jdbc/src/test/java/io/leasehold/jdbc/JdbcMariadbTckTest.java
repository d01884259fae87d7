package io.leasehold.jdbc;

import io.leasehold.tck.LeaseProviderFixture;
import io.leasehold.tck.ParallelLeaseProviderTck;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** The kit on a real server of MariaDB. */
@Tag("servers")
class JdbcMariadbTckTest extends ParallelLeaseProviderTck {

    @TempDir
    static Path directory;

    @TempDir
    Path ofDedicated;

    private static SqlServer server;

    @BeforeAll
    static void start() {
        server = SqlServer.mariaDb(directory, "--max-connections=500");
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @Override
    protected LeaseProviderFixture newFixture() {
        return new ServerFixture(server);
    }

    @Override
    protected Optional<Supplier<LeaseProviderFixture>> dedicatedFixtures() {
        return Optional.of(() -> ServerFixture.owning(SqlServer.mariaDb(ofDedicated)));
    }
}
