package io.leasehold.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.LeaseClock;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderSettings;
import io.leasehold.spi.Deadline;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

/** The deadline of a watch's opening bounds its headers, and not its events. */
@NullMarked
class WatchOpeningTest {

    private static final Duration LONG = Duration.ofSeconds(30);

    @Test
    void eventsArriveAfterTheDeadlineOfTheOpening() throws Exception {
        CountDownLatch isLate = new CountDownLatch(1);
        List<String> lines = new ArrayList<>();
        try (ScriptedServer scripted = new ScriptedServer((_, exchange) -> {
                    exchange.sendResponseHeaders(200, 0);
                    exchange.getResponseBody().flush();
                    isLate.await();
                    exchange.getResponseBody().write("late\n".getBytes(UTF_8));
                });
                ApiServer server = clientOf(scripted.uri())) {
            Deadline opening = after(Duration.ofSeconds(5));
            assertThat(server.watch("/", opening, events -> {
                        assertThatThrownBy(() ->
                                        events.nextLine(after(opening.left().plusMillis(200))))
                                .isInstanceOf(HttpTimeoutException.class);
                        isLate.countDown();
                        lines.add(events.nextLine(after(LONG)).orElseThrow());
                    }))
                    .isEmpty();
        }
        assertThat(lines).containsExactly("late");
    }

    @Test
    void aServerThatSendsNoHeadersIsGivenUp() throws Exception {
        try (ScriptedServer scripted = new ScriptedServer((_, _) -> new CountDownLatch(1).await());
                ApiServer server = clientOf(scripted.uri())) {
            assertThatThrownBy(() -> server.watch("/", after(Duration.ofSeconds(1)), _ -> {}))
                    .isInstanceOf(HttpTimeoutException.class);
        }
    }

    @Test
    void aServerThatIsDownIsReportedAsSuch() throws Exception {
        String uri;
        try (ScriptedServer stopped = new ScriptedServer((_, _) -> {})) {
            uri = stopped.uri();
        }
        try (ApiServer server = clientOf(uri)) {
            assertThatThrownBy(() -> server.watch("/", after(LONG), _ -> {}))
                    .isInstanceOf(LeaseUnavailableException.class)
                    .hasMessageContaining("cannot be reached");
        }
    }

    private static ApiServer clientOf(String uri) {
        return new ApiServer(Cluster.of(ProviderSettings.parse(uri), TestCluster.NO_POD), () -> "");
    }

    private static Deadline after(Duration time) {
        return new Deadline(time, LeaseClock.system());
    }
}
