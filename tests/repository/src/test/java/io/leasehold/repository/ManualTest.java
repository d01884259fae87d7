package io.leasehold.repository;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.LeaseClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What the manual shows, runs: all code and all commands. Pages that start servers are left to the release tier. */
@Timeout(900)
class ManualTest {

    private static final Path DOCS = Path.of("../../docs");
    private static final Path RAFT_RUNBOOK = DOCS.resolve("operate/raft.md");
    private static final String OPENS_LOCAL = "LeaseClient.open(\"local:test\").close();";
    private static final Pattern ALERT_LINK = Pattern.compile("runbook_url: \\S+/docs/operate/raft.md#(\\S+)");

    @TempDir
    Path directory;

    /** The files directly in {@code docs} are specifications and pages for contributors. */
    static Stream<Path> pages() {
        return DocumentedCodeTest.documents()
                .filter(page -> page.startsWith(DOCS) && !page.getParent().equals(DOCS));
    }

    static Stream<Path> pagesWithCommands() {
        return pages().filter(page -> {
            String text = textOf(page);
            return text.contains("```sh\n") && text.contains("./leasehold ") && !text.contains("In a shell of its own");
        });
    }

    private static String textOf(Path page) {
        try {
            return Files.readString(page);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @ParameterizedTest
    @MethodSource("pages")
    void itsCodeRunsWithTheDependenciesThatItNames(Path page) throws Exception {
        for (ShownCode code : ShownCode.in(page)) {
            Path own = Files.createTempDirectory(directory, "block");
            assertThat(code.errors(own)).as("%s: %s", page, code.source()).isEmpty();
            code.run(own);
        }
    }

    @Test
    @Tag("servers")
    void theCommandsOfTheTutorialRun() throws Exception {
        requireCommandsRun(DOCS.resolve("start/cron-job.md"));
    }

    @ParameterizedTest
    @MethodSource("pagesWithCommands")
    @Tag("slow")
    void itsCommandsRun(Path page) throws Exception {
        requireCommandsRun(page);
        if (page.equals(DOCS.resolve("operate/back-up-and-restore.md"))) {
            requireTheKeyArrivedInTheOtherStore();
        }
    }

    @Test
    void thePagesWithCommandsAreFound() {
        assertThat(pagesWithCommands())
                .contains(DOCS.resolve("start/cron-job.md"), DOCS.resolve("operate/back-up-and-restore.md"));
    }

    @Test
    void theContentsListEveryPage() {
        assertThat(pages()).allMatch(page -> isListedIn(DOCS, page) || isListedIn(DOCS.resolve("internals"), page));
    }

    /** docs/testing.md names the tests that run real processes for the first three of the others. */
    @Test
    void eachHowToHasADrill() throws IOException {
        List<String> others =
                List.of("deploy-a-spring-application", "embedded-databases", "use-the-watchdog", "test-your-code");
        try (Stream<Path> tests = Files.list(Path.of("src/test/java/io/leasehold/repository"))) {
            String drills = tests.filter(test -> test.toString().endsWith("DrillsTest.java"))
                    .map(ManualTest::textOf)
                    .collect(Collectors.joining());
            assertThat(pages().filter(page -> page.startsWith(DOCS.resolve("how-to"))))
                    .map(page -> page.getFileName().toString().replace(".md", ""))
                    .filteredOn(page -> !drills.contains('"' + page + '"'))
                    .containsExactlyInAnyOrderElementsOf(others);
        }
    }

    private static boolean isListedIn(Path part, Path page) {
        return textOf(part.resolve("README.md")).contains("](" + part.relativize(page) + ")");
    }

    private void requireTheKeyArrivedInTheOtherStore() throws InterruptedException {
        try (LeaseClient other = LeaseClient.open("file:" + directory.resolve("target/try/other-leases"))) {
            assertThat(other.inspect("orders-db").orElseThrow().term()).isEqualTo(2);
        }
    }

    /** With the command line of this build. */
    private void requireCommandsRun(Path page) throws Exception {
        Path leasehold = directory.resolve("leasehold");
        Files.writeString(
                leasehold,
                "#!/bin/sh\nexec "
                        + CommandLine.of().stream()
                                .map(word -> "'" + word + "'")
                                .collect(Collectors.joining(" "))
                        + " \"$@\"\n");
        assertThat(leasehold.toFile().setExecutable(true)).isTrue();
        Path output = directory.resolve("shown.log");
        ProcessBuilder shell = new ProcessBuilder(
                        "../../build/shown", "--in", directory.toString(), "docs/" + DOCS.relativize(page))
                .redirectErrorStream(true)
                .redirectOutput(output.toFile());
        int exitCode = shell.start().waitFor();
        assertThat(exitCode)
                .as("%s", Files.readString(output, StandardCharsets.UTF_8))
                .isZero();
    }

    @Test
    void eachAlertOfAMemberLeadsToItsSection() throws IOException {
        List<String> sections = DocumentedCodeTest.anchorsOf(RAFT_RUNBOOK);
        String alerts = Files.readString(Path.of("../../integrations/micrometer/monitoring/leasehold-raft-alerts.yml"));
        assertThat(ALERT_LINK.matcher(alerts).results().map(link -> link.group(1)))
                .hasSize(alerts.split("- alert: ", -1).length - 1)
                .isSubsetOf(sections);
    }

    @Test
    void codeThatFailsIsNoticed() {
        requireFailure(ShownCode.body("", "", "java.util.*", "assert false : \"on \" + \"purpose\";"), "on purpose");
    }

    @Test
    void aProgramThatPrintsSomethingElseIsNoticed() {
        String source = ShownCode.body("", "", "java.util.*", "System.out.println(1 + 1);")
                .source();
        requireFailure(new ShownCode("", "Shown", source, Optional.of("three")), "three");
    }

    @ParameterizedTest
    @ValueSource(strings = {"provider-redis", "spring-boot-starter", "testing"})
    void aProviderThatThePageDoesNotNameIsMissing(String named) {
        String page = "Add `io.leasehold:leasehold-" + named + "`.";
        requireFailure(ShownCode.body(page, "", "io.leasehold.*", OPENS_LOCAL), "leasehold-provider-local");
    }

    private void requireFailure(ShownCode code, String message) {
        assertThat(code.errors(directory)).isEmpty();
        assertThatThrownBy(() -> code.run(directory))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining(message);
    }
}
