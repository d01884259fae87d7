package io.leasehold.tck;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.tck.TckReport.Outcome;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The page of a provider, compared with the run. */
class ExpectedResultsTest {

    @TempDir
    private Path directory;

    private static TckReport reportOf(Outcome outcome) {
        TckReport report = new TckReport("a.Test");
        SpecTest.tests().forEach(test -> add(report, test, Outcome.PASSED));
        add(report, SpecTest.tests().get(0), outcome);
        return report;
    }

    private static void add(TckReport report, Method test, Outcome outcome) {
        report.add(SpecTest.rule(test), new TckReport.Test(test.getName(), outcome, ""));
    }

    private void check(TckReport report) throws IOException {
        check(report, Map.of(ExpectedResults.DIRECTORY, directory.toString()));
    }

    private static void check(TckReport report, Map<String, String> settings) throws IOException {
        new ExpectedResults(MemoryTckTest.class, name -> Optional.ofNullable(settings.get(name))).checkPage(report);
    }

    @Test
    void theFileIsNamedAfterTheVariant() {
        class EtcdClusterTckTest {}
        class SqlProviderTest {}
        class TckTest {}
        assertThat(ExpectedResults.variant(EtcdClusterTckTest.class)).isEqualTo("etcd-cluster");
        assertThat(ExpectedResults.variant(SqlProviderTest.class)).isEqualTo("sql");
        assertThat(ExpectedResults.variant(TckTest.class)).isEmpty();
    }

    @Test
    void aMissingPageIsWrittenAndAskedToBeCommitted() throws IOException {
        assertThatThrownBy(() -> check(reportOf(Outcome.PASSED)))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("commit it");
        assertThat(Files.list(directory)).extracting(Path::getFileName).containsExactly(Path.of("memory.md"));
        check(reportOf(Outcome.PASSED));
    }

    @Test
    void anotherOutcomeThanTheCommittedOneFailsAndNamesTheLine() {
        assertThatThrownBy(() -> check(reportOf(Outcome.PASSED))).isInstanceOf(AssertionError.class);
        String rule = SpecTest.rule(SpecTest.tests().get(0)).id();
        assertThatThrownBy(() -> check(reportOf(Outcome.UNTESTED)))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("-Dleasehold.tck.table=write")
                .hasMessageContaining("this run:  | " + rule);
    }

    @Test
    void theCommittedPageIsWrittenAnewWhereThatIsWanted() throws IOException {
        Map<String, String> settings =
                Map.of(ExpectedResults.DIRECTORY, directory.toString(), ExpectedResults.MODE, "write");
        check(reportOf(Outcome.PASSED), settings);
        check(reportOf(Outcome.UNTESTED), settings);
        check(reportOf(Outcome.UNTESTED));
    }

    @Test
    void aPageThatIsOlderThanARuleHoldsIfThatRulePasses() throws IOException {
        assertThatThrownBy(() -> check(reportOf(Outcome.PASSED))).hasMessageContaining("commit it");
        Path page = directory.resolve("memory.md");
        String rule = SpecTest.rule(SpecTest.tests().get(0)).id();
        int rules = reportOf(Outcome.PASSED).rules().size();
        String older = Files.readString(page)
                .replaceFirst("\\| " + Pattern.quote(rule) + " \\|.*\n", "")
                .replace(rules + " passed", (rules - 1) + " passed");
        assertThat(older).doesNotContain("| " + rule + " |");
        Files.writeString(page, older);

        check(reportOf(Outcome.PASSED));
        assertThat(page).hasContent(older);
        assertThatThrownBy(() -> check(reportOf(Outcome.UNTESTED))).hasMessageContaining("this run:  | " + rule);
    }

    @Test
    void aFailedRunOrAPartOfOneIsNotCompared() {
        assertThatCode(() -> check(reportOf(Outcome.FAILED))).doesNotThrowAnyException();
        assertThatCode(() -> check(new TckReport("a.Test"))).doesNotThrowAnyException();
        assertThat(directory).isEmptyDirectory();
    }

    /** Its list says that rule 3.4 stays untested. */
    abstract static class WithoutPower extends LeaseProviderTck {}

    private static void checkUntested(String testsThatRan, Outcome outcome) throws IOException {
        TckReport report = new TckReport("a.Test");
        SpecTest.tests().stream()
                .filter(test -> test.getName().startsWith(testsThatRan))
                .forEach(test -> add(report, test, outcome));
        new ExpectedResults(WithoutPower.class, name -> Optional.empty()).checkUntested(report);
    }

    @Test
    void aListedRuleIsComparedOnlyIfAllItsTestsRan() {
        assertThatCode(() -> checkUntested("r3_4_tokensGrowAcrossAKill", Outcome.PASSED))
                .doesNotThrowAnyException();
        assertThatThrownBy(() -> checkUntested("r3_4_", Outcome.PASSED)).hasMessageContaining("3.4 no power");
    }

    @Test
    void aRuleThatIsNotListedFailsAPartOfARunToo() {
        assertThatThrownBy(() -> checkUntested("r1_2_aSilent", Outcome.UNTESTED))
                .hasMessageContaining("1.2");
        assertThatThrownBy(() -> checkUntested("r10_13_", Outcome.UNTESTED)).hasMessageContaining("10.13");
    }

    @Test
    void withoutADirectoryThereIsNoPage() {
        Path none = directory.resolve("none");
        assertThatCode(() -> check(reportOf(Outcome.PASSED), Map.of(ExpectedResults.DIRECTORY, none.toString())))
                .doesNotThrowAnyException();
        assertThat(none).doesNotExist();
    }
}
