package io.leasehold.repository;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaseClient;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** What the guide shows, runs: all code and all commands. The chapter that starts members is left to the release tier. */
@Timeout(900)
class GuideTest {

    private static final Path GUIDE = Path.of("../../docs/guide");
    private static final Path OPERATORS_DAY = GUIDE.resolve("7-operators-day.md");
    private static final Pattern ALERT_LINK = Pattern.compile("runbook_url: \\S+/docs/guide/7-operators-day.md#(\\S+)");

    @TempDir
    Path directory;

    static Stream<Path> chaptersWithoutMembers() {
        return chapters().filter(chapter -> !chapter.equals(OPERATORS_DAY));
    }

    static Stream<Path> chapters() {
        try (Stream<Path> files = Files.list(GUIDE)) {
            return files.sorted().toList().stream();
        } catch (IOException e) {
            throw new java.io.UncheckedIOException(e);
        }
    }

    @ParameterizedTest
    @MethodSource("chapters")
    void itsCodeRuns(Path chapter) throws Exception {
        List<ShownCode> shown = ShownCode.in(chapter);
        for (int i = 0; i < shown.size(); i++) {
            Path classes = Files.createDirectory(directory.resolve("block-" + i));
            assertThat(shown.get(i).errors(classes)).as(shown.get(i).body()).isEmpty();
            shown.get(i).run(classes);
        }
    }

    @ParameterizedTest
    @MethodSource("chaptersWithoutMembers")
    @Tag("servers")
    void itsCommandsRun(Path chapter) throws Exception {
        requireCommandsRun(chapter);
        if (chapter.equals(GUIDE.resolve("5-operations.md"))) {
            requireTheKeyArrivedInTheOtherStore();
        }
    }

    private void requireTheKeyArrivedInTheOtherStore() throws InterruptedException {
        try (LeaseClient other = LeaseClient.open("file:" + directory.resolve("other-leases"))) {
            assertThat(other.inspect("orders-db").orElseThrow().term()).isEqualTo(2);
        }
    }

    /** With the command line of this build. */
    private void requireCommandsRun(Path chapter) throws Exception {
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
                        "../../build/shown", "--in", directory.toString(), "docs/guide/" + chapter.getFileName())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile());
        int exitCode = shell.start().waitFor();
        assertThat(exitCode)
                .as("%s", Files.readString(output, StandardCharsets.UTF_8))
                .isZero();
    }

    @Test
    void eachAlertOfAMemberLeadsToItsSection() throws IOException {
        List<String> sections = Files.readAllLines(OPERATORS_DAY).stream()
                .filter(line -> line.startsWith("##"))
                .map(line ->
                        line.replaceFirst("#+ ", "").toLowerCase(Locale.ROOT).replace(' ', '-'))
                .toList();
        String alerts = Files.readString(Path.of("../../integrations/micrometer/monitoring/leasehold-raft-alerts.yml"));
        assertThat(ALERT_LINK.matcher(alerts).results().map(link -> link.group(1)))
                .hasSize(alerts.split("- alert: ", -1).length - 1)
                .isSubsetOf(sections);
    }

    @Test
    void codeThatFailsIsNoticed() throws Exception {
        ShownCode failing = new ShownCode("", "java.util.*", "throw new IllegalStateException(\"on purpose\");");
        assertThat(failing.errors(directory)).isEmpty();
        org.assertj.core.api.Assertions.assertThatThrownBy(() -> failing.run(directory))
                .hasRootCauseMessage("on purpose");
    }
}
