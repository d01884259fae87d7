package io.leasehold.compatibility;

import io.leasehold.servers.MinioLauncher;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;

/** MinIO. */
final class S3Store extends EntryStore {

    private static final String BUCKET = "leases";

    private final String endpoint = "http://127.0.0.1:" + port;

    S3Store(Path work) {
        super(work);
    }

    @Override
    public String start() {
        return run(new MinioLauncher(work, BUCKET));
    }

    private S3Client client() {
        return S3Client.builder()
                .endpointOverride(URI.create(endpoint))
                .forcePathStyle(true)
                .build();
    }

    @Override
    List<Entry> read() {
        try (S3Client client = client()) {
            return client.listObjectsV2Paginator(list -> list.bucket(BUCKET)).contents().stream()
                    .map(object -> Entry.of(
                            object.key(),
                            client.getObjectAsBytes(get -> get.bucket(BUCKET).key(object.key()))
                                    .asByteArray()))
                    .toList();
        }
    }

    @Override
    void clear() {
        try (S3Client client = client()) {
            read().forEach(entry ->
                    client.deleteObject(delete -> delete.bucket(BUCKET).key(entry.name())));
        }
    }

    @Override
    void write(List<Entry> entries) {
        try (S3Client client = client()) {
            entries.forEach(entry -> client.putObject(
                    put -> put.bucket(BUCKET).key(entry.name()), RequestBody.fromBytes(entry.value())));
        }
    }
}
