package io.leasehold.examples.springboot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What {@code ./run} starts: two instances. */
@Tag("servers")
class ApplicationTest {

    private static final Path PAGE = Path.of("../../docs/operate/inspect-and-revoke.md");

    private static final Pattern PORT = Pattern.compile("Tomcat started on port (\\d+)");

    @TempDir
    Path leases;

    private Instance start(String name) throws IOException {
        return Instance.start(
                Application.class,
                "--leasehold.uri=" + leases.toUri(),
                "--leasehold.holder=" + name,
                "--server.port=0",
                Instance.WITHOUT_DATABASE);
    }

    @Test
    @Tag("slow")
    void whenTheInstanceThatWorksIsKilledTheOtherOneGoesOn() throws Exception {
        try (Instance one = start("one");
                Instance two = start("two")) {
            one.awaitText("Started Application");
            two.awaitText("Started Application");
            await().atMost(Duration.ofMinutes(2))
                    .untilAsserted(() -> assertThat(leases(one)).isEqualTo(withoutNumbers(shownInTheManual())));
            long before = one.count("the report is done");
            two.signal("KILL");
            await().atMost(Duration.ofMinutes(2)).until(() -> one.count("the report is done") >= before + 2);
        }
    }

    /** What the endpoint of this instance answers. In the manual, instance two works. */
    private static String leases(Instance instance) throws Exception {
        String port = instance.lines().stream()
                .flatMap(line -> PORT.matcher(line).results())
                .map(found -> found.group(1))
                .findFirst()
                .orElseThrow();
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://localhost:" + port + "/actuator/leases"))
                .build();
        return withoutNumbers(HttpClient.newHttpClient()
                .send(request, BodyHandlers.ofString())
                .body());
    }

    private static String shownInTheManual() throws IOException {
        Matcher json = Pattern.compile("```json\n(.*?)```", Pattern.DOTALL).matcher(Files.readString(PAGE));
        assertThat(json.find()).isTrue();
        return json.group(1);
    }

    private static String withoutNumbers(String json) {
        return json.strip().replaceAll("\\d+(\\.\\d+)?", "0");
    }
}
