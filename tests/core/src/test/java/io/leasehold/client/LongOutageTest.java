package io.leasehold.client;

import static io.leasehold.client.Bench.TTL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.leasehold.Lease;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.testing.FlakyProvider.Fault;
import io.leasehold.testing.FlakyProvider.Verb;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What the releases that get no answer cost the client and its store. */
class LongOutageTest {

    private final Bench bench = new Bench();

    @AfterEach
    void close() {
        bench.close();
    }

    @Test
    void r10_6_afterOneTtlAllAttemptsShareOneRequestASecond() {
        failToAcquire(50);
        bench.advance(TTL.multipliedBy(2));
        assertThat(releasesWithin(Duration.ofMinutes(1))).isEqualTo(60);
        bench.provider.heal();
        assertThat(releasesWithin(Duration.ofSeconds(1))).isEqualTo(50);
        assertThat(releasesWithin(Duration.ofMinutes(1))).isZero();
    }

    @Test
    void r10_6_attemptsAreForgottenInTheEnd() {
        failToAcquire(400);
        bench.advance(TTL.plusMinutes(5).plusSeconds(2));
        bench.provider.heal();
        assertThat(releasesWithin(Duration.ofMinutes(1))).isZero();

        failToAcquire(1);
        bench.advance(TTL.multipliedBy(3));
        bench.provider.heal();
        assertThat(releasesWithin(Duration.ofMinutes(1))).isOne();
    }

    @Test
    void r10_6_ofTooManyAttemptsTheFirstAreKept() {
        bench.provider.next(Verb.ACQUIRE, Fault.HOLD_REQUEST);
        failToAcquire(10_050);
        bench.provider.deliverHeld();
        assertThat(bench.provider.record("order/0").namesLease()).isTrue();
        bench.provider.heal();
        assertThat(releasesWithin(TTL)).isEqualTo(10_000);
        assertThat(bench.provider.record("order/0").namesLease()).isFalse();
    }

    @Test
    void r7_3_aLeaseThatWasClosedInALongOutageIsReleasedAfterIt() {
        Lease lease = bench.acquire("order");
        bench.provider.cut(Fault.DROP_REQUEST);
        lease.close();
        bench.advance(TTL.multipliedBy(2));
        bench.provider.heal();
        assertThat(releasesWithin(Duration.ofMinutes(1))).isOne();
        assertThat(bench.provider.record("order").namesLease()).isFalse();
    }

    private void failToAcquire(int keys) {
        bench.provider.cut(Fault.DROP_REQUEST);
        for (int i = 0; i < keys; i++) {
            String key = "order/" + i;
            assertThrows(LeaseOutcomeUnknownException.class, () -> bench.client.tryAcquire(Bench.spec(key)));
        }
    }

    private int releasesWithin(Duration time) {
        int before = bench.provider.requests(Verb.RELEASE);
        bench.advance(time);
        return bench.provider.requests(Verb.RELEASE) - before;
    }
}
