package io.leasehold.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaseSpec;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class LeakDetectorTest {

    private final LeakDetector leaks = new LeakDetector();

    @Test
    void itNotesWhereTheFirstHundredCallsOfASecondCameFrom() {
        long second = TimeUnit.SECONDS.toNanos(7);
        assertThat(Stream.generate(() -> leaks.callSite(second)).limit(100)).doesNotContainNull();
        assertThat(leaks.callSite(second)).isNull();
    }

    /** The handle is dropped first, as in compiled code that waits for its release. Time stands still, so there is no heartbeat. */
    @Test
    void aReleasedLeaseLeavesTheHeapWithoutAHeartbeat() throws Exception {
        try (Bench bench = new Bench()) {
            LeaseSpec spec = Bench.spec("order");
            WeakReference<Object> handle = new WeakReference<>(bench.client.acquire(spec));
            WeakReference<Object> ofLease = new WeakReference<>(spec);
            spec = null;
            await().until(() -> isCollected(handle));
            bench.client.held().get(0).release();
            await().until(() -> {
                bench.advance(Duration.ZERO);
                bench.client.acquire("next").release();
                return isCollected(ofLease);
            });
        }
    }

    private static boolean isCollected(WeakReference<Object> reference) {
        System.gc();
        return reference.refersTo(null);
    }

    @Test
    void itStartsAgainWithTheNextSecond() {
        long second = TimeUnit.SECONDS.toNanos(7);
        Stream.generate(() -> leaks.callSite(second)).limit(2_000).forEach(callSite -> {});
        assertThat(leaks.callSite(second + TimeUnit.SECONDS.toNanos(1))).isNotNull();
    }
}
