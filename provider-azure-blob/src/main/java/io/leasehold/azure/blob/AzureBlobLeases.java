package io.leasehold.azure.blob;

import com.azure.storage.blob.BlobContainerClient;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderSettings;
import io.leasehold.spi.LinkageErrors;
import io.leasehold.spi.ProviderBuilder;
import io.leasehold.spi.WriteLeaseProvider;
import java.util.function.Function;

/** Opens a provider on the {@link BlobContainerClient} or the connection string that the application has already. */
public final class AzureBlobLeases implements ProviderBuilder {

    private final String uri;
    private final Function<ProviderSettings, Container> containers;

    private AzureBlobLeases(String uri, Function<ProviderSettings, Container> containers) {
        this.uri = uri;
        this.containers = containers;
    }

    /**
     * Keeps the leases in the folder {@code leases} of the client's container. Does not block.
     *
     * @param client any; its retries and its secondary host are left out for these requests
     */
    public static AzureBlobLeases using(BlobContainerClient client) {
        return using(client, "azure-blob:///" + client.getBlobContainerName());
    }

    /**
     * Does the same as {@link #using(BlobContainerClient)}, with another folder or with settings.
     *
     * @param uri as {@code azure-blob:///container/folder}, with the client's container, and without settings for the endpoint or for credentials
     */
    public static AzureBlobLeases using(BlobContainerClient client, String uri) {
        return new AzureBlobLeases(uri, settings -> Containers.of(client, settings));
    }

    /**
     * Starts with a connection string, for example one from a vault. Does not block.
     *
     * @param connectionString as the Azure portal shows it, with an account key or a shared access signature
     * @param uri as {@code azure-blob:///container/folder}, without settings for credentials
     */
    public static AzureBlobLeases usingConnectionString(String connectionString, String uri) {
        return new AzureBlobLeases(uri, settings -> Containers.open(settings, connectionString));
    }

    @Override
    public WriteLeaseProvider open(ProviderContext context) {
        return LinkageErrors.whileOpening(
                () -> new AzureBlobProviderFactory(containers).create(ProviderSettings.parse(uri), context));
    }
}
