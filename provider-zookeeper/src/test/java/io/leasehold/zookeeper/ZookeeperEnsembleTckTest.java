package io.leasehold.zookeeper;

import io.leasehold.tck.KitTime;
import io.leasehold.tck.LeaseProviderFixture;
import io.leasehold.tck.ParallelLeaseProviderTck;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class ZookeeperEnsembleTckTest extends ParallelLeaseProviderTck {

    private static TestEnsemble ensemble;

    @BeforeAll
    static void startEnsemble(@TempDir Path directory) {
        ensemble = TestEnsemble.start(directory);
    }

    @AfterAll
    static void stopEnsemble() {
        ensemble.close();
    }

    @Override
    protected LeaseProviderFixture newFixture() {
        return new EnsembleFixture(ensemble, KitTime.virtual());
    }
}
