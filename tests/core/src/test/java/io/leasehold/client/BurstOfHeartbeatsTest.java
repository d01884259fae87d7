package io.leasehold.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseEvent;
import io.leasehold.LeaseSpec;
import io.leasehold.testing.ScriptedProvider;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The first heartbeats of leases that were taken at once, in real time. */
@Tag("integration")
class BurstOfHeartbeatsTest {

    private final Set<Thread> threads = ConcurrentHashMap.newKeySet();
    private final Map<String, Integer> beats = new ConcurrentHashMap<>();

    /** They are due within a second, so hundreds would be under way. A hundred threads need two seconds, and begin three seconds early. */
    @Test
    void aBurstSharesAHundredThreads() throws Exception {
        holdThroughFirstHeartbeats(2_000, Duration.ofSeconds(45), Duration.ofMillis(100));
        assertThat(threads).hasSizeLessThanOrEqualTo(150);
        assertThat(beats.values())
                .as("an early heartbeat replaces the one that is due")
                .containsOnly(1);
    }

    /** A hundred threads would need twelve seconds, and the windows end after eight. */
    @Test
    void aSlowServerGetsMoreThreadsAndLosesNoLease() throws Exception {
        holdThroughFirstHeartbeats(1_200, Duration.ofSeconds(10), Duration.ofSeconds(1));
        assertThat(threads).hasSizeGreaterThan(150);
    }

    private void holdThroughFirstHeartbeats(int count, Duration ttl, Duration roundTrip) throws InterruptedException {
        Set<String> extended = ConcurrentHashMap.newKeySet();
        try (LeaseClient client = LeaseClient.builder()
                .provider(new SlowHeartbeats(roundTrip))
                .listener(event -> {
                    if (event instanceof LeaseEvent.Extended one) {
                        extended.add(one.fence().key());
                    }
                })
                .open()) {
            List<Lease> leases = new ArrayList<>();
            for (int i = 0; i < count; i++) {
                leases.add(client.tryAcquire(LeaseSpec.of("k" + i).ttl(ttl)).orElseThrow());
            }
            await().atMost(ttl).until(() -> extended.size() == count);
            assertThat(leases).allMatch(Lease::isHeld);
            leases.forEach(Lease::close);
        }
    }

    private final class SlowHeartbeats extends ForwardingProvider {
        private final Duration roundTrip;

        SlowHeartbeats(Duration roundTrip) {
            super(new ScriptedProvider(LeaseClock.system()));
            this.roundTrip = roundTrip;
        }

        @Override
        public HeartbeatResult heartbeat(Heartbeat beat, Duration timeout) throws InterruptedException {
            threads.add(Thread.currentThread());
            beats.merge(beat.guard().key(), 1, Integer::sum);
            Thread.sleep(roundTrip.toMillis());
            return super.heartbeat(beat, timeout);
        }
    }
}
