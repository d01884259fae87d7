package io.leasehold.recordstore.spi;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaseRecord;
import io.leasehold.testing.ManualClock;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** What is believed of a server's clock, and what another server changes. */
class ServerLifeTest {

    private static final long NOON = 1_800_000_000_000_000L;

    private final ManualClock clock = new ManualClock();
    private final ServerLife life = new ServerLife(clock);

    private static long after(Duration time) {
        return NOON + time.toNanos() / 1_000;
    }

    @Test
    void anAgeIsToldOnlyOfWhatTheSameServerWrote() {
        life.tells("one", after(Duration.ofSeconds(5)));
        assertThat(life.age("one", NOON)).isEqualTo(Duration.ofSeconds(5));
        assertThat(life.age("two", NOON)).isZero();
    }

    @Test
    void r11_4_aStepForwardMakesNoRecordOlder() {
        life.tells("one", NOON);
        clock.advance(Duration.ofSeconds(1));
        life.tells("one", after(Duration.ofHours(1)));
        assertThat(life.age("one", NOON)).isBetween(Duration.ofSeconds(1), Duration.ofMillis(1_010));
    }

    @Test
    void r10_6_theServerHasReachedATimeThatAllowsForAFastClockOfOurs() {
        life.tells("one", NOON);
        assertThat(life.reachedMicros("one")).isEqualTo(NOON);
        clock.advance(Duration.ofSeconds(10));
        assertThat(life.reachedMicros("one")).isBetween(after(Duration.ofSeconds(8)), after(Duration.ofSeconds(9)));
        assertThat(life.reachedMicros("two")).isZero();
    }

    @Test
    void theFloorIsTheServersTime() {
        life.tells("one", NOON);
        clock.advance(Duration.ofSeconds(1));
        assertThat(life.now().floor()).isEqualTo(after(Duration.ofSeconds(1)));
        assertThat(life.now().id()).isEqualTo("one");
    }

    @Test
    void r3_5_aClockThatIsANinthTooFastBringsNoFloorAheadOfTheServer() {
        life.tells("one", NOON);
        clock.advance(Duration.ofHours(10));
        assertThat(life.now().floor()).isBetween(after(Duration.ofHours(8)), after(Duration.ofHours(9)));
    }

    @Test
    void anotherServerBeginsAnotherLife() {
        life.tells("one", NOON);
        long since = life.now().seenNanos();
        clock.advance(Duration.ofSeconds(1));
        life.tells("one", after(Duration.ofSeconds(1)));
        assertThat(life.now().seenNanos()).isEqualTo(since);
        life.tells("two", NOON);
        assertThat(life.now().seenNanos())
                .isEqualTo(since + Duration.ofSeconds(1).toNanos());
    }

    @Test
    void r3_4_aServerThatKeepsItsIdGivesTokensAndAgesFromItsStart() {
        life.tells("one", after(Duration.ofSeconds(5)), after(Duration.ofSeconds(3)));
        LeaseRecord last = life.now().sign(LeaseRecord.neverUsed("orders"));
        assertThat(life.now().leastGeneration(last)).isEqualTo(after(Duration.ofSeconds(3)));
        assertThat(life.age("one", NOON)).isEqualTo(Duration.ofSeconds(2));
    }
}
