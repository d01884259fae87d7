package io.leasehold.tck;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasehold.spi.DaemonThreads;
import io.leasehold.tck.internal.harness.Unchecked;
import java.io.BufferedReader;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** A correct key-value server on a TCP port. Requests and answers are lines of words. */
final class KvServer implements AutoCloseable {

    /** In place of an expected version: the request has no condition. */
    static final String ANY = "*";

    static final int PAGE = 500;

    private final ServerSocket listener =
            Unchecked.call(() -> new ServerSocket(0, 128, InetAddress.getLoopbackAddress()));
    private final Map<String, Row> rows = new TreeMap<>();
    private final Map<Line, String> watchers = new HashMap<>();
    private long writes;

    private record Row(long version, String value) {}

    /** One end of a connection. */
    static final class Line implements AutoCloseable {
        private final Socket socket;
        private final BufferedReader in;

        Line(Socket socket) throws IOException {
            this.socket = socket;
            this.in = new BufferedReader(new InputStreamReader(socket.getInputStream(), UTF_8));
            socket.setTcpNoDelay(true);
        }

        synchronized void send(String line) throws IOException {
            socket.getOutputStream().write((line + "\n").getBytes(UTF_8));
        }

        List<String> receive() throws IOException {
            String line = in.readLine();
            if (line == null) {
                throw new EOFException("the connection was closed");
            }
            return line.isEmpty() ? List.of() : List.of(line.split(" ", -1));
        }

        @Override
        public void close() {
            try {
                socket.close();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    KvServer() {
        DaemonThreads.start("kv-server", () -> {
            try {
                while (true) {
                    Socket client = listener.accept();
                    DaemonThreads.start("kv-server", () -> serve(client));
                }
            } catch (IOException e) {
                // the server is closed
            }
        });
    }

    InetSocketAddress address() {
        return (InetSocketAddress) listener.getLocalSocketAddress();
    }

    private void serve(Socket socket) {
        try (Line client = new Line(socket)) {
            while (true) {
                client.send(answer(client, client.receive()));
            }
        } catch (IOException e) {
            // the client has gone
        }
    }

    private synchronized String answer(Line client, List<String> request) {
        String key = request.get(1);
        Row row = rows.getOrDefault(key, new Row(0, ""));
        boolean matches =
                request.size() > 2 && List.of(ANY, Long.toString(row.version())).contains(request.get(2));
        return switch (request.get(0)) {
            case "GET" -> row.version() + " " + row.value();
            case "PUT" -> matches ? put(key, request.get(3)) : "0";
            case "DELETE" -> Boolean.toString(matches && rows.remove(key) != null);
            case "LIST" ->
                rows.keySet().stream()
                        .filter(name -> name.startsWith(key))
                        .skip(Long.parseLong(request.get(2)))
                        .limit(PAGE)
                        .collect(Collectors.joining(" "));
            case "WATCH" -> {
                watchers.put(client, key);
                yield "watching";
            }
            default -> throw new IllegalArgumentException("unknown request: " + request);
        };
    }

    private String put(String key, String value) {
        rows.put(key, new Row(++writes, value));
        watchers.entrySet().removeIf(watcher -> watcher.getValue().equals(key) && !tell(watcher.getKey()));
        return Long.toString(writes);
    }

    private static boolean tell(Line watcher) {
        try {
            watcher.send("changed");
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    @Override
    public void close() {
        try {
            listener.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
