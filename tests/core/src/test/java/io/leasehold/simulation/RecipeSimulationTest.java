package io.leasehold.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.recipe.SimulatedRecipes;
import io.leasehold.simulation.RecipeWorld.Use;
import java.io.IOException;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Plays the recipes in seeded worlds with faults. Each control is a recipe with one mistake, which some seed must show. */
@Tag("integration")
class RecipeSimulationTest {

    private static final long FIRST_SEED = Long.getLong("leasehold.seed", 1);

    /** Ten, or a twentieth of the seeds that are asked for. */
    private static final long SEEDS =
            Math.max(1, Long.getLong("leasehold.seeds", System.getProperty("leasehold.seed") == null ? 200 : 1) / 20);

    private static final long CONTROL_SEEDS = 300;

    /** Seeds that show a control, and are tried first. The test prints the seed that it has found. */
    private static final Map<Control, Integer> LIKELY_SEEDS = Map.of(
            Control.READER_DOES_NOT_CHECK_ITS_TURN,
            18,
            Control.WRITER_KEY_TRUSTED_IN_THE_GRACE_PERIOD,
            11,
            Control.SEATS_TRUSTED_IN_THE_GRACE_PERIOD,
            17,
            Control.SIZE_NOT_PUBLISHED,
            2,
            Control.SIZE_CAN_BE_FORGOTTEN,
            6,
            Control.PARTITION_RELEASED_BEFORE_ITS_WORK_ENDS,
            2,
            Control.BLOCK_CLOSED_WITHOUT_RAISING_ITS_SEATS,
            26,
            Control.LOST_PARTITION_ASSIGNED,
            134,
            Control.NOBODY_WATCHES_THE_NEXT_WORKER,
            7);

    private static final Set<Control> NEED_FAILOVERS = Set.of(
            Control.WRITER_KEY_TRUSTED_IN_THE_GRACE_PERIOD,
            Control.SEATS_TRUSTED_IN_THE_GRACE_PERIOD,
            Control.SECOND_READ_TRUSTED_IN_THE_GRACE_PERIOD);

    enum Recipe {
        GROUP,
        PARTITIONS,
        PERMITS,
        READ_WRITE,
        SETS;

        /** The kinds of its holders, each of which must write back often. */
        List<String> heldParts() {
            return switch (this) {
                case GROUP -> List.of("SEAT", "SEAT above the fourth");
                case PARTITIONS -> List.of("SEAT", "SEAT above the fourth", "PARTITION");
                case PERMITS -> List.of("PERMIT", "QUEUE");
                case READ_WRITE -> List.of("SEAT", "SEAT above the fourth", "WRITER");
                case SETS -> List.of();
            };
        }

        Use use(RecipeWorld recipes) {
            return switch (this) {
                case GROUP -> RecipeUses.group(recipes);
                case PARTITIONS -> new PartitionsUse(recipes, (int) recipes.world.chance.among(2, 7, 32));
                case PERMITS -> RecipeUses.permits(recipes);
                case READ_WRITE -> RecipeUses.readWrite(recipes);
                case SETS -> RecipeUses.sets(recipes);
            };
        }
    }

    enum Control {
        READER_LOOKS_BEFORE_IT_SITS(
                Recipe.READ_WRITE,
                Check.TWO_HOLDERS,
                "ReadWriteLeases",
                "Lease seat = seats.take(Map.of()); boolean isIn = false; try { isIn = !hasWriter();",
                "boolean isIn = !hasWriter(); Lease seat = seats.take(Map.of()); try {"),
        READER_DOES_NOT_CHECK_ITS_TURN(
                Recipe.READ_WRITE, Check.TWO_HOLDERS, "ReadWriteLeases", "turn.requireHeld(Duration.ZERO);", ""),
        WRITER_IS_A_PLAIN_LEASE(
                Recipe.READ_WRITE,
                Check.TWO_HOLDERS,
                "ReadWriteLeases",
                "seats.taken(wait)",
                "java.util.List.<LeaseRecord>of()"),
        WRITER_KEY_TRUSTED_IN_THE_GRACE_PERIOD(
                Recipe.READ_WRITE, Check.TWO_HOLDERS, "ReadWriteLeases", "read.check(List.of(key));", ""),
        SEATS_TRUSTED_IN_THE_GRACE_PERIOD(
                Recipe.READ_WRITE,
                Check.TWO_HOLDERS,
                "internal/membership/Seats",
                "read.check(Stream.of(",
                "List.of(Stream.of("),
        SECOND_READ_TRUSTED_IN_THE_GRACE_PERIOD(
                Recipe.READ_WRITE,
                Check.TWO_HOLDERS,
                "internal/membership/Seats",
                "read.check(seats.stream().map(LeaseRecord::key).toList());",
                ""),
        SIZE_NOT_PUBLISHED(
                Recipe.READ_WRITE,
                Check.TWO_HOLDERS,
                "internal/membership/SeatBlocks",
                "if (block == 0) { return; }",
                "if (true) { return; }"),
        SIZE_CAN_BE_FORGOTTEN(
                Recipe.GROUP,
                Check.UNNOTICED,
                "internal/membership/Seats",
                "seat.token().term());",
                "seat.token().term() - 1);"),
        BLOCK_CLOSED_WITHOUT_RAISING_ITS_SEATS(
                Recipe.GROUP,
                Check.UNNOTICED,
                "internal/membership/SeatShrinker",
                "seat.namesLease() || seat.term() < term",
                "seat.namesLease()"),
        CLOSED_BLOCK_STAYS_CLOSED(
                Recipe.GROUP,
                Check.UNNOTICED,
                "internal/membership/SeatBlocks",
                "if (found.filter(size -> size.term() > below).isPresent()) {",
                "if (found.filter(size -> !SeatKeys.isOpen(size) || size.term() > below).isPresent()) {"),
        ONE_PERMIT_TOO_MANY(
                Recipe.PERMITS,
                Check.TWO_HOLDERS,
                "internal/permits/PermitCall",
                "slots.recentFirst(count.own())",
                "slots.recentFirst(count.larger() + 1)"),
        SET_IN_THE_ORDER_OF_THE_CALLER(
                Recipe.SETS, Check.RECOVERY, "LeaseSet", ".sorted(Comparator.comparing(LeaseSpec::key))", ""),
        SET_NOT_CHECKED_IN_THE_END(Recipe.SETS, Check.LOSS, "LeaseSet", "set.requireHeld(Duration.ZERO);", ""),
        PARTITION_RELEASED_BEFORE_ITS_WORK_ENDS(
                Recipe.PARTITIONS,
                Check.TWO_HOLDERS,
                "internal/partitions/PartitionWork",
                "listener.onRevoked(partition, lease);",
                "lease.close(); listener.onRevoked(partition, lease);"),
        LOST_PARTITION_ASSIGNED(
                Recipe.PARTITIONS,
                Check.TWO_HOLDERS,
                "internal/partitions/Assignments",
                "if (!assignment.lease.isHeld()) {",
                "if (false) {"),
        LOSS_TOLD_BY_THE_NEXT_ROUND(
                Recipe.PARTITIONS,
                Check.UNNOTICED,
                "internal/partitions/Assignments",
                "ended(assignment, reason));  callbacks.executeHereIfIdle",
                "client.schedule(() -> ended(assignment, reason), spec.ttl().dividedBy(2))); callbacks.executeHereIfIdle"),
        NOBODY_WATCHES_THE_NEXT_WORKER(
                Recipe.PARTITIONS, Check.RECOVERY, "internal/partitions/Workers", "|| !isNextOneAlive()", "");

        final Recipe recipe;
        final Check check;
        final String file;
        final String right;
        final String wrong;

        Control(Recipe recipe, Check check, String type, String right, String wrong) {
            this.recipe = recipe;
            this.check = check;
            this.file = "recipe/" + type + ".java";
            this.right = right;
            this.wrong = wrong;
        }
    }

    private static World play(Recipe recipe, long seed, RecipeCode code, Consumer<RecipeWorld> change) {
        RecipeWorld recipes = RecipeWorld.of(seed, code);
        change.accept(recipes);
        return recipes.play(recipe.use(recipes));
    }

    @ParameterizedTest
    @EnumSource
    void noSeedBreaksAPromise(Recipe recipe) {
        Seeds seeds = Seeds.play(FIRST_SEED, SEEDS, seed -> play(recipe, seed, new SimulatedRecipes(), recipes -> {}));
        assertThat(seeds.failed).as("failed seeds").isEmpty();
        System.out.printf("%s, %d seeds from %d: %s%n", recipe, SEEDS, FIRST_SEED, seeds.counts);
        if (SEEDS >= 10) {
            assertThat(seeds.counts).containsKeys("crashes", "pauses between calls", "raised terms", "records deleted");
        }
    }

    private static World playWithFailovers(Recipe recipe, long seed, RecipeCode code) {
        RecipeWorld recipes = RecipeWorld.withFailovers(seed, code);
        return recipes.play(recipe.use(recipes));
    }

    @ParameterizedTest
    @EnumSource
    void noSeedWithFailoversBreaksAPromise(Recipe recipe) {
        Seeds seeds = Seeds.play(FIRST_SEED, SEEDS, seed -> playWithFailovers(recipe, seed, new SimulatedRecipes()));
        System.out.printf("%s, %d seeds with failovers from %d: %s%n", recipe, SEEDS, FIRST_SEED, seeds.counts);
        assertThat(seeds.failed).as("failed seeds").isEmpty();
        if (SEEDS >= 10) {
            assertThat(seeds.counts).containsKeys("failovers", "restarts without data", "failovers before a read");
            assertThat(seeds.counts.get("grants written back"))
                    .as("write-backs")
                    .isGreaterThan(4 * SEEDS);
            recipe.heldParts()
                    .forEach(part -> assertThat(seeds.counts.get("written back: " + part))
                            .as(part)
                            .isGreaterThan(SEEDS / 2));
        }
    }

    @Test
    void recipesOfThePreviousReleaseAreSafeBesideNewOnes(@TempDir Path directory) throws Exception {
        Optional<RecipeCode> released = Optional.of(Builds.releasedRecipes(directory));
        for (Recipe recipe : EnumSet.complementOf(EnumSet.of(Recipe.SETS))) {
            Seeds seeds = Seeds.play(
                    FIRST_SEED,
                    SEEDS,
                    seed -> play(recipe, seed, new SimulatedRecipes(), recipes -> recipes.released = released));
            assertThat(seeds.failed).as("failed seeds of %s", recipe).isEmpty();
        }
    }

    @ParameterizedTest
    @EnumSource
    void eachControlFitsTheCode(Control control) throws IOException {
        assertThat(Builds.mutatedSource(control.file, control.right, control.wrong))
                .contains(control.wrong);
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void eachControlIsCaught(Control control, @TempDir Path directory) throws IOException {
        RecipeCode code = Builds.mutatedRecipes(control.file, control.right, control.wrong, directory);
        requireCaught(
                control.name(),
                control.check,
                LIKELY_SEEDS.getOrDefault(control, 1),
                seed -> NEED_FAILOVERS.contains(control)
                        ? playWithFailovers(control.recipe, seed, code)
                        : play(control.recipe, seed, code, recipes -> {}));
    }

    /** In this seed, a process with a short-lived name publishes a size while the lowest term is raised. */
    @Test
    void aRaisedTermHidesNoMemberOfAShortLivedGroup() {
        assertThat(play(Recipe.GROUP, 187, new SimulatedRecipes(), recipes -> {}).failures)
                .isEmpty();
    }

    /** In this seed, a worker is paused while its callback waits behind another one. */
    @Test
    void noWorkBeginsOnAPartitionThatIsLostAlready() {
        long seed = LIKELY_SEEDS.get(Control.LOST_PARTITION_ASSIGNED);
        assertThat(play(Recipe.PARTITIONS, seed, new SimulatedRecipes(), recipes -> {}).failures)
                .isEmpty();
    }

    @Test
    void aStoreWithOldReadsIsCaught() {
        requireCaught(
                "old reads",
                Check.TWO_HOLDERS,
                1,
                seed -> play(Recipe.READ_WRITE, seed, new SimulatedRecipes(), recipes -> recipes.hasOldReads = true));
    }

    private static void requireCaught(String control, Check check, long likelySeed, LongFunction<World> play) {
        OptionalLong found = Seeds.search(likelySeed, CONTROL_SEEDS, play, world -> world.failures.containsKey(check));
        assertThat(found).as("a seed that shows %s as %s", control, check).isPresent();
        System.out.printf("%s: seed %d%n", control, found.getAsLong());
    }
}
