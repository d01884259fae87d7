package io.leasehold.micrometer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaseClient;
import io.leasehold.testing.TestLeases;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.observation.DefaultMeterObservationHandler;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.ObservationRegistry;
import org.junit.jupiter.api.Test;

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
        observations.observationConfig().observationHandler(new DefaultMeterObservationHandler(meters));
        try (TestLeases leases = TestLeases.open()) {
            LeaseClient client = new ObservedLeaseClient(leases.client(), observations);
            for (int i = 0; i < 300; i++) {
                client.acquire("order/" + i).close();
            }
        }
        assertThat(meters.get("leasehold.wait").timers()).hasSize(51);
    }
}
