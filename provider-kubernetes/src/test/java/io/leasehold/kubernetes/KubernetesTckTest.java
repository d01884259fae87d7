package io.leasehold.kubernetes;

import io.leasehold.tck.LeaseProviderFixture;
import io.leasehold.tck.ParallelLeaseProviderTck;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** The TCK on a real API server. */
@Tag("servers")
class KubernetesTckTest extends ParallelLeaseProviderTck {

    @TempDir
    static Path directory;

    private static TestCluster cluster;
    private static String version;

    @BeforeAll
    static void start() {
        cluster = new TestCluster(directory);
        version = cluster.version();
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Override
    protected LeaseProviderFixture newFixture() {
        return new KubernetesFixture(cluster, version + ", one API server");
    }
}
