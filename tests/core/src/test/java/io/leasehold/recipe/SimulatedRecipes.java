package io.leasehold.recipe;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.simulation.RecipeCode;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;

/** Gives the simulation the recipes. It is loaded once for each build that takes part. */
public final class SimulatedRecipes implements RecipeCode {

    @Override
    public ReadWrite readWrite(LeaseClient client, LeaseSpec spec) {
        ReadWriteLeases leases = ReadWriteLeases.of(client, spec);
        return new ReadWrite(leases::acquireRead, leases::acquireWrite);
    }

    @Override
    public Acquire permits(LeaseClient client, LeaseSpec spec, int count) {
        return Permits.of(client, spec, count)::acquire;
    }

    @Override
    public Acquire changingPermits(LeaseClient client, LeaseSpec spec, int count, int formerCount) {
        return Permits.of(client, spec, count).changingFrom(formerCount)::acquire;
    }

    @Override
    public Group group(LeaseClient client, LeaseSpec spec) {
        LeaseGroup group = LeaseGroup.of(client, spec);
        return new Group() {
            @Override
            public Lease join(Map<String, String> attributes) throws InterruptedException {
                return group.join(attributes);
            }

            @Override
            public List<LeaseRecord> members() throws InterruptedException {
                return group.members();
            }
        };
    }

    @Override
    public List<Lease> set(LeaseClient client, List<LeaseSpec> specs, Duration timeout) throws InterruptedException {
        return LeaseSet.acquire(client, specs, timeout).leases();
    }

    @Override
    public Runnable partitions(
            LeaseClient client,
            LeaseSpec spec,
            int count,
            BiConsumer<Integer, Lease> onAssigned,
            BiConsumer<Integer, Lease> onRevoked)
            throws InterruptedException {
        return Partitions.start(client, spec, count, new Partitions.Listener() {
            @Override
            public void onAssigned(int partition, Lease lease) {
                onAssigned.accept(partition, lease);
            }

            @Override
            public void onRevoked(int partition, Lease lease) {
                onRevoked.accept(partition, lease);
            }
        })::closeAsync;
    }
}
