package io.leasehold.azure.blob;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.azure.core.http.HttpHeaderName;
import com.azure.core.http.HttpHeaders;
import com.azure.storage.blob.BlobContainerClientBuilder;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderSettings;
import io.leasehold.UnsafeBackendException;
import io.leasehold.manifest.ManifestStore;
import io.leasehold.recordstore.RecordStore;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;

/** What the provider makes of answers that the emulator never gives, over a client of the application that would retry. */
class AzureBlobRequestsTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private final ScriptedAzure azure = new ScriptedAzure();
    private final BlobContainerClientBuilder client = azure.client();

    private Optional<String> write() throws Exception {
        try (ManifestStore store = AzureBlobManifestStore.of(client.buildClient(), "blob")) {
            return store.replace("0x1", new byte[] {1}, TIMEOUT);
        }
    }

    private Optional<ManifestStore.Stored> read() throws Exception {
        try (ManifestStore store = AzureBlobManifestStore.of(client.buildClient(), "blob")) {
            return store.read(TIMEOUT);
        }
    }

    private RecordStore connect() throws Exception {
        return new AzureBlobProviderFactory(settings -> Containers.of(client.buildClient(), settings))
                .connect(ProviderSettings.parse("azure-blob:///test"));
    }

    private ScriptedAzure afterOpening() {
        return azure.fail(409, "BlobAlreadyExists").fail(412, "ConditionNotMet");
    }

    private void assertOutcomeUnknownAfter(int requests) {
        Throwable error = catchThrowable(this::write);
        assertThat(error).isInstanceOf(RequestException.class);
        assertThat(Traces.of(error)).doesNotContain(ScriptedAzure.SIGNATURE);
        assertThat(azure.requests).hasSize(requests);
    }

    @ParameterizedTest
    @CsvSource({"500,OperationTimedOut", "500,InternalError", "502,''", "503,''", "408,''", "307,''", "201,''"})
    void aWriteWithoutAClearAnswerIsNotRepeated(int status, String code) {
        azure.fail(status, code).fail(412, "ConditionNotMet");
        assertOutcomeUnknownAfter(1);
    }

    @Test
    void theSdkDoesNotRepeatAWriteWhoseAnswerIsLost() {
        azure.loseAnswer().fail(412, "ConditionNotMet");
        assertOutcomeUnknownAfter(1);
    }

    @Test
    void aPolicyOfTheApplicationCannotRepeatAWrite() {
        client.addPolicy(
                (call, next) -> Mono.defer(() -> next.clone().process()).retry(2));
        azure.loseAnswer().fail(412, "ConditionNotMet");
        assertOutcomeUnknownAfter(1);
    }

    @Test
    void theRefusalOfARetryWithinTheHttpClientIsNotBelieved() {
        azure.then(request -> {
            ScriptedAzure.receive(request);
            assertThatThrownBy(() -> ScriptedAzure.receive(request)).hasMessageContaining("repeat a write");
            return new WholeResponse(
                    request, 412, new HttpHeaders(Map.of("x-ms-error-code", "ConditionNotMet")), new byte[0]);
        });
        assertOutcomeUnknownAfter(1);
    }

    @Test
    void aRetryThatCannotConnectDoesNotMakeASentWriteUnavailable() {
        azure.then(request -> {
            ScriptedAzure.receive(request);
            throw new UncheckedIOException(new ConnectException());
        });
        assertOutcomeUnknownAfter(1);
    }

    @Test
    void aWriteThatWasNotSentIsUnavailableAndCannotLeaveLater() {
        azure.then(request -> {
            throw new UncheckedIOException(new ConnectException());
        });
        assertThatThrownBy(this::write)
                .isInstanceOf(LeaseUnavailableException.class)
                .hasRootCauseInstanceOf(ConnectException.class);
        assertThatThrownBy(() -> ScriptedAzure.receive(azure.requests.get(0))).hasMessageContaining("repeat a write");
    }

    @Test
    void aThrottledWriteIsSentAgainWithItsCondition() throws Exception {
        azure.fail(503, "ServerBusy").fail(429, "").succeed("");
        assertThat(write()).contains("0x2");
        assertThat(azure.requests)
                .extracting(request -> request.getHeaders().getValue(HttpHeaderName.IF_MATCH))
                .hasSize(3)
                .containsOnly("\"0x1\"");
    }

    @ParameterizedTest
    @CsvSource({"412,ConditionNotMet", "403,AuthenticationFailed"})
    void aRefusalAfterThrottlingIsNotBelieved(int status, String code) {
        azure.fail(503, "ServerBusy").fail(status, code);
        assertOutcomeUnknownAfter(2);
    }

    @ParameterizedTest
    @CsvSource({
        "412,LeaseIdMissing,blob lease",
        "409,BlobArchived,rehydrate",
        "409,BlobImmutableDueToPolicy,immutability",
        "404,ContainerNotFound,create the container",
        "404,'',404",
        "404,ResourceNotFound,ResourceNotFound",
        "403,AuthorizationPermissionMismatch,Storage Blob Data Contributor",
        "403,AuthenticationFailed,expiry"
    })
    void aLastingErrorIsNeitherAConflictNorAMissingBlob(int status, String code, String words) {
        azure.fail(status, code).fail(status, code);
        for (Throwable error : List.of(catchThrowable(this::write), catchThrowable(this::read))) {
            assertThat(error).isInstanceOf(LeaseUnavailableException.class).hasMessageContaining(words);
            assertThat(Traces.of(error)).doesNotContain(ScriptedAzure.SIGNATURE);
        }
        assertThat(azure.requests).hasSize(2);
    }

    @Test
    void aReadIsRepeatedOnlyOnThePrimary() throws Exception {
        azure.fail(503, "ServerBusy").loseAnswer().fail(500, "InternalError").succeed("new");
        assertThat(read().orElseThrow().bytes()).asString(UTF_8).isEqualTo("new");
        assertThat(azure.requests)
                .extracting(request -> request.getUrl().getHost())
                .containsOnly("acme.blob.invalid");
    }

    @Test
    void aPolicyCannotSendAReadToTheSecondary() {
        client.addPolicy((call, next) -> {
            call.getHttpRequest().setUrl("https://acme-secondary.blob.invalid/test/blob");
            return next.process();
        });
        assertThatThrownBy(this::read).isInstanceOf(UnsafeBackendException.class);
        assertThat(azure.requests).isEmpty();
    }

    @Test
    void anEmptyBlobThatIsFilledDuringTheReadIsReadAgain() throws Exception {
        azure.fail(416, "InvalidRange")
                .answer(200, Map.of("ETag", "0x2", "Content-Length", "3"), "")
                .succeed("new");
        assertThat(read().orElseThrow().bytes()).asString(UTF_8).isEqualTo("new");
    }

    @Test
    void writesKeepTheEncryptionScopeOfTheClient() throws Exception {
        client.encryptionScope("tenant");
        azure.succeed("");
        write();
        assertThat(azure.requests.get(0).getHeaders().toMap()).containsEntry("x-ms-encryption-scope", "tenant");
    }

    @Test
    void aListGoesOnAfterAnEmptyPageAndAfterThrottling() throws Exception {
        afterOpening()
                .succeed(page("2!a+b=", "a.lease.json", "conditions", "other/c.lease.json"))
                .succeed(page("last"))
                .fail(503, "ServerBusy")
                .succeed(page("", "b.lease.json"));
        try (RecordStore store = connect()) {
            assertThat(store.scanKeys("", () -> TIMEOUT, unused -> {})).containsExactly("a", "b");
        }
        assertThat(azure.requests.get(3).getUrl().getQuery()).contains("marker=2%21a%2Bb%3D&");
        assertThat(azure.requests.get(5).getUrl().getQuery()).contains("marker=last&");
    }

    private static String page(String next, String... names) {
        String blobs = Stream.of(names)
                .map("<Blob><Name>leases/%s</Name></Blob>"::formatted)
                .collect(Collectors.joining());
        return "\uFEFF<?xml version='1.0' encoding='utf-8'?><EnumerationResults><Blobs>%s</Blobs><NextMarker>%s</NextMarker></EnumerationResults>"
                .formatted(blobs, next);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "<html>Please log in</html>", "<EnumerationResults><Blobs>"})
    void anotherAnswerIsNoEmptyList(String body) throws Exception {
        afterOpening().succeed(body);
        try (RecordStore store = connect()) {
            assertThatThrownBy(() -> store.keys("", TIMEOUT).iterator().hasNext())
                    .hasMessageContaining("no list of blobs");
        }
    }

    @Test
    void aServerThatIgnoresAConditionIsRefused() {
        azure.succeed("").succeed("");
        assertThatThrownBy(this::connect)
                .isInstanceOf(UnsafeBackendException.class)
                .hasMessageContaining("If-None-Match");
        azure.loseAnswer().fail(409, "BlobAlreadyExists").succeed("");
        assertThatThrownBy(this::connect)
                .isInstanceOf(UnsafeBackendException.class)
                .hasMessageContaining("If-Match");
    }

    @Test
    void onlyACostlyAccountGetsAdvice() throws Exception {
        afterOpening()
                .answer(200, Map.of("x-ms-access-tier", "Hot"), "")
                .succeed("")
                .answer(202, Map.of("x-ms-delete-type-permanent", "true"), "")
                .answer(200, Map.of("x-ms-access-tier", "Cool", "x-ms-version-id", "1"), "")
                .succeed("")
                .answer(202, Map.of("x-ms-delete-type-permanent", "false"), "");
        try (RecordStore store = connect()) {
            assertThat(store.advice(TIMEOUT)).isEmpty();
            assertThat(store.advice(TIMEOUT).toString()).contains("versioning", "tier Cool", "Soft delete");
        }
    }

    @Test
    void aBlobThatChangedDuringTheRequestIsAskedAgain() throws Exception {
        azure.fail(409, "BlobModifiedWhileReading")
                .succeed("")
                .fail(409, "BlobModifiedWhileReading")
                .succeed("x");
        assertThat(write()).isPresent();
        assertThat(read()).isPresent();
    }

    @Test
    void aListSendsItsPrefix() throws Exception {
        String empty = "<EnumerationResults><Blobs/><NextMarker/></EnumerationResults>";
        afterOpening().succeed(empty).succeed(empty);
        try (RecordStore store = connect()) {
            azure.requests.clear();
            assertThat(store.keys("job/", TIMEOUT).iterator()).isExhausted();
        }
        assertThat(azure.requests)
                .extracting(request -> request.getUrl().getQuery().replaceFirst(".*prefix=([^&]*).*", "$1"))
                .containsExactly("leases%2Fjob_2f", "leases%2F__");
    }

    @ParameterizedTest
    @ValueSource(strings = {"acct.blob.core.usgovcloudapi.net", "acct.z12.blob.storage.azure.net"})
    void theUrlOfASignatureKeepsItsHost(String host) {
        assertThat(Login.ofSas("a file", "https://" + host + "/locks?sv=1&sig=x")
                        .endpoint())
                .isEqualTo("https://" + host);
    }

    @ParameterizedTest
    @CsvSource({
        "azure-blob:///other,container 'other'",
        "azure-blob://other/test,account 'other'",
        "azure-blob:///test?sas-file=x,passes a client"
    })
    void aUriMayNotContradictTheClient(String uri, String words) {
        assertThatThrownBy(
                        () -> AzureBlobLeases.using(client.buildClient(), uri).open())
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(words);
    }
}
