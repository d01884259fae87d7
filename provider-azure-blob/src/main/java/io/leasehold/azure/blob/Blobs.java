package io.leasehold.azure.blob;

import com.azure.core.http.HttpHeaderName;
import com.azure.core.http.HttpMethod;
import com.azure.core.http.HttpRequest;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.manifest.ManifestStore;
import io.leasehold.recordstore.spi.BlockingRequests;
import io.leasehold.recordstore.spi.Retries;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;

/** The requests for the blobs of one container. Leases and manifests share them. Each call ends at its timeout or at an interrupt. Thread-safe. */
final class Blobs implements AutoCloseable {

    private static final int PAGE_SIZE = 1000;

    private final Container container;
    private final BlockingRequests requests = new BlockingRequests("leasehold-azure-blob");

    Blobs(Container container) {
        this.container = container;
    }

    String url(String blob) {
        return container.url() + "/" + blob;
    }

    /** Reads bytes and version in one request. Of a blob that is too long, it reads one byte more than the maximum. */
    Optional<ManifestStore.Stored> get(String blob, int maxBytes, Duration timeout) throws Exception {
        return harmless(timeout, left -> {
            HttpRequest request = container
                    .toBlob(HttpMethod.GET, blob, container.encryption().ofReads())
                    .setHeader(HttpHeaderName.fromString("x-ms-range"), "bytes=0-" + maxBytes);
            Answer answer = send(request, "read", blob, left);
            if (answer.status() == Answer.RANGE_NOT_SATISFIABLE) {
                return head(blob, left).map(Blobs::emptyBlob);
            }
            return answer.isBlobMissing()
                    ? Optional.empty()
                    : Optional.of(new ManifestStore.Stored(answer.body(), answer.version()));
        });
    }

    private static ManifestStore.Stored emptyBlob(Answer properties) {
        if (!properties.header("Content-Length").equals("0")) {
            throw new RequestException(
                    RequestException.Kind.PASSING,
                    "cannot " + properties.what() + ": it changed during the read",
                    null);
        }
        return new ManifestStore.Stored(new byte[0], properties.version());
    }

    Optional<Answer> properties(String blob, Duration timeout) throws Exception {
        return harmless(timeout, left -> head(blob, left));
    }

    private Optional<Answer> head(String blob, Duration left) {
        Answer answer = send(
                container.toBlob(HttpMethod.HEAD, blob, container.encryption().ofReads()), "read", blob, left);
        return answer.isBlobMissing() ? Optional.empty() : Optional.of(answer.requireSuccess());
    }

    /**
     * Returns the new version, or empty if the blob has another one than expected.
     *
     * @param expected empty to create the blob
     */
    Optional<String> put(String blob, String expected, byte[] bytes, Duration timeout) throws Exception {
        AtomicInteger tries = new AtomicInteger();
        return requests.send(
                timeout,
                () -> Retries.within(
                        timeout,
                        error -> RequestException.is(RequestException.Kind.THROTTLED, error),
                        left -> tries.incrementAndGet() == 1
                                ? putOnce(blob, expected, bytes, left)
                                : Optional.of(putAgain(blob, expected, bytes, left))));
    }

    private Optional<String> putOnce(String blob, String expected, byte[] bytes, Duration left) {
        Map<String, String> headers = new HashMap<>(container.encryption().ofWrites());
        headers.putAll(condition(expected));
        headers.put("x-ms-blob-type", "BlockBlob");
        headers.put("Content-Type", "application/octet-stream");
        Answer answer = send(container.toBlob(HttpMethod.PUT, blob, headers).setBody(bytes), "write", blob, left);
        return answer.isOtherVersion() ? Optional.empty() : Optional.of(answer.version());
    }

    /** Only a success proves that the throttled write was not applied. After any other answer, the outcome is unknown. */
    private String putAgain(String blob, String expected, byte[] bytes, Duration left) {
        String unknown = "a throttled write of " + url(blob) + " may have been applied: ";
        try {
            return putOnce(blob, expected, bytes, left)
                    .orElseThrow(() -> new RequestException(
                            RequestException.Kind.PASSING, unknown + "the blob has changed", null));
        } catch (LeaseUnavailableException e) {
            throw new RequestException(RequestException.Kind.LASTING, unknown + e.getMessage(), e.getCause());
        }
    }

    /** Returns false if the blob has another version than expected. */
    boolean delete(String blob, String expected, Duration timeout) throws Exception {
        return !expected.isEmpty()
                && requests.send(timeout, () -> {
                    Answer answer = send(
                            container.toBlob(HttpMethod.DELETE, blob, condition(expected)), "delete", blob, timeout);
                    if (answer.isOtherVersion()) {
                        return false;
                    }
                    answer.requireSuccess();
                    return true;
                });
    }

    private static Map<String, String> condition(String expected) {
        return expected.isEmpty() ? Map.of("If-None-Match", "*") : Map.of("If-Match", '"' + expected + '"');
    }

    /** Reads the page that begins at a marker, which is empty for the first one. */
    ListPage list(String folder, String marker, Duration timeout) throws Exception {
        String query = "restype=container&comp=list&maxresults=" + PAGE_SIZE + "&prefix=" + Container.encoded(folder)
                + (marker.isEmpty() ? "" : "&marker=" + Container.encoded(marker));
        return harmless(
                timeout, left -> ListPage.of(send(container.toContainer(HttpMethod.GET, query), "list", folder, left)));
    }

    void createContainer(Duration timeout) throws Exception {
        harmless(timeout, left -> {
            Answer answer = send(container.toContainer(HttpMethod.PUT, "restype=container"), "create", "", left);
            return answer.code().equals("ContainerAlreadyExists") ? answer : answer.requireSuccess();
        });
    }

    private <A> A harmless(Duration timeout, Retries.Request<A> request) throws Exception {
        return requests.send(timeout, () -> Retries.within(timeout, RequestException::isPassing, request));
    }

    private Answer send(HttpRequest request, String verb, String blob, Duration left) {
        return Delivery.send(container.pipeline(), request, verb + " " + url(blob), left);
    }

    @Override
    public void close() {
        requests.close();
        container.closing().run();
    }
}
