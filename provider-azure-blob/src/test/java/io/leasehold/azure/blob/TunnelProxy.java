package io.leasehold.azure.blob;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** An HTTP proxy that answers each {@code CONNECT} with a tunnel to one port of this host. */
final class TunnelProxy implements AutoCloseable {

    final List<String> requests = new CopyOnWriteArrayList<>();

    /** What a request must contain. Otherwise the proxy asks for a login. */
    volatile String login = "";

    /** Whether it expects the login on the connection on which it has asked for it. */
    volatile boolean keepsConnection;

    private final ServerSocket listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    private final ExecutorService threads = Executors.newCachedThreadPool();

    TunnelProxy(int target) throws IOException {
        threads.submit(() -> {
            while (true) {
                Socket client = listener.accept();
                threads.submit(() -> tunnel(client, target));
            }
        });
    }

    int port() {
        return listener.getLocalPort();
    }

    private long tunnel(Socket client, int target) throws IOException {
        try (client;
                Socket server = new Socket(InetAddress.getLoopbackAddress(), target)) {
            while (!readRequest(client).contains(login)) {
                String challenge = "Proxy-Authenticate: Basic realm=\"proxy\"\r\nConnection: "
                        + (keepsConnection ? "keep-alive" : "close");
                client.getOutputStream()
                        .write(SocketAzure.answer(407, challenge, "").getBytes(UTF_8));
                if (!keepsConnection) {
                    return 0;
                }
            }
            client.getOutputStream().write("HTTP/1.1 200 OK\r\n\r\n".getBytes(UTF_8));
            threads.submit(() -> server.getInputStream().transferTo(client.getOutputStream()));
            return client.getInputStream().transferTo(server.getOutputStream());
        }
    }

    private String readRequest(Socket client) throws IOException {
        StringBuilder head = new StringBuilder();
        while (head.indexOf("\r\n\r\n") < 0) {
            head.append((char) client.getInputStream().readNBytes(1)[0]);
        }
        requests.add(head.toString());
        return head.toString();
    }

    @Override
    public void close() throws IOException {
        listener.close();
        threads.shutdownNow();
    }
}
