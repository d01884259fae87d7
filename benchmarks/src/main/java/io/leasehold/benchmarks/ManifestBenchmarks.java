package io.leasehold.benchmarks;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.ProviderSettings;
import io.leasehold.ProviderSettings.Setting;
import io.leasehold.benchmarks.Figure.Role;
import io.leasehold.benchmarks.Sampler.Sample;
import io.leasehold.benchmarks.Sampler.WarmUp;
import io.leasehold.manifest.FencedManifest;
import io.leasehold.s3.S3ManifestStore;
import java.net.URI;
import java.nio.ByteBuffer;
import java.util.List;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;

/** Measures a commit of a fenced manifest beside a bare {@code PutObject} with {@code If-Match}, on one client and with the same content. */
final class ManifestBenchmarks {

    private static final int CONTENT_BYTES = 1024;
    private static final int WRITES_OF_A_ROUND = 10;
    private static final Rounds ROUNDS = new Rounds(1, new WarmUp(15, 5), 31);

    private ManifestBenchmarks() {}

    static List<Figure> commits(Sampler sampler, String uri) throws Exception {
        ProviderSettings settings = ProviderSettings.parse(uri);
        String bucket = settings.hosts().get(0);
        try (S3Client s3 = clientOf(settings);
                LeaseClient leases = LeaseClient.open("local:manifest");
                Lease lease = leases.acquire("manifest")) {
            Contender ours = new Contender("leasehold", Role.OURS, uri, false, ttl -> fenced(s3, bucket, lease));
            Contender bare =
                    Contender.limit("PutObject with If-Match, SDK", S3Client.class, uri, ttl -> bare(s3, bucket));
            return ROUNDS.measure(sampler, List.of(ours, bare), (contender, clients, key) -> {
                long start = System.nanoTime();
                for (int write = 0; write < WRITES_OF_A_ROUND; write++) {
                    clients.get(0).library().acquire(key);
                }
                return List.of(
                        new Sample("a commit of 1 KiB", "us", (System.nanoTime() - start) / 1e3 / WRITES_OF_A_ROUND));
            });
        }
    }

    /** The bare write sends no checksum, which is the cheapest that the SDK can do. */
    private static S3Client clientOf(ProviderSettings settings) {
        return S3Client.builder()
                .endpointOverride(URI.create(settings.get(Setting.text("endpoint", "", "The server."))))
                .region(Region.of(settings.get(Setting.text("region", "", "Its region."))))
                .forcePathStyle(true)
                .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
                .build();
    }

    /** In place of taking a lock, the client writes once. */
    private static LockClient fenced(S3Client s3, String bucket, Lease lease) throws InterruptedException {
        FencedManifest manifest = FencedManifest.of(S3ManifestStore.of(s3, bucket, "fenced/MANIFEST"));
        FencedManifest.Writer writer = manifest.enter(lease.fence());
        return new LockClient(
                key -> {
                    writer.commit(newContent());
                    return () -> {};
                },
                manifest::close);
    }

    private static LockClient bare(S3Client s3, String bucket) {
        String[] eTag = {
            s3.putObject(put -> put.bucket(bucket).key("bare/MANIFEST"), RequestBody.fromBytes(newContent()))
                    .eTag()
        };
        return new LockClient(
                key -> {
                    eTag[0] = s3.putObject(
                                    put -> put.bucket(bucket)
                                            .key("bare/MANIFEST")
                                            .ifMatch(eTag[0]),
                                    RequestBody.fromBytes(newContent()))
                            .eTag();
                    return () -> {};
                },
                () -> {});
    }

    private static byte[] newContent() {
        return ByteBuffer.allocate(CONTENT_BYTES).putLong(System.nanoTime()).array();
    }
}
