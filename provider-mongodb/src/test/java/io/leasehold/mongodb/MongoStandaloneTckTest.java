package io.leasehold.mongodb;

import io.leasehold.tck.LeaseProviderFixture;
import io.leasehold.tck.ParallelLeaseProviderTck;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** The TCK on a single server. */
@Tag("slow")
class MongoStandaloneTckTest extends ParallelLeaseProviderTck {

    @TempDir
    static Path directory;

    private static TestServers servers;

    @BeforeAll
    static void start() {
        servers = TestServers.standalone(directory);
    }

    @AfterAll
    static void stop() {
        servers.close();
    }

    @Override
    protected LeaseProviderFixture newFixture() {
        return new MongoFixture(servers, "a single server");
    }
}
