import com.azure.storage.blob.BlobContainerClient;
import com.azure.storage.blob.BlobContainerClientBuilder;
import io.leasehold.ProviderOpener;
import io.leasehold.azure.blob.AzureBlobLeases;
import java.nio.file.Files;
import java.nio.file.Path;

/** The application passes a client with the SDK's default HTTP client, which our dependencies must not replace. */
public final class OwnAzure {
    public static ProviderOpener at(String uri) throws Exception {
        BlobContainerClient container = new BlobContainerClientBuilder()
                .connectionString(Files.readString(Path.of(uri.replaceFirst(".*connection-string-file=", ""))))
                .containerName("own")
                .buildClient();
        String http = container.getHttpPipeline().getHttpClient().getClass().getName();
        if (!http.contains("Netty")) {
            throw new IllegalStateException("the application has got " + http);
        }
        container.createIfNotExists();
        return AzureBlobLeases.using(container);
    }
}
