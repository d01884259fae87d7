package io.leasehold.raft.member;

import io.leasehold.tck.LeaseProviderFixture;
import io.leasehold.tck.ParallelLeaseProviderTck;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** The kit on three members. */
@Tag("slow")
class RaftClusterTckTest extends ParallelLeaseProviderTck {

    @TempDir
    private static Path directory;

    private static FaultyDisk disk;
    private static Cluster cluster;

    @BeforeAll
    static void startCluster() throws Exception {
        disk = new FaultyDisk(directory);
        cluster = new Cluster(Ports.members(3), disk::place, Map.of());
    }

    @AfterAll
    static void stopCluster() {
        cluster.close();
    }

    @Override
    protected LeaseProviderFixture newFixture() {
        return new RaftClusterFaultsFixture(cluster, disk);
    }
}
