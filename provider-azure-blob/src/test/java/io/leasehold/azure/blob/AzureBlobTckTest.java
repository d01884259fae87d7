package io.leasehold.azure.blob;

import io.leasehold.tck.LeaseProviderFixture;
import io.leasehold.tck.ParallelLeaseProviderTck;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** The TCK on Azurite. */
@Tag("servers")
class AzureBlobTckTest extends ParallelLeaseProviderTck {

    @TempDir
    static Path directory;

    private static Azurite azurite;

    @BeforeAll
    static void start() {
        azurite = Azurite.start(directory);
    }

    @AfterAll
    static void stop() {
        azurite.close();
    }

    @Override
    protected LeaseProviderFixture newFixture() {
        return new AzureBlobFixture(azurite, azurite.newProxy());
    }

    /** Azurite serves all requests on one thread. It is overloaded while other processors are idle, which the TCK takes for room for more tests. */
    @Override
    protected int maxParallelTests() {
        return 3;
    }
}
