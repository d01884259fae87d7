package io.leasehold.etcd;

import io.leasehold.tck.LeaseProviderFixture;
import io.leasehold.tck.ParallelLeaseProviderTck;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** The kit on three members; too long for each build. {@link EtcdClusterTest} is in it. */
@Tag("slow")
class EtcdClusterTckTest extends ParallelLeaseProviderTck {

    @TempDir
    static Path directory;

    private static EtcdCluster cluster;

    @BeforeAll
    static void start() {
        cluster = EtcdCluster.withPeerProxy(directory);
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Override
    protected LeaseProviderFixture newFixture() {
        return new EtcdClusterFixture(cluster);
    }
}
