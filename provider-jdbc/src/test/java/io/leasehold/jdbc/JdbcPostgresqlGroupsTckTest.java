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

/** The TCK on PostgreSQL, with each request in a group that can be in one. */
@Tag("servers")
@Tag("slow")
class JdbcPostgresqlGroupsTckTest extends ParallelLeaseProviderTck {

    @TempDir
    static Path directory;

    @TempDir
    Path ofDedicated;

    private static PostgresPair server;

    @BeforeAll
    static void start() {
        server = new PostgresPair(directory);
        server.allowConnections(500);
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @Override
    protected LeaseProviderFixture newFixture() {
        return server.newFixture(() -> {}).groupingAll();
    }

    @Override
    protected Optional<Supplier<LeaseProviderFixture>> dedicatedFixtures() {
        return Optional.of(() -> {
            PostgresPair own = new PostgresPair(ofDedicated);
            return own.newFixture(own::close).groupingAll();
        });
    }
}
