package io.leasehold.azure.blob;

import com.azure.core.http.HttpHeaderName;
import com.azure.core.http.HttpMethod;
import com.azure.core.http.HttpRequest;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.manifest.ManifestStore;
import io.leasehold.recordstore.spi.ReconnectingClient;
import io.leasehold.recordstore.spi.Retries;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;

/** The requests for the blobs of one container. Leases and manifests share them. Each call ends at its timeout or at an interrupt. Thread-safe. */
final class Blobs implements AutoCloseable {

    private static final int PAGE_SIZE = 1000;

    private final Container container;
    private final ReconnectingClient<SocketTransport> clients;

    Blobs(Container container) {
        this.container = container;
        this.clients = new ReconnectingClient<>(
                "leasehold-azure-blob",
                () -> container
                        .transport()
                        .map(SocketTransport::withNewConnections)
                        .orElseGet(() -> new SocketTransport(null)),
                SocketTransport::close);
    }

    /** From now on, connections of our own are replaced if they go silent. */
    void probeWith(String blob) {
        if (container.transport().isPresent()) {
            clients.probeWith((via, timeout) -> Delivery.send(
                    container.pipeline(),
                    via,
                    container.toBlob(
                            HttpMethod.HEAD, blob, container.encryption().ofReads()),
                    "read " + url(blob),
                    timeout));
        }
    }

    String url(String blob) {
        return container.url() + "/" + blob;
    }

    /** Reads bytes and version in one request. Of a blob that is too long, it reads one byte more than the maximum. */
    Optional<ManifestStore.Stored> get(String blob, int maxBytes, Duration timeout) throws Exception {
        return harmless(timeout, left -> getOnce(blob, maxBytes, left));
    }

    /** For records, whose reads the provider repeats. */
    Optional<ManifestStore.Stored> getOnce(String blob, int maxBytes, Duration left) throws InterruptedException {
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

    private Optional<Answer> head(String blob, Duration left) throws InterruptedException {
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
        return put(blob, expected, bytes, false, timeout);
    }

    Optional<String> put(String blob, String expected, byte[] bytes, boolean isHeartbeat, Duration timeout)
            throws InterruptedException {
        AtomicInteger tries = new AtomicInteger();
        return Retries.within(
                timeout,
                error -> RequestException.is(RequestException.Kind.THROTTLED, error),
                left -> tries.incrementAndGet() == 1
                        ? putOnce(blob, expected, bytes, isHeartbeat, left)
                        : Optional.of(putAgain(blob, expected, bytes, isHeartbeat, left)));
    }

    private Optional<String> putOnce(String blob, String expected, byte[] bytes, boolean isHeartbeat, Duration left)
            throws InterruptedException {
        Map<String, String> headers = new HashMap<>(container.encryption().ofWrites());
        headers.putAll(condition(expected));
        headers.put("x-ms-blob-type", "BlockBlob");
        headers.put("Content-Type", "application/octet-stream");
        Answer answer =
                send(container.toBlob(HttpMethod.PUT, blob, headers).setBody(bytes), "write", blob, isHeartbeat, left);
        return answer.isOtherVersion() ? Optional.empty() : Optional.of(answer.version());
    }

    /** Only a success proves that the throttled write was not applied. After any other answer, the outcome is unknown. */
    private String putAgain(String blob, String expected, byte[] bytes, boolean isHeartbeat, Duration left)
            throws InterruptedException {
        String unknown = "a throttled write of " + url(blob) + " may have been applied: ";
        try {
            return putOnce(blob, expected, bytes, isHeartbeat, left)
                    .orElseThrow(() -> new RequestException(
                            RequestException.Kind.PASSING, unknown + "the blob has changed", null));
        } catch (LeaseUnavailableException e) {
            throw new RequestException(RequestException.Kind.LASTING, unknown + e.getMessage(), e.getCause());
        }
    }

    /** Returns false if the blob has another version than expected. */
    boolean delete(String blob, String expected, Duration timeout) throws Exception {
        return !expected.isEmpty() && deletion(blob, expected, timeout).isPresent();
    }

    /** Azure's answer to a deletion; empty if the blob has another version than expected. */
    Optional<Answer> deletion(String blob, String expected, Duration timeout) throws InterruptedException {
        Answer answer = send(container.toBlob(HttpMethod.DELETE, blob, condition(expected)), "delete", blob, timeout);
        return answer.isOtherVersion() ? Optional.empty() : Optional.of(answer.requireSuccess());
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

    private static <A> A harmless(Duration timeout, Retries.Request<A> request) throws Exception {
        return Retries.within(timeout, RequestException::isPassing, request);
    }

    private Answer send(HttpRequest request, String verb, String blob, Duration left) throws InterruptedException {
        return send(request, verb, blob, false, left);
    }

    private Answer send(HttpRequest request, String verb, String blob, boolean isHeartbeat, Duration left)
            throws InterruptedException {
        String what = verb + " " + url(blob);
        try {
            return clients.start(
                            left, (via, timeout) -> Delivery.send(container.pipeline(), via, request, what, timeout))
                    .await(isHeartbeat);
        } catch (TimeoutException | UncheckedIOException e) {
            throw new RequestException(RequestException.Kind.PASSING, "cannot " + what + ": " + e.getMessage(), e);
        } catch (InterruptedException | RuntimeException e) {
            throw e;
        } catch (Exception e) {
            throw new RequestException(RequestException.Kind.LASTING, "cannot " + what + ": " + e, e);
        }
    }

    @Override
    public void close() {
        clients.close();
        container.closing().run();
    }
}
