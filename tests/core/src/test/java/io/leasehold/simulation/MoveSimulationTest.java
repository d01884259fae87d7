package io.leasehold.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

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
                .containsKeys("aborts", "old stores gone", "moves back", "refusals of instances", "commands killed");
    }

    @ParameterizedTest
    @ValueSource(strings = {"3ab54918", "15f443de", "a97dba53", "bdfd2f8a", "63da64db", "2625ed0f"})
    @Tag("slow")
    void releasedClientsMoveBesideNewOnes(String release, @TempDir Path directory) throws Exception {
        play(50, List.of(Builds.TODAY, Builds.released(release, directory)));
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
