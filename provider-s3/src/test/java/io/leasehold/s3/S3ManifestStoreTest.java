package io.leasehold.s3;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Fence;
import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.LeaseId;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.manifest.FencedManifest;
import io.leasehold.manifest.ManifestStore;
import io.leasehold.tck.FaultProxy;
import io.leasehold.tck.ManifestStoreTck;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;

/** The TCK for manifests on MinIO, and what only a bucket has. */
@Tag("servers")
class S3ManifestStoreTest extends ManifestStoreTck {

    private static final Fence FENCE = Fence.parse("1-1:" + LeaseId.random() + ":orders");
    private static final byte[] CONTENT = {1, 2, 3};

    @TempDir
    private static Path directory;

    private static S3Server server;

    private final String key = UUID.randomUUID() + "/MANIFEST";
    private final FaultProxy proxy =
            FaultProxy.to(new InetSocketAddress(InetAddress.getLoopbackAddress(), server.port()));

    @BeforeAll
    static void start() throws IOException {
        server = S3Server.start(directory);
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @AfterEach
    void closeProxy() {
        proxy.close();
    }

    @Override
    protected ManifestStore open() {
        return S3ManifestStore.open(S3Server.uri(proxy.address().getPort()).replace("?", "/" + key + "?"));
    }

    @Override
    protected boolean loseNextAnswer() {
        var unused = proxy.drop(
                FaultProxy.Direction.TO_CLIENT, answer -> new String(answer, ISO_8859_1).startsWith("HTTP/1.1 200"));
        return true;
    }

    @Override
    protected boolean silence() {
        proxy.cut();
        return true;
    }

    private S3ClientBuilder throughTheProxy() {
        return S3Client.builder()
                .endpointOverride(
                        URI.create("http://127.0.0.1:" + proxy.address().getPort()))
                .forcePathStyle(true);
    }

    @Test
    void theClientOfTheApplicationStaysOpenAndRepeatsNoWrite() throws Exception {
        try (S3Client s3 = throughTheProxy().build()) {
            try (ManifestStore store = S3ManifestStore.of(s3, "test", key)) {
                loseNextAnswer();
                assertThatThrownBy(() -> store.replace(ManifestStore.ABSENT, CONTENT, Duration.ofMinutes(1)))
                        .isNotInstanceOf(LeaseUnavailableException.class);
            }
            assertThat(s3.getObjectAsBytes(get -> get.bucket("test").key(key)).asByteArray())
                    .isEqualTo(CONTENT);
        }
    }

    @Test
    void aReaderNeedsOnlyTheRightToReadAndAsksForChangesWithoutTheContent() throws Exception {
        try (S3Client s3 = server.client();
                S3Client anybody = throughTheProxy()
                        .credentialsProvider(AnonymousCredentialsProvider.create())
                        .build();
                FencedManifest writing = FencedManifest.of(S3ManifestStore.of(s3, "test", key));
                FencedManifest reading = FencedManifest.of(S3ManifestStore.of(anybody, "test", key))) {
            s3.putBucketPolicy(put -> put.bucket("test").policy("""
                    {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Principal": {"AWS": ["*"]},
                      "Action": ["s3:GetObject"], "Resource": ["arn:aws:s3:::test/%s"]}]}""".formatted(key)));
            FencedManifest.Writer writer = writing.enter(FENCE);
            writer.commit(new byte[100_000]);
            FencedManifest.Snapshot snapshot = reading.read();
            assertThat(snapshot.content()).hasSize(100_000);
            long received = proxy.bytes(FaultProxy.Direction.TO_CLIENT);

            assertThat(reading.hasChangedSince(snapshot)).isFalse();
            writer.commit(new byte[100_000]);
            assertThat(reading.hasChangedSince(snapshot)).isTrue();

            assertThat(proxy.bytes(FaultProxy.Direction.TO_CLIENT) - received).isLessThan(50_000);
            assertThatThrownBy(() -> reading.enter(FENCE))
                    .isInstanceOf(LeaseUnavailableException.class)
                    .hasMessageContaining("needed: s3:PutObject");
        }
    }

    @Test
    void aMissingBucketIsNoEmptyManifest() throws Exception {
        try (S3Client s3 = server.client();
                FencedManifest empty = FencedManifest.of(S3ManifestStore.of(s3, "test", key));
                FencedManifest missing = FencedManifest.of(S3ManifestStore.of(s3, "no-such-bucket", key))) {
            FencedManifest.Snapshot nothing = empty.read();

            assertThatThrownBy(missing::read)
                    .isInstanceOf(LeaseUnavailableException.class)
                    .hasMessageContaining("NoSuchBucket");
            assertThatThrownBy(() -> missing.hasChangedSince(nothing)).hasMessageContaining("NoSuchBucket");
        }
    }

    @Test
    void anObjectThatIsTooLongForAManifestIsRefused() {
        try (S3Client s3 = server.client();
                FencedManifest manifest = FencedManifest.of(S3ManifestStore.of(s3, "test", key))) {
            s3.putObject(
                    put -> put.bucket("test").key(key), RequestBody.fromBytes(new byte[2 * ManifestStore.MAX_BYTES]));

            assertThatThrownBy(manifest::read).isInstanceOf(InvalidLeaseRecordException.class);
        }
    }
}
