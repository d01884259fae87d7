package io.leasehold.examples.store;

import io.leasehold.manifest.ManifestStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** Where the store is: segments, which never change, and the manifest that lists the current ones. It knows no leases. */
interface Storage {

    /** Opens a bucket for {@code s3://bucket/folder}, and a directory for any other text. */
    static Storage open(String location) throws IOException {
        return location.startsWith("s3:") ? new BucketStorage(location) : new DirectoryStorage(Path.of(location));
    }

    /** Opens the place of the manifest. The caller closes it. */
    ManifestStore manifestStore();

    /** Writes a new segment. It is durable when this returns. */
    void write(String segment, byte[] bytes) throws IOException;

    /** Throws {@link java.nio.file.NoSuchFileException} if the segment is gone. */
    byte[] read(String segment) throws IOException;

    /** All segments, also those that the manifest does not list. */
    List<String> list() throws IOException;

    /** Does nothing if the segment is gone. */
    void delete(String segment) throws IOException;
}
