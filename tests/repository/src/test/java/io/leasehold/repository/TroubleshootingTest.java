package io.leasehold.repository;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Users search the page for the text that they see, so each message that it quotes must exist in the sources. */
class TroubleshootingTest {

    private static final String PAGE = "operate/troubleshooting.md";

    /** A placeholder, or a joint at which one class adds its words to those of another. */
    private static final String JOINT =
            "<[^>]+>|: found |(?<=not usable)|; required |(?<= and )(?=is given up)|(?=; if it was granted)";

    /** All string literals. Those that a {@code +} joins directly count as one. */
    private static final String LITERALS =
            MainSources.files("api", "watchdog", "record-store", "provider-*", "provider-raft/client", "integrations/*")
                    .stream()
                    .map(file -> MainSources.code(file).replaceAll("\"\\s*\\+\\s*\"", ""))
                    .flatMap(code -> MainSources.find("\"(?:[^\"\\\\\n]++|\\\\.)*+\"", code))
                    .map(literal -> literal.group())
                    .collect(joining("\n"));

    @Test
    void eachQuotedMessageIsInTheSources() {
        Stream<String> inTables = ManualTable.all(PAGE, "message").stream().flatMap(table -> table.names().stream());
        Stream<String> inBlocks = MainSources.find("(?s)```text\n(.*?)```", ManualTable.page(PAGE))
                .flatMap(block -> block.group(1).lines());
        assertThat(Stream.concat(inTables, inBlocks))
                .contains("leasehold.uri is not set", "the store answers again, after <time>")
                .allSatisfy(message -> assertThat(unknownPartsOf(message)).isEmpty());
    }

    @Test
    void aMessageThatDiffersIsNoticed() {
        assertThat(unknownPartsOf("term <number> for '<key>' is below the published term <number>"))
                .containsExactly("' is below the published term");
    }

    private static List<String> unknownPartsOf(String message) {
        return Stream.of(message.split(JOINT))
                .map(String::strip)
                .filter(part -> !LITERALS.contains(part))
                .toList();
    }
}
