package io.leasehold.recordstore.spi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.net.SocketException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** The clients are numbers, from 1. */
class ReconnectingClientTest {

    private static final Duration LONG = Duration.ofMinutes(1);

    private final AtomicInteger opened = new AtomicInteger();
    private final List<Integer> closed = new CopyOnWriteArrayList<>();
    private final CompletableFuture<String> late = new CompletableFuture<>();

    @AutoClose
    private final ReconnectingClient<Integer> clients =
            new ReconnectingClient<>("test", opened::incrementAndGet, closed::add);

    @Test
    void r10_12_aSilentClientIsReplacedAndOnlyAHeartbeatWaitsOn() throws Exception {
        clients.probeWith((client, timeout) -> "pong");
        ReconnectingClient<Integer>.Call<String> heartbeat = clients.start(LONG, (client, timeout) -> late.get());

        assertThatThrownBy(() -> clients.send(LONG, (client, timeout) -> late.get()))
                .hasCauseInstanceOf(SocketException.class);

        assertThat(clients.<Integer>send(LONG, (client, timeout) -> client)).isEqualTo(2);
        assertThat(closed).isEmpty();
        var unused = late.completeOnTimeout("late", 300, TimeUnit.MILLISECONDS);
        assertThat(heartbeat.await(true)).isEqualTo("late");
        await().until(() -> closed.equals(List.of(1)));
    }

    @Test
    void r10_8_aSlowClientStays() throws Exception {
        CompletableFuture<String> probe = new CompletableFuture<>();
        clients.probeWith((client, timeout) -> {
            late.complete("slow");
            return probe.get();
        });

        assertThat(clients.<String>send(LONG, (client, timeout) -> late.get())).isEqualTo("slow");
        probe.complete("pong");

        await().until(() -> closed.equals(List.of(2)));
        assertThat(clients.current()).isOne();
    }

    @Test
    void withoutAProbeNoClientIsOpened() {
        assertThatThrownBy(() -> clients.send(Duration.ofMillis(600), (client, timeout) -> late.get()))
                .isInstanceOf(TimeoutException.class);
        clients.close();
        clients.close();

        assertThat(opened).hasValue(1);
        assertThat(closed).containsExactly(1);
        assertThatIllegalStateException().isThrownBy(() -> clients.send(LONG, (client, timeout) -> client));
    }
}
