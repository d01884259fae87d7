package io.leasehold.mongodb;

import io.leasehold.tck.LeaseProviderFixture;
import io.leasehold.tck.ParallelLeaseProviderTck;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** The TCK on a replica set of one member. */
@Tag("servers")
class MongoTckTest extends ParallelLeaseProviderTck {

    @TempDir
    static Path directory;

    private static TestServers servers;

    @BeforeAll
    static void start() {
        servers = TestServers.replicaSet(directory, 1);
    }

    @AfterAll
    static void stop() {
        servers.close();
    }

    @Override
    protected LeaseProviderFixture newFixture() {
        return new MongoFixture(servers, "a replica set of one member");
    }
}
