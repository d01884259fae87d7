package io.leasehold.tck;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Lease;
import io.leasehold.recipe.Partitions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Listens to all workers of some partitions. It notes each partition that gets a second owner, or a token that does not grow. */
final class PartitionOwners implements Partitions.Listener {

    private final Kit kit;
    private final String name;
    private final int count;
    private final Map<Integer, Lease> last = new HashMap<>();
    private final List<Lease> atWork = new ArrayList<>();
    private final List<String> faults = new ArrayList<>();

    PartitionOwners(Kit kit, String name, int count) {
        this.kit = kit;
        this.name = name;
        this.count = count;
    }

    /** The worker ends at the latest when its client closes. */
    Partitions start(KitClient client) throws InterruptedException {
        return Partitions.start(client.leases(), client.spec(name), count, this);
    }

    /** Waits until these workers own all partitions, and each as many as the others. */
    void awaitEvenShares(String story, Duration timeout, Partitions... workers) {
        kit.await("even shares " + story, timeout, () -> {
            requireNoFault();
            return List.of(workers).stream().allMatch(worker -> worker.owned().size() == count / workers.length);
        });
        requireNoFault();
    }

    private synchronized void requireNoFault() {
        assertThat(faults).as("what the listeners of the workers saw").isEmpty();
    }

    /** Only notes a fault, because a worker catches what its listener throws. */
    @Override
    public synchronized void onAssigned(int partition, Lease lease) {
        Lease before = last.get(partition);
        boolean wasAtWork = before != null && atWork.contains(before) && before.isHeld();
        if (!lease.isHeld()) { // its thread was late, and another worker may be ahead
            return;
        }
        if (wasAtWork) {
            faults.add("partition " + partition + " has two owners: " + before + " and " + lease);
        }
        if (before != null && lease.token().compareTo(before.token()) <= 0) {
            faults.add("partition " + partition + " got the token " + lease.token() + " after " + before.token());
        }
        last.put(partition, lease);
        atWork.add(lease);
    }

    @Override
    public synchronized void onRevoked(int partition, Lease lease) {
        atWork.remove(lease);
    }
}
