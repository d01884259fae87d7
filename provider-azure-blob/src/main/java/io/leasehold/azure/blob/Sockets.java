package io.leasehold.azure.blob;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.Socket;
import java.net.URI;
import java.nio.channels.SocketChannel;
import java.util.Base64;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import org.apache.hc.core5.http.ClassicHttpRequest;
import org.apache.hc.core5.http.HttpException;
import org.apache.hc.core5.http.config.Http1Config;
import org.apache.hc.core5.http.impl.io.DefaultBHttpClientConnection;
import org.apache.hc.core5.http.message.BasicClassicHttpRequest;
import org.jspecify.annotations.Nullable;

/** Connects to an endpoint: to any address of its name, or through the JVM's proxy. An interrupt closes a direct connection. */
final class Sockets {

    /** For each address of a name but the last one. */
    private static final int CONNECT_MILLIS = 2_000;

    private Sockets() {}

    /** Plain HTTP is for emulators and for the host's own service of tokens, which no proxy can reach. */
    static Socket connect(String host, int port, boolean isSecure, int millis) throws IOException {
        ProxySelector selector = ProxySelector.getDefault();
        Proxy proxy = !isSecure || selector == null
                ? Proxy.NO_PROXY
                : selector.select(URI.create("https://" + host + (port == 443 ? "" : ":" + port)))
                        .get(0);
        String user = System.getProperty("https.proxyUser", "");
        if (proxy.type() == Proxy.Type.DIRECT) {
            return direct(host, port, millis);
        } else if (proxy.type() == Proxy.Type.HTTP
                && !user.isEmpty()
                && proxy.address() instanceof InetSocketAddress at) {
            return tunnel(
                    direct(at.getHostString(), at.getPort(), millis),
                    host + ":" + port,
                    user + ":" + System.getProperty("https.proxyPassword", ""));
        }
        return connected(new Socket(proxy), InetSocketAddress.createUnresolved(host, port), millis, millis);
    }

    private static Socket direct(String host, int port, int millis) throws IOException {
        InetAddress[] all = InetAddress.getAllByName(host);
        for (int i = 0; ; i++) {
            boolean isLast = i == all.length - 1;
            try {
                return connected(
                        SocketChannel.open().socket(),
                        new InetSocketAddress(all[i], port),
                        isLast ? millis : Math.min(CONNECT_MILLIS, millis / 2 + 1),
                        millis);
            } catch (IOException e) {
                if (isLast) {
                    throw e;
                }
            }
        }
    }

    private static Socket connected(Socket socket, InetSocketAddress to, int connectMillis, int readMillis)
            throws IOException {
        try {
            socket.connect(to, connectMillis);
            socket.setTcpNoDelay(true);
            socket.setSoTimeout(readMillis);
            return socket;
        } catch (IOException | RuntimeException e) {
            socket.close();
            throw e;
        }
    }

    /** The JDK's own tunnel does not read the properties for a password, which the SDK's clients do. */
    private static Socket tunnel(Socket proxy, String authority, String login) throws IOException {
        try {
            DefaultBHttpClientConnection http = new DefaultBHttpClientConnection(Http1Config.DEFAULT);
            http.bind(proxy);
            ClassicHttpRequest connect = new BasicClassicHttpRequest("CONNECT", "/");
            connect.setPath(authority);
            connect.setHeader("Host", authority);
            connect.setHeader(
                    "Proxy-Authorization", "Basic " + Base64.getEncoder().encodeToString(login.getBytes(UTF_8)));
            http.sendRequestHeader(connect);
            http.flush();
            int status = http.receiveResponseHeader().getCode();
            if (status / 100 != 2) {
                throw new ConnectException(
                        "the proxy answers " + status + "; check https.proxyUser and https.proxyPassword");
            }
            return proxy;
        } catch (IOException | HttpException | RuntimeException e) {
            proxy.close();
            throw e instanceof IOException known ? known : new IOException("the proxy's answer is no HTTP", e);
        }
    }

    /** Without a context, it trusts whom the JVM trusts. */
    static Socket secure(Socket plain, String host, int port, @Nullable SSLContext tls) throws IOException {
        SSLSocketFactory sockets =
                tls == null ? (SSLSocketFactory) SSLSocketFactory.getDefault() : tls.getSocketFactory();
        SSLSocket socket = (SSLSocket) sockets.createSocket(plain, host, port, true);
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        socket.setSSLParameters(parameters);
        socket.startHandshake();
        return socket;
    }
}
