package io.leasehold.raft.member.internal.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class HealthServerTest {

    private final HttpClient http = HttpClient.newHttpClient();
    private HealthServer health;
    private volatile boolean live = true;
    private volatile boolean ready = true;
    private volatile boolean leading = true;
    private volatile String json = "{\"member\":\"n1\"}";

    private HealthServer start(InetSocketAddress address) throws IOException {
        HealthServer.Status status = new HealthServer.Status(() -> live, () -> ready, () -> leading, () -> {
            if (json.isEmpty()) {
                throw new IllegalStateException("secret detail");
            }
            return json;
        });
        return new HealthServer(address, status, () -> "leasehold_raft_live 1\n");
    }

    @BeforeEach
    void start() throws IOException {
        health = start(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    }

    @AfterEach
    void close() {
        health.close();
        health.close();
    }

    @Test
    void theEndpointsSwitchWithTheRole() throws Exception {
        assertThat(code("/primary")).isEqualTo(200);
        assertThat(code("/replica")).isEqualTo(503);
        leading = false;
        assertThat(code("/primary")).isEqualTo(503);
        assertThat(code("/replica")).isEqualTo(200);
        leading = true;
        assertThat(code("/primary")).isEqualTo(200);
    }

    @Test
    void aMemberThatIsNotReadyTakesNoTrafficButIsLeftAlive() throws Exception {
        leading = false;
        ready = false;
        assertThat(code("/primary")).isEqualTo(503);
        assertThat(code("/replica")).isEqualTo(503);
        assertThat(code("/ready")).isEqualTo(503);
        assertThat(code("/live")).isEqualTo(200);
        live = false;
        assertThat(code("/live")).isEqualTo(503);
    }

    @Test
    void theStatusIsJson() throws Exception {
        HttpResponse<String> status = send("/status", "GET");
        assertThat(status.body()).isEqualTo("{\"member\":\"n1\"}");
        assertThat(status.headers().firstValue("Content-Type")).contains("application/json");
        assertThat(status.headers().firstValue("Cache-Control")).contains("no-store");
    }

    @Test
    void theMetricsAreTextForPrometheus() throws Exception {
        HttpResponse<String> metrics = send("/metrics", "GET");
        assertThat(metrics.body()).isEqualTo("leasehold_raft_live 1\n");
        assertThat(metrics.headers().firstValue("Content-Type")).contains("text/plain; version=0.0.4; charset=utf-8");
    }

    @Test
    void aFailureIsAnAnswerWithoutDetails() throws Exception {
        json = "";
        HttpResponse<String> status = send("/status", "GET");
        assertThat(status.statusCode()).isEqualTo(500);
        assertThat(status.body()).doesNotContain("secret");
    }

    @Test
    void otherPathsAndMethodsAreRefused() throws Exception {
        assertThat(code("/")).isEqualTo(404);
        assertThat(code("/primaryx")).isEqualTo(404);
        assertThat(code("/primary/x")).isEqualTo(404);
        assertThat(send("/primary", "POST").statusCode()).isEqualTo(405);
        assertThat(send("/primary", "HEAD").statusCode()).isEqualTo(200);
        assertThat(send("/primary?x=1", "GET").statusCode()).isEqualTo(200);
    }

    @Test
    void aPortInUseIsNamedAndACloseFreesIt() throws Exception {
        InetSocketAddress taken = health.address();
        assertThatThrownBy(() -> start(taken))
                .isInstanceOf(IOException.class)
                .hasMessageContaining(String.valueOf(taken.getPort()));
        health.close();
        assertThatThrownBy(() -> code("/live")).isInstanceOf(ConnectException.class);
        start(taken).close();
    }

    @Test
    void requestsThatAreNeverFinishedBlockNobodyAndAreClosed() throws Exception {
        List<Socket> unfinished = new ArrayList<>();
        try {
            for (int i = 0; i < 200; i++) {
                Socket socket = new Socket(
                        health.address().getAddress(), health.address().getPort());
                unfinished.add(socket);
                socket.getOutputStream().write("GET /live HTTP/1.1\r\nHost:".getBytes(StandardCharsets.US_ASCII));
            }
            assertThat(code("/live")).isEqualTo(200);
            for (Socket socket : unfinished) {
                socket.setSoTimeout(60_000);
                assertThat(socket.getInputStream().read()).isEqualTo(-1);
            }
        } finally {
            for (Socket socket : unfinished) {
                socket.close();
            }
        }
    }

    private int code(String path) throws IOException, InterruptedException {
        return send(path, "GET").statusCode();
    }

    private HttpResponse<String> send(String path, String method) throws IOException, InterruptedException {
        URI uri = URI.create("http://127.0.0.1:" + health.address().getPort() + path);
        HttpRequest request = HttpRequest.newBuilder(uri)
                .method(method, HttpRequest.BodyPublishers.noBody())
                .build();
        return http.send(request, HttpResponse.BodyHandlers.ofString());
    }
}
