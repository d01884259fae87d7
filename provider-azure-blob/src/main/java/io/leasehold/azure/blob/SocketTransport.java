package io.leasehold.azure.blob;

import com.azure.core.http.HttpClient;
import com.azure.core.http.HttpHeaderName;
import com.azure.core.http.HttpHeaders;
import com.azure.core.http.HttpRequest;
import com.azure.core.http.HttpResponse;
import com.azure.core.util.Context;
import io.leasehold.LeaseClock;
import io.leasehold.manifest.ManifestStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URL;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import org.apache.hc.core5.http.ClassicHttpRequest;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.apache.hc.core5.http.Header;
import org.apache.hc.core5.http.HttpEntity;
import org.apache.hc.core5.http.HttpException;
import org.apache.hc.core5.http.impl.io.HttpRequestExecutor;
import org.apache.hc.core5.http.io.entity.ByteArrayEntity;
import org.apache.hc.core5.http.message.BasicClassicHttpRequest;
import org.apache.hc.core5.http.protocol.HttpCoreContext;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * The HTTP client below the SDK's pipeline, on Apache HttpCore. It works on the caller's thread, repeats nothing and logs nothing. The SDK's own clients
 * cannot be closed, and each of their jars would offer itself as the default for the application's other Azure clients. Thread-safe.
 */
final class SocketTransport implements HttpClient, AutoCloseable {

    /** The key of a request's timeout in its context. */
    static final String TIMEOUT = "leasehold-timeout";

    /** For requests of tokens. */
    private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(30);

    /** Above any manifest and any page of a list. */
    private static final int MAX_BODY_BYTES = ManifestStore.MAX_BYTES + (16 << 20);

    /** Well below the minutes after which Azure's load balancers forget a connection without telling. */
    private static final long MAX_IDLE_SECONDS = 50;

    private static final Pattern KEEP_ALIVE = Pattern.compile("timeout=([1-9]\\d{0,8})");

    private final HttpRequestExecutor http = new HttpRequestExecutor();
    private final Connections connections;

    /** Without a context, it trusts whom the JVM trusts. */
    SocketTransport(@Nullable SSLContext tls) {
        this.connections = new Connections(tls);
    }

    @Override
    public Mono<HttpResponse> send(HttpRequest request) {
        return Mono.fromCallable(() -> sendSync(request, Context.NONE));
    }

    @Override
    public HttpResponse sendSync(HttpRequest request, Context context) {
        Duration timeout = (Duration) context.getData(TIMEOUT).orElse(DEFAULT_TIMEOUT);
        try {
            return exchange(request, connections.take(request.getUrl(), timeout));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (HttpException e) {
            throw new UncheckedIOException(new IOException("the answer is no HTTP", e));
        }
    }

    private HttpResponse exchange(HttpRequest request, Connections.Connection connection)
            throws IOException, HttpException {
        Duration maxIdle = Duration.ZERO;
        long startNanos = LeaseClock.system().nanoTime();
        try {
            ClassicHttpRequest sent = translate(request);
            HttpCoreContext context = HttpCoreContext.create();
            ClassicHttpResponse received = http.execute(sent, connection.http(), context);
            HttpHeaders headers = new HttpHeaders();
            for (Header header : received.getHeaders()) {
                headers.add(HttpHeaderName.fromString(header.getName()), header.getValue());
            }
            HttpEntity entity = received.getEntity();
            byte[] body = entity == null ? new byte[0] : entity.getContent().readNBytes(MAX_BODY_BYTES + 1);
            if (body.length > MAX_BODY_BYTES) {
                throw new IllegalStateException("the answer has more than " + MAX_BODY_BYTES + " bytes");
            }
            if (http.keepAlive(sent, received, connection.http(), context)) {
                // The server also counts the way of this answer and that of the next request as idle time.
                maxIdle = maxIdle(headers).minusNanos(LeaseClock.system().nanoTime() - startNanos);
            }
            return new WholeResponse(request, received.getCode(), headers, body);
        } finally {
            connections.giveBack(connection, maxIdle);
        }
    }

    /** A second less than the server allows: a write that meets the close of its connection has an unknown outcome. */
    private static Duration maxIdle(HttpHeaders headers) {
        Matcher limit = KEEP_ALIVE.matcher(String.valueOf(headers.getValue(HttpHeaderName.fromString("Keep-Alive"))));
        return Duration.ofSeconds(
                limit.find() ? Math.min(Long.parseLong(limit.group(1)) - 1, MAX_IDLE_SECONDS) : MAX_IDLE_SECONDS);
    }

    private static ClassicHttpRequest translate(HttpRequest request) {
        URL url = request.getUrl();
        ClassicHttpRequest sent =
                new BasicClassicHttpRequest(request.getHttpMethod().name(), "/");
        sent.setPath(url.getFile());
        sent.setHeader("Host", url.getAuthority());
        request.getHeaders().forEach(header -> sent.setHeader(header.getName(), header.getValue()));
        if (request.getBodyAsBinaryData() != null) {
            byte[] body = request.getBodyAsBinaryData().toBytes();
            sent.setHeader("Content-Length", body.length);
            sent.setEntity(new ByteArrayEntity(body, null));
        }
        return sent;
    }

    @Override
    public void close() {
        connections.close();
    }
}
