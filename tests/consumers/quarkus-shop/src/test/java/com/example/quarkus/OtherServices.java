package com.example.quarkus;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** The bank and the mail server. A call is named as {@code charge/7} or {@code receipt/7}, with the number of its order. */
final class OtherServices implements AutoCloseable {

    private final HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<String> begun = new CopyOnWriteArrayList<>();
    private final List<String> overlaps = new CopyOnWriteArrayList<>();
    private final Set<String> running = ConcurrentHashMap.newKeySet();
    private final Map<String, CompletableFuture<Integer>> statuses = new ConcurrentHashMap<>();

    OtherServices() throws IOException {
        server.createContext("/", this::answer);
        server.setExecutor(threads);
        server.start();
    }

    String url() {
        return "http://127.0.0.1:" + server.getAddress().getPort();
    }

    /** Lets all calls of that name wait for their status, until the caller completes it. */
    CompletableFuture<Integer> hold(String call) {
        return statuses.computeIfAbsent(call, name -> new CompletableFuture<>());
    }

    long count(String call) {
        return begun.stream().filter(call::equals).count();
    }

    /** Returns the calls that began while another one of their name was running. */
    List<String> overlaps() {
        return overlaps;
    }

    /** Answers the calls that are held, and forgets the overlaps. */
    void reset() {
        statuses.values().forEach(status -> status.complete(204));
        overlaps.clear();
    }

    private void answer(HttpExchange exchange) throws IOException {
        String call = exchange.getRequestURI().getPath().substring(1);
        if (!running.add(call)) {
            overlaps.add(call);
        }
        begun.add(call);
        int status = statuses.getOrDefault(call, CompletableFuture.completedFuture(204)).join();
        running.remove(call);
        exchange.sendResponseHeaders(status, -1);
        exchange.close();
    }

    @Override
    public void close() {
        server.stop(0);
        threads.shutdown();
    }
}
