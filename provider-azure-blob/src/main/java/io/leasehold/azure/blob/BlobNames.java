package io.leasehold.azure.blob;

import io.leasehold.recordstore.spi.KeyNames;
import java.util.List;

/**
 * Names the blob of a key: {@code leases/orders-db.lease.json}.
 *
 * @param folder the beginning of all names, with a slash at its end
 */
record BlobNames(String folder) {

    private static final String SUFFIX = ".lease.json";
    private static final int MAX_FOLDER_LENGTH = Location.MAX_NAME_LENGTH - KeyNames.MAX_LENGTH - SUFFIX.length() - 1;

    static BlobNames in(String path) {
        String folder = path.isEmpty() ? "leases" : path.replaceFirst("/$", "");
        return new BlobNames(Location.requirePath("the folder", folder, MAX_FOLDER_LENGTH) + "/");
    }

    String of(String key) {
        return folder + KeyNames.of(key) + SUFFIX;
    }

    String probe() {
        return folder + "conditions";
    }

    /** Returns the keys that begin with the prefix. Leaves out blobs that are no records. */
    List<String> keys(List<String> blobs, String prefix) {
        List<String> names = blobs.stream()
                .filter(blob -> blob.startsWith(folder) && blob.endsWith(SUFFIX))
                .map(blob -> blob.substring(folder.length(), blob.length() - SUFFIX.length()))
                .toList();
        return KeyNames.keys(names, prefix);
    }
}
