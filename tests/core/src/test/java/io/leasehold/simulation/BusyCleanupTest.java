package io.leasehold.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import io.leasehold.Lease;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseSpec;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.simulation.Network.Leg;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The record of the cleanup changes before each request, as if many short-lived processes were deleting their keys. */
class BusyCleanupTest {

    private static final LeaseSpec SPEC = LeaseSpec.of(World.KEY);

    @ParameterizedTest
    @CsvSource({"true, false", "false, false", "false, true"})
    void aDeletedKeyIsGrantedInAFewRequestsWithAHigherToken(boolean createsInSteps, boolean refusalsShowRecord) {
        Scenario scenario = new Scenario();
        scenario.canCreate = true;
        scenario.createsInSteps = createsInSteps;
        scenario.refusalsShowRecord = refusalsShowRecord;
        World world = World.of(scenario);
        assertThat(world.play(() -> assertThatNoException().isThrownBy(() -> acquireAfterDeletion(world))).failures)
                .isEmpty();
    }

    private static void acquireAfterDeletion(World world) throws InterruptedException {
        Node first = world.node("first");
        Lease deleted = first.client.tryAcquire(SPEC.shortLived()).orElseThrow();
        deleted.release();
        first.exit();
        world.time.pass(0.2);
        assertThat(world.server.row(World.KEY)).isEmpty();

        world.network.steer(message -> {
            if (message.leg() == Leg.REQUEST) {
                Server.Row cleanup = world.server.row(LeaseAdmin.CLEANUP).orElseThrow();
                assertThat(world.server.write(Version.of(cleanup.version()), cleanup.record(), 0))
                        .isPresent();
            }
            return world.network.calm(message);
        });
        long before = world.server.requests;
        Lease lease = world.node("second").client.tryAcquire(SPEC).orElseThrow();
        assertThat(lease.token()).isGreaterThan(deleted.token());
        assertThat(world.server.requests - before).isLessThanOrEqualTo(10);
    }
}
