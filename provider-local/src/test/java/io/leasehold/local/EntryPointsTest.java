package io.leasehold.local;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.spi.ProviderBuilder;
import io.leasehold.spi.WriteLeaseProvider;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EntryPointsTest {

    @Test
    void aDirectoryIsTheSameInCodeAndInAUri(@TempDir Path parent) throws InterruptedException {
        Path directory = parent.resolve("two words?#%");
        requireSameLeases(FileLeases.using(directory), directory.toUri().toString());
        assertThat(directory).isNotEmptyDirectory();
    }

    @Test
    void aNameIsTheSameInCodeAndInAUri() throws InterruptedException {
        requireSameLeases(LocalLeases.using("entry-point"), "local:entry-point");
    }

    private static void requireSameLeases(ProviderBuilder entry, String uri) throws InterruptedException {
        try (WriteLeaseProvider shared = entry.open();
                LeaseClient overShared = LeaseClient.builder().provider(shared).open();
                LeaseClient overOwn = LeaseClient.builder().provider(entry).open();
                LeaseClient byUri = LeaseClient.open(uri);
                Lease lease = byUri.acquire("k")) {
            assertThat(overShared.tryAcquire(lease.key())).isEmpty();
            assertThat(overOwn.tryAcquire(lease.key())).isEmpty();
        }
    }
}
