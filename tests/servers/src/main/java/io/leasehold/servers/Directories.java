package io.leasehold.servers;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;

/** Creates, deletes and finds directories, without checked exceptions. */
final class Directories {

    private Directories() {}

    /** Returns the root of the checkout. Tests run in the directory of their module, and benchmarks in the root. */
    static Path checkout() {
        Path start = Path.of("").toAbsolutePath();
        for (Path directory = start; directory != null; directory = directory.getParent()) {
            if (Files.exists(directory.resolve("tests/servers/pom.xml"))) {
                return directory;
            }
        }
        throw new IllegalStateException(start + " is not in a checkout of Leasehold");
    }

    static Path create(Path directory) {
        try {
            return Files.createDirectories(directory);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static Path createTemporary(String prefix) {
        return createTemporary(Path.of(System.getProperty("java.io.tmpdir")), prefix);
    }

    static Path createTemporary(Path parent, String prefix) {
        try {
            return Files.createTempDirectory(parent, prefix);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static void delete(Path directory) {
        try (Stream<Path> files = Files.walk(directory)) {
            files.sorted(Comparator.reverseOrder()).map(Path::toFile).forEach(File::delete);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
