package io.leasehold.micrometer;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpServer;
import io.leasehold.servers.PrometheusLauncher;
import io.leasehold.servers.RunningServer;
import io.leasehold.tck.ServerProcess;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.stream.StreamSupport;

/** A Prometheus as a process of its own, which scrapes a registry of this JVM twice a second. */
final class PrometheusServer implements AutoCloseable {

    private final HttpServer target;
    private final ServerProcess process;
    private final URI api;

    private PrometheusServer(HttpServer target, ServerProcess process, URI api) {
        this.target = target;
        this.process = process;
        this.api = api;
    }

    /** With these rules; the directory is empty. */
    static PrometheusServer start(Path directory, PrometheusMeterRegistry registry, String rules) throws IOException {
        HttpServer target = serve(registry);
        Files.writeString(directory.resolve("rules.yml"), rules);
        String configuration = """
                global: {scrape_interval: 500ms, evaluation_interval: 500ms}
                rule_files: [rules.yml]
                scrape_configs:
                  - job_name: application
                    static_configs: [{targets: ['127.0.0.1:%d']}]
                """.formatted(target.getAddress().getPort());
        RunningServer server = new PrometheusLauncher(directory, configuration).start();
        return new PrometheusServer(target, server.process(), URI.create(server.uri() + "/api/v1/"));
    }

    private static HttpServer serve(PrometheusMeterRegistry registry) throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/metrics", exchange -> {
            byte[] meters = registry.scrape().getBytes(StandardCharsets.UTF_8);
            exchange.getResponseHeaders().add("Content-Type", "text/plain; version=0.0.4");
            exchange.sendResponseHeaders(200, meters.length);
            exchange.getResponseBody().write(meters);
            exchange.close();
        });
        server.start();
        return server;
    }

    /** The values that the query gives now, one for each series. */
    List<Double> query(String query) {
        return StreamSupport.stream(
                        get("query?query=" + URLEncoder.encode(query, StandardCharsets.UTF_8))
                                .path("result")
                                .spliterator(),
                        false)
                .map(series -> series.path("value").path(1).asText())
                .map(Double::valueOf)
                .toList();
    }

    /** The names of the alerts that fire, one for each series. */
    List<String> firing() {
        return StreamSupport.stream(get("alerts").path("alerts").spliterator(), false)
                .filter(alert -> alert.path("state").asText().equals("firing"))
                .map(alert -> alert.path("labels").path("alertname").asText())
                .toList();
    }

    /** When the rules were looked at last. */
    Instant lastEvaluation() {
        return Instant.parse(
                get("rules").path("groups").path(0).path("lastEvaluation").asText());
    }

    private JsonNode get(String path) {
        try {
            HttpResponse<String> answer = HttpClient.newHttpClient()
                    .send(HttpRequest.newBuilder(api.resolve(path)).build(), HttpResponse.BodyHandlers.ofString());
            if (answer.statusCode() != 200) {
                throw new IllegalStateException(path + ": " + answer.body());
            }
            return new ObjectMapper().readTree(answer.body()).path("data");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public void close() {
        process.close();
        target.stop(0);
    }
}
