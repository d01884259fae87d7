package io.leasehold.servers;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** Finds installed programs. */
public final class Programs {

    private Programs() {}

    /**
     * Returns the path of a program on the PATH.
     *
     * @param howToInstall the command that the {@link IllegalStateException} names if the program is missing
     */
    public static String find(String program, String howToInstall) {
        return Stream.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1))
                .map(directory -> Path.of(directory, program))
                .filter(path -> Files.isRegularFile(path) && Files.isExecutable(path))
                .findFirst()
                .orElseThrow(() -> new IllegalStateException(program + " is not installed; run: " + howToInstall))
                .toAbsolutePath()
                .toString();
    }

    /** Returns the path of a program that is in a package of Debian. */
    public static String ofDebian(String program, String packages) {
        return find(program, "apt-get install -y --no-install-recommends " + packages);
    }
}
