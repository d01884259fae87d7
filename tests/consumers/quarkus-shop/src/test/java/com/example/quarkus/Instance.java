package com.example.quarkus;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.leasehold.tck.ServerProcess;
import io.leasehold.tck.ServerProcess.Readiness;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** One process of the shop. */
record Instance(ServerProcess process, int port) {

    private static final HttpClient HTTP = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    static Instance start(Path directory, String database, OtherServices services) {
        int port = ServerProcess.freePort();
        List<String> command = List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Dquarkus.datasource.jdbc.url=" + database,
                "-Dquarkus.http.host=127.0.0.1",
                "-Dquarkus.http.port=" + port,
                "-Ddrill.services=" + services.url(),
                "-jar",
                Path.of("target/quarkus-app/quarkus-run.jar").toAbsolutePath().toString());
        ServerProcess process = ServerProcess.builder("shop-" + port, directory, command)
                .ready(Readiness.prints("Listening on"), Duration.ofMinutes(2))
                .start();
        return new Instance(process, port);
    }

    /** Returns the status of the answer. */
    CompletableFuture<Integer> post(String path) {
        return send(path).thenApply(HttpResponse::statusCode);
    }

    /** Sends a request whose customer hangs up when the socket is closed. */
    Socket call(String path) throws IOException {
        Socket socket = new Socket("127.0.0.1", port);
        String request = "POST /" + path + " HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: 0\r\n\r\n";
        socket.getOutputStream().write(request.getBytes(US_ASCII));
        return socket;
    }

    boolean holds(String key) {
        return send("drill/holds?key=" + key).join().body().equals("true");
    }

    int waitersFor(String key) {
        return Integer.parseInt(send("drill/waiters?key=" + key).join().body());
    }

    void sigterm() {
        ProcessHandle.of(process.pid()).orElseThrow().destroy();
    }

    private CompletableFuture<HttpResponse<String>> send(String path) {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/" + path))
                .POST(HttpRequest.BodyPublishers.noBody())
                .timeout(Duration.ofMinutes(1))
                .build();
        return HTTP.sendAsync(request, HttpResponse.BodyHandlers.ofString());
    }
}
