package io.leasehold.examples.wallet;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.examples.springboot.Instance;
import io.leasehold.tck.ServerProcess;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What {@code ./run} starts: two instances that share an H2 file, with their leases in files. */
@Tag("servers")
@Tag("slow")
class ApplicationTest {

    private static final Path PAGE = Path.of("../../docs/operate/inspect-and-revoke.md");
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final String FEES_CHARGED = "the fees are charged";
    private static final String ENTRIES_RELAYED = "the partner would get /entries";

    @AutoClose
    private final HttpClient http = HttpClient.newHttpClient();

    private final int portOfOne = ServerProcess.freePort();

    @TempDir
    Path directory;

    /** Instance two starts first, so it leads, and serves the H2 file to the other one. */
    @Test
    void whenTheInstanceThatWorksIsKilledTheOtherOneGoesOn() throws Exception {
        try (Instance two = start("two", ServerProcess.freePort());
                Instance one = start("one", portOfOne)) {
            assertThat(ask("POST", "/accounts?owner=Ann", "").body()).isEqualTo("1");
            two.awaitText(ENTRIES_RELAYED);
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(withoutNumbers(
                                    ask("GET", "/actuator/leases", "").body()))
                            .contains(withoutNumbers(holderInTheManual().replace("report", "outbox"))));

            long runs = one.count(FEES_CHARGED);
            two.signal("KILL");

            await().atMost(PATIENCE).until(() -> one.count(FEES_CHARGED) >= runs + 2);
            one.awaitText(ENTRIES_RELAYED);
            assertThat(post("/accounts/1/deposits?cents=100000", "a")).isEqualTo(200);
            assertThat(balanceOf(1)).isBetween(90_000L, 99_990L);
        }
    }

    @Test
    void aRequestThatIsWrongOrRepeatedBooksNothing() throws Exception {
        try (Instance _ = start("one", portOfOne, "--wallet.fee-period=1d")) {
            assertThat(post("/accounts?owner=Ann", "")).isEqualTo(200);
            assertThat(post("/accounts?owner=Bob", "")).isEqualTo(200);
            for (int i = 0; i < 2; i++) {
                assertThat(post("/accounts/1/deposits?cents=500", "a")).isEqualTo(200);
                assertThat(post("/transfers?from=1&to=2&cents=300", "b")).isEqualTo(200);
            }

            assertThat(post("/transfers?from=1&to=2&cents=201", "c")).isEqualTo(422);
            assertThat(post("/transfers?from=1&to=1&cents=1", "d")).isEqualTo(400);
            assertThat(post("/transfers?from=1&to=2&cents=-1", "e")).isEqualTo(400);
            assertThat(post("/transfers?from=1&to=3&cents=1", "f")).isEqualTo(404);
            assertThat(post("/accounts/1/deposits?cents=0", "g")).isEqualTo(400);
            assertThat(post("/accounts/3/deposits?cents=1", "h")).isEqualTo(404);
            assertThat(post("/accounts/3/messages?text=hello", "")).isEqualTo(404);

            assertThat(balanceOf(1)).isEqualTo(200);
            assertThat(balanceOf(2)).isEqualTo(300);

            assertThat(post("/accounts/2/deposits?cents=1", "")).isEqualTo(400);
            assertThat(post("/accounts/2/deposits?cents=1", "x".repeat(4_000))).isEqualTo(400);
            assertThat(post("/accounts/2/deposits?cents=700", "b"))
                    .as("the key of the payer's transfer")
                    .isEqualTo(200);
            assertThat(balanceOf(2)).isEqualTo(1_000);
            assertThat(ask("DELETE", "/actuator/leases/outbox", "").statusCode())
                    .isEqualTo(405);
        }
    }

    private Instance start(String name, int port) throws IOException {
        return start(name, port, "--wallet.fee-period=5s");
    }

    private Instance start(String name, int port, String feePeriod) throws IOException {
        Instance instance = Instance.start(
                Application.class,
                "--java.io.tmpdir=" + directory, // for the placeholders of both stores
                "--leasehold.holder=" + name,
                "--server.address=127.0.0.1",
                "--server.port=" + port,
                "--wallet.fee-cron=*/5 * * * * *",
                feePeriod);
        instance.awaitText("Started Application");
        return instance;
    }

    private long balanceOf(long account) throws Exception {
        return Long.parseLong(
                ask("GET", "/accounts/" + account + "/balance", "").body());
    }

    private int post(String path, String key) throws Exception {
        return ask("POST", path, key).statusCode();
    }

    private HttpResponse<String> ask(String method, String path, String key) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + portOfOne + path))
                .method(method, BodyPublishers.noBody())
                .header("Idempotency-Key", key)
                .build();
        return http.send(request, BodyHandlers.ofString());
    }

    /** In the manual, instance two holds the key, and another one answers. */
    private static String holderInTheManual() throws IOException {
        Matcher json =
                Pattern.compile("```json\n\\[(.*?)]\n```", Pattern.DOTALL).matcher(Files.readString(PAGE));
        assertThat(json.find()).isTrue();
        return json.group(1);
    }

    private static String withoutNumbers(String json) {
        return json.replaceAll("\\d+(\\.\\d+)?", "0");
    }
}
