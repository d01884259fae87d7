package io.leasehold.azure.blob;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.azure.core.util.BinaryData;
import com.azure.storage.blob.BlobClient;
import com.azure.storage.blob.BlobContainerClient;
import com.azure.storage.blob.sas.BlobContainerSasPermission;
import com.azure.storage.blob.sas.BlobServiceSasSignatureValues;
import com.azure.storage.blob.specialized.BlobLeaseClientBuilder;
import io.leasehold.InvalidLeaseRecordException;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderSettings;
import io.leasehold.manifest.ManifestStore;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.json.RecordCodec;
import io.leasehold.tck.EveryFeature;
import io.leasehold.tck.FaultProxy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What only a container has, on Azurite. Each test has a container of its own. */
@Tag("servers")
@Tag("slow")
class AzureBlobProviderTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final LeaseRecord RECORD = LeaseRecord.neverUsed("key");

    @TempDir
    private static Path directory;

    private static Azurite azurite;

    private final String name = UUID.randomUUID().toString();
    private final BlobContainerClient container = azurite.container(name);
    private final BlobClient blob = container.getBlobClient("leases/key.lease.json");

    @BeforeAll
    static void start() {
        azurite = Azurite.start(directory);
    }

    @AfterAll
    static void stop() {
        azurite.close();
    }

    @BeforeEach
    void createContainer() {
        container.create();
    }

    private static RecordStore connect(String uri) throws Exception {
        return new AzureBlobProviderFactory().connect(ProviderSettings.parse(uri));
    }

    private String sas(String permissions, int days) {
        return container.generateSas(new BlobServiceSasSignatureValues(
                OffsetDateTime.now(ZoneOffset.UTC).plusDays(days), BlobContainerSasPermission.parse(permissions)));
    }

    private String uriWith(String sas) throws IOException {
        return azurite.uri(name).replaceFirst("account-key-file=.*", "") + "sas-file="
                + Files.writeString(directory.resolve(name), sas + "\r\n");
    }

    @Test
    void allWaysToOpenShareTheLeases() throws Exception {
        String text = "BlobEndpoint=" + azurite.endpoint() + ";SharedAccessSignature=" + sas("rw", 1);
        try (LeaseClient own = LeaseClient.builder()
                        .provider(AzureBlobLeases.using(container))
                        .open();
                LeaseClient byText = LeaseClient.builder()
                        .provider(AzureBlobLeases.usingConnectionString(text, "azure-blob:///" + name))
                        .open();
                LeaseClient byUri = LeaseClient.open(azurite.uri(name));
                Lease lease = own.tryAcquire("key").orElseThrow()) {
            assertThat(byText.tryAcquire("key")).isEmpty();
            assertThat(byUri.tryAcquire("key")).isEmpty();
        }
        assertThat(RecordCodec.decode("key", blob.downloadContent().toBytes()).generation())
                .isPositive();
    }

    @Test
    void thePermissionsOfTheReadmeServeEveryFeature() throws Exception {
        EveryFeature.use(uriWith(sas("rwdl", 1)));
    }

    @Test
    void aReaderOfAManifestNeedsOnlyThePermissionToRead() throws Exception {
        try (ManifestStore store =
                AzureBlobManifestStore.open(uriWith(sas("r", 1)).replace("?", "/MANIFEST?"))) {
            assertThat(store.read(TIMEOUT)).isEmpty();
            assertThat(store.version(TIMEOUT)).isEqualTo(ManifestStore.ABSENT);
            assertThatThrownBy(() -> store.requireConditions(TIMEOUT))
                    .isInstanceOf(LeaseUnavailableException.class)
                    .hasMessageContaining("rwdl");
        }
    }

    @Test
    void aRenewedSignatureNeedsNoRestart() throws Exception {
        try (ManifestStore store =
                AzureBlobManifestStore.open(uriWith(sas("rw", -1)).replace("?", "/MANIFEST?"))) {
            assertThatThrownBy(() -> store.read(TIMEOUT)).hasMessageContaining("expiry");
            uriWith(container.getBlobContainerUrl() + "?" + sas("rw", 1));
            assertThat(store.replace(ManifestStore.ABSENT, new byte[] {1}, TIMEOUT))
                    .isPresent();
        }
    }

    @Test
    void aSignatureThatEndsSoonGetsAdvice() throws Exception {
        try (RecordStore soon = connect(uriWith(sas("rw", 13)));
                RecordStore late = connect(uriWith(sas("rw", 15)))) {
            assertThat(soon.advice(TIMEOUT).toString()).contains("expires at");
            assertThat(late.advice(TIMEOUT)).singleElement().asString().contains("Azurite");
        }
    }

    @Test
    void aMissingContainerIsNeverAFreeKey() throws Exception {
        try (RecordStore store = connect(azurite.uri(name) + "&create=true");
                ManifestStore manifest = AzureBlobManifestStore.of(container, "MANIFEST")) {
            RecordStore.Version version = store.compareAndSet("key", RecordStore.Version.ABSENT, RECORD, TIMEOUT)
                    .version()
                    .orElseThrow();
            container.delete();
            assertThat(Arrays.asList(
                            catchThrowable(() -> store.read("key", TIMEOUT)),
                            catchThrowable(() -> store.compareAndSet("key", version, RECORD, TIMEOUT)),
                            catchThrowable(
                                    () -> store.compareAndSet("key", RecordStore.Version.ABSENT, RECORD, TIMEOUT)),
                            catchThrowable(() -> store.delete("key", version, TIMEOUT)),
                            catchThrowable(
                                    () -> store.keys("", TIMEOUT).iterator().hasNext()),
                            catchThrowable(() -> manifest.read(TIMEOUT)),
                            catchThrowable(() -> manifest.version(TIMEOUT)),
                            catchThrowable(() -> manifest.replace(version.text(), new byte[] {1}, TIMEOUT)),
                            catchThrowable(() -> LeaseClient.open(azurite.uri(name)))))
                    .allSatisfy(error -> assertThat(error)
                            .isInstanceOf(LeaseUnavailableException.class)
                            .hasMessageContaining("ContainerNotFound"));
        }
        connect(azurite.uri(name) + "&create=true").close();
        assertThat(container.exists()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 100, 3_000_000})
    void aForeignBlobIsNeitherDownloadedNorReplaced(int size) {
        blob.getBlockBlobClient().upload(BinaryData.fromBytes(new byte[size]));
        try (FaultProxy proxy = azurite.newProxy();
                LeaseClient leases = LeaseClient.open(azurite.uri(name, proxy))) {
            assertThatThrownBy(() -> leases.tryAcquire("key")).isInstanceOf(InvalidLeaseRecordException.class);
            assertThat(proxy.bytes(FaultProxy.Direction.TO_CLIENT)).isLessThan(50_000);
        }
        assertThat(blob.getProperties().getBlobSize()).isEqualTo(size);
    }

    @Test
    void aBlobLeaseOfAnotherProgramIsNamed() throws Exception {
        try (RecordStore store = connect(azurite.uri(name))) {
            RecordStore.Version version = store.compareAndSet("key", RecordStore.Version.ABSENT, RECORD, TIMEOUT)
                    .version()
                    .orElseThrow();
            new BlobLeaseClientBuilder().blobClient(blob).buildClient().acquireLease(-1);
            assertThatThrownBy(() -> store.compareAndSet("key", version, RECORD, TIMEOUT))
                    .hasMessageContaining("blob lease");
            assertThatThrownBy(() -> store.delete("key", version, TIMEOUT)).hasMessageContaining("blob lease");
        }
    }

    @Test
    void aFolderWithOddLettersIsListedBeyondOnePage() throws Exception {
        List<String> keys = IntStream.range(0, 1010).mapToObj(i -> "key-" + i).toList();
        try (RecordStore store = connect(azurite.uri(name + "/Z%C3%BCrich%20&%20co/a"))) {
            for (String key : keys) {
                store.compareAndSet(key, RecordStore.Version.ABSENT, LeaseRecord.neverUsed(key), TIMEOUT);
            }
            assertThat(store.scanKeys("", () -> TIMEOUT, unused -> {})).containsExactlyInAnyOrderElementsOf(keys);
        }
        assertThat(container.getBlobClient("Zürich & co/a/key-0.lease.json").exists())
                .isTrue();
    }
}
