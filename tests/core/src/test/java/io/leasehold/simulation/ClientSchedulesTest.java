package io.leasehold.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Plays the directed schedules. Today's code must keep all promises, and each mutant must break the one that is named for it. */
@NullMarked
@Tag("integration")
class ClientSchedulesTest {

    static Stream<Schedule> schedules() {
        return Stream.of(
                        TermSchedules.all(),
                        AdmissionSchedules.all(),
                        FailoverSchedules.all(),
                        RecipeFailoverSchedules.all(),
                        OwnGrantSchedules.all())
                .flatMap(all -> all);
    }

    static Stream<Arguments> mutants() {
        return schedules()
                .flatMap(schedule ->
                        schedule.catches().keySet().stream().sorted().map(mutant -> Arguments.of(mutant, schedule)));
    }

    @ParameterizedTest
    @MethodSource("schedules")
    void todaysCodeBreaksNoPromise(Schedule schedule) {
        assertThat(schedule.play().apply(Builds.TODAY).failures).isEmpty();
    }

    @ParameterizedTest
    @MethodSource("mutants")
    @Tag("slow")
    void r15_1_eachMutantIsCaught(Mutant mutant, Schedule schedule, @TempDir Path directory) throws IOException {
        Map<Check, String> failures = schedule.play().apply(mutant.load(directory)).failures;
        System.out.printf("%s: %s%n", mutant, failures);
        assertThat(failures)
                .as(mutant.name())
                .containsKey(schedule.catches().get(mutant))
                .doesNotContainKey(Check.THROWN);
    }

    /** The control: a mutant does not fail merely because it has classes of its own. */
    @Test
    @Tag("slow")
    void aBuildWithoutAMistakeBreaksNoPromise(@TempDir Path directory) throws IOException {
        ClientCode same = Builds.mutated("client/Terms.java", "final class Terms", "final class Terms", directory);
        assertThat(schedules())
                .allSatisfy(schedule ->
                        assertThat(schedule.play().apply(same).failures).isEmpty());
    }
}
