package io.leasehold.azure.blob;

import com.azure.core.http.HttpClient;
import com.azure.core.http.HttpHeaderName;
import com.azure.core.http.HttpHeaders;
import com.azure.core.http.HttpRequest;
import com.azure.core.http.HttpResponse;
import com.azure.core.util.BinaryData;
import com.azure.core.util.Context;
import io.leasehold.Durations;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseScheduler;
import io.leasehold.manifest.ManifestStore;
import io.leasehold.recordstore.spi.RequestRunner;
import io.leasehold.spi.Deadline;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.Socket;
import java.net.URI;
import java.net.URL;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.apache.hc.client5.http.ConnectTimeoutException;
import org.apache.hc.client5.http.auth.UsernamePasswordCredentials;
import org.apache.hc.client5.http.classic.methods.HttpUriRequestBase;
import org.apache.hc.client5.http.config.ConnectionConfig;
import org.apache.hc.client5.http.config.RequestConfig;
import org.apache.hc.client5.http.impl.DefaultConnectionKeepAliveStrategy;
import org.apache.hc.client5.http.impl.auth.BasicScheme;
import org.apache.hc.client5.http.impl.auth.SystemDefaultCredentialsProvider;
import org.apache.hc.client5.http.impl.classic.CloseableHttpClient;
import org.apache.hc.client5.http.impl.classic.HttpClients;
import org.apache.hc.client5.http.impl.io.ManagedHttpClientConnectionFactory;
import org.apache.hc.client5.http.impl.io.PoolingHttpClientConnectionManager;
import org.apache.hc.client5.http.impl.io.PoolingHttpClientConnectionManagerBuilder;
import org.apache.hc.client5.http.impl.routing.SystemDefaultRoutePlanner;
import org.apache.hc.client5.http.protocol.HttpClientContext;
import org.apache.hc.client5.http.ssl.DefaultClientTlsStrategy;
import org.apache.hc.client5.http.ssl.HostnameVerificationPolicy;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.apache.hc.core5.http.Header;
import org.apache.hc.core5.http.HttpEntity;
import org.apache.hc.core5.http.HttpException;
import org.apache.hc.core5.http.HttpHost;
import org.apache.hc.core5.http.config.Http1Config;
import org.apache.hc.core5.http.impl.io.DefaultHttpResponseParserFactory;
import org.apache.hc.core5.http.io.entity.EntityTemplate;
import org.apache.hc.core5.http.protocol.HttpContext;
import org.apache.hc.core5.io.CloseMode;
import org.apache.hc.core5.ssl.SSLContexts;
import org.apache.hc.core5.util.TimeValue;
import org.apache.hc.core5.util.Timeout;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * Passes the requests of the SDK's pipeline to Apache HttpClient, which repeats none of them. The SDK's own clients cannot be closed, and each of their jars
 * would offer itself as the default for the application's other Azure clients. Thread-safe.
 */
final class ApacheTransport implements HttpClient, AutoCloseable {

    /** The key of a request's {@link Deadline} in its context. */
    static final String DEADLINE = "leasehold-deadline";

    /** For requests of tokens. */
    private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(30);

    /** After this time, the next address of a name is tried. */
    private static final Duration MAX_CONNECT_TIME = Duration.ofSeconds(2);

    /** The check whether the server has closed a connection takes a millisecond. */
    private static final TimeValue CHECK_AFTER = TimeValue.ofMilliseconds(100);

    /** Above any manifest and any page of a list. */
    private static final int MAX_BODY_BYTES = ManifestStore.MAX_BYTES + (16 << 20);

    private static final Http1Config LIMITS = Http1Config.custom()
            .setMaxLineLength(64 << 10)
            .setMaxHeaderCount(1000)
            .build();

    private final LeaseScheduler timers = LeaseClock.system().newScheduler("leasehold-azure-blob-timeout");
    private final PoolingHttpClientConnectionManager pool;
    private final CloseableHttpClient http;

    /** Without a context for TLS, it trusts whom the JVM trusts. */
    ApacheTransport(@Nullable SSLContext tls, int maxConnections) {
        pool = PoolingHttpClientConnectionManagerBuilder.create()
                .setMaxConnTotal(maxConnections)
                .setMaxConnPerRoute(maxConnections)
                .setDefaultConnectionConfig(ConnectionConfig.custom()
                        .setValidateAfterInactivity(CHECK_AFTER)
                        .build())
                .setConnectionFactory(ManagedHttpClientConnectionFactory.builder()
                        .http1Config(LIMITS)
                        .responseParserFactory(new DefaultHttpResponseParserFactory(LIMITS))
                        .build())
                .setTlsSocketStrategy((socket, host, port, unused, context) -> secure(tls, socket, host, port, context))
                .build();
        http = HttpClients.custom()
                .setConnectionManager(pool)
                .setKeepAliveStrategy(ApacheTransport::maxIdle)
                .setRoutePlanner(new ProxyOfJvm())
                .setDefaultCredentialsProvider(new SystemDefaultCredentialsProvider())
                .setTargetAuthenticationStrategy((type, challenges, context) -> List.of()) // the pipeline logs in
                .disableAuthCaching()
                .disableAutomaticRetries()
                .disableConnectionState()
                .disableContentCompression()
                .disableCookieManagement()
                .disableRedirectHandling()
                .build();
    }

    @Override
    public Mono<HttpResponse> send(HttpRequest request) {
        return Mono.fromCallable(() -> sendSync(request, Context.NONE));
    }

    @Override
    public HttpResponse sendSync(HttpRequest request, Context context) {
        Deadline deadline = (Deadline)
                context.getData(DEADLINE).orElseGet(() -> new Deadline(DEFAULT_TIMEOUT, LeaseClock.system()));
        HttpUriRequestBase sent = translate(request, deadline);
        // the library's timeouts count for each read, so they would not end an answer that trickles
        LeaseScheduler.Timer timeout = timers.schedule(sent::cancel, deadline.left());
        try {
            pool.closeExpired();
            return read(request, execute(sent, deadline));
        } catch (IOException e) {
            throw new UncheckedIOException(sent.isCancelled() ? timedOut(deadline) : e);
        } finally {
            timeout.cancel();
            sent.cancel(); // closes the connection unless the answer was read to its end
        }
    }

    @SuppressWarnings("deprecation") // the successor of setConnectTimeout cannot differ between requests
    private static HttpUriRequestBase translate(HttpRequest request, Deadline deadline) {
        URL url = request.getUrl();
        HttpUriRequestBase sent = new HttpUriRequestBase(
                request.getHttpMethod().name(), URI.create(url.getProtocol() + "://" + url.getAuthority()));
        sent.setPath(url.getFile());
        request.getHeaders().forEach(header -> sent.setHeader(header.getName(), header.getValue()));
        sent.removeHeaders("Content-Length"); // the library sets it
        BinaryData body = request.getBodyAsBinaryData();
        if (body != null) {
            // read only when there is a connection: Delivery tells by that whether a write was sent
            long length = Objects.requireNonNullElse(body.getLength(), -1L);
            sent.setEntity(new EntityTemplate(length, null, null, out -> out.write(body.toBytes())));
        }
        sent.setConfig(RequestConfig.custom()
                .setConnectTimeout(
                        positive(Durations.min(MAX_CONNECT_TIME, deadline.left().dividedBy(2))))
                .setResponseTimeout(Timeout.DISABLED)
                .setProtocolUpgradeEnabled(false)
                .build());
        return sent;
    }

    private ClassicHttpResponse execute(HttpUriRequestBase request, Deadline deadline) throws IOException {
        while (true) {
            HttpClientContext context = HttpClientContext.create();
            context.setAttribute(DEADLINE, deadline);
            try {
                ClassicHttpResponse response = http.executeOpen(null, request, context);
                if (request.getScheme().equals("https") && context.getSSLSession() == null) {
                    throw new ConnectException("the proxy answers " + response.getCode()
                            + "; check https.proxyUser and https.proxyPassword");
                }
                return response;
            } catch (ConnectTimeoutException e) { // nothing was sent, and the request keeps its whole timeout
                if (deadline.isOver()) {
                    throw e;
                }
            }
        }
    }

    private static HttpResponse read(HttpRequest request, ClassicHttpResponse response) throws IOException {
        HttpHeaders headers = new HttpHeaders();
        for (Header header : response.getHeaders()) {
            headers.add(HttpHeaderName.fromString(header.getName()), header.getValue());
        }
        HttpEntity entity = response.getEntity();
        byte[] body = entity == null ? new byte[0] : entity.getContent().readNBytes(MAX_BODY_BYTES + 1);
        if (body.length > MAX_BODY_BYTES) {
            throw new IllegalStateException("the answer has more than " + MAX_BODY_BYTES + " bytes");
        }
        return new WholeResponse(request, response.getCode(), headers, body);
    }

    private static SSLSocket secure(@Nullable SSLContext tls, Socket socket, String host, int port, HttpContext context)
            throws IOException {
        Deadline deadline = (Deadline) context.getAttribute(DEADLINE);
        if (deadline.isOver()) { // the library goes on to the next address also after it was cancelled
            throw timedOut(deadline);
        }
        socket.setSoTimeout(positive(deadline.left()).toMillisecondsIntBound());
        return new DefaultClientTlsStrategy(
                        tls == null ? SSLContexts.createSystemDefault() : tls, HostnameVerificationPolicy.BUILTIN, null)
                .upgrade(socket, host, port, null, context);
    }

    /** A second less than the server allows: a write that meets the close of its connection has an unknown outcome. */
    private static TimeValue maxIdle(org.apache.hc.core5.http.HttpResponse response, HttpContext context) {
        Duration allowed = Duration.ofMillis(DefaultConnectionKeepAliveStrategy.INSTANCE
                .getKeepAliveDuration(response, context)
                .toMilliseconds());
        return positive(Durations.min(allowed.minusSeconds(1), RequestRunner.MAX_IDLE));
    }

    /** To the library, zero means no limit. */
    private static Timeout positive(Duration time) {
        return Timeout.ofMilliseconds(Math.max(1, time.toMillis()));
    }

    private static IOException timedOut(Deadline deadline) {
        return new InterruptedIOException("no answer within " + Durations.rounded(deadline.timeout()));
    }

    /** Also ends the requests that are under way. */
    @Override
    public void close() {
        http.close(CloseMode.IMMEDIATE);
        timers.close();
    }

    /** Plain HTTP takes no proxy: it is for emulators and for the host's own service of tokens, which no proxy can reach. */
    private static final class ProxyOfJvm extends SystemDefaultRoutePlanner {

        ProxyOfJvm() {
            super(null);
        }

        @Override
        protected @Nullable HttpHost determineProxy(HttpHost target, HttpContext context) throws HttpException {
            HttpHost proxy = target.getSchemeName().equals("https") ? super.determineProxy(target, context) : null;
            String user = System.getProperty("https.proxyUser", "");
            if (proxy != null && !user.isEmpty()) { // without waiting for a challenge, which costs a round trip
                BasicScheme login = new BasicScheme();
                login.initPreemptive(new UsernamePasswordCredentials(
                        user, System.getProperty("https.proxyPassword", "").toCharArray()));
                HttpClientContext.cast(context).resetAuthExchange(proxy, login);
            }
            return proxy;
        }
    }
}
