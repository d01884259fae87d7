package io.leasehold.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.benchmarks.Figure.Role;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class WebServiceTest {

    private static WebService withSkew(double skew) {
        return new WebService(new Sampler("test", true), Duration.ofMillis(2), skew);
    }

    private static long drawsOfHottestKey(double skew) {
        WebService service = withSkew(skew);
        SplittableRandom random = new SplittableRandom(1);
        return IntStream.range(0, 100_000)
                .filter(any -> service.draw(random) == 0)
                .count();
    }

    @Test
    void theHottestKeyGetsATenthOfAllCalls() {
        assertThat(drawsOfHottestKey(0.99)).isBetween(9_000L, 11_000L);
        assertThat(drawsOfHottestKey(0)).isLessThan(40);
    }

    @Test
    void aRoundTellsTheRateAndTheWaits() throws Exception {
        assertThat(withSkew(0.99).measure(List.of(Contender.leasehold("local:web")), 1))
                .extracting(Figure::work)
                .containsExactly("a web service", "a web service: wait, p50", "a web service: wait, p99");
    }

    @Test
    void aLibraryThatLetsTwoThreadsInFails() {
        Contender careless =
                new Contender("careless", Role.RIVAL, "local:", true, ttl -> new LockClient(key -> () -> {}, () -> {}));
        assertThatThrownBy(() -> withSkew(10).measure(List.of(careless), 1))
                .hasRootCauseMessage("careless granted a key that is held");
    }
}
