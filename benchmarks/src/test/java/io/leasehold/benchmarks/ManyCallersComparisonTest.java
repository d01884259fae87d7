package io.leasehold.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.benchmarks.Figure.Role;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ManyCallersComparisonTest {

    private static final String SUITE = "postgresql-10ms-many-callers";

    private static final Run RUN = new Run(
            SUITE,
            Map.of("java", "25"),
            Stream.of(
                            figures("leasehold", Role.OURS, 4_020, 15),
                            figures("One 2.0, pool of 16", Role.USUAL, 804, 16),
                            figures("One 2.0, pool of 80", Role.RIVAL, 2_010, 80),
                            figures("Two 3.0, pool of 16", Role.USUAL, 402, 16),
                            figures("Two 3.0, pool of 160", Role.RIVAL, 1_005, 160))
                    .flatMap(List::stream)
                    .toList());

    private static List<Figure> figures(String subject, Role role, double rate, double connections) {
        return List.of(
                new Figure(SUITE, ManyCallers.HEADLINE.title(), subject, role, "ops/s", List.of(rate)),
                new Figure(SUITE, ManyCallers.CONNECTIONS, subject, role, "connections", List.of(connections)));
    }

    @Test
    void theComparisonHasARowForTheFastestPoolAndOneForTheUsual() {
        assertThat(ManyCallersComparison.table(List.of(RUN)).replaceAll(" +", " "))
                .hasLineCount(4)
                .contains(
                        "[postgresql-10ms](benchmark-results.md#" + SUITE + ")",
                        "| One, fastest pool | 15 (80) | - | 0.50 x | - | - |",
                        "| One, usual pool | 15 (16) | - | 0.20 x | - | - |");
        assertThat(ManyCallersComparison.table(List.of())).startsWith("No run is stored.");
    }

    @Test
    void theReadmeGetsItsRowWithTheFastestPoolOnceARunIsStored() {
        assertThat(Headline.table(List.of(RUN)).replaceAll(" +", " "))
                .contains("in locks a second / connections | - | 4,000 / 15 (2,000 / 80) | - |");
        assertThat(Headline.table(List.of())).doesNotContain("connections");
    }

    @Test
    void theOtherFiguresOfTheSuiteKeepTheirOwnJvm(@TempDir Path results, @TempDir Path docs) throws IOException {
        Figure older = new Figure("postgresql-10ms", "older", "leasehold", Role.OURS, "us", List.of(1.0));
        new Run("postgresql-10ms", Map.of("java", "17"), List.of(older)).write(results);
        RUN.write(results);
        Report.of(docs, results).write();
        assertThat(Files.readString(docs.resolve(Report.RESULTS)))
                .containsSubsequence("## postgresql-10ms\n", "older", "* java: 17", "## " + SUITE, "* java: 25")
                .containsOnlyOnce("* java: 17");
    }
}
