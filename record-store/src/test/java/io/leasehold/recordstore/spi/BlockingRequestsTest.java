package io.leasehold.recordstore.spi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class BlockingRequestsTest {

    private static final Duration LONG = Duration.ofMinutes(1);

    private final BlockingRequests requests = new BlockingRequests("test-request");

    @AfterEach
    void close() {
        requests.close();
    }

    @Test
    void theCallerGetsTheAnswerOrTheDriversOwnError() throws Exception {
        IOException error = new IOException("reset");
        assertThat(requests.send(LONG, () -> Thread.currentThread().getName())).isEqualTo("test-request");
        assertThatThrownBy(() -> requests.send(LONG, () -> {
                    throw error;
                }))
                .isSameAs(error);
    }

    @Test
    void aCallerThatGivesUpInterruptsItsRequest() throws Exception {
        CountDownLatch begun = new CountDownLatch(1);
        CountDownLatch ended = new CountDownLatch(1);
        var answer = requests.start(() -> {
            begun.countDown();
            try {
                return new CountDownLatch(1).await(1, TimeUnit.HOURS);
            } finally {
                ended.countDown();
            }
        });
        begun.await();
        assertThatThrownBy(() -> BlockingRequests.await(answer, Duration.ofMillis(1)))
                .isInstanceOf(TimeoutException.class);
        assertThat(ended.await(1, TimeUnit.MINUTES)).isTrue();
    }

    @Test
    void nothingIsSentAfterTheClose() {
        requests.close();
        assertThatThrownBy(() -> requests.send(LONG, () -> 1)).isInstanceOf(IllegalStateException.class);
    }
}
