package io.leasehold.azure.blob;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.leasehold.ProviderSettings;
import io.leasehold.UnsafeBackendException;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which container a URI and its credentials lead to. No test sends a request. */
class AzureBlobSettingsTest {

    private static final String SECRET = "c2VjcmV0c2VjcmV0";
    private static final String PORTAL =
            "DefaultEndpointsProtocol=https;AccountName=acme;AccountKey=KEY;EndpointSuffix=core.invalid";

    private static String url(String uri, String variable, String value) {
        return Containers.open(ProviderSettings.parse(withSecret(uri)), Map.of(variable, withSecret(value)))
                .url();
    }

    private static String url(String uri, String connectionString) {
        return url(uri, "AZURE_STORAGE_CONNECTION_STRING", connectionString);
    }

    private static String withSecret(String text) {
        return text.replace("KEY", SECRET + "AA==");
    }

    @ParameterizedTest
    @CsvSource({
        PORTAL + ",https://acme.blob.core.invalid",
        "\"" + PORTAL + ";\",https://acme.blob.core.invalid",
        "accountname=acme; accountkey=KEY,https://acme.blob.core.windows.net",
        "BlobEndpoint=https://acme.blob.invalid/;QueueEndpoint=https://acme.queue.invalid/;SharedAccessSignature=sv=2022-11-02&se=2030-01-01T00:00:00Z&sig=KEY,https://acme.blob.invalid",
        "UseDevelopmentStorage=true,http://127.0.0.1:10000/devstoreaccount1",
        "UseDevelopmentStorage=true;DevelopmentStorageProxyUri=http://azurite,http://azurite:10000/devstoreaccount1"
    })
    void aConnectionStringNamesTheEndpoint(String text, String endpoint) {
        assertThat(url("azure-blob:///test", text)).isEqualTo(endpoint + "/test");
    }

    @Test
    void aUriNamesTheAccountOrItsHost() {
        assertThat(url("azure-blob://acme/test/folder", "AZURE_STORAGE_KEY", "KEY"))
                .isEqualTo("https://acme.blob.core.windows.net/test");
        assertThat(url("azure-blob://acme.blob.invalid/test", "AZURE_STORAGE_SAS_TOKEN", "?sv=1&sig=KEY"))
                .isEqualTo("https://acme.blob.invalid/test");
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
    void aFileFromWindowsIsReadAndPrecedesTheEnvironment(String charset, @TempDir Path directory) throws IOException {
        Path file = Files.writeString(
                directory.resolve("secret"),
                "\uFEFF\r\n " + withSecret(PORTAL).replace(";", ";\r\n") + " \r\n\r\n",
                Charset.forName(charset));
        assertThat(url("azure-blob://acme/test?connection-string-file=" + file, "UseDevelopmentStorage=true"))
                .isEqualTo("https://acme.blob.core.invalid/test");
    }

    @ParameterizedTest
    @CsvSource({
        "//acme/test,'',has no credentials",
        "//other/test," + PORTAL + ",is for 'acme'",
        "//acme," + PORTAL + ",names no container",
        "//acme/Test," + PORTAL + ",names no container",
        PORTAL + ",'',names no container",
        "//acme:KEY@acme/test,'',Credentials belong",
        "//127.0.0.1:10000/test,'',setting 'endpoint'",
        "///test,KEY,either AccountKey",
        "///test," + SECRET + ",malformed",
        "///test,AccountName=acme;AccountKey=KEY!,Base64",
        "///test,AccountName=KEY;AccountKey=KEY,AccountName",
        "///test,AccountName=acme;SharedAccessSignature=sig=KEY%,whole token",
        "///test," + PORTAL + ";AccountKey=KEY,each name once",
        "///test," + PORTAL + ";BlobEndpoint=https://acme.invalid?sig=KEY,not of the form",
        "///test?endpoint=https://acme.blob.core.invalid/test," + PORTAL + ",without a container",
        "//acme/test?account-key-file=KEY,'',not the secret itself",
        "//acme/test?sas-file=missing,'',does not exist",
        "//acme/test?sas-file=a&account-key-file=b,'',one of them",
        "//acme/test?client-id=a," + PORTAL + ",identity",
        "//acme/test?identity=workload,'',AZURE_FEDERATED_TOKEN_FILE"
    })
    void aMistakeIsNamedWithoutTheSecret(String uri, String connectionString, String words) {
        Throwable error = catchThrowable(() -> url("azure-blob:" + uri, connectionString));
        assertThat(error).isInstanceOf(IllegalArgumentException.class).hasMessageContaining(words);
        assertThat(Traces.of(error)).doesNotContainIgnoringCase(SECRET);
    }

    @ParameterizedTest
    @ValueSource(strings = {"https://acme-secondary.blob.invalid", "http://127.0.0.1:10000/acme-secondary/"})
    void aSecondaryIsRefused(String endpoint) {
        assertThatThrownBy(() -> url("azure-blob:///test?endpoint=" + endpoint, PORTAL))
                .isInstanceOf(UnsafeBackendException.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"a//b", "../other", "a./b", "a\\b", "a\nb"})
    void aFolderThatAServerWouldRenameIsRefused(String folder) {
        assertThatThrownBy(() -> BlobNames.in(folder)).hasMessageContaining("no path of a blob");
    }

    @Test
    void aFolderLeavesRoomForTheLongestKey() {
        assertThat(BlobNames.in("f".repeat(190)).of("K".repeat(274))).hasSize(1024);
        assertThatThrownBy(() -> BlobNames.in("f".repeat(191))).hasMessageContaining("the maximum is 190");
    }
}
