package io.leasehold.examples.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.examples.support.Child;
import io.leasehold.examples.support.Children;
import io.leasehold.manifest.FencedManifest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Runs the program as its README does. {@link StoreFaultsTest} has the faults. */
@EnabledOnOs(OS.LINUX)
class StoreTest {

    @TempDir
    private Path directory;

    @RegisterExtension
    private final Children children = new Children();

    @Test
    void theWriterCompactsUnderItsReadersAndAnotherProcessGoesOnWhenItIsKilled() throws Exception {
        Child first = start();
        first.awaitLine("wrote 5 entries");
        Child second = start();
        first.awaitLine("readers keep [1-9]");
        second.awaitLine("read [1-9]\\d* entries");
        first.kill();
        long acknowledged = 5 * first.linesAfter("wrote 5").count();

        second.awaitLine("wrote 5 entries");
        second.kill();
        Storage storage = Storage.open(data());
        try (FencedManifest manifest = FencedManifest.of(storage.manifestStore())) {
            List<String> listed = Segments.listedIn(manifest.read().content());
            assertThat((long) Segments.read(storage, listed).size()).isGreaterThanOrEqualTo(acknowledged + 5);
        }
        assertThat(children.linesAfter("Exception in thread")).isEmpty();
    }

    private Child start() throws IOException {
        return children.start(directory, Store.class, data(), "file:" + directory.resolve("leases"));
    }

    private String data() {
        return directory.resolve("store").toString();
    }
}
