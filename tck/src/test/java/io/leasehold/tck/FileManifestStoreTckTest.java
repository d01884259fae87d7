package io.leasehold.tck;

import io.leasehold.manifest.ManifestStore;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;

class FileManifestStoreTckTest extends ManifestStoreTck {

    @TempDir
    private Path directory;

    @Override
    protected ManifestStore open() {
        return ManifestStore.file(directory.resolve("MANIFEST"));
    }
}
