package io.leasehold.azure.blob;

import io.leasehold.LeaseClock;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.Socket;
import java.net.URI;
import java.net.URL;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.Deque;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import org.apache.hc.core5.http.config.Http1Config;
import org.apache.hc.core5.http.impl.io.DefaultBHttpClientConnection;
import org.jspecify.annotations.Nullable;

/** Opens connections, and keeps idle ones for the next request. No request waits for the connection of another. Thread-safe, and without threads. */
final class Connections implements AutoCloseable {

    /** The check whether the server has closed a connection takes a millisecond. */
    private static final Duration CHECK_AFTER = Duration.ofMillis(100);

    private static final Http1Config LIMITS = Http1Config.custom()
            .setMaxLineLength(64 << 10)
            .setMaxHeaderCount(1000)
            .build();

    private final @Nullable SSLContext tls;
    private final Set<Socket> open = ConcurrentHashMap.newKeySet();
    private final Map<String, Deque<Idle>> idle = new ConcurrentHashMap<>();
    private volatile boolean isClosed;

    /** Its socket is the one below TLS, whose close never blocks. */
    record Connection(String origin, Socket socket, DefaultBHttpClientConnection http) {}

    private record Idle(Connection connection, long sinceNanos, Duration max) {
        boolean isLongerThan(Duration time) {
            return LeaseClock.system().nanoTime() - sinceNanos > time.toNanos();
        }
    }

    Connections(@Nullable SSLContext tls) {
        this.tls = tls;
    }

    /** Returns a connection that the caller gives back. */
    Connection take(URL url, Duration timeout) throws IOException {
        // rounded up: zero would mean no limit
        int millis = (int) Math.min(TimeUnit.MILLISECONDS.convert(timeout), Integer.MAX_VALUE - 1) + 1;
        String origin = url.getProtocol() + "://" + url.getAuthority();
        Deque<Idle> candidates = idleAt(origin);
        for (Idle next = candidates.pollFirst(); next != null; next = candidates.pollFirst()) {
            if (revive(next, millis)) {
                return next.connection();
            }
            discard(next.connection().socket());
        }
        return connect(origin, url, millis);
    }

    private static boolean revive(Idle candidate, int millis) {
        try {
            candidate.connection().socket().setSoTimeout(millis);
            return !candidate.isLongerThan(candidate.max())
                    && !(candidate.isLongerThan(CHECK_AFTER)
                            && candidate.connection().http().isStale());
        } catch (IOException e) {
            return false;
        }
    }

    private Connection connect(String origin, URL url, int millis) throws IOException {
        boolean isSecure = url.getProtocol().equals("https");
        String host = url.getHost();
        int port = url.getPort() < 0 ? url.getDefaultPort() : url.getPort();
        // plain HTTP is for emulators and for the host's own service of tokens, which no proxy can reach
        Proxy proxy = isSecure ? proxyFor(origin) : Proxy.NO_PROXY;
        boolean isDirect = proxy.type() == Proxy.Type.DIRECT;
        Socket socket = isDirect ? SocketChannel.open().socket() : new Socket(proxy); // an interrupt closes a channel
        open.add(socket);
        try {
            if (isClosed) {
                throw new IllegalStateException("the store is closed");
            }
            socket.connect(
                    isDirect
                            ? new InetSocketAddress(InetAddress.getByName(host), port)
                            : InetSocketAddress.createUnresolved(host, port),
                    millis);
            socket.setTcpNoDelay(true);
            socket.setSoTimeout(millis);
            DefaultBHttpClientConnection http = new DefaultBHttpClientConnection(LIMITS);
            http.bind(isSecure ? secure(socket, host, port) : socket);
            return new Connection(origin, socket, http);
        } catch (IOException | RuntimeException e) {
            discard(socket);
            throw e;
        }
    }

    private static Proxy proxyFor(String origin) {
        ProxySelector selector = ProxySelector.getDefault();
        return selector == null
                ? Proxy.NO_PROXY
                : selector.select(URI.create(origin)).get(0);
    }

    private Socket secure(Socket plain, String host, int port) throws IOException {
        SSLSocketFactory sockets =
                tls == null ? (SSLSocketFactory) SSLSocketFactory.getDefault() : tls.getSocketFactory();
        SSLSocket socket = (SSLSocket) sockets.createSocket(plain, host, port, true);
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        socket.setSSLParameters(parameters);
        socket.startHandshake();
        return socket;
    }

    /** Keeps the connection for that long, or closes it if that is not positive. */
    void giveBack(Connection connection, Duration maxIdle) {
        Deque<Idle> others = idleAt(connection.origin());
        if (maxIdle.compareTo(Duration.ZERO) > 0) {
            others.addFirst(new Idle(connection, LeaseClock.system().nanoTime(), maxIdle));
        } else {
            discard(connection.socket());
        }
        for (Idle oldest = others.peekLast();
                oldest != null && oldest.isLongerThan(oldest.max());
                oldest = others.peekLast()) {
            if (others.removeLastOccurrence(oldest)) {
                discard(oldest.connection().socket());
            }
        }
    }

    private Deque<Idle> idleAt(String origin) {
        return idle.computeIfAbsent(origin, unused -> new ConcurrentLinkedDeque<>());
    }

    private void discard(Socket socket) {
        open.remove(socket);
        try {
            socket.close();
        } catch (IOException e) {
            // Nobody uses it again.
        }
    }

    /** Also ends the requests that are under way. */
    @Override
    public void close() {
        isClosed = true;
        open.forEach(this::discard);
    }
}
