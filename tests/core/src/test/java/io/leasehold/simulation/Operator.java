package io.leasehold.simulation;

import io.leasehold.HolderId;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseAdmin.RevokeOrder;
import io.leasehold.LeaseAdmin.Urgency;
import io.leasehold.LeaseException;
import io.leasehold.LeaseUnavailableException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Lists keys, forgets them as early as it may, revokes leases and raises terms, with a production client of its own. */
final class Operator {

    private final World world;
    private final Node node;
    private final Duration timeout;
    private int orders;

    /** What the last raise has answered; 1 while it has not succeeded. The operator does not know if the server loses it later. */
    private long confirmedTerm = 1;

    private interface Command {
        void run(LeaseAdmin admin) throws InterruptedException;
    }

    Operator(World world) {
        this.world = world;
        Scenario scenario = world.scenario;
        // with a clock that is ahead, every record looks old
        Machine machine = new Machine(world.time, "operator", scenario.roundTrip, 1, scenario.clockOffset);
        this.node = new Node(world, machine, builder -> builder.retention(Duration.ofHours(1)));
        this.timeout = VirtualTime.seconds(scenario.ttl);
    }

    void keepBusy() {
        node.machine.task(world.scenario.ttl * world.chance.between(0.05, 0.6), () -> {
            if (!world.applications.isEmpty()) {
                run(world.scenario.forgetsKeys && world.chance.of(0.7) ? this::forget : this::list);
                keepBusy();
            }
        });
    }

    private void forget(LeaseAdmin admin) throws InterruptedException {
        admin.forget(world.chance.among(List.of("", "", World.KEY)), Duration.ZERO, timeout.multipliedBy(100));
    }

    private void list(LeaseAdmin admin) throws InterruptedException {
        if (admin.list("", timeout).stream().anyMatch(record -> record.key().startsWith(LeaseAdmin.SESSIONS))) {
            world.fail(Check.ERROR, "a session is listed");
        }
    }

    void revoke(Optional<HolderId> successor) {
        Urgency urgency = world.chance.among(List.of(Urgency.values()));
        RevokeOrder order = new RevokeOrder("operator", urgency + " " + ++orders, urgency, successor);
        disturb(admin -> admin.revoke(World.KEY, order, timeout));
    }

    void raiseTerm() {
        world.raiseTerm();
        repeatTerm();
    }

    /** After a failover, the server may have lost it. */
    void repeatTerm() {
        if (world.term() > 1 && world.scenario.raisesLowestTerm) {
            confirmedTerm = 1;
            disturb(this::raiseLowestTerm);
        } else if (world.term() > 1) {
            disturb(admin -> admin.publishTerm(World.KEY, world.term(), timeout));
        }
    }

    /** A raise that has failed must be repeated. Until then, a key may be ahead of the store, and refuse specs that name no term. Or a holder may be fenced much later. */
    void finishRaise() {
        if (world.followsLowestTerm()
                ? confirmedTerm < world.term()
                : world.server.record(World.KEY).term() < world.term()) {
            repeatTerm();
        }
    }

    private void raiseLowestTerm(LeaseAdmin admin) throws InterruptedException {
        double start = world.time.now();
        long lowest = admin.raiseLowestTerm(world.term(), timeout, unreadable -> {
            throw unreadable;
        });
        confirmedTerm = Math.max(confirmedTerm, lowest);
        if (!world.safety.wentBackSince(start)) {
            world.safety.demandTerm(lowest);
        }
    }

    private void disturb(Command command) {
        world.progress.disturb(0);
        node.machine.task(0, () -> {
            run(command);
            world.progress.disturb(0);
        });
    }

    private void run(Command command) {
        double start = world.time.now();
        try {
            command.run(node.client.admin());
        } catch (LeaseException | InterruptedException e) {
            if (!(e instanceof LeaseUnavailableException
                    && world.progress.wasDisturbedSince(start))) { // its timeout may outlast a fault
                world.progress.failed(node, e);
            }
        }
    }

    void exit() {
        node.machine.task(0, node::exit);
    }
}
