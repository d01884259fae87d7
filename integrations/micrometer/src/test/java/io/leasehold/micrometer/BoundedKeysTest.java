package io.leasehold.micrometer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.recipe.Permits;
import io.leasehold.testing.TestLeases;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.observation.DefaultMeterObservationHandler;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.ObservationRegistry;
import java.time.Duration;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BoundedKeysTest {

    @Test
    void aKeyPerOrderMakesFewMetersAndAJobKeepsItsOwn() throws InterruptedException {
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        try (TestLeases leases = TestLeases.open()) {
            new LeaseholdMetrics(leases.client()).bindTo(registry);
            for (int i = 0; i < 300; i++) {
                leases.client().acquire("order/" + i).close();
                leases.client().acquire("user-" + i).close();
            }
            leases.client().acquire("report").close();
            for (int i = 0; i < 300; i++) {
                leases.client().acquire(i + "/x").close();
            }
            await().untilAsserted(() -> assertThat(registry.get("leasehold.acquire").timers().stream()
                            .mapToLong(Timer::count)
                            .sum())
                    .isEqualTo(901));
        }
        assertThat(registry.get("leasehold.acquire").timers())
                .extracting(timer -> timer.getId().getTag("lease.key"))
                .hasSize(101)
                .contains("order/0", "order/*", "user-*", "report", "*");
    }

    @Test
    void observationsAreBoundedToo() throws InterruptedException {
        SimpleMeterRegistry meters = new SimpleMeterRegistry();
        ObservationRegistry observations = ObservationRegistry.create();
        observations
                .observationConfig()
                .observationHandler(DefaultMeterObservationHandler.builder(meters)
                        .includeActiveObservationLongTaskTimer(true)
                        .build());
        try (TestLeases leases = TestLeases.open()) {
            LeaseClient client = new ObservedLeaseClient(leases.client(), observations);
            for (int i = 0; i < 300; i++) {
                client.acquire("order/" + i).close();
            }
        }
        assertThat(meters.get("leasehold.wait").timers()).hasSize(51);
    }

    @ParameterizedTest
    @CsvSource({
        "order/7, order/*",
        "sales-order-7, sales-order-*",
        "order7, order*",
        "user:ann, user:*",
        "user-ann, user-*",
        "order-7/ship, order-*",
        "s3/a, s3/*",
        "order-fa3c1b2e-0000-4000-8000-000000000000, order-*",
        "7, *"
    })
    void aShortLivedKeyCountsInItsGroupFromTheStart(String key, String group) throws InterruptedException {
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        try (TestLeases leases = TestLeases.open()) {
            LeaseholdMetrics metrics = new LeaseholdMetrics(leases.client());
            metrics.bindTo(registry);
            LeaseSpec spec = LeaseSpec.of(key).shortLived();
            try (Lease other = leases.takeOver(key)) {
                assertThat(leases.client().tryAcquire(spec)).isEmpty();
                metrics.refused(other.key());
            }
            try (Lease lease = leases.client().acquire(spec)) {
                leases.advance(spec.ttl());
                leases.expire(lease);
            }
            Permits.of(leases.client(), spec, 2).acquire(Duration.ZERO).close();
            leases.client().acquire("order/import").close();
        }
        assertThat(registry.getMeters())
                .map(meter -> meter.getId().getTag("lease.key"))
                .filteredOn(Objects::nonNull)
                .containsOnly(group, "order/import");
    }
}
