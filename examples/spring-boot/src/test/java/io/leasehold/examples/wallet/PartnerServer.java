package io.leasehold.examples.wallet;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** The wallet's partner. It accepts everything, and notes what has arrived. */
final class PartnerServer implements AutoCloseable {

    private final HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    private final JsonMapper json = new JsonMapper();
    private final Set<Long> entries = ConcurrentHashMap.newKeySet();
    private final Map<String, Instant> messages = new ConcurrentHashMap<>();

    PartnerServer() throws IOException {
        serve("/entries", body -> body.forEach(id -> entries.add(id.asLong())));
        serve("/messages", body -> messages.put(body.get("text").asString(), Instant.now()));
        server.setExecutor(Executors.newVirtualThreadPerTaskExecutor()); // a paused sender must not hold up the others
        server.start();
    }

    private void serve(String path, Consumer<JsonNode> note) {
        server.createContext(path, exchange -> {
            try (exchange) {
                note.accept(json.readTree(new String(exchange.getRequestBody().readAllBytes(), UTF_8)));
                exchange.sendResponseHeaders(204, -1);
            }
        });
    }

    String url() {
        return "http://127.0.0.1:" + server.getAddress().getPort();
    }

    Set<Long> entries() {
        return entries;
    }

    /** When each text has arrived. */
    Map<String, Instant> messages() {
        return messages;
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
