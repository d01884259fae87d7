package io.leasehold.compatibility;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.leasehold.Fence;
import io.leasehold.FencingToken;
import io.leasehold.LeaseId;
import io.leasehold.azure.blob.AzureBlobManifestStore;
import io.leasehold.manifest.FencedManifest;
import io.leasehold.manifest.ManifestStore;
import io.leasehold.s3.S3ManifestStore;
import java.nio.file.Path;
import java.util.Set;

/** Writes a manifest beside the leases: two writers commit, and a third one only enters. {@link Manifests} reads it. */
final class ManifestScenario {

    static final String NAME = "MANIFEST";
    static final Set<String> STORES = Set.of("file", "s3", "azure-blob");

    /** It has an empty line and bytes that are no text. */
    static final byte[] CONTENT = "segment-1\n\nsegment-2\r\n\0\u00ff".getBytes(ISO_8859_1);

    static final long REVISION = 5;
    static final long LAST_WRITER = 3;

    private ManifestScenario() {}

    /** Opens the manifest in the bucket or container of the leases, or else in the directory. */
    static FencedManifest open(String leases, Path directory) {
        String object = leases.replace("&create=true", "").replace("?", "/data/" + NAME + "?");
        if (leases.startsWith("s3:")) {
            return FencedManifest.of(S3ManifestStore.open(object));
        } else if (leases.startsWith("azure-blob:")) {
            return FencedManifest.of(AzureBlobManifestStore.open(object));
        }
        return FencedManifest.of(ManifestStore.file(directory.resolve(NAME)));
    }

    static void write(String leases, Path directory) throws InterruptedException {
        try (FencedManifest manifest = open(leases, directory)) {
            FencedManifest.Writer first = manifest.enter(fence(1));
            first.commit(new byte[] {1});
            first.confirm();
            manifest.enter(fence(2)).commit(CONTENT);
            manifest.enter(fence(LAST_WRITER));
        }
    }

    static Fence fence(long writer) {
        return new Fence("b\u00fccher: 1", new FencingToken(Scenario.LOWEST_TERM, writer), new LeaseId(7, writer));
    }
}
