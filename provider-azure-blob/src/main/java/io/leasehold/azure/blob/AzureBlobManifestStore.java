package io.leasehold.azure.blob;

import com.azure.storage.blob.BlobContainerClient;
import io.leasehold.ProviderSettings;
import io.leasehold.manifest.ManifestStore;
import io.leasehold.spi.LinkageErrors;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Keeps a {@link io.leasehold.manifest.FencedManifest} in one block blob of Azure Blob Storage.
 *
 * <p>Readers need the right to read the blob. Writers also need the right to write it, and to write the empty blob {@code NAME.conditions}, with which they
 * check that the server keeps conditions. Thread-safe.
 */
public final class AzureBlobManifestStore implements ManifestStore {

    private static final String PROBE_SUFFIX = ".conditions";

    private final String name;
    private final Blobs blobs;

    private AzureBlobManifestStore(String name, Supplier<Container> container) {
        this.name = Location.requirePath(
                "the name of the manifest", name, Location.MAX_NAME_LENGTH - PROBE_SUFFIX.length());
        this.blobs = new Blobs(LinkageErrors.whileOpening(container));
    }

    /**
     * Uses the application's client. Sends nothing.
     *
     * @param client any; its retries and its secondary host are left out for these requests
     * @param name of the blob, such as {@code orders/MANIFEST}
     * @throws IllegalArgumentException if no blob can have that name
     * @throws io.leasehold.UnsafeBackendException if the client's endpoint is a secondary
     */
    public static ManifestStore of(BlobContainerClient client, String name) {
        return new AzureBlobManifestStore(name, () -> Containers.of(client));
    }

    /**
     * Uses connections of its own, and finds credentials as the provider does. Sends nothing.
     *
     * @param uri as {@code azure-blob://account/container/orders/MANIFEST}, with the provider's settings for credentials, {@code endpoint} and {@code tls-ca}
     * @throws IllegalArgumentException if the URI has another form or another setting, or if there are no credentials
     * @throws io.leasehold.UnsafeBackendException if the endpoint is a secondary
     */
    public static ManifestStore open(String uri) {
        ProviderSettings settings = ProviderSettings.parse(uri);
        String name = Location.of(settings).path();
        settings.requireOnly(AccessSettings.ALL);
        return new AzureBlobManifestStore(name, () -> Containers.open(settings, System.getenv()));
    }

    @Override
    public String location() {
        return blobs.url(name);
    }

    @Override
    public Optional<Stored> read(Duration timeout) throws Exception {
        return blobs.get(name, MAX_BYTES, timeout);
    }

    @Override
    public String version(Duration timeout) throws Exception {
        return blobs.properties(name, timeout).map(Answer::version).orElse(ABSENT);
    }

    @Override
    public Optional<String> replace(String expected, byte[] bytes, Duration timeout) throws Exception {
        return blobs.put(name, expected, bytes, timeout);
    }

    @Override
    public void requireConditions(Duration timeout) throws Exception {
        new ConditionProbe(blobs, name + PROBE_SUFFIX, timeout).run(false);
    }

    @Override
    public void close() {
        blobs.close();
    }
}
