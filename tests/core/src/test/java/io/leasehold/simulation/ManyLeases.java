package io.leasehold.simulation;

import io.leasehold.Lease;
import io.leasehold.LeaseException;
import io.leasehold.LeaseId;
import io.leasehold.LeaseSpec;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/** One process that holds many other keys. It releases a random half, and somebody deletes the record of one that it keeps. */
final class ManyLeases {

    /** Within so many ttl, a holder notices that its record is gone. */
    private static final int NOTICED_WITHIN = 12;

    private final World world;
    private final Node node;
    private final List<Lease> leases = new ArrayList<>();
    private boolean isDone;

    ManyLeases(World world) {
        this.world = world;
        this.node = world.node("many-leases");
    }

    void begin() {
        Scenario scenario = world.scenario;
        for (int i = 0; i < scenario.otherLeases; i++) {
            LeaseSpec spec = LeaseSpec.of("order/" + i)
                    .ttl(VirtualTime.seconds(scenario.ttl))
                    .minimumHold(VirtualTime.seconds(600 * scenario.minimumHold));
            node.machine.task(
                    i * scenario.roundTrip / 50,
                    () -> acquire(
                            scenario.raisesLowestTerm
                                    ? world.withoutOwnTerm(spec, spec.key().hashCode())
                                    : spec));
        }
        node.machine.task(scenario.ttl * world.chance.among(0.25, 1), this::releaseHalf);
    }

    private void acquire(LeaseSpec spec) {
        try {
            node.client.tryAcquire(spec).ifPresent(lease -> {
                leases.add(lease);
                world.safety.began(node, lease, spec);
            });
        } catch (LeaseException | InterruptedException e) {
            world.progress.failed(node, e);
        }
    }

    private void releaseHalf() {
        Collections.shuffle(leases, new Random(world.chance.split().nextLong()));
        for (int i = 0; i < leases.size() / 2; i++) {
            node.machine.task(i * world.scenario.roundTrip / 50, leases.get(i)::close);
        }
        if (leases.isEmpty()) {
            isDone = true;
            return;
        }
        Lease deleted = leases.get(leases.size() - 1);
        world.deleteByHand(deleted.key());
        node.machine.task(NOTICED_WITHIN * world.scenario.ttl, () -> {
            if (deleted.isHeld() && !world.scenario.faults.contains(Fault.STORM) && !isWrittenBack(deleted)) {
                world.fail(Check.UNNOTICED, "%s is held %d ttl after its deletion", deleted.key(), NOTICED_WITHIN);
            }
            isDone = true;
        });
    }

    /** After a failover, a deleted record looks like a lost grant. Then the holder has its record again, and there is no loss to notice. */
    private boolean isWrittenBack(Lease lease) {
        Optional<LeaseId> named = world.server.record(lease.key()).leaseId();
        return world.counted("grace periods") > 0
                && named.equals(Optional.of(lease.fence().leaseId()));
    }

    /** Blocks until its checks are made. */
    void end() {
        while (!isDone) {
            world.time.pass(world.scenario.ttl);
        }
        node.exit();
    }
}
