package io.leasehold.azure.blob;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.azure.core.http.HttpClient;
import com.azure.core.http.HttpHeaders;
import com.azure.core.http.HttpRequest;
import com.azure.core.http.HttpResponse;
import com.azure.storage.blob.BlobContainerClientBuilder;
import com.azure.storage.common.policy.RequestRetryOptions;
import com.azure.storage.common.policy.RetryPolicyType;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import reactor.core.publisher.Mono;

/** An HTTP client that answers from a script, and has no socket. */
final class ScriptedAzure implements HttpClient {

    static final String SIGNATURE = "c2VjcmV0U2lnbmF0dXJl";

    final List<HttpRequest> requests = new CopyOnWriteArrayList<>();
    private final Queue<Function<HttpRequest, HttpResponse>> script = new ConcurrentLinkedQueue<>();

    /** With the SDK's retries, and a secondary. */
    BlobContainerClientBuilder client() {
        return new BlobContainerClientBuilder()
                .endpoint("https://acme.blob.invalid/test")
                .sasToken("sv=2021-12-02&sig=" + SIGNATURE)
                .retryOptions(new RequestRetryOptions(
                        RetryPolicyType.FIXED, 4, (Integer) null, 1L, 1L, "acme-secondary.blob.invalid"))
                .httpClient(this);
    }

    ScriptedAzure then(Function<HttpRequest, HttpResponse> step) {
        script.add(step);
        return this;
    }

    ScriptedAzure answer(int status, Map<String, String> headers, String body) {
        return then(request -> {
            receive(request);
            return new WholeResponse(request, status, new HttpHeaders(headers), body.getBytes(UTF_8));
        });
    }

    ScriptedAzure succeed(String body) {
        return answer(200, Map.of("ETag", "\"0x2\""), body);
    }

    /** As Azure does, it repeats the signature in the body. */
    ScriptedAzure fail(int status, String code) {
        return answer(status, Map.of("x-ms-error-code", code), "<Error>" + SIGNATURE + "</Error>");
    }

    ScriptedAzure loseAnswer() {
        return then(request -> {
            receive(request);
            throw new UncheckedIOException(new IOException("reset during " + request.getUrl()));
        });
    }

    static void receive(HttpRequest request) {
        if (request.getBody() != null) {
            request.getBody().blockLast();
        }
    }

    @Override
    public Mono<HttpResponse> send(HttpRequest request) {
        return Mono.fromCallable(() -> {
            requests.add(request);
            return script.remove().apply(request);
        });
    }
}
