package io.leasehold.cli.web;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseId;
import io.leasehold.LeaseSpec;
import io.leasehold.cli.show.LeaseMonitor;
import io.leasehold.testing.ManualClock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The load of {@code leasehold ui} on a store. Only the poller's pauses move its clock. */
class StorePollerTest {

    private static final Duration PERIOD = Duration.ofSeconds(2);
    private static final int READS_PER_SECOND = 1_000;

    private final ManualClock clock = new ManualClock();
    private final LeaseClient client = LeaseClient.open("local:" + LeaseId.random());
    private final LeaseMonitor monitor = new LeaseMonitor();
    private final StorePoller poller = new StorePoller(monitor, PERIOD, READS_PER_SECOND, clock, this::sleep);
    private Runnable duringPauses = () -> {};

    @AfterEach
    void close() {
        client.close();
    }

    private void sleep(Duration time) {
        clock.advance(time);
        duringPauses.run();
    }

    private void fill(int keys) throws InterruptedException {
        for (int i = 0; i < keys; i++) {
            client.admin().publishTerm("job/" + i, 2, Duration.ofMinutes(1));
        }
    }

    private Duration pollAndPause() throws InterruptedException {
        long start = clock.nanoTime();
        poller.poll(client, "");
        poller.pause(client, PERIOD);
        return Duration.ofNanos(clock.nanoTime() - start);
    }

    @Test
    void fewKeysAreReadOnceInEachPeriodAlsoWithoutABrowser() throws Exception {
        fill(100);
        assertThat(pollAndPause()).isEqualTo(PERIOD);
        assertThat(monitor.result().keys()).hasSize(100);
    }

    @Test
    void manyKeysAreReadAtTheRateAndMuchMoreSlowlyWithoutABrowser() throws Exception {
        fill(5_000);
        List<Integer> known = new ArrayList<>();
        duringPauses = () -> known.add(monitor.result().keys().size());
        assertThat(pollAndPause())
                .isEqualTo(Duration.ofSeconds(5 * StorePoller.IDLE_SLOWDOWN).plus(PERIOD));
        assertThat(known.stream().distinct()).containsExactly(1_000, 2_000, 3_000, 4_000, 5_000);

        duringPauses = poller::browserAsked;
        assertThat(pollAndPause()).isEqualTo(Duration.ofSeconds(5).plus(PERIOD));
        assertThat(monitor.result().hasAllKeys()).isTrue();
        assertThat(monitor.result().outages()).isEmpty();
        assertThat(monitor.result().others()).isEmpty();
    }

    @Test
    void aHeldKeyIsReadAgainBetweenThePagesOfALongPoll() throws Exception {
        fill(5_000);
        Lease lease =
                client.tryAcquire(LeaseSpec.of("held").ttl(Duration.ofDays(1))).orElseThrow();
        pollAndPause();
        List<Duration> ages = new ArrayList<>();
        duringPauses = () -> {
            poller.browserAsked();
            monitor.result().keys().stream()
                    .filter(key -> key.record().key().equals(lease.key()))
                    .forEach(key -> ages.add(Duration.between(key.readAt(), Instant.ofEpochMilli(clock.wallMillis()))));
        };
        for (int poll = 0; poll < 2; poll++) {
            ages.clear();
            poller.poll(client, "");
        }
        assertThat(ages).isNotEmpty().allMatch(age -> age.compareTo(PERIOD.multipliedBy(2)) < 0);
    }
}
