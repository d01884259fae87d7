package io.leasehold.azure.blob;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ServerSocketFactory;
import javax.net.ssl.SSLServerSocket;
import org.jspecify.annotations.NullMarked;

/** A server on this host that keeps blobs in memory, and lets a test decide what happens on each connection. */
@NullMarked
final class SocketAzure implements AutoCloseable {

    final List<Request> requests = new CopyOnWriteArrayList<>();
    final List<Socket> connections = new CopyOnWriteArrayList<>();

    /** Has a permit for each connection that has ended. */
    final Semaphore ended = new Semaphore(0);

    volatile Script script = request -> request.reply(apply(request));

    /** How long a new connection is left unread. With TLS, its handshake waits for that. */
    volatile int handshakeMillis;

    private final ServerSocket listener;
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final Map<String, Blob> blobs = new HashMap<>();
    private int writes;

    interface Script {
        void handle(Request request) throws Exception;
    }

    private record Blob(String version, String content) {}

    record Request(Socket connection, String head, String body) {

        boolean isWrite() {
            return head.startsWith("PUT ");
        }

        void reply(String text) throws IOException {
            connection.getOutputStream().write(text.getBytes(ISO_8859_1));
        }
    }

    SocketAzure(ServerSocketFactory sockets) throws IOException {
        listener = sockets.createServerSocket(0, 0, InetAddress.getLoopbackAddress());
        if (listener instanceof SSLServerSocket secure) {
            secure.setEnabledProtocols(new String[] {"TLSv1.2"});
        }
        threads.execute(() -> {
            try {
                while (true) {
                    Socket connection = listener.accept();
                    connections.add(connection);
                    threads.execute(() -> serve(connection));
                }
            } catch (IOException closed) {
                // the test is over
            }
        });
    }

    int port() {
        return listener.getLocalPort();
    }

    private void serve(Socket connection) {
        try (connection) {
            Thread.sleep(handshakeMillis);
            InputStream in = connection.getInputStream();
            while (true) {
                String head = readHead(in);
                int length = Integer.parseInt("0" + header(head, "Content-Length"));
                Request request = new Request(connection, head, new String(in.readNBytes(length), ISO_8859_1));
                requests.add(request);
                script.handle(request);
            }
        } catch (Exception end) {
            ended.release();
        }
    }

    private static String readHead(InputStream in) throws IOException {
        StringBuilder head = new StringBuilder();
        while (head.indexOf("\r\n\r\n") < 0) {
            int next = in.read();
            if (next < 0) {
                throw new EOFException();
            }
            head.append((char) next);
        }
        return head.toString();
    }

    private static String header(String head, String name) {
        Matcher line = Pattern.compile("(?im)^" + name + ": (.*)").matcher(head);
        return line.find() ? line.group(1) : "";
    }

    /** Reads or writes a blob, and returns the answer. */
    synchronized String apply(Request request) {
        String name = request.head.split("[ ?]", -1)[1];
        Blob blob = blobs.get(name);
        if (!request.isWrite()) {
            return blob == null
                    ? answer(404, "x-ms-error-code: BlobNotFound", "")
                    : answer(200, "ETag: " + blob.version, blob.content);
        }
        if (!header(request.head, "If-Match").equals(blob == null ? "" : blob.version)) {
            return answer(412, "x-ms-error-code: ConditionNotMet", "");
        }
        Blob written = new Blob("\"" + ++writes + "\"", request.body);
        blobs.put(name, written);
        return answer(201, "ETag: " + written.version, "");
    }

    static String answer(int status, String header, String body) {
        return "HTTP/1.1 " + status + " -\r\n" + header + "\r\nContent-Length: " + body.length() + "\r\n\r\n" + body;
    }

    static String with(String header, String answer) {
        return answer.replaceFirst("\r\n", "\r\n" + header + "\r\n");
    }

    @Override
    public void close() throws IOException {
        listener.close();
        threads.shutdownNow();
        for (Socket connection : connections) {
            connection.close();
        }
    }
}
