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
import java.net.Socket;
import java.net.URL;
import java.time.Duration;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import org.apache.hc.core5.http.ClassicHttpRequest;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.apache.hc.core5.http.Header;
import org.apache.hc.core5.http.HttpEntity;
import org.apache.hc.core5.http.HttpException;
import org.apache.hc.core5.http.config.Http1Config;
import org.apache.hc.core5.http.impl.io.DefaultBHttpClientConnection;
import org.apache.hc.core5.http.impl.io.HttpRequestExecutor;
import org.apache.hc.core5.http.io.entity.ByteArrayEntity;
import org.apache.hc.core5.http.message.BasicClassicHttpRequest;
import org.apache.hc.core5.http.protocol.HttpCoreContext;
import org.apache.hc.core5.io.CloseMode;
import org.apache.hc.core5.io.Closer;
import org.apache.hc.core5.io.ModalCloseable;
import org.apache.hc.core5.pool.PoolEntry;
import org.apache.hc.core5.pool.StrictConnPool;
import org.apache.hc.core5.util.TimeValue;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * The HTTP client below the SDK's pipeline, on Apache HttpCore. It works on the caller's thread, repeats nothing and logs nothing. The SDK's own clients
 * cannot be closed, and each of their jars would offer itself as the default for the application's other Azure clients. Apache HttpClient
 * would write signatures into its debug log. Thread-safe.
 */
final class SocketTransport implements HttpClient, AutoCloseable {

    /** The key of a request's timeout in its context. */
    static final String TIMEOUT = "leasehold-timeout";

    /** The key of another transport in the context of a request, whose connections it is to use. */
    static final String VIA = "leasehold-transport";

    /** For requests of tokens. */
    private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(30);

    /** Above any manifest and any page of a list. */
    private static final int MAX_BODY_BYTES = ManifestStore.MAX_BYTES + (16 << 20);

    /** Well below the minutes after which Azure's load balancers forget a connection without telling. */
    private static final long MAX_IDLE_SECONDS = 50;

    private static final Pattern KEEP_ALIVE = Pattern.compile("timeout=([1-9]\\d{0,8})");

    /** More than the client's calls, the reads of a list and the deletions use together, so that a heartbeat finds one. */
    private static final int CONNECTIONS = 100;

    /** The check whether the server has closed a connection takes a millisecond. */
    private static final Duration CHECK_AFTER = Duration.ofMillis(100);

    private static final Http1Config LIMITS = Http1Config.custom()
            .setMaxLineLength(64 << 10)
            .setMaxHeaderCount(1000)
            .build();

    private final HttpRequestExecutor http = new HttpRequestExecutor();
    private final StrictConnPool<String, Connection> pool = new StrictConnPool<>(CONNECTIONS, CONNECTIONS);
    private final @Nullable SSLContext tls;

    /** Closes the socket below TLS, because that never blocks. */
    private static final class Connection implements ModalCloseable {
        private final Socket socket;
        private final DefaultBHttpClientConnection http = new DefaultBHttpClientConnection(LIMITS);
        private long usedNanos;

        Connection(Socket socket) {
            this.socket = socket;
        }

        boolean isStale() {
            try {
                return LeaseClock.system().nanoTime() - usedNanos > CHECK_AFTER.toNanos()
                        ? http.isStale()
                        : socket.isClosed();
            } catch (IOException e) {
                return true;
            }
        }

        @Override
        public void close(CloseMode mode) {
            close();
        }

        @Override
        public void close() {
            Closer.closeQuietly(socket);
        }
    }

    /** Without a context, it trusts whom the JVM trusts. */
    SocketTransport(@Nullable SSLContext tls) {
        this.tls = tls;
    }

    SocketTransport withNewConnections() {
        return new SocketTransport(tls);
    }

    @Override
    public Mono<HttpResponse> send(HttpRequest request) {
        return Mono.fromCallable(() -> sendSync(request, Context.NONE));
    }

    @Override
    public HttpResponse sendSync(HttpRequest request, Context context) {
        Duration timeout = (Duration) context.getData(TIMEOUT).orElse(DEFAULT_TIMEOUT);
        try {
            return ((SocketTransport) context.getData(VIA).orElse(this)).exchange(request, timeout);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (HttpException e) {
            throw new UncheckedIOException(new IOException("the answer is no HTTP", e));
        }
    }

    private PoolEntry<String, Connection> lease(URL url, int millis) throws IOException {
        pool.closeExpired();
        Future<PoolEntry<String, Connection>> entry = pool.lease(url.getProtocol() + "://" + url.getAuthority(), null);
        try {
            return entry.get(millis, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return giveUp(entry, e);
        } catch (ExecutionException | TimeoutException e) {
            return giveUp(entry, e);
        }
    }

    /** Returns the entry if it has come at the last moment, because the caller must then release it. */
    private static PoolEntry<String, Connection> giveUp(Future<PoolEntry<String, Connection>> entry, Exception cause)
            throws IOException {
        entry.cancel(true);
        try {
            return entry.get();
        } catch (InterruptedException | ExecutionException | CancellationException e) {
            throw new IOException("no connection was free", cause);
        }
    }

    private Connection connected(PoolEntry<String, Connection> entry, URL url, int millis) throws IOException {
        if (entry.hasConnection() && !entry.getConnection().isStale()) {
            entry.getConnection().socket.setSoTimeout(millis);
            return entry.getConnection();
        }
        entry.discardConnection(CloseMode.IMMEDIATE);
        boolean isSecure = url.getProtocol().equals("https");
        int port = url.getPort() < 0 ? url.getDefaultPort() : url.getPort();
        Connection connection = new Connection(Sockets.connect(url.getHost(), port, isSecure, millis));
        entry.assignConnection(connection);
        connection.http.bind(
                isSecure ? Sockets.secure(connection.socket, url.getHost(), port, tls) : connection.socket);
        return connection;
    }

    private HttpResponse exchange(HttpRequest request, Duration timeout) throws IOException, HttpException {
        // rounded up: zero would mean no limit
        int millis = (int) Math.min(TimeUnit.MILLISECONDS.convert(timeout), Integer.MAX_VALUE - 1) + 1;
        PoolEntry<String, Connection> entry = lease(request.getUrl(), millis);
        Duration maxIdle = Duration.ZERO;
        try {
            Connection connection = connected(entry, request.getUrl(), millis);
            long startNanos = LeaseClock.system().nanoTime();
            ClassicHttpRequest sent = translate(request);
            HttpCoreContext context = HttpCoreContext.create();
            ClassicHttpResponse received = http.execute(sent, connection.http, context);
            HttpHeaders headers = new HttpHeaders();
            for (Header header : received.getHeaders()) {
                headers.add(HttpHeaderName.fromString(header.getName()), header.getValue());
            }
            HttpEntity entity = received.getEntity();
            byte[] body = entity == null ? new byte[0] : entity.getContent().readNBytes(MAX_BODY_BYTES + 1);
            if (body.length > MAX_BODY_BYTES) {
                throw new IllegalStateException("the answer has more than " + MAX_BODY_BYTES + " bytes");
            }
            if (http.keepAlive(sent, received, connection.http, context)) {
                // The server also counts the way of this answer and that of the next request as idle time.
                maxIdle = maxIdle(headers).minusNanos(LeaseClock.system().nanoTime() - startNanos);
            }
            connection.usedNanos = LeaseClock.system().nanoTime();
            return new WholeResponse(request, received.getCode(), headers, body);
        } finally {
            boolean isReusable = maxIdle.toMillis() > 0 && !pool.isShutdown();
            if (isReusable) {
                entry.updateExpiry(TimeValue.ofMilliseconds(maxIdle.toMillis()));
            } else {
                entry.discardConnection(CloseMode.IMMEDIATE);
            }
            pool.release(entry, isReusable);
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
        pool.close(CloseMode.IMMEDIATE);
    }
}
