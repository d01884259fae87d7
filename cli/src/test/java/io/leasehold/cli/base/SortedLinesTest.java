package io.leasehold.cli.base;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SortedLinesTest {

    @TempDir
    private Path directory;

    @ParameterizedTest
    @ValueSource(ints = {1, 1_000, 50_000, Integer.MAX_VALUE})
    void eachKeyComesOnceAndInOrderWhateverFitsIntoMemory(int runChars) throws IOException {
        Random random = new Random(runChars);
        TreeMap<String, String> expected = new TreeMap<>();
        try (SortedLines lines = new SortedLines(directory, runChars)) {
            for (int i = 0; i < 2_000; i++) {
                int number = random.nextInt(1_500);
                String key = (number % 2 == 0 ? "é" : "\uD83D\uDD11") + number;
                String line = key + "\n" + "x".repeat(number == 7 ? 100_000 : number % 50);
                lines.add(key, line);
                expected.put(key, line);
            }
            assertThat(lines.sorted()).toIterable().containsExactlyElementsOf(expected.values());
        }
        assertThat(directory).isEmptyDirectory();
    }

    @Test
    void aDirectoryThatCannotBeWrittenIsNamed() throws IOException {
        try (SortedLines lines = new SortedLines(directory.resolve("missing"), 1)) {
            assertThatThrownBy(() -> lines.add("a", "a")).hasMessageContainingAll("missing", "it does not exist");
        }
    }
}
