package io.leasehold.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Capability;
import io.leasehold.Lease;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseClient;
import io.leasehold.ProviderTraits;
import io.leasehold.testing.FlakyProvider.Fault;
import io.leasehold.testing.ManualClock;
import io.leasehold.testing.ScriptedProvider;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Clients delete what nobody uses any more. */
class RetentionTest {

    private static final Duration DAY = Duration.ofDays(1);

    private final ManualClock clock = new ManualClock();
    private final ScriptedProvider provider =
            new ScriptedProvider(clock, ProviderTraits.of(Duration.ofMillis(50), Capability.FORGETS_KEYS));
    private final List<LeaseClient> clients = new ArrayList<>();

    private LeaseClient.Builder builder() {
        return LeaseClient.builder()
                .provider(provider)
                .clock(clock)
                .requestExecutor(Runnable::run)
                .callbackExecutor(Runnable::run)
                .keepLeasesAtShutdown();
    }

    private LeaseClient open(LeaseClient.Builder builder) {
        LeaseClient client = builder.open();
        clients.add(client);
        return client;
    }

    @AfterEach
    void close() {
        clients.forEach(LeaseClient::close);
    }

    private static long use(LeaseClient client, String key) throws InterruptedException {
        try (Lease lease = client.tryAcquire(key).orElseThrow()) {
            return lease.token().generation();
        }
    }

    private long generation(String key) {
        return provider.record(key).generation();
    }

    @Test
    void aKeyDisappearsAfterThirtyDaysAndItsTokensGoOn() throws Exception {
        LeaseClient client = open(builder());
        use(client, "job/1");
        long last = use(client, "job/1");
        clock.advance(DAY.multipliedBy(29));
        assertThat(generation("job/1")).isEqualTo(last);
        clock.advance(DAY.multipliedBy(3));
        assertThat(generation("job/1")).isZero();
        assertThat(use(client, "job/1")).isGreaterThan(last);
    }

    @Test
    void keysThatAreHeldOrUsedStay() throws Exception {
        LeaseClient client = open(builder().retention(DAY));
        Lease held = client.tryAcquire("held").orElseThrow();
        for (int day = 1; day <= 10; day++) {
            assertThat(use(client, "used")).isEqualTo(day);
            clock.advance(DAY.dividedBy(2));
            assertThat(use(client, "used")).isEqualTo(++day);
            clock.advance(DAY.dividedBy(2));
        }
        assertThat(held.isHeld()).isTrue();
        assertThat(generation("held")).isEqualTo(1);
    }

    @Test
    void oneOfManyClientsDoesItOnceADay() throws Exception {
        for (int i = 0; i < 10; i++) {
            use(open(builder()), "key");
        }
        clock.advance(DAY.multipliedBy(10));
        long cleanups = generation(LeaseAdmin.CLEANUP) / 2; // one grant for the only page, and one to note the end
        assertThat(cleanups).isBetween(9L, 11L);
    }

    @Test
    void processesThatLiveForTenMinutesCleanUp() throws Exception {
        for (int day = 1; day <= 32; day++) {
            try (LeaseClient client = builder().open()) {
                use(client, "order/" + day);
                clock.advance(Duration.ofMinutes(10));
            }
            clock.advance(DAY);
        }
        assertThat(generation("order/1")).isZero();
        assertThat(generation("order/3")).isPositive();
    }

    @Test
    void aProcessThatEndsSoonAfterItsOnlyLeaseCleansNothingUp() throws Exception {
        try (LeaseClient client = builder().open()) {
            try (Lease lease = client.tryAcquire("backup").orElseThrow()) {
                clock.advance(Duration.ofMinutes(55));
                assertThat(lease.isHeld()).isTrue();
            }
            clock.advance(Duration.ofMinutes(4));
        }
        assertThat(generation(LeaseAdmin.CLEANUP)).isZero();
    }

    @Test
    void anOutageOnlyDelaysIt() throws Exception {
        LeaseClient client = open(builder().retention(Duration.ofHours(1)));
        use(client, "job/1");
        provider.cut(Fault.REFUSE);
        clock.advance(DAY);
        provider.heal();
        assertThat(generation("job/1")).isEqualTo(1);
        clock.advance(Duration.ofHours(3));
        assertThat(generation("job/1")).isZero();
    }

    @Test
    void lessThanAnHourIsRefused() {
        assertThatThrownBy(() -> builder().retention(Duration.ofMinutes(59)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("59 min", "1 h");
    }
}
