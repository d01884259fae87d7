package io.leasehold.local;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.testing.ManualClock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** What one-shot contenders remember between them (rule 5.4). */
@EnabledOnOs(OS.LINUX)
class FileObservationsTest {

    private static final String KEY = "a/b \u00e9";
    private static final Duration RESOLUTION = Duration.ofMillis(10);

    @TempDir
    private Path directory;

    private final ManualClock clock = new ManualClock();

    /** As a new process would open them. */
    private FileObservations observations() {
        return FileObservations.in(directory.resolve("seen"), clock, new ProcessTable(Path.of("/proc")))
                .orElseThrow();
    }

    @Test
    void aLaterProcessGoesOnWhereAnEarlierOneBegan() {
        assertThat(observations().unchangedFor(KEY, "mark 1", Duration.ZERO)).isZero();
        clock.advance(Duration.ofSeconds(5));
        assertThat(observations().unchangedFor(KEY, "mark 1", Duration.ZERO))
                .isEqualTo(Duration.ofSeconds(5).minus(RESOLUTION));
        clock.advance(Duration.ofSeconds(5));
        assertThat(observations().unchangedFor(KEY, "mark 1", Duration.ZERO))
                .isEqualTo(Duration.ofSeconds(10).minus(RESOLUTION));
    }

    @Test
    void anotherMarkStartsFromZero() {
        observations().unchangedFor(KEY, "mark 1", Duration.ZERO);
        clock.advance(Duration.ofSeconds(5));
        assertThat(observations().unchangedFor(KEY, "mark 2", Duration.ZERO)).isZero();
        clock.advance(Duration.ofSeconds(1));
        assertThat(observations().unchangedFor(KEY, "mark 2", Duration.ZERO))
                .isEqualTo(Duration.ofSeconds(1).minus(RESOLUTION));
    }

    @Test
    void neverTooLongByTheResolutionOfTheClock() {
        observations().unchangedFor(KEY, "mark", Duration.ZERO);
        clock.advance(Duration.ofMillis(9));
        assertThat(observations().unchangedFor(KEY, "mark", Duration.ZERO)).isZero();
    }

    @Test
    void keysDoNotDisturbEachOther() {
        observations().unchangedFor(KEY, "mark", Duration.ZERO);
        clock.advance(Duration.ofSeconds(5));
        assertThat(observations().unchangedFor("other", "mark", Duration.ZERO)).isZero();
        assertThat(observations().unchangedFor(KEY, "mark", Duration.ZERO)).isPositive();
    }

    @Test
    void anotherBootStartsFromZero() throws IOException {
        observations().unchangedFor(KEY, "mark", Duration.ZERO);
        clock.advance(Duration.ofSeconds(5));
        Path file = onlyFile();
        Files.writeString(file, Files.readString(file).replaceFirst("^.", "z"));
        assertThat(observations().unchangedFor(KEY, "mark", Duration.ZERO)).isZero();
    }

    @Test
    void aTimeInTheFutureStartsFromZero() throws IOException {
        observations().unchangedFor(KEY, "mark", Duration.ZERO);
        Path file = onlyFile();
        Files.writeString(file, Files.readString(file).replaceFirst(" \\d+ ", " " + Long.MAX_VALUE + " "));
        assertThat(observations().unchangedFor(KEY, "mark", Duration.ZERO)).isZero();
    }

    @Test
    void aDamagedFileStartsFromZeroAndIsReplaced() throws IOException {
        observations().unchangedFor(KEY, "mark", Duration.ZERO);
        Files.writeString(onlyFile(), "rubbish");
        assertThat(observations().unchangedFor(KEY, "mark", Duration.ZERO)).isZero();
        clock.advance(Duration.ofSeconds(5));
        assertThat(observations().unchangedFor(KEY, "mark", Duration.ZERO)).isPositive();
    }

    @Test
    void whereNothingCanBeWrittenThereAreNone() throws IOException {
        Path file = Files.createFile(directory.resolve("file"));
        Optional<FileObservations> none =
                FileObservations.in(file.resolve("seen"), clock, new ProcessTable(Path.of("/proc")));
        assertThat(none).isEmpty();
    }

    private Path onlyFile() throws IOException {
        try (Stream<Path> files = Files.list(directory.resolve("seen"))) {
            return files.reduce((one, other) -> {
                        throw new AssertionError(one + " and " + other);
                    })
                    .orElseThrow();
        }
    }
}
