package io.leasehold.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.azure.storage.blob.BlobServiceClientBuilder;
import com.azure.storage.common.StorageSharedKeyCredential;
import com.azure.storage.common.sas.AccountSasPermission;
import com.azure.storage.common.sas.AccountSasResourceType;
import com.azure.storage.common.sas.AccountSasService;
import com.azure.storage.common.sas.AccountSasSignatureValues;
import io.leasehold.raft.protocol.Entry;
import io.leasehold.servers.AzuriteLauncher;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import reactor.core.publisher.Mono;

/** Azurite. The SDK has no HTTP client here, so it only signs. */
final class AzureBlobStore extends EntryStore {

    private final String account = "http://127.0.0.1:" + port + "/" + AzuriteLauncher.ACCOUNT;
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final String signature = new BlobServiceClientBuilder()
            .endpoint(account)
            .credential(new StorageSharedKeyCredential(AzuriteLauncher.ACCOUNT, AzuriteLauncher.KEY))
            .httpClient(unused -> Mono.empty())
            .buildClient()
            .generateAccountSas(new AccountSasSignatureValues(
                    OffsetDateTime.now(ZoneOffset.UTC).plusDays(1),
                    AccountSasPermission.parse("rwdlc"),
                    AccountSasService.parse("b"),
                    AccountSasResourceType.parse("co")));

    AzureBlobStore(Path work) {
        super(work);
    }

    @Override
    public String start() throws Exception {
        String uri = run(new AzuriteLauncher(work, "locks"));
        send("PUT", "?restype=container&");
        return uri;
    }

    @Override
    List<Entry> read() throws Exception {
        Matcher names = Pattern.compile("<Name>(.*?)</Name>")
                .matcher(new String(send("GET", "?restype=container&comp=list&"), UTF_8));
        List<Entry> entries = new ArrayList<>();
        while (names.find()) {
            entries.add(Entry.of(names.group(1), send("GET", "/" + names.group(1) + "?")));
        }
        return entries;
    }

    @Override
    void clear() throws Exception {
        for (Entry entry : read()) {
            send("DELETE", "/" + entry.name() + "?");
        }
    }

    @Override
    void write(List<Entry> entries) throws Exception {
        for (Entry entry : entries) {
            send("PUT", "/" + entry.name() + "?", entry.value());
        }
    }

    private byte[] send(String method, String target, byte... body) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(URI.create(account + "/locks" + target + signature))
                .header("x-ms-blob-type", "BlockBlob")
                .method(method, HttpRequest.BodyPublishers.ofByteArray(body))
                .build();
        HttpResponse<byte[]> answer = http.send(request, HttpResponse.BodyHandlers.ofByteArray());
        assertThat(answer.statusCode()).as("%s %s", method, target).isBetween(200, 299);
        return answer.body();
    }
}
