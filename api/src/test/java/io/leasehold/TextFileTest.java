package io.leasehold;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class TextFileTest {

    /** U+0A0D and U+010A have the bytes of line ends in UTF-16. */
    private static final List<String> WORDS = List.of("a", "k=v", "bücher", "日本", "😀", "\u0A0D", "\u010A", "x y");

    @TempDir
    Path directory;

    @ParameterizedTest
    @MethodSource("io.leasehold.Seeds#fixedAndNew")
    void everyWayToSaveAFileGivesTheSameLines(long seed) throws IOException {
        Random random = new Random(seed);
        for (int round = 0; round < 200; round++) {
            Charset charset = Seeds.oneOf(random, List.of(UTF_8, UTF_16LE, UTF_16BE));
            String end = Seeds.oneOf(random, List.of("\n", "\r\n", "\r"));
            StringBuilder saved = new StringBuilder(!charset.equals(UTF_8) || random.nextBoolean() ? "\uFEFF" : "");
            List<String> expected = new ArrayList<>();
            int lines = random.nextInt(12);
            for (int number = 1; number <= lines; number++) {
                String text = Seeds.oneOf(random, WORDS).repeat(Seeds.oneOf(random, List.of(0, 1, 2, 1500)));
                saved.append(Seeds.padded(random, List.of("", " ", "\t", "\u00A0"), text));
                saved.append(number < lines || random.nextBoolean() ? end : "");
                if (!text.isEmpty()) {
                    expected.add(number + ":" + text);
                }
            }

            assertThat(numberedLines(save(saved.toString().getBytes(charset))))
                    .as("seed %d, round %d", seed, round)
                    .isEqualTo(expected);
        }
    }

    @Test
    void aWholeFileKeepsItsSpacesAndBlankLines() throws IOException {
        assertThat(TextFile.read(save("\uFEFFa \r\n\r\n\uFEFF b".getBytes(UTF_8))))
                .isEqualTo("a \n\n b\n");
        assertThat(TextFile.read(save(new byte[0]))).isEmpty();
    }

    @Test
    void anotherEncodingIsRefusedWithItsLineAndWithoutItsContent() throws IOException {
        Path latin1 = save("a\r\n\r\nsécret\r\n".getBytes(ISO_8859_1));
        assertThatThrownBy(() -> TextFile.read(latin1)).hasMessage("line 3 is not UTF-8; save the file as UTF-8 text");

        Path withoutMark = save("secret".getBytes(UTF_16LE));
        assertThatThrownBy(() -> TextFile.read(withoutMark))
                .hasMessage("line 1 has a NUL character; save the file as UTF-8 text");
    }

    @Test
    void theLimitsAreExact() throws IOException {
        assertThat(TextFile.read(save("x".repeat(TextFile.MAX_SIZE).getBytes(UTF_8))))
                .hasSize(TextFile.MAX_SIZE + 1);
        Path large = save("\n".repeat(TextFile.MAX_SIZE + 1).getBytes(UTF_8));
        assertThatThrownBy(() -> TextFile.read(large)).hasMessage("it is larger than the maximum of 1 MiB");
        assertThat(numberedLines(large)).isEmpty();

        try (TextFile text =
                TextFile.open(save(("\uFEFF" + "x".repeat(150) + "\r\n" + "x".repeat(151)).getBytes(UTF_16LE)), 300)) {
            assertThat(text.nextLine()).contains("x".repeat(150));
            assertThatThrownBy(text::nextLine).hasMessage("line 2 is longer than 300 bytes");
        }
        try (TextFile text = TextFile.open(save("1234\r\n12345\r\n".getBytes(UTF_8)), 4)) {
            assertThat(text.nextLine()).contains("1234");
            assertThatThrownBy(text::nextLine).hasMessage("line 2 is longer than 4 bytes");
            assertThat(text.endedWithinLine()).isFalse();
        }
    }

    @Test
    @EnabledOnOs({OS.LINUX, OS.MAC})
    void aFileWithoutAnEndIsRefused() {
        assertThatThrownBy(() -> TextFile.read(Path.of("/dev/zero")))
                .hasMessage("it is larger than the maximum of 1 MiB");
        assertThatThrownBy(() -> numberedLines(Path.of("/dev/zero"))).hasMessage("line 1 is longer than 100000 bytes");
    }

    @Test
    void aLastLineThatIsTooLongDoesNotCountAsCut() throws IOException {
        try (TextFile text = TextFile.open(save("12345".getBytes(UTF_8)), 4)) {
            assertThatThrownBy(text::nextLine).hasMessage("line 1 is longer than 4 bytes");
            assertThat(text.endedWithinLine()).isFalse();
        }
    }

    @Test
    void noValidCharacterIsTakenForAnotherEncoding() throws IOException {
        String rare = "\uFFFD\uFFFF" + Character.toString(Character.MAX_CODE_POINT) + "\n";
        assertThat(TextFile.read(save(rare.getBytes(UTF_8)))).isEqualTo(rare);
    }

    @Test
    void aLineThatWasCutIsKnownAsSuchEvenWithinACharacter() throws IOException {
        byte[] whole = "a\nbü".getBytes(UTF_8);
        try (TextFile text = TextFile.open(save(whole), 100)) {
            assertThat(text.nextLine()).contains("a");
            assertThat(text.endedWithinLine()).isFalse();
            assertThat(text.nextLine()).contains("bü");
            assertThat(text.endedWithinLine()).isTrue();
            assertThat(text.nextLine()).isEmpty();
            assertThat(text.lineNumber()).isEqualTo(2);
        }
        try (TextFile text = TextFile.open(save(Arrays.copyOf(whole, whole.length - 1)), 100)) {
            assertThat(text.nextLine()).contains("a");
            assertThatThrownBy(text::nextLine).isInstanceOf(TextFile.MalformedException.class);
            assertThat(text.endedWithinLine()).isTrue();
        }
    }

    @Test
    void theReasonOfAMissingFileIsInWords() {
        assertThatThrownBy(() -> TextFile.read(directory.resolve("missing")))
                .isInstanceOfSatisfying(
                        IOException.class, e -> assertThat(TextFile.reason(e)).isEqualTo("it does not exist"));
    }

    private Path save(byte[] content) throws IOException {
        return Files.write(directory.resolve("file"), content);
    }

    private static List<String> numberedLines(Path file) throws IOException {
        List<String> lines = new ArrayList<>();
        try (TextFile text = TextFile.open(file, 100_000)) {
            for (Optional<String> line = text.nextLine(); line.isPresent(); line = text.nextLine()) {
                lines.add(text.lineNumber() + ":" + line.get());
            }
        }
        return lines;
    }
}
