package io.leasehold.cli.base;

import io.leasehold.TextFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.StringJoiner;
import java.util.stream.Stream;

/** Finds a directory for temporary files, also where {@code /tmp} is read-only or full. */
public final class TemporaryFiles {

    private static final String USUAL = "/tmp";

    private TemporaryFiles() {}

    /** Creates something in a directory. If it fails, it leaves nothing there. */
    public interface Creation<T> {
        T in(Path directory) throws IOException;
    }

    /** Those that the user has chosen come first. A container with a read-only root can still write to the last one. */
    public static List<String> directories() {
        String ofJvm = System.getProperty("java.io.tmpdir", USUAL);
        return Stream.of(
                        ofJvm.equals(USUAL) ? "" : ofJvm, System.getenv().getOrDefault("TMPDIR", ""), USUAL, "/dev/shm")
                .filter(name -> !name.isEmpty())
                .distinct()
                .toList();
    }

    public static <T> T inFirstUsable(List<String> directories, Creation<T> creation) {
        StringJoiner refusals = new StringJoiner(", ");
        for (String directory : directories) {
            try {
                return creation.in(Path.of(directory).toAbsolutePath());
            } catch (IOException e) {
                refusals.add(directory + " (" + TextFile.reason(e) + ")");
            } catch (InvalidPathException e) {
                refusals.add(directory + " (" + e.getReason() + ")");
            }
        }
        throw new UncheckedIOException(
                "cannot create a temporary file in " + refusals + "; set TMPDIR to a writable directory",
                new IOException(refusals.toString()));
    }
}
