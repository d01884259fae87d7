package io.leasehold.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.benchmarks.Figure.Role;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReportTest {

    @TempDir
    private Path results;

    @TempDir
    private Path docs;

    @BeforeEach
    void storeARun() throws IOException {
        Figure ours = new Figure("redis", "free key, 1 client", "leasehold", Role.OURS, "us", List.of(30.0, 34.0));
        Figure bare = new Figure("redis", "free key, 1 client", "bare", Role.LIMIT, "us", List.of(10.0, 20.0));
        Figure rival = new Figure("redis", "free key, 1 client", "rival", Role.RIVAL, "us", List.of(40.0, 32.0));
        new Run("redis", Map.of("effort", "full"), List.of(ours, bare, rival)).write(results);
    }

    private String page(String name) throws IOException {
        Report.of(docs, results).write();
        return Files.readString(docs.resolve(name));
    }

    @Test
    void theTextAboveTheMarkerStaysAndTheTablesAreReplaced() throws IOException {
        Files.writeString(docs.resolve(Report.RESULTS), "# Method\n\n" + Report.MARKER + "\nan old table\n");
        assertThat(page(Report.RESULTS))
                .startsWith("# Method\n\n" + Report.MARKER)
                .contains("## redis")
                .doesNotContain("an old table");
    }

    @Test
    void onlyThePageOfTheProjectUsesTheSamplesOfTheProject() {
        assertThat(Benchmarks.resultsOf(Path.of("./docs"))).isEqualTo(Path.of("benchmarks", "results"));
        assertThat(Benchmarks.resultsOf(docs)).isEqualTo(docs.resolve("performance"));
    }

    @Test
    void theTableHasAColumnForEachContenderWithItsRatio() throws IOException {
        assertThat(page(Report.RESULTS)).contains("""
                | workload           | unit | leasehold | bare        | rival        |
                |--------------------|------|-----------|-------------|--------------|
                | free key, 1 client | us   | 32        | 15 (2.35 x) | 36 (~0.91 x) |
                """);
    }

    @Test
    void thePageOpensWithTheRatioToTheFastestOtherLibraryOfEachWorkload() throws IOException {
        String same = Workload.SAME_KEY.title;
        String many = Workload.NEW_KEY_32_THREADS.title;
        new Run(
                        "postgresql",
                        Map.of(),
                        List.of(
                                new Figure("postgresql", same, "leasehold", Role.OURS, "us", List.of(30.0)),
                                new Figure("postgresql", same, "bare", Role.LIMIT, "us", List.of(10.0)),
                                new Figure("postgresql", same, "One 1.0", Role.RIVAL, "us", List.of(20.0)),
                                new Figure("postgresql", same, "Two 2.0", Role.RIVAL, "us", List.of(60.0)),
                                new Figure("postgresql", many, "leasehold", Role.OURS, "ops/s", List.of(400.0)),
                                new Figure("postgresql", many, "One 1.0", Role.RIVAL, "ops/s", List.of(100.0)),
                                new Figure("postgresql", many, "Two 2.0", Role.RIVAL, "ops/s", List.of(200.0))))
                .write(results);
        Files.writeString(docs.resolve(Report.OVERVIEW), Report.BEGIN + "\nan old table\n" + Report.END + "\nMethod\n");
        assertThat(page(Report.OVERVIEW).replaceAll(" +", " "))
                .startsWith(Report.BEGIN)
                .contains(
                        "| [postgresql](benchmark-results.md#postgresql) | One, Two | 1.50 x | - | - | - | 0.50 x | - | - |")
                .endsWith(Report.END + "\nMethod\n")
                .containsOnlyOnce("1.50 x")
                .doesNotContain("an old table");
        assertThat(page(Report.RESULTS).replaceAll(" +", " "))
                .contains("| the same key | us | 30 | 10 (3 x) | **20** | 60 (0.50 x) |")
                .doesNotContain("1.50 x");
    }

    @Test
    void anOverviewKeepsNoOutdatedResults() throws IOException {
        Files.writeString(docs.resolve(Report.OVERVIEW), "# Method\n\n" + Report.MARKER + "\nan old table\n");
        assertThat(page(Report.OVERVIEW)).isEqualTo("# Method\n\n");
    }

    private static Figure sameKey(String subject, Role role, double micros) {
        return new Figure("etcd", Workload.SAME_KEY.title, subject, role, "us", List.of(micros));
    }

    private static Optional<Double> besideFastest(Figure... figures) {
        return Report.besideFastest(new Run("etcd", Map.of(), List.of(figures)), Workload.SAME_KEY.title)
                .map(Figure::median);
    }

    @Test
    void theComparisonTakesTheFasterSetUpAndNeverTheUsualOneAlone() {
        Figure ours = sameKey("leasehold", Role.OURS, 30);
        Figure usual = sameKey("usual", Role.USUAL, 60);
        assertThat(besideFastest(ours, usual, sameKey("for speed", Role.RIVAL, 20)))
                .contains(1.5);
        assertThat(besideFastest(ours, usual, sameKey("for speed", Role.RIVAL, 90)))
                .contains(0.5);
        assertThat(besideFastest(ours, usual)).isEmpty();
    }

    @Test
    void aRunOfFreeKeysReplacesWholeWorkloadsAndDatesThoseThatItKeeps() {
        Figure waiters =
                new Figure("etcd", Workload.WAITERS.title, "leasehold", Role.OURS, "hand-overs/s", List.of(9.0));
        Run first = new Run(
                "etcd",
                Map.of("date", "Monday", "processors", "2 x old"),
                List.of(sameKey("leasehold", Role.OURS, 50), sameKey("gone", Role.RIVAL, 60), waiters));
        Figure measured = sameKey("leasehold", Role.OURS, 30);
        Run second = new Run("etcd", Map.of("date", "Tuesday"), List.of(measured)).completedBy(first);
        Run third = new Run("etcd", Map.of("date", "Friday"), List.of(measured)).completedBy(second);
        assertThat(third.figures()).containsExactly(measured, waiters);
        assertThat(third.setting().values()).containsExactlyInAnyOrder("Friday", "Monday on 2 x old");
    }

    @Test
    void aRunOfFreeKeysNamesAnotherJvmOfTheFiguresThatItKeeps() {
        Run earlier = new Run(
                "etcd",
                Map.of("date", "Monday", "processors", "2 x old", "java", "Java 17"),
                runOf("etcd", "us", Workload.WAITERS).figures());
        Run mixed = new Run("etcd", Map.of("java", "Java 25"), List.of(sameKey("leasehold", Role.OURS, 30)))
                .completedBy(earlier);
        assertThat(mixed.setting().values()).containsExactlyInAnyOrder("Java 25", "Monday on 2 x old with Java 17");
    }

    @Test
    void theCircumstancesOfARunStayInItsFile() throws IOException {
        Figure ours = new Figure("etcd", "free key", "leasehold", Role.OURS, "us", List.of(30.0));
        new Run("etcd", Map.of("load average before", "2.85", "servers", "3 x etcd"), List.of(ours)).write(results);
        assertThat(page(Report.RESULTS)).contains("* servers: 3 x etcd").doesNotContain("load average");
    }

    /** Leasehold's further set-up has the least value of each workload. */
    private static Run runOf(String suite, String unit, Workload... workloads) {
        List<Figure> figures = Stream.of(workloads)
                .flatMap(work -> Stream.of(
                        new Figure(suite, work.title, "leasehold", Role.OURS, unit, List.of(1_500.0)),
                        new Figure(suite, work.title, "One 1.0", Role.RIVAL, unit, List.of(600.0)),
                        new Figure(
                                suite, work.title, "leasehold for speed: turns", Role.VARIANT, unit, List.of(300.0))))
                .toList();
        return new Run(suite, Map.of(), figures);
    }

    private static String headline(Run... runs) {
        return Headline.table(List.of(runs)).replaceAll(" +", " ");
    }

    @Test
    void aFurtherSetUpHasARowOfItsOwnAndIsNoPeer() throws IOException {
        runOf("etcd", "us", Workload.SAME_KEY, Workload.NEW_KEY).write(results);
        assertThat(page(Report.OVERVIEW).replaceAll(" +", " "))
                .containsSubsequence(
                        "| [etcd](benchmark-results.md#etcd) | One | 2.50 x | 2.50 x | - |",
                        "| etcd, for speed | the same | 0.50 x | 0.50 x | - |");
        assertThat(page(Report.RESULTS).replaceAll(" +", " "))
                .contains("| the same key | us | 1,500 | 300 | **600** |");
    }

    @Test
    void theTableOfTheReadmeHasTheDefaultSettingsBesideThePeer() {
        assertThat(headline(runOf("redis", "us", Workload.UNSEEN_KEY), runOf("redis-10ms", "ops/s", Workload.BUSY_KEY)))
                .hasLineCount(5)
                .contains(
                        "one machine, in ms | 1.5 (0.60) | - |",
                        "20 ms each, over a network, in locks a second | 1,500 (600) | - |");
    }

    @Test
    void theReadmeSaysWhyABusyKeyHasNoPeer() {
        String suite = "mongodb-10ms";
        Figure busy = new Figure(suite, Workload.BUSY_KEY.title, "leasehold", Role.OURS, "ops/s", List.of(27.0));
        Run alone = new Run(suite, Map.of(), List.of(busy));
        assertThat(headline(alone.completedBy(runOf(suite, "us", Workload.UNSEEN_KEY))))
                .contains("| 1.5 (0.60) |", "| 27 (the other library does not wait) |");
        assertThat(headline(alone)).contains("| 27 |");
    }

    @Test
    void theReadmeShowsTheWaitersIfASuiteLacksTheBusyKey() {
        assertThat(headline(
                        runOf("redis-10ms", "ops/s", Workload.BUSY_KEY, Workload.WAITERS),
                        runOf("etcd-10ms", "ops/s", Workload.WAITERS)))
                .contains(
                        "| 200 threads wait for one key, over a network, in locks a second | 1,500 (600) | - | 1,500 (600) |");
    }

    @Test
    void eachSuiteSaysWhereItsWarmUpFellShort() throws IOException {
        Run old = runOf("zookeeper", "us", Workload.SAME_KEY);
        old.write(results);
        Map<String, String> setting = Map.of(
                Run.TTL, "15 s", Run.WARM_UP + "permits", CountedWarmUp.COMPLETE, Run.WARM_UP + "waiters", "stopped");
        new Run("etcd", setting, old.figures()).write(results);
        assertThat(page(Report.RESULTS))
                .containsSubsequence("## etcd", "The warm-up with waiters stopped.", "## zookeeper", Run.UNCOUNTED)
                .containsOnlyOnce(Run.UNCOUNTED)
                .doesNotContain("permits");
    }

    @Test
    void aRunOfFreeKeysNamesTheMethodOfTheFiguresThatItKeeps() {
        Run mixed = new Run("etcd", Map.of(Run.TTL, "15 s"), List.of(sameKey("leasehold", Role.OURS, 30)))
                .completedBy(runOf("etcd", "us", Workload.SAME_KEY, Workload.WAITERS));
        assertThat(mixed.setting().values()).anyMatch(note -> note.endsWith(Run.UNCOUNTED));
    }

    @Test
    void theReadmeOfThisProjectIsThatOfItsFigures() throws IOException {
        Path readme = Path.of("..", "README.md");
        assertThat(readme)
                .as("write it again with ./benchmark --report")
                .hasContent(Headline.in(readme, Report.runs(Path.of("results"))));
    }

    @Test
    void thePagesOfThisProjectAreThoseOfItsFigures() throws IOException {
        Report report = Report.of(Path.of("..", "docs"), Path.of("results"));
        assertThat(report.pages()).hasSize(2);
        report.pages()
                .forEach((page, text) -> assertThat(page)
                        .as("write it again with ./benchmark --report")
                        .hasContent(text));
    }
}
