package io.leasehold.spring.boot;

import io.leasehold.servers.FailureLogs;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Runs a program with the class path of the tests. */
final class Jvm {

    private Jvm() {}

    static String classPath(List<Path> first) {
        return Stream.concat(first.stream().map(Path::toString), Stream.of(System.getProperty("java.class.path")))
                .collect(Collectors.joining(File.pathSeparator));
    }

    /** Returns all that it printed. */
    static String run(List<Path> first, String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-cp",
                classPath(first)));
        command.addAll(List.of(arguments));
        Path log = FailureLogs.newLog("application");
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            process.waitFor();
            return Files.readString(log);
        } finally {
            process.destroyForcibly();
        }
    }
}
