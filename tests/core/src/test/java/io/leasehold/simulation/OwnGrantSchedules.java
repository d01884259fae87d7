package io.leasehold.simulation;

import io.leasehold.HolderId;
import io.leasehold.Lease;
import io.leasehold.LeaseException;
import io.leasehold.LeaseId;
import io.leasehold.LeaseSpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Schedules in which a client finds a grant of its own in the record: one that it has given up, or that of its predecessor. */
final class OwnGrantSchedules {

    private static final double TTL = 15;
    private static final LeaseSpec SPEC = LeaseSpec.of(World.KEY);

    private final World world;
    private final Node own;

    private interface Script {
        void play(OwnGrantSchedules schedules) throws InterruptedException;
    }

    private OwnGrantSchedules(World world) {
        this.world = world;
        this.own = world.node("own");
    }

    static Stream<Schedule> all() {
        return Stream.of(
                schedule(
                        "two threads reclaim the key of their predecessor",
                        OwnGrantSchedules::twoThreadsReclaim,
                        Map.of(Mutant.RECLAIM_FOLLOWS_THE_KEY, Check.TWO_HOLDERS)),
                schedule(
                        "two threads find a grant that was given up",
                        OwnGrantSchedules::twoThreadsFindGivenUpGrant,
                        Map.of(
                                Mutant.RECLAIM_FOLLOWS_THE_KEY, Check.TWO_HOLDERS,
                                Mutant.GIVEN_UP_GRANT_REFUSES_ITS_CLIENT, Check.RECOVERY)),
                schedule("a waiter finds a grant that was given up", OwnGrantSchedules::waiterFindsIt, Map.of()),
                schedule(
                        "a release has failed",
                        OwnGrantSchedules::releaseHasFailed,
                        Map.of(Mutant.FAILED_RELEASE_REFUSES_ITS_CLIENT, Check.RECOVERY)),
                schedule(
                        "a hand-over has failed",
                        OwnGrantSchedules::handOverHasFailed,
                        Map.of(Mutant.FAILED_HAND_OVER_TAKEN_BACK, Check.OVERTAKEN)),
                schedule(
                        "another client waits behind a grant that was given up",
                        OwnGrantSchedules::anotherClientWaits,
                        Map.of(Mutant.GIVEN_UP_GRANT_OVERTAKES, Check.OVERTAKEN)),
                schedule(
                        "a failover brings back a grant that was given up",
                        OwnGrantSchedules::failoverBringsItBack,
                        Map.of(Mutant.GIVEN_UP_GRANT_TAKEN_BACK_IN_THE_GRACE_PERIOD, Check.TWO_HOLDERS)),
                schedule(
                        "a job's grant is lost on its way at the end of a grace period",
                        OwnGrantSchedules::jobLosesItsAnswer,
                        Map.of(Mutant.GIVEN_UP_GRANT_ENDS_A_STAY, Check.RECOVERY)));
    }

    private static Schedule schedule(String name, Script script, Map<Mutant, Check> catches) {
        return new Schedule(name, code -> play(script, code), catches);
    }

    private static World play(Script script, ClientCode code) {
        World world = World.of(Scenario.withGracePeriod(), code);
        world.progress.disturb(Scenario.FOREVER);
        return world.play(() -> {
            try {
                script.play(new OwnGrantSchedules(world));
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        });
    }

    private void drop(Predicate<Network.Message> lost) {
        world.network.steer(message ->
                message.machine() == own.machine && lost.test(message) ? new double[0] : world.network.calm(message));
    }

    private void dropReleases() {
        drop(message -> message.what().equals("release"));
    }

    /** The store applies a grant, and then the client hears nothing until its call has failed. From then on, only its releases are lost. */
    private void giveUpGrant() throws InterruptedException {
        own.client.tryAcquire(SPEC).orElseThrow().release();
        drop(message -> world.server.record(World.KEY).namesLease());
        try {
            world.fail(Check.ERROR, "the try has answered %s", own.client.tryAcquire(SPEC));
        } catch (LeaseException expected) {
            dropReleases();
        }
        world.expect(world.server.record(World.KEY).namesLease(), Check.ERROR, "the grant is applied");
    }

    private void expectOneOfTwoThreadsGranted(LeaseSpec spec) {
        List<Lease> granted = new ArrayList<>();
        for (int thread = 0; thread < 2; thread++) {
            own.machine.task(0, () -> {
                try {
                    own.client.tryAcquire(spec).ifPresent(granted::add);
                } catch (InterruptedException e) {
                    throw new AssertionError(e);
                }
            });
        }
        world.time.pass(0.5);
        world.expect(granted.size() < 2, Check.TWO_HOLDERS, "one thread is refused");
        world.expect(!granted.isEmpty(), Check.RECOVERY, "one thread has the key");
    }

    private void twoThreadsReclaim() throws InterruptedException {
        LeaseSpec stable = SPEC.reclaimAs(HolderId.of("stable"));
        Node predecessor = world.node("predecessor");
        Lease unused = predecessor.client.tryAcquire(stable).orElseThrow();
        predecessor.crash();
        expectOneOfTwoThreadsGranted(stable);
    }

    private void twoThreadsFindGivenUpGrant() throws InterruptedException {
        giveUpGrant();
        expectOneOfTwoThreadsGranted(SPEC);
    }

    private void waiterFindsIt() throws InterruptedException {
        giveUpGrant();
        CompletableFuture<Lease> call = own.client.acquireAsync(SPEC, Duration.ofMinutes(1));
        world.time.pass(0.5);
        world.expect(call.isDone() && call.join().isHeld(), Check.RECOVERY, "the waiter has the key");
    }

    private void releaseHasFailed() throws InterruptedException {
        Lease lease = own.client.tryAcquire(SPEC).orElseThrow();
        dropReleases();
        lease.close();
        expectOneOfTwoThreadsGranted(SPEC);
    }

    private void handOverHasFailed() throws InterruptedException {
        Lease lease = own.client.tryAcquire(SPEC).orElseThrow();
        dropReleases();
        try {
            lease.handOver(HolderId.of("successor"));
            world.fail(Check.ERROR, "the hand-over was answered");
        } catch (LeaseException expected) {
            world.expect(own.client.tryAcquire(SPEC).isEmpty(), Check.OVERTAKEN, "the key is left to the successor");
        }
    }

    private void anotherClientWaits() throws InterruptedException {
        giveUpGrant();
        CompletableFuture<Lease> unused = world.node("other").client.acquireAsync(SPEC, Duration.ofMinutes(1));
        world.time.pass(0.1);
        world.expect(own.client.tryAcquire(SPEC).isEmpty(), Check.OVERTAKEN, "the other client is next");
    }

    /** The former server has released that grant, and has given the key to another client. The answer to the release is lost. */
    private void failoverBringsItBack() throws InterruptedException {
        giveUpGrant();
        double givenUpAt = world.time.now();
        Optional<LeaseId> givenUp = world.server.record(World.KEY).leaseId();
        drop(message -> !world.server.record(World.KEY).leaseId().equals(givenUp));
        Node other = world.node("other");
        CompletableFuture<Lease> held = other.client.acquireAsync(SPEC, Duration.ofMinutes(1));
        while (!held.isDone()) {
            world.time.pass(0.1);
        }
        other.machine.cut(10 * TTL);
        world.server.restart(0.01, world.time.now() - givenUpAt + 0.01).forEach(world.safety::lostWrites);
        dropReleases();
        world.time.pass(0.02);

        CompletableFuture<Lease> again = own.client.acquireAsync(SPEC, Duration.ofMinutes(1));
        world.time.pass(1);
        world.expect(held.join().isHeld() && !again.isDone(), Check.TWO_HOLDERS, "the client waits");
    }

    /** The other instances take that grant for the run, so this one has to do it. It learns of its grant only from a read that comes after the release. */
    private void jobLosesItsAnswer() {
        world.server.restart(0.01, 1);
        world.time.pass(0.02);
        CompletableFuture<Lease> run = own.client.acquireAsync(SPEC.waitOutDeadHolder(), Duration.ZERO);
        drop(message -> world.server.record(World.KEY).namesLease());
        world.time.pass(TTL + 4.9); // until just before the request times out
        world.network.steer(world.network::calm);
        world.time.pass(TTL);
        world.expect(run.isDone() && !run.isCompletedExceptionally(), Check.RECOVERY, "the job runs");
    }
}
