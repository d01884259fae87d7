package io.leasehold.micrometer;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.recipe.Partitions;
import io.leasehold.recipe.Permits;
import io.leasehold.testing.TestLeases;
import io.micrometer.core.instrument.observation.DefaultMeterObservationHandler;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.ObservationRegistry;
import java.time.Duration;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class RecipeMetersTest {

    private final TestLeases leases = TestLeases.open();
    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();

    private static final class Idle implements Partitions.Listener {
        @Override
        public void onAssigned(int partition, Lease lease) {}

        @Override
        public void onRevoked(int partition, Lease lease) {}
    }

    @AfterEach
    void close() {
        leases.close();
    }

    private Stream<String> tags() {
        return registry.getMeters().stream()
                .map(meter -> meter.getId().getTag("lease.key"))
                .filter(Objects::nonNull)
                .distinct();
    }

    @Test
    void aThousandPartitionsAreOneSeriesAndTakeNoNameFromOtherKeys() throws Exception {
        new LeaseholdMetrics(leases.client()).bindTo(registry);
        ObservationRegistry observations = ObservationRegistry.create();
        observations
                .observationConfig()
                .observationHandler(DefaultMeterObservationHandler.builder(registry)
                        .includeActiveObservationLongTaskTimer(true)
                        .build());
        LeaseClient observed = new ObservedLeaseClient(leases.client(), observations);

        Partitions outbox = Partitions.start(observed, LeaseSpec.of("outbox"), 1_000, new Idle());
        leases.advance(Duration.ofSeconds(8));
        assertThat(outbox.owned()).hasSize(1_000);
        assertThat(registry.get("leasehold.lease.active").longTaskTimer().activeTasks())
                .isEqualTo(1_000);

        observed.acquire("order/7").close();
        assertThat(tags()).containsExactlyInAnyOrder("outbox/~partitions", "order/7");
        assertThat(registry.get("leasehold.wait").timers()).hasSize(2);
    }

    @Test
    void aFunctionForGroupsGetsTheRecipeAndTheQueueIsNoLease() throws Exception {
        LeaseholdMetrics metrics = new LeaseholdMetrics(leases.client(), key -> "of " + key);
        metrics.bindTo(registry);

        try (Lease permit =
                Permits.of(leases.client(), LeaseSpec.of("exports"), 3).acquire()) {
            metrics.refused(permit.key());
        }

        assertThat(tags()).containsExactly("of exports/~permits");
        assertThat(registry.get("leasehold.lease.duration").timer().count()).isOne();
    }
}
