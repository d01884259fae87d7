package io.leasehold.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaseSpec;
import io.leasehold.testing.ManualClock;
import io.leasehold.testing.ScriptedProvider;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class TimingTest {

    private static final Duration LONG = Duration.ofSeconds(8);

    private final Timing timing =
            Timing.of(LeaseSpec.of("a").ttl(Duration.ofSeconds(10)), new ScriptedProvider(new ManualClock()).traits());

    @Test
    void r6_2_aHeartbeatMayTakeLongerAfterEachMiss() {
        assertThat(timing.heartbeatTimeout(0, LONG.multipliedBy(9))).hasSeconds(2);
        assertThat(timing.heartbeatTimeout(1, LONG.multipliedBy(9))).hasSeconds(4);
        assertThat(timing.heartbeatTimeout(2, LONG.multipliedBy(9))).hasSeconds(8);
        assertThat(timing.heartbeatTimeout(3, LONG.multipliedBy(9))).hasSeconds(16);
        assertThat(timing.heartbeatTimeout(4, LONG.multipliedBy(9))).hasSeconds(32);
        assertThat(timing.heartbeatTimeout(Integer.MAX_VALUE, LONG.multipliedBy(9)))
                .hasSeconds(36);
    }

    @Test
    void r10_8_aRequestMayTakeLongerAfterEachTimeoutUpToHalfTheWindow() {
        Timing minute = Timing.of(
                LeaseSpec.of("a").ttl(Duration.ofMinutes(1)), new ScriptedProvider(new ManualClock()).traits());
        assertThat(minute.requestTimeout(0)).hasSeconds(5);
        assertThat(minute.requestTimeout(1)).hasSeconds(10);
        assertThat(minute.requestTimeout(2)).hasSeconds(20);
        assertThat(minute.requestTimeout(Integer.MAX_VALUE)).hasSeconds(24);
        assertThat(timing.requestTimeout(0)).hasSeconds(4);
    }

    /** With 5 s left a try of 4 s that gets no answer would be followed by one of 1 s at most. */
    @Test
    void r6_2_aHeartbeatLeavesTimeForAnother() {
        assertThat(timing.heartbeatTimeout(2, Duration.ofSeconds(5))).hasMillis(2_500);
        assertThat(timing.heartbeatTimeout(3, Duration.ofSeconds(3))).hasMillis(1_500);
        assertThat(timing.heartbeatTimeout(3, Duration.ofMillis(10))).hasSeconds(1);
    }
}
