package io.leasehold.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Lease;
import io.leasehold.recipe.SimulatedRecipes;
import io.leasehold.simulation.RecipeCode.Acquire;
import io.leasehold.simulation.Scenario.Notifies;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** The order, the moves, the times and the requests of recipes, in worlds without other faults. */
@Tag("integration")
class RecipeSchedulesTest {

    private static final Duration HOUR = Duration.ofHours(1);
    private static final List<String> TEN = List.of("a", "b", "c", "d", "e", "f", "g", "h", "i", "j");

    private final Scenario scenario = new Scenario();
    private final RecipeWorld recipes = new RecipeWorld(scenario, new Chance(1), new SimulatedRecipes());
    private final World world = recipes.world;
    private final List<String> served = new ArrayList<>();

    /** The build that gives out permits. A control replaces it. */
    private RecipeCode permits = recipes.code;

    private void play(Runnable script) {
        assertThat(world.play(script).failures).isEmpty();
    }

    /** Starts a process that waits, holds for so long, and releases. */
    private Participant take(String name, double work, Function<Participant, Acquire> recipe) {
        Participant started = recipes.start(new RecipeWorld.Use() {
            @Override
            public void run(Participant process) throws InterruptedException {
                Lease lease = recipe.apply(process).acquire(HOUR);
                served.add(name);
                process.pass(work);
                lease.close();
            }

            @Override
            public void requireRecovery() {
                throw new UnsupportedOperationException();
            }
        });
        world.time.pass(0.5);
        return started;
    }

    private Acquire permit(Participant process) {
        return permits.permits(process.client, recipes.spec, 2);
    }

    private Acquire read(Participant process) {
        return recipes.code.readWrite(process.client, recipes.spec).read();
    }

    private Acquire write(Participant process) {
        return recipes.code.readWrite(process.client, recipes.spec).write();
    }

    @ParameterizedTest
    @EnumSource
    void permitsAreServedInOrder(Notifies notifies) {
        serveTenWithTwoPermits(notifies);
        assertThat(served).isEqualTo(TEN);
    }

    /** The control of the test above. */
    @ParameterizedTest
    @EnumSource
    void permitsWithoutAQueueAreServedOutOfOrder(Notifies notifies, @TempDir Path directory) throws IOException {
        permits = Builds.mutatedRecipes(
                "recipe/internal/permits/PermitCall.java",
                "return enter(new Queued(ask(keys.forPassing(Part.QUEUE, 0, count.attributes())), reach == count.own()));",
                "return pauseFor(Duration.ofMillis(100 + new java.util.SplittableRandom(client.clock().nanoTime()).nextInt(900)));",
                directory);
        serveTenWithTwoPermits(notifies);
        assertThat(served).containsExactlyInAnyOrderElementsOf(TEN).isNotEqualTo(TEN);
    }

    private void serveTenWithTwoPermits(Notifies notifies) {
        scenario.notifies = notifies;
        play(() -> {
            TEN.forEach(name -> take(name, 1.7, this::permit));
            recipes.require("all are served", 20, () -> served.size() == TEN.size());
        });
    }

    @ParameterizedTest
    @EnumSource
    void readersAndWritersAreServedInOrder(Notifies notifies) {
        scenario.notifies = notifies;
        play(() -> {
            List<String> names = List.of("R1", "R2", "W3", "R4", "R5", "W6", "R7");
            names.forEach(name -> take(name, 5, name.startsWith("R") ? this::read : this::write));
            assertThat(served).containsExactly("R1", "R2");
            recipes.require("all are served", 4 * 5 + 8, () -> served.size() == names.size());
            assertThat(served).isEqualTo(names);
        });
    }

    @Test
    void sixDeadReadersDelayAWriterByOneTtl() {
        play(() -> {
            for (int i = 0; i < 6; i++) {
                take("reader", Scenario.FOREVER, this::read);
            }
            List.copyOf(recipes.participants).forEach(recipes::crash);
            take("writer", 1, this::write);
            recipes.require("the writer is served", scenario.ttl, () -> served.contains("writer"));
        });
    }

    @Test
    void thePermitOfADeadHolderReturnsAfterItsTtl() {
        play(() -> {
            take("alive", Scenario.FOREVER, this::permit);
            recipes.crash(take("dead", Scenario.FOREVER, this::permit));
            take("next", 1, this::permit);
            recipes.require("the next one is served", 1.15 * scenario.ttl, () -> served.contains("next"));
        });
    }

    private void settle(PartitionsUse use, double ttls) {
        recipes.require("the partitions are spread evenly", ttls * scenario.ttl, use::isBalanced);
        world.time.pass(scenario.ttl / 2);
    }

    @Test
    void aWorkerThatJoinsOrLeavesMovesOnlyItsOwnShare() {
        PartitionsUse use = new PartitionsUse(recipes, 64);
        play(() -> {
            for (int workers = 1; workers <= 9; workers++) {
                use.assignments = 0;
                recipes.start(use);
                settle(use, 1);
                assertThat(use.assignments).as("moves for worker %d", workers).isEqualTo(64 / workers);
            }
            use.assignments = 0;
            use.close(recipes.participants.get(0));
            settle(use, 0.5);
            assertThat(use.assignments).isEqualTo(8);
        });
    }

    /** A store without ages needs one ttl for the seat and one for the partitions, unless one session keeps both. */
    @ParameterizedTest
    @CsvSource({"true, 12, 1.5", "true, 64, 1.5", "false, 64, 1.75", "false, 12, 2.75"})
    void thePartitionsOfADeadWorkerHaveOwnersSoon(boolean hasAges, int count, double ttls) {
        scenario.hasAges = hasAges;
        PartitionsUse use = new PartitionsUse(recipes, count);
        play(() -> {
            for (int i = 0; i < 6; i++) {
                recipes.start(use);
            }
            settle(use, 1);
            for (int dead = 0; dead < 3; dead++) {
                world.time.pass(scenario.ttl * world.chance.about(1));
                recipes.crash(recipes.participants.get(dead));
                settle(use, ttls);
            }
        });
    }

    @Test
    void aWorkerThatHangsGetsNoShareOfWhatOthersLeave() {
        PartitionsUse use = new PartitionsUse(recipes, 2);
        play(() -> {
            recipes.start(use);
            settle(use, 1);
            use.finishing = partition -> Scenario.FOREVER;
            recipes.start(use);
            world.time.pass(7 * scenario.ttl);
            assertThat(world.server.keys("name/~partitions/seat").stream().map(world.server::record))
                    .filteredOn(seat -> seat.namesLease())
                    .extracting(seat -> seat.holder().orElseThrow().text())
                    .containsExactly("process-2");
            assertThat(use.assignments)
                    .as("nobody starts before the work has ended")
                    .isEqualTo(2);
        });
    }

    @Test
    @Tag("slow")
    void aThousandPartitionsSettleOnAHundredWorkersAndRequestsAtRestGrowLinearly() {
        scenario.hasAges = true;
        PartitionsUse use = new PartitionsUse(recipes, 1_000);
        play(() -> {
            List<Double> requests = new ArrayList<>();
            for (int i = 0; i < 100; i++) {
                recipes.start(use);
            }
            for (int workers : List.of(100, 50, 25)) {
                while (recipes.participants.size() > workers) {
                    use.close(recipes.participants.get(0));
                }
                settle(use, 2);
                long before = world.server.requests;
                world.time.pass(2 * scenario.ttl);
                requests.add((world.server.requests - before) / 2.0 / workers);
            }
            System.out.printf(
                    "requests of a worker in a ttl, with 100, 50 and 25 workers: %s; %d in all%n",
                    requests, world.server.requests);
            assertThat(requests.get(0)).isLessThan(40).isLessThanOrEqualTo(1.1 * requests.get(2));
        });
    }
}
