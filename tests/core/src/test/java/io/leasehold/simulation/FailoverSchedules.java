package io.leasehold.simulation;

import io.leasehold.Lease;
import io.leasehold.LeaseSpec;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** Schedules in which the server's clock steps, or the server loses grants. */
final class FailoverSchedules {

    private static final double TTL = 15;
    private static final LeaseSpec SPEC = LeaseSpec.of(World.KEY);
    private static final Duration LONG = Duration.ofDays(1);

    private final World world;

    private interface Script {
        void play(FailoverSchedules schedules) throws InterruptedException;
    }

    private FailoverSchedules(World world) {
        this.world = world;
    }

    static Stream<Schedule> all() {
        return Stream.of(
                schedule(
                        "the server's clock steps",
                        FailoverSchedules::serverClockSteps,
                        Map.of(Mutant.SERVER_CLOCK_BELIEVED_ALONE, Check.TWO_HOLDERS)),
                schedule(
                        "the server's clock steps under a session",
                        FailoverSchedules::serverClockStepsUnderSession,
                        Map.of(Mutant.SERVER_CLOCK_BELIEVED_FOR_SESSIONS, Check.TWO_HOLDERS)),
                schedule(
                        "a new client's clock is ahead",
                        FailoverSchedules::newClientIsAhead,
                        Map.of(Mutant.WALL_CLOCKS_BELIEVED_ALONE, Check.TWO_HOLDERS)),
                schedule(
                        "a running client's clock is behind",
                        FailoverSchedules::runningClientIsBehind,
                        Map.of(Mutant.WALL_CLOCKS_DELAY_A_RUNNING_CLIENT, Check.RECOVERY)));
    }

    private static Schedule schedule(String name, Script script, Map<Mutant, Check> catches) {
        return new Schedule(name, code -> play(script, code), catches);
    }

    private static World play(Script script, ClientCode code) {
        Scenario scenario = new Scenario();
        scenario.hasAges = true;
        scenario.canCreate = true;
        scenario.addShortcuts();
        World world = World.of(scenario, code);
        world.progress.disturb(Scenario.FOREVER);
        return world.play(() -> {
            try {
                script.play(new FailoverSchedules(world));
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        });
    }

    /** Waits for the key, and lets the world check the lease. */
    private CompletableFuture<Lease> use(Node node, LeaseSpec spec) {
        return node.client.acquireAsync(spec, LONG).thenApply(lease -> {
            world.safety.began(node, lease, spec);
            return lease;
        });
    }

    private Lease hold(Node node) {
        CompletableFuture<Lease> lease = use(node, SPEC);
        world.time.pass(0.1);
        return lease.getNow(null);
    }

    private void expect(boolean isTrue, Check check, String what) {
        if (!isTrue) {
            world.fail(check, "expected: %s", what);
        }
    }

    private void serverClockSteps() {
        hold(world.node("holder"));
        stepBeforeNewClient();
    }

    private void serverClockStepsUnderSession() {
        world.scenario.shareFrom = 1;
        hold(world.node("holder"));
        world.time.pass(0.5 * TTL);
        stepBeforeNewClient();
    }

    private void stepBeforeNewClient() {
        world.server.stepClockAlone(3_600);
        CompletableFuture<Lease> next = use(world.node("new"), SPEC);
        world.time.pass(2 * TTL);
        expect(!next.isDone(), Check.TWO_HOLDERS, "the new client waits");
    }

    private void newClientIsAhead() {
        hold(world.node("holder"));
        Node ahead = world.node("new");
        ahead.machine.stepWallClock(3_600);
        CompletableFuture<Lease> next = use(ahead, SPEC);
        world.time.pass(2 * TTL);
        expect(!next.isDone(), Check.TWO_HOLDERS, "the new client waits");
    }

    private void runningClientIsBehind() throws InterruptedException {
        Node behind = world.node("running");
        behind.machine.stepWallClock(-3_600);
        Node holder = world.node("holder");
        hold(holder);
        holder.crash();
        world.time.pass(1.1 * TTL);
        expect(behind.client.tryAcquire(SPEC).isPresent(), Check.RECOVERY, "one try gets the dead holder's key");
    }
}
