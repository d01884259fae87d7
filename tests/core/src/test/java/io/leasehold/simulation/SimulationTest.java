package io.leasehold.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Plays many seeded worlds. docs/testing.md says what they check, and how to replay one. */
class SimulationTest {

    private static final long FIRST_SEED = Long.getLong("leasehold.seed", 1);
    private static final long SEEDS =
            Long.getLong("leasehold.seeds", System.getProperty("leasehold.seed") == null ? 40 : 1);

    /** Within so many seeds each mutant must be caught. */
    private static final long MUTANT_SEEDS = 3_000;

    /** Seeds that catch a mutant, and are tried first. The test prints the seed that it has found. */
    private static final Map<Mutant, Integer> LIKELY_SEEDS = Map.ofEntries(
            Map.entry(Mutant.NOBODY_WAITS_OUT_A_DEAD_HOLDER, 29),
            Map.entry(Mutant.DEAD_HOLDER_WAITED_OUT_ONLY_IF_ASKED, 175),
            Map.entry(Mutant.CLOSE_FREES_KEYS_DURING_WORK, 12),
            Map.entry(Mutant.FIRST_GRANT_IGNORES_THE_TIME, 13),
            Map.entry(Mutant.LOST_LEASE_FREED_AT_ONCE, 15),
            Map.entry(Mutant.SUCCESSOR_IGNORED, 16),
            Map.entry(Mutant.FAILOVER_IGNORED, 17),
            Map.entry(Mutant.FIRST_GRANT_COMPARES_NO_CLEANUP, 68),
            Map.entry(Mutant.SESSION_CHECKS_NO_RECORD, 4),
            Map.entry(Mutant.LIMIT_FREES_NO_KEY, 39),
            Map.entry(Mutant.CLAIM_GIVEN_TO_THE_APPLICATION, 1),
            Map.entry(Mutant.SUSPEND_NOT_NOTICED, 128),
            Map.entry(Mutant.FORWARD_STEP_NOT_COUNTED, 87),
            Map.entry(Mutant.JOINER_OVERTAKES_FOR_EVER, 947),
            Map.entry(Mutant.CONTENDER_WAITS_NINE_TENTHS_OF_THE_TTL, 3),
            Map.entry(Mutant.CONTENDER_BLIND_TO_HEARTBEATS, 2),
            Map.entry(Mutant.FIRST_GRANT_IGNORES_THE_COUNT_OF_WRITES, 3),
            Map.entry(Mutant.SESSION_ALTHOUGH_REFUSED, 9),
            Map.entry(Mutant.SWEEP_RAISES_NO_FLOOR, 8),
            Map.entry(Mutant.SWEEP_DELETES_A_TURN, 36),
            Map.entry(Mutant.SWEEP_DELETES_A_RAISED_TERM, 8),
            Map.entry(Mutant.FORGOTTEN_WITH_ITS_RAISED_TERM, 8),
            Map.entry(Mutant.FORGOTTEN_BY_THE_WALL_CLOCK, 9),
            Map.entry(Mutant.DEAD_WAITERS_KEEP_A_RECORD, 38),
            Map.entry(Mutant.SESSION_DROPS_LIVING_LEASES, 11));

    /** Mutants that a certain check must catch, which proves that this check can fail. */
    private static final Map<Mutant, Check> CAUGHT_BY = Map.of(
            Mutant.CONTENDER_NEVER_TAKES_OVER, Check.RECOVERY,
            Mutant.FORWARD_STEP_NOT_COUNTED, Check.TWO_HOLDERS,
            Mutant.FORWARD_STEP_ENDS_THE_LEASE, Check.LOSS,
            Mutant.CLAIM_GIVEN_TO_THE_APPLICATION, Check.SHORT_WINDOW,
            Mutant.LOST_LEASE_FREED_AT_ONCE, Check.FREED_EARLY,
            Mutant.CLOSE_FREES_KEYS_DURING_WORK, Check.FREED_EARLY,
            Mutant.FIRST_GRANT_IGNORES_THE_TIME, Check.TOKENS,
            Mutant.SESSION_CHECKS_NO_RECORD, Check.UNNOTICED);

    /** The seeds that follow those of the longer test. */
    @Test
    void r15_1_aShortSimulationBreaksNoPromise() throws IOException {
        assertThat(play(FIRST_SEED + SEEDS, 6).counts.get("grants")).isGreaterThan(1_000);
    }

    @Test
    @Tag("integration")
    void r15_1_noSeedBreaksAPromise() throws IOException {
        Seeds seeds = play(FIRST_SEED, SEEDS);
        if (SEEDS >= 40) {
            assertThat(seeds.counts.get("grants written back"))
                    .as("write-backs")
                    .isGreaterThan(SEEDS / 4);
        }
        if (SEEDS >= 200) {
            requireNotIdle(seeds.counts);
        }
    }

    /** The world of this seed has 31 clients and short turns, so the length of the queue keeps changing around its limit. */
    @Test
    @Tag("slow")
    void r9_5_nobodySleepsThroughItsTurnsBehindAQueueThatIsJustFull() {
        Scenario scenario = World.of(910_525, List.of(Builds.TODAY)).scenario;
        scenario.otherLeases = 0;
        World world = World.of(scenario);
        world.play(() -> {
            world.startApplications();
            world.time.pass(150);
        });
        assertThat(scenario.clients).isEqualTo(31);
        assertThat(world.failures).isEmpty();
    }

    private static Seeds play(long first, long count) throws IOException {
        Seeds seeds = Seeds.play(first, count, List.of(Builds.TODAY));
        System.out.printf("%d seeds from %d: %s%n", count, first, seeds.counts);
        if (!seeds.failed.isEmpty()) {
            long seed = seeds.failed.firstKey();
            Path trace =
                    Files.createDirectories(Path.of("target", "simulation")).resolve(seed + ".txt");
            Files.write(trace, traceOf(seed));
            assertThat(seeds.failed)
                    .as("failed seeds; the first is traced in %s", trace.toAbsolutePath())
                    .isEmpty();
        }
        return seeds;
    }

    private static void requireNotIdle(Map<String, Long> counts) {
        assertThat(counts.get("grants")).as("grants").isGreaterThan(50 * SEEDS);
        assertThat(counts.get("takeovers")).as("takeovers").isGreaterThan(SEEDS / 2);
        assertThat(counts)
                .containsKeys(
                        "stale tokens refused by the gate",
                        "requests without an answer",
                        "leases that reached their limit",
                        "records deleted",
                        "records of short-lived keys deleted",
                        "first grants refused for an old floor",
                        "first grants in steps",
                        "grants of idle keys",
                        "steps of the server's clock",
                        "steps of the server's clock alone",
                        "leases that outlived a forward step",
                        "stops that only the wall clock shows",
                        "peeks",
                        "restores",
                        "grants after a deletion by hand",
                        "grants in a store that came back empty",
                        "clients closed during work",
                        "raised terms forgotten",
                        "specs that follow the lowest term",
                        "writes of sessions",
                        "waits for admission",
                        "waits for a connection",
                        "groups of several requests",
                        "groups that were applied, and lost their answer",
                        "free keys locked",
                        "crashes that keep the epoch",
                        "grace periods",
                        "broken connections",
                        "plain grants written back",
                        "turns written back",
                        "leases of sessions written back",
                        "own grants taken back",
                        "leases of predecessors reclaimed",
                        "releases that took a caller along",
                        "late notifications of local turns",
                        "joins beside the record");
        assertThat(counts.keySet())
                .filteredOn(what -> what.startsWith("faults"))
                .hasSize(Fault.values().length);
    }

    private static List<String> traceOf(long seed) {
        List<String> lines = new ArrayList<>();
        World.of(seed, List.of(Builds.TODAY)).tracedTo(lines::add).play();
        return lines;
    }

    @Test
    @Tag("integration")
    void twoRunsOfOneSeedAgreeInEveryEvent() {
        for (long seed = 2; seed <= 6; seed++) {
            assertThat(traceOf(seed)).as("seed %d", seed).hasSizeGreaterThan(20).isEqualTo(traceOf(seed));
        }
    }

    @Test
    @Tag("slow")
    void soDoRunsInWhichAClientRepairsSeveralSessions() {
        long seed = 1913;
        Map<String, Long> first = World.of(seed, List.of(Builds.TODAY)).play().counts;
        assertThat(first).containsKeys("broken connections", "writes of sessions");
        for (int run = 0; run < 3; run++) {
            assertThat(World.of(seed, List.of(Builds.TODAY)).play().counts).isEqualTo(first);
        }
    }

    @ParameterizedTest
    @EnumSource
    void eachMutantFitsTheCode(Mutant mutant) throws IOException {
        assertThat(Builds.mutatedSource(mutant.file, mutant.right, mutant.wrong))
                .contains(mutant.wrong);
    }

    /** The others meet their schedules in {@link CrowdTest}, {@link BusyKeyTest}, {@link RareSchedulesTest}, {@link IdleGrantTest} and {@link ClientSchedulesTest}. */
    static Set<Mutant> caughtBySeeds() {
        Set<Mutant> mutants = EnumSet.complementOf(EnumSet.of(
                Mutant.RELEASER_RETAKES_ITS_PLACE,
                Mutant.EVERY_CALLER_GETS_A_PLACE,
                Mutant.NO_POLL_AT_THE_TIMEOUT,
                Mutant.OVERTAKEN_WAITER_COUNTS_AS_NEW));
        mutants.removeAll(RareSchedulesTest.mutants());
        mutants.removeAll(IdleGrantTest.mutants());
        ClientSchedulesTest.schedules()
                .forEach(schedule -> mutants.removeAll(schedule.catches().keySet()));
        return mutants;
    }

    @ParameterizedTest
    @MethodSource("caughtBySeeds")
    @Tag("slow")
    void r15_1_eachMutantIsCaught(Mutant mutant, @TempDir Path directory) throws IOException {
        ClientCode code = mutant.load(directory);
        OptionalLong found = Seeds.search(
                LIKELY_SEEDS.getOrDefault(mutant, 1),
                MUTANT_SEEDS,
                seed -> World.of(seed, List.of(code)).play(),
                world -> CAUGHT_BY.containsKey(mutant)
                        ? world.failures.containsKey(CAUGHT_BY.get(mutant))
                        : !world.failures.isEmpty());
        assertThat(found).as("a seed that catches %s", mutant).isPresent();
        System.out.printf("%s: seed %d%n", mutant, found.getAsLong());
    }

    /** Shows in CI when {@link Builds} can no longer compile that client. */
    @Test
    @Tag("integration")
    void aClientOfThePreviousReleasePlaysOneSeed(@TempDir Path directory) throws Exception {
        ClientCode old = Builds.released(directory);
        assertThat(Seeds.play(FIRST_SEED, 1, List.of(old, Builds.TODAY)).failed).isEmpty();
    }

    @Test
    @Tag("slow")
    @Tag("upgrade")
    void clientsOfThePreviousReleaseAreSafeBesideNewOnes(@TempDir Path directory) throws Exception {
        ClientCode old = Builds.released(directory);
        assertThat(Seeds.play(FIRST_SEED, SEEDS, List.of(old, Builds.TODAY)).failed)
                .isEmpty();
    }
}
