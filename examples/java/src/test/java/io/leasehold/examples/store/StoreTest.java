package io.leasehold.examples.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.Fence;
import io.leasehold.FencingToken;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseId;
import io.leasehold.examples.support.Child;
import io.leasehold.examples.support.Children;
import io.leasehold.manifest.FencedManifest;
import io.leasehold.servers.MinioLauncher;
import io.leasehold.servers.RunningServer;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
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

    @Test
    void aWriterThatTheManifestRefusesStepsDownAndNamesTheRemedy() throws Exception {
        try (FencedManifest manifest = FencedManifest.of(Storage.open(data()).manifestStore())) {
            manifest.enter(new Fence("store", new FencingToken(1, Long.MAX_VALUE), LeaseId.random()));
        }
        Child refused = start();
        refused.awaitLine("steps down: .* refuses token 1-\\d+ .*--term 2");
        try (LeaseClient leases = LeaseClient.open("file:" + directory.resolve("leases"))) {
            leases.admin().raiseLowestTerm(2, Duration.ofMinutes(1), damage -> {});
        }
        refused.awaitLine("wrote 5 entries");
    }

    @Test
    @Tag("slow")
    void anOutageOfTheBucketIsSurvived() throws Exception {
        try (RunningServer minio = new MinioLauncher(directory.resolve("minio"), "test").start()) {
            Child store = children.start(directory, Store.class, minio.uri(), "file:" + directory.resolve("leases"));
            store.awaitLine("wrote 5 entries");
            minio.process().kill();
            store.awaitLine("tries again: Unable to execute");
            long before = store.linesAfter("wrote 5").count();
            minio.process().start();
            await().atMost(Duration.ofMinutes(1))
                    .until(() -> store.linesAfter("wrote 5").count() > before);
        }
    }
}
