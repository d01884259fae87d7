package io.leasehold.simulation;

import io.leasehold.Lease;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.recipe.SimulatedRecipes;
import io.leasehold.simulation.Network.Leg;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Schedules in which the server loses what the members of a group have written. */
final class RecipeFailoverSchedules {

    private static final double TTL = 15;

    private final World world;
    private final Participant members;
    private final Participant cleaner;
    private final RecipeCode.Group joined;
    private final RecipeCode.Group listed;
    private final List<Lease> seats = new ArrayList<>();

    private interface Script {
        void play(RecipeFailoverSchedules schedules) throws InterruptedException;
    }

    private RecipeFailoverSchedules(RecipeWorld recipes) {
        this.world = recipes.world;
        this.members = recipes.start();
        this.cleaner = recipes.start();
        this.joined = recipes.code.group(members.client, recipes.spec);
        this.listed = recipes.code.group(cleaner.client, recipes.spec);
    }

    static Stream<Schedule> all() {
        return Stream.of(
                schedule(
                        "the server restarts empty under two members who sit far back",
                        RecipeFailoverSchedules::restartUnderSeatsFarBack,
                        Map.of(Mutant.SIZE_NOT_WRITTEN_BACK, Check.UNNOTICED)),
                schedule(
                        "the server keeps a seat, and loses the size",
                        RecipeFailoverSchedules::onlySizeIsLost,
                        Map.of(
                                Mutant.SIZE_NOT_WRITTEN_BACK, Check.UNNOTICED,
                                Mutant.SIZE_WRITTEN_BACK_WITH_THE_TERM_OF_ITS_SEAT, Check.UNNOTICED)),
                schedule(
                        "a member cannot write the size back",
                        RecipeFailoverSchedules::sizeCannotBeWritten,
                        Map.of(Mutant.SIZE_NOT_WRITTEN_BACK, Check.UNNOTICED)),
                schedule(
                        "the members are read before one has written its seat back",
                        RecipeFailoverSchedules::readInGracePeriod,
                        Map.of(Mutant.READ_TRUSTED_IN_THE_GRACE_PERIOD, Check.UNNOTICED)),
                schedule(
                        "such a read is answered after the grace period",
                        RecipeFailoverSchedules::readOutlastsGracePeriod,
                        Map.of(Mutant.READ_JUDGED_BY_ITS_END, Check.UNNOTICED)));
    }

    private static Schedule schedule(String name, Script script, Map<Mutant, Check> catches) {
        return new Schedule(name, code -> play(script, code), catches);
    }

    private static World play(Script script, ClientCode code) {
        RecipeWorld recipes = new RecipeWorld(Scenario.withGracePeriod(), new Chance(1), new SimulatedRecipes(), code);
        return recipes.world.play(() -> {
            try {
                script.play(new RecipeFailoverSchedules(recipes));
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        });
    }

    private void join(int count) throws InterruptedException {
        for (int i = 0; i < count; i++) {
            seats.add(joined.join(Map.of()));
        }
    }

    private void restartEmpty() {
        world.server.restartEmpty(0.01).forEach(world.safety::lostWrites);
        world.time.pass(0.02);
    }

    private long held() {
        return seats.stream().filter(Lease::isHeld).count();
    }

    private void expectAllFoundUnlessRefused() throws InterruptedException {
        try {
            int found = listed.members().size();
            world.expect(found >= held(), Check.UNNOTICED, held() + " members, and not " + found);
        } catch (LeaseUnavailableException e) {
            world.expect(e.getMessage().contains("grace period"), Check.ERROR, "no other error than " + e);
        }
    }

    private void expectMembersAfterGracePeriod(int count) throws InterruptedException {
        world.time.pass(1.4 * TTL);
        world.expect(held() == count, Check.LOSS, count + " members keep their leases");
        world.expect(listed.members().size() >= held(), Check.UNNOTICED, "each member is found");
    }

    private void restartUnderSeatsFarBack() throws InterruptedException {
        join(10);
        seats.subList(0, 8).forEach(Lease::close);
        restartEmpty();
        expectMembersAfterGracePeriod(2);
    }

    /** The write of the size is slow, so that the failover can fall between it and the seat's. */
    private void joinAndLoseSize() throws InterruptedException {
        join(4);
        world.network.steer(message -> seatRecords() > 4 ? new double[] {0.1} : world.network.calm(message));
        double start = world.time.now();
        join(1);
        world.network.steer(world.network::calm);
        world.server.restart(0.01, world.time.now() - start - 0.1).forEach(world.safety::lostWrites);
        world.expect(
                seatRecords() == 5 && world.server.row("name/~group/size-1").isEmpty(),
                Check.ERROR,
                "only the size is lost");
    }

    private int seatRecords() {
        return world.server.keys("name/~group/seat-").size();
    }

    private void onlySizeIsLost() throws InterruptedException {
        joinAndLoseSize();
        expectMembersAfterGracePeriod(5);
    }

    private void sizeCannotBeWritten() throws InterruptedException {
        joinAndLoseSize();
        world.server.lock(key -> key.contains("size"));
        world.time.pass(1.4 * TTL);
        expectAllFoundUnlessRefused();
    }

    private void readInGracePeriod() throws InterruptedException {
        join(1);
        members.node.machine.cut(0.3 * TTL);
        restartEmpty();
        expectAllFoundUnlessRefused();
        expectMembersAfterGracePeriod(1);
    }

    /** The cleaner is paused while the answer is on its way. */
    private void readOutlastsGracePeriod() throws InterruptedException {
        join(1);
        members.node.machine.cut(0.3 * TTL);
        restartEmpty();
        var unused = cleaner.client.inspect("another key");
        world.time.pass(0.1);
        world.network.steer(message -> {
            if (message.machine() == cleaner.node.machine && message.leg() == Leg.ANSWER) {
                cleaner.node.machine.pause(1.2 * TTL);
                world.network.steer(world.network::calm);
            }
            return world.network.calm(message);
        });
        expectAllFoundUnlessRefused();
    }
}
