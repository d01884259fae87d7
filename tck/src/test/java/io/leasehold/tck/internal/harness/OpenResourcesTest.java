package io.leasehold.tck.internal.harness;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class OpenResourcesTest {

    /** The last event loop of a Netty client starts a short-lived thread as it ends. */
    @Test
    void threadsThatStartAnotherAsTheyEndAreNoLeak() {
        for (int round = 0; round < 40; round++) {
            OpenResources before = OpenResources.now();
            CompletableFuture<Void> ended = new CompletableFuture<>();
            relay(100, ended);

            List<String> left = before.threadsLeft(Duration.ofSeconds(30), List.of());

            ended.join();
            assertThat(left).isEmpty();
        }
    }

    @Test
    void aThreadThatStaysIsALeakUnlessItIsShared() throws InterruptedException {
        OpenResources before = OpenResources.now();
        CompletableFuture<Void> mayEnd = new CompletableFuture<>();
        Thread thread = new Thread(mayEnd::join, "driver-1");
        thread.start();
        try {
            assertThat(before.threadsLeft(Duration.ofMillis(50), List.of())).contains("driver-1");
            assertThat(before.threadsLeft(Duration.ofMillis(50), List.of("driver-")))
                    .doesNotContain("driver-1");
        } finally {
            mayEnd.complete(null);
            thread.join();
        }
    }

    private static void relay(int threads, CompletableFuture<Void> ended) {
        if (threads == 0) {
            ended.complete(null);
        } else {
            new Thread(() -> relay(threads - 1, ended), "relay-" + threads).start();
        }
    }
}
