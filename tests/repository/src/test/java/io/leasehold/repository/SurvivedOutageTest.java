package io.leasehold.repository;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Durations;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.spi.WriteLeaseProvider;
import io.leasehold.testing.ManualClock;
import io.leasehold.testing.ScriptedProvider;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks what the reference says about the outages that a holder survives, with the real client in virtual time. */
class SurvivedOutageTest {

    /** The client varies its period at random. The bounds hold for each draw, and at least every second draw is near the worst. */
    private static final int DRAWS = 64;

    /** In the order of the table's rows. */
    enum Outage {
        REFUSED,
        UNANSWERED,
        PAUSED
    }

    @ParameterizedTest
    @EnumSource
    void theStatedTimeIsSurvivedAndASecondMoreIsNot(Outage outage) throws InterruptedException {
        Duration stated = Durations.parse(rowOf(outage).get(1).replace(" ", ""));
        assertThat(survivors(outage, LeaseSpec.DEFAULT_TTL, stated)).isEqualTo(DRAWS);
        assertThat(survivors(outage, LeaseSpec.DEFAULT_TTL, stated.plusSeconds(1)))
                .isLessThan(DRAWS);
    }

    @ParameterizedTest
    @EnumSource
    void theStatedShareHoldsForOtherTtls(Outage outage) throws InterruptedException {
        double share = Double.parseDouble(rowOf(outage).get(2));
        for (Duration ttl : List.of(Duration.ofSeconds(2), Duration.ofMinutes(1))) {
            Duration length = Duration.ofMillis((long) (ttl.toMillis() * share));
            assertThat(survivors(outage, ttl, length)).as("ttl %s", ttl).isEqualTo(DRAWS);
        }
    }

    private static List<String> rowOf(Outage outage) {
        return ManualTable.first("reference/lease-spec.md", "what happens")
                .rows()
                .get(outage.ordinal());
    }

    private static int survivors(Outage outage, Duration ttl, Duration length) throws InterruptedException {
        Store store = new Store(outage);
        try (LeaseClient client = LeaseClient.builder()
                .provider(store.provider())
                .clock(store.clock)
                .requestExecutor(Runnable::run)
                .callbackExecutor(Runnable::run)
                .open()) {
            int survivors = 0;
            for (int draw = 0; draw < DRAWS; draw++) {
                try (Lease lease = client.acquire(LeaseSpec.of("key-" + draw).ttl(ttl))) {
                    store.failFromNextHeartbeat(length);
                    store.clock.advance(ttl.multipliedBy(2));
                    assertThat(store.hasFailed).isTrue();
                    survivors += lease.isHeld() ? 1 : 0;
                }
            }
            return survivors;
        }
    }

    /** Its outage begins at the worst moment: when a heartbeat is due. */
    private static final class Store {
        private final ManualClock clock = new ManualClock();
        private final ScriptedProvider healthy = new ScriptedProvider(clock);
        private final Outage outage;
        private Duration length = Duration.ZERO;
        private boolean hasFailed;
        private long end;

        Store(Outage outage) {
            this.outage = outage;
        }

        void failFromNextHeartbeat(Duration howLong) {
            length = howLong;
            hasFailed = false;
        }

        /** A proxy, because a script does not see the timeout that an unanswered request uses up. */
        WriteLeaseProvider provider() {
            Class<?>[] types = {WriteLeaseProvider.class};
            return (WriteLeaseProvider) Proxy.newProxyInstance(
                    getClass().getClassLoader(), types, (proxy, method, arguments) -> {
                        if (method.getName().equals("heartbeat")) {
                            disturb((Duration) arguments[1]);
                        }
                        return method.invoke(healthy, arguments);
                    });
        }

        private void disturb(Duration timeout) {
            if (!hasFailed) {
                hasFailed = true;
                end = clock.nanoTime() + length.toNanos();
            }
            if (clock.nanoTime() >= end) {
                return;
            }
            switch (outage) {
                case REFUSED -> throw new LeaseUnavailableException("connection refused");
                case UNANSWERED -> {
                    clock.advance(timeout); // only this thread waits, so further tries run meanwhile
                    throw new LeaseOutcomeUnknownException("no answer");
                }
                case PAUSED -> clock.freeze(length);
            }
        }
    }
}
