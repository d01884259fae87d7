package io.leasehold.cli.exec;

import io.leasehold.cli.base.Resources;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/** Finds programs on the PATH, and starts the scripts of this jar in a shell that can run them. */
final class Shell {

    private Shell() {}

    /** Whether the shell would find this program. */
    static boolean isProgram(String name) {
        String path = System.getenv().getOrDefault("PATH", "/usr/bin:/bin");
        Stream<Path> candidates = name.contains("/")
                ? Stream.of(Path.of(name))
                : Arrays.stream(path.split(File.pathSeparator)).map(directory -> Path.of(directory, name));
        return candidates.anyMatch(file -> Files.isExecutable(file) && !Files.isDirectory(file));
    }

    /**
     * The command line that runs a script of this jar. The shell gets the text and not a file: a file could be deleted before the
     * shell has read it.
     */
    static List<String> scriptLine(List<String> shell, String script, String... args) {
        List<String> line = new ArrayList<>(shell);
        line.addAll(List.of("-c", Resources.text(script), "leasehold"));
        line.addAll(Arrays.asList(args));
        return line;
    }

    static boolean isAvailable() {
        return isProgram("bash") || isProgram("busybox");
    }

    /** The words that start bash or BusyBox. dash cannot read with a timeout, reads files byte by byte, and drops variables whose names it does not like. */
    static List<String> command() {
        // -p ignores $BASH_ENV and exported functions; without --norc, bash reads .bashrc if stdin is a socket
        return isProgram("bash") ? List.of("bash", "--norc", "-p") : List.of("busybox", "sh");
    }

    static Process start(ProcessBuilder builder) {
        try {
            return builder.start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
