package io.leasehold.simulation;

import io.leasehold.HolderId;
import io.leasehold.Lease;
import io.leasehold.LeaseException;
import io.leasehold.LeaseLostException;
import io.leasehold.LeaseSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Asks for the key, works, releases it and pauses, again and again. A short-lived application starts a new process for each round. */
final class Application {

    final double timeout;
    double roundTrip;
    final LeaseSpec spec;
    private final World world;
    private final Scenario scenario;
    private final Chance chance;
    private final int number;
    private final double rate;
    private final double clockOffset;
    private final boolean isShortLived;
    private int starts;

    /** The application that starts the process, and all that run in it. */
    private Application owner = this;

    private final List<Application> inProcess = new ArrayList<>(List.of(this));

    Node node;
    int grants;

    Application(World world, int number) {
        this.world = world;
        this.scenario = world.scenario;
        this.chance = world.chance;
        this.number = number;
        this.timeout = chance.among(scenario.timeouts);
        this.roundTrip = chance.of(0.2) ? scenario.slowestRoundTrip : scenario.roundTrip;
        this.rate =
                1 + scenario.clockDrift * (number % 2 == 0 ? -1 : 1); // at the limits, or a short margin goes unseen
        this.clockOffset = scenario.clockOffset * chance.among(-1, 0, 1);
        this.isShortLived = chance.of(scenario.shortLivedShare);
        this.spec = chooseSpec();
    }

    private LeaseSpec chooseSpec() {
        LeaseSpec chosen = LeaseSpec.of(World.KEY)
                .ttl(VirtualTime.seconds(scenario.ttl))
                .lockDelay(VirtualTime.seconds(scenario.lockDelay))
                .minimumHold(VirtualTime.seconds(scenario.minimumHold));
        chosen = chance.of(0.5) ? world.withoutOwnTerm(chosen, number) : chosen.term(world::term);
        chosen = isShortLived && !staysByDefault() ? chosen.waitOutDeadHolder() : chosen;
        if ((number + 1) % scenario.plainOneIn != 0) {
            chosen = chosen.shortLived();
        }
        if (scenario.atMostFor > 0) {
            chosen = chosen.atMostFor(VirtualTime.seconds(scenario.atMostFor));
        }
        if (!scenario.variesSpecs) {
            return chosen;
        }
        if (chance.of(0.3)) {
            chosen = chosen.ttl(VirtualTime.seconds(scenario.ttl * 0.7));
        }
        if (chance.of(0.3)) {
            chosen = chosen.margin(scenario.clockDrift == 0 ? chance.among(0.1, 0.4) : 0.4);
        }
        if (chance.of(0.3)) {
            chosen = chosen.heartbeatPeriod(chosen.ttl().dividedBy((int) chance.among(4, 10)));
        }
        if (chance.of(0.2)) {
            chosen = chosen.attributes(Map.of("address", "\u5730\"".repeat((int) chance.among(4, 100))));
        }
        if (chance.of(0.2) && !isShortLived) {
            chosen = chosen.reclaimAs(HolderId.of("stable-" + numberOfName()));
        }
        return chosen.onHeldByOther(record -> world.count("refusals told to a listener"));
    }

    /** The threads of a process share their name, unless a release runs in this world whose threads reclaim from each other. */
    private int numberOfName() {
        int first = number - number % scenario.threads;
        boolean isShared = first < number && world.code.size() == 1 && mayShareProcessOf(world.applications.get(first));
        return isShared ? first : number;
    }

    /** Whether each of its processes waits out each dead holder unasked. */
    private boolean staysByDefault() {
        return scenario.hasRunningClocks
                && world.code.size() == 1
                && scenario.minimumHold == 0
                && scenario.expiry() <= 60;
    }

    HolderId holder() {
        return spec.holder().orElseGet(() -> HolderId.of(node.machine.name));
    }

    /** Starts a new process. */
    void start(double delay) {
        String name = "node-%03d-%04d-5e0c91aa".formatted(number, ++starts);
        Machine machine = Machine.of(scenario.hasRunningClocks, world.time, name, roundTrip, rate, clockOffset);
        Node started = new Node(world, machine, builder -> builder);
        inProcess.forEach(application -> application.runIn(started, delay));
    }

    private void runIn(Node started, double delay) {
        node = started;
        world.progress.restarted(this);
        started.machine.task(delay, () -> ask(started));
    }

    boolean mayShareProcessOf(Application other) {
        return other != this && !isShortLived && !other.isShortLived;
    }

    void shareProcessOf(Application other) {
        owner = other;
        roundTrip = other.roundTrip;
        other.inProcess.add(this);
        runIn(other.node, chance.between(0, 1));
    }

    boolean ownsProcess() {
        return owner == this;
    }

    void crash() {
        node.crash();
        owner.start(chance.about(1));
    }

    /** Closes the client, whatever the application is doing, and starts again. */
    void redeploy() {
        Node old = node;
        old.machine.task(0, () -> {
            if (node == old && !old.isGone()) {
                world.progress.disturb(0);
                old.exit();
                if (owner.inProcess.stream().anyMatch(any -> any.spec.reclaims())) {
                    old.crash(); // never two processes of one holder id
                }
                owner.start(chance.about(1));
            }
        });
    }

    private void ask(Node asking) {
        if (asking.isGone()) {
            return;
        }
        world.progress.asked(this);
        // a call that may stay would block its thread outside of virtual time
        if (timeout == 0 && !isShortLived && scenario.minimumHold == 0 && !scenario.hasRunningClocks) {
            tryOnce(asking);
            return;
        }
        CompletableFuture<Lease> wait = asking.client.acquireAsync(spec, VirtualTime.seconds(timeout));
        CompletableFuture<Lease> unused = wait.whenComplete((lease, error) -> answered(asking, lease, error));
        if (world.isStormy && chance.of(0.2)) {
            asking.machine.task(chance.between(0, scenario.ttl), () -> wait.cancel(false));
        }
    }

    private void tryOnce(Node asking) {
        try {
            answered(asking, asking.client.tryAcquire(spec).orElse(null), null);
        } catch (LeaseException | IllegalStateException | InterruptedException e) {
            answered(asking, null, e);
        }
    }

    private void answered(Node asking, Lease lease, Throwable error) {
        if (asking.isGone()) {
            return;
        }
        if (lease == null) {
            world.progress.refused(this, error);
            again(asking);
            return;
        }
        grants++;
        world.safety.began(asking, lease, spec);
        world.progress.granted(this, lease);
        Runnable write = world.resource.read(lease.fence());
        double work =
                world.isStormy ? scenario.ttl * chance.between(0, chance.among(0.1, 2.5)) : chance.about(scenario.work);
        asking.machine.task(world.lostGrants.workOf(asking, lease, work), () -> {
            write.run(); // whether the lease is still held or not
            finish(asking, lease);
        });
    }

    private void finish(Node holder, Lease lease) {
        world.safety.ended(lease);
        world.progress.finished(lease);
        try {
            Optional<HolderId> successor =
                    world.progress.hasReachedLimit(lease) ? Optional.empty() : world.takeSuccessor();
            if (successor.isPresent()) {
                handOver(holder, lease, successor.get());
            } else {
                lease.release();
            }
        } catch (LeaseException | InterruptedException e) {
            world.progress.failed(holder, e);
            lease.close();
        }
        again(holder);
    }

    private void handOver(Node holder, Lease lease, HolderId successor) throws InterruptedException {
        try {
            lease.handOver(successor);
            world.progress.handedOver(lease);
        } catch (LeaseLostException e) {
            world.progress.handOverRefused(holder, lease, e);
            lease.close();
        }
    }

    private void again(Node last) {
        if (last.isGone()) {
            return;
        }
        if (isShortLived && !world.applications.isEmpty()) {
            last.machine.task(0, last::exit);
            start(chance.about(scenario.pause + 0.02));
        } else {
            last.machine.task(chance.about(scenario.pause), () -> ask(last));
        }
    }
}
