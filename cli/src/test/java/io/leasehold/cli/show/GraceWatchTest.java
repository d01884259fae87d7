package io.leasehold.cli.show;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.internal.GracePeriods;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class GraceWatchTest {

    private static final Instant NOW = Instant.parse("2026-01-02T03:00:00Z");

    private final GraceWatch watch = new GraceWatch(() -> NOW);

    private Optional<String> notice(Supplier<Duration> sinceLoss) throws InterruptedException {
        GracePeriods store = new GracePeriods() {
            @Override
            public Status gracePeriod(Duration timeout) {
                throw new AssertionError("this call needs a login that may write");
            }

            @Override
            public Optional<Duration> sinceLoss() {
                return Optional.of(sinceLoss.get());
            }
        };
        return watch.ask(store).map(notice -> notice.text(NOW));
    }

    @Test
    void theNoticeLastsForTheDefaultTtl() throws Exception {
        assertThat(notice(() -> Duration.ofSeconds(3)))
                .contains("Grace period: The server has restarted or taken over, and may have lost leases."
                        + " Held leases go on. New locks wait 12 s more with a ttl of 15 s.");
        assertThat(notice(() -> Duration.ofSeconds(15))).isEmpty();
    }

    @Test
    void itStaysForTheLongestTtlThatWasSeenButNotForAMinimumHold() throws Exception {
        watch.saw(List.of(
                new LeaseRecord.Builder("job").ttl(Duration.ofMinutes(3)).build(),
                new LeaseRecord.Builder("hold")
                        .ttl(Duration.ofHours(1))
                        .attributes(Map.of(LeaseSpec.MINIMUM_HOLD, ""))
                        .build()));
        watch.saw(List.of());
        assertThat(notice(() -> Duration.ZERO).orElseThrow())
                .endsWith("wait 15 s more with a ttl of 15 s, or 3 min more with a ttl of 3 min.");
        assertThat(notice(() -> Duration.ofMinutes(1)).orElseThrow()).endsWith("wait 2 min more with a ttl of 3 min.");
        assertThat(notice(() -> Duration.ofMinutes(3))).isEmpty();
    }

    @Test
    void theLastAnswerStandsIfTheServerGivesNone() throws Exception {
        Optional<String> first = notice(() -> Duration.ZERO);
        assertThat(notice(() -> {
                    throw new LeaseUnavailableException("no answer");
                }))
                .isPresent()
                .isEqualTo(first);
    }
}
