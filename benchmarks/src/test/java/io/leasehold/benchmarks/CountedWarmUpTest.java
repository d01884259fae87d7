package io.leasehold.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.benchmarks.Figure.Role;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class CountedWarmUpTest {

    private static final List<Contender> CONTENDERS = Stream.of("slow", "fast 1.0", "fast 1.0 tuned")
            .map(name -> Contender.leasehold("local:").as(name, Role.RIVAL))
            .toList();

    private final Map<String, Long> taken = new HashMap<>();
    private long seconds;

    /** A pass takes a second. The slow library needs 20 for its count, and the fast one 4. */
    private String warmUp(int limitSeconds, int compilingSeconds) throws Exception {
        JitCompiler compiler = new JitCompiler(
                () -> Math.min(seconds, compilingSeconds) * 1_000,
                () -> Duration.ofSeconds(seconds).toNanos());
        return new CountedWarmUp(2_000, Duration.ofSeconds(limitSeconds)).run(compiler, CONTENDERS, contender -> {
            long locks = contender.name().equals("slow") ? 100 : 500;
            seconds++;
            taken.merge(contender.name(), locks, Long::sum);
            return locks;
        });
    }

    @Test
    void eachLibraryGetsTheCountAndItsSetUpsShareIt() throws Exception {
        assertThat(warmUp(24, 0))
                .isEqualTo("stopped at its limit of 24 s, after 2,000 locks, before the compiler was idle");
        assertThat(taken).isEqualTo(Map.of("slow", 2_000L, "fast 1.0", 1_000L, "fast 1.0 tuned", 1_000L));
    }

    @Test
    void afterTheCountItGoesOnUntilTheCompilerIsIdle() throws Exception {
        assertThat(warmUp(50, 30)).isEqualTo(CountedWarmUp.COMPLETE);
        assertThat(seconds).isEqualTo(32);
    }

    @Test
    void atTheLimitItSaysHowFarTheColdestLibraryCame() throws Exception {
        assertThat(warmUp(10, 0)).isEqualTo("stopped at its limit of 10 s, after 800 of 2,000 locks");
    }
}
