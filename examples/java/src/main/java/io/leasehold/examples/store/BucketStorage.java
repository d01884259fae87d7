package io.leasehold.examples.store;

import io.leasehold.ProviderSettings;
import io.leasehold.ProviderSettings.Setting;
import io.leasehold.manifest.ManifestStore;
import io.leasehold.s3.S3ManifestStore;
import java.net.URI;
import java.nio.file.NoSuchFileException;
import java.util.List;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;

/** Keeps the store in a bucket, below {@code FOLDER/store/}. Processes of any host can share it. */
final class BucketStorage implements Storage {

    private final S3Client s3;
    private final String bucket;
    private final String folder;
    private final String segments;

    /** Takes {@code s3://bucket/folder}, with the optional settings {@code endpoint} and {@code region}. */
    BucketStorage(String uri) {
        ProviderSettings settings = ProviderSettings.parse(uri);
        if (settings.hosts().size() != 1) {
            throw new IllegalArgumentException("'" + settings + "' is not of the form s3://bucket/folder");
        }
        String endpoint = settings.get(Setting.text("endpoint", "", "Another server than Amazon's."));
        String region = settings.get(Setting.text("region", "", "The AWS region."));
        S3ClientBuilder client = S3Client.builder();
        if (!endpoint.isEmpty()) {
            client.endpointOverride(URI.create(endpoint)).forcePathStyle(true);
        }
        if (!region.isEmpty()) {
            client.region(Region.of(region));
        }
        this.s3 = client.build();
        this.bucket = settings.hosts().get(0);
        this.folder = (settings.path() + "/store/").replaceAll("/+", "/").substring(1);
        this.segments = folder + "segments/";
    }

    @Override
    public ManifestStore manifestStore() {
        return S3ManifestStore.of(s3, bucket, folder + "MANIFEST");
    }

    @Override
    public void write(String segment, byte[] bytes) {
        s3.putObject(put -> put.bucket(bucket).key(segments + segment), RequestBody.fromBytes(bytes));
    }

    @Override
    public byte[] read(String segment) throws NoSuchFileException {
        try {
            return s3.getObjectAsBytes(get -> get.bucket(bucket).key(segments + segment))
                    .asByteArray();
        } catch (NoSuchKeyException e) {
            NoSuchFileException gone = new NoSuchFileException(segments + segment);
            gone.initCause(e);
            throw gone;
        }
    }

    @Override
    public List<String> list() {
        return s3.listObjectsV2Paginator(list -> list.bucket(bucket).prefix(segments)).contents().stream()
                .map(object -> object.key().substring(segments.length()))
                .toList();
    }

    @Override
    public void delete(String segment) {
        s3.deleteObject(delete -> delete.bucket(bucket).key(segments + segment));
    }
}
