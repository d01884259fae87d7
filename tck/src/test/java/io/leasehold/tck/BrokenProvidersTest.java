package io.leasehold.tck;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.history.HistoryChecker;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** If the kit no longer catches what is wrong on purpose, its green means nothing. */
@Tag("integration")
class BrokenProvidersTest {

    private static final RandomlyShown RANDOM = new RandomlyShown();

    static List<Mutant> mutants() {
        return Stream.<Mutant[]>of(
                        BrokenBackEnd.values(),
                        BrokenLife.values(),
                        BrokenEngine.values(),
                        BrokenFencing.values(),
                        BrokenRaces.values(),
                        BrokenNetwork.values(),
                        BrokenInput.values(),
                        BrokenCalls.values(),
                        BrokenRecipes.values())
                .flatMap(Stream::of)
                .toList();
    }

    @ParameterizedTest
    @MethodSource("mutants")
    void isCaughtByTheRuleThatItBreaks(Mutant mutant) {
        Trial.of(mutant, mutant.expected().rules()).requireCaught(mutant);
    }

    @Tag("slow")
    @ParameterizedTest
    @MethodSource("mutants")
    void isCaughtByTestsThatRunInParallel(Mutant mutant) {
        Trial.of(ParallelBrokenTck.class, mutant, mutant.expected().rules()).requireCaught(mutant);
    }

    /** The control for the pools that are broken on purpose. */
    @Test
    @Tag("slow")
    void aPoolWithoutAFlawKeepsTheRulesOfOverload() {
        Broken flawless = new Broken() {
            @Override
            public LeaseProviderFixture fixture() {
                return new PooledFixture(PooledFixture.Flaw.NONE);
            }
        };

        assertThat(Trial.of(flawless, Set.of("10.11", "10.12", "10.13", "10.14", "10.15"))
                        .messages())
                .isEmpty();
    }

    static List<Mutant> shownByRandomRuns() {
        return mutants().stream()
                .filter(mutant -> RANDOM.check(mutant).isPresent())
                .toList();
    }

    @ParameterizedTest
    @MethodSource("shownByRandomRuns")
    @Tag("slow")
    void isShownByRandomRuns(Mutant mutant) {
        String check = RANDOM.check(mutant).orElseThrow();
        assertThat(new RandomTrial(mutant, HistoryChecker.standard()).isShownBy(check))
                .as("rule 15.1: random runs of %s violate %s", mutant, check)
                .isTrue();
    }

    @Test
    void ofEachItIsKnownWhetherRandomRunsShowIt() {
        assertThat(RANDOM.all()).containsExactlyInAnyOrderElementsOf(mutants());
    }

    /** The checker that always says yes. */
    @Test
    void randomRunsShowNothingToACheckerThatAlwaysSaysYes() {
        RandomTrial trial = new RandomTrial(BrokenLife.EXPIRES_EARLY, AfterTestChecksTest.alwaysYes());
        assertThat(trial.shownWithin(20)).as("so the tests above would fail").doesNotContain("H3");
    }

    /** What would be reported if the rules no longer caught anything. */
    @Test
    void whatGetsThroughFailsTheBuild() {
        Mutant mutant = BrokenLife.HEARTBEAT_REVIVES_AN_EXPIRED_LEASE;
        Trial correct = Trial.of(new Broken() {}, mutant.expected().rules());
        assertThat(correct.messages()).as("what the kit finds in what is right").isEmpty();
        assertThatThrownBy(() -> correct.requireCaught(mutant))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("5.5");
    }

    @Test
    void eachRequiredRuleThatHasATestCatchesOne() {
        TreeSet<String> rules = new TreeSet<>();
        SpecTest.tests().stream()
                .map(SpecTest::rule)
                .filter(rule -> rule.level() == LeaseRule.Level.REQUIRED)
                .forEach(rule -> rules.add(rule.id()));
        assertThat(mutants().stream().map(mutant -> mutant.expected().rule()))
                .as("rules that catch something that is wrong on purpose")
                .containsAll(rules);
    }
}
