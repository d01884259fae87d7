package io.leasehold.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Lease;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.testing.FlakyProvider.Fault;
import io.leasehold.testing.FlakyProvider.Verb;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The record names a grant that the client has given up. These moments lie between two steps of one thread, which the simulation does not part. */
class OwnGrantTest {

    private final Bench bench = new Bench();

    @BeforeEach
    void giveUpGrant() {
        Lease lease = bench.acquire("a");
        for (int i = 0; i < 20; i++) {
            bench.provider.next(Verb.RELEASE, Fault.REFUSE);
        }
        lease.close();
    }

    @AfterEach
    void close() {
        bench.provider.heal();
        bench.close();
    }

    @Test
    void anotherThreadTakesItBackJustBeforeTheRequestIsMade() throws InterruptedException {
        AtomicBoolean hasFoundIt = new AtomicBoolean();
        List<Lease> sibling = new ArrayList<>();
        bench.provider.after(Verb.ACQUIRE, () -> hasFoundIt.set(true));
        LeaseSpec spec = Bench.spec("a").term(() -> {
            if (hasFoundIt.getAndSet(false)) {
                sibling.add(bench.acquire("a"));
            }
            return 1;
        });

        assertThat(bench.client.tryAcquire(spec)).isEmpty();
        bench.advance(Bench.TTL);
        assertThat(sibling).singleElement().matches(Lease::isHeld);
    }

    @Test
    void aCallerWithoutTimeToTakeItBackHearsOfNoOtherHolder() {
        bench.provider.after(Verb.ACQUIRE, () -> bench.advance(Duration.ofMillis(7_500)));
        assertThatThrownBy(() -> bench.client.tryAcquire(Bench.spec("a")))
                .isInstanceOf(LeaseUnavailableException.class)
                .hasMessageContaining("given up");
    }
}
