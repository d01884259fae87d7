package io.leasehold.simulation;

import io.leasehold.Lease;
import io.leasehold.LeaseRecord;
import io.leasehold.LossReason;
import java.util.Optional;

/**
 * Aims failovers at grants that are in use, so that their holders write them back. A failover at a random moment seldom does that, because most work ends
 * before its first heartbeat.
 */
final class LostGrants {

    private static final int ROUNDS = 4;

    private final World world;

    /** Whether the next holder is to work for longer than a heartbeat period. */
    private boolean isAiming;

    /** Until then, only a holder counts that has its key from the queue. */
    private double prefersTurnUntil;

    private Optional<Target> target = Optional.empty();

    private record Target(Node node, Lease lease, boolean isFromQueue, double grantedAt) {}

    LostGrants(World world) {
        this.world = world;
    }

    /** How long the holder of this new lease works. */
    double workOf(Node node, Lease lease, double planned) {
        boolean isTurn = isAiming && !world.server.record(World.KEY).claim().isZero();
        if (!isAiming || (!isTurn && world.time.now() < prefersTurnUntil)) {
            return planned;
        }
        isAiming = false;
        target = Optional.of(new Target(node, lease, isTurn, world.time.now()));
        return Math.max(planned, 0.7 * world.scenario.ttl);
    }

    void play() {
        double ttl = world.scenario.ttl;
        for (int round = 0; round < ROUNDS && world.failures.isEmpty() && !world.server.isClockBehind(); round++) {
            target = Optional.empty();
            isAiming = true;
            prefersTurnUntil = world.time.now() + (round % 2 == 0 ? ttl / 10 : 0);
            for (double end = world.time.now() + 4 * ttl; isAiming && world.time.now() < end; ) {
                world.time.pass(ttl / 100);
            }
            isAiming = false;
            target.ifPresent(this::lose);
        }
    }

    /** In a third of the rounds, the holder has sent a heartbeat before, so a session may keep its lease. */
    private void lose(Target holder) {
        double ttl = world.scenario.ttl;
        world.time.pass(world.chance.of(1.0 / 3) ? 0.3 * ttl : 0);
        LeaseRecord record = world.server.record(World.KEY);
        boolean wasHealthy = holder.lease.isHeld() && !world.progress.isDisturbed(holder.node);
        long before = world.counted("grants written back");
        world.count("aimed failovers");
        Fault.restart(world, 0.01 * ttl, world.time.now() - holder.grantedAt + 4 * world.scenario.slowestRoundTrip);
        world.time.pass(0.35 * ttl);
        if (world.counted("grants written back") > before) {
            boolean isTurn = holder.isFromQueue && record.beat() == 0;
            world.count(
                    isTurn
                            ? "turns written back"
                            : record.session().isEmpty()
                                    ? "plain grants written back"
                                    : "leases of sessions written back");
        }
        if (wasHealthy && world.code.size() == 1 && world.progress.wasLostAs(holder.lease, LossReason.MISSING)) {
            world.fail(Check.LOSS, "%s is not written back", holder.lease.fence());
        }
        world.run(1.5 * world.scenario.expiry(), 0);
    }
}
