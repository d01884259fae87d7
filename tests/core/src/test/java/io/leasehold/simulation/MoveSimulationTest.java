package io.leasehold.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Plays moves in seeded worlds, with faults and an operator who slips. */
@Tag("integration")
class MoveSimulationTest {

    private static Seeds play(long count, List<ClientCode> builds) {
        Long only = Long.getLong("leasehold.seed");
        Seeds seeds = Seeds.play(only == null ? 1 : only, only == null ? count : 1, seed -> {
            MoveWorld moves = new MoveWorld(seed);
            return moves.play(new MoveOperator(moves, builds)::moveWithSlips);
        });
        System.out.printf("%d moves: %s%n", count, seeds.counts);
        assertThat(seeds.failed).as("failed seeds").isEmpty();
        return seeds;
    }

    @Test
    void aFewMovesBreakNoPromise() {
        play(6, List.of(Builds.TODAY));
    }

    @Test
    @Tag("slow")
    void manyMovesBreakNoPromise() {
        assertThat(play(300, List.of(Builds.TODAY)).counts)
                .containsKeys("aborts", "old stores gone", "moves back", "refusals of instances", "commands killed")
                .containsKey("seats above the fourth during a switch");
    }

    @Test
    @Tag("slow")
    void clientsOfThePreviousReleaseMoveBesideNewOnes(@TempDir Path directory) throws Exception {
        play(50, List.of(Builds.TODAY, Builds.released(directory)));
    }

    @Test
    void aDeploymentWithoutAMoveIsCaught() {
        MoveWorld moves = new MoveWorld(1);
        MoveOperator operator = new MoveOperator(moves, List.of(Builds.TODAY));
        World played = moves.play(() -> {
            operator.deploy(moves.first);
            operator.deploy(moves.second);
        });
        assertThat(played.failures).containsOnlyKeys(Check.TWO_HOLDERS, Check.TOKENS);
    }
}
