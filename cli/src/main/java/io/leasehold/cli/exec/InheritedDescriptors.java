package io.leasehold.cli.exec;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Passes descriptors above 2 on to COMMAND, such as that of {@code <(...)}. The JVM closes them in its children, so the shell that becomes COMMAND
 * opens them again through {@code /proc}. That gives a file a position of its own, so it is only done where this loses nothing.
 */
final class InheritedDescriptors {

    private static final int ACCESS_MODE = 03;
    private static final int READ_ONLY = 0;
    private static final int WRITE_ONLY = 1;
    private static final int APPEND = 02000;

    private InheritedDescriptors() {}

    /** The redirections for a shell, of the descriptors that the launcher has listed. */
    static String redirections() {
        return Stream.of(System.getenv()
                        .getOrDefault("LEASEHOLD_DESCRIPTORS", "")
                        .split(" ", -1))
                .filter(number -> number.matches("[0-9]+"))
                .flatMap(number -> redirection(number).stream())
                .collect(Collectors.joining(" "));
    }

    private static Optional<String> redirection(String number) {
        Path process = Path.of("/proc", Long.toString(ProcessHandle.current().pid()));
        Path link = process.resolve("fd").resolve(number);
        try {
            List<String> info = Files.readAllLines(process.resolve("fdinfo").resolve(number));
            Path target = Files.readSymbolicLink(link);
            for (String standard : List.of("1", "2", "0")) {
                if (target.equals(Files.readSymbolicLink(link.resolveSibling(standard)))
                        && info.equals(
                                Files.readAllLines(process.resolve("fdinfo").resolve(standard)))) {
                    return Optional.of(number + ">&" + standard);
                }
            }
            int flags = Integer.parseInt(field(info, "flags:"), 8);
            boolean isPipe = target.toString().startsWith("pipe:"); // opening a named one could block
            boolean isFile = Files.isRegularFile(link);
            if ((flags & ACCESS_MODE) == READ_ONLY
                    && Files.isReadable(link)
                    && (isPipe || (isFile && field(info, "pos:").equals("0")))) {
                return Optional.of(number + "<" + link);
            }
            if ((flags & ACCESS_MODE) == WRITE_ONLY
                    && Files.isWritable(link)
                    && (isPipe || (isFile && (flags & APPEND) != 0))) {
                return Optional.of(number + ">>" + link);
            }
            return Optional.empty();
        } catch (IOException e) {
            return Optional.empty(); // it stays closed, which COMMAND notices if it uses it
        }
    }

    private static String field(List<String> info, String name) throws IOException {
        return info.stream()
                .filter(line -> line.startsWith(name))
                .map(line -> line.substring(name.length()).strip())
                .findFirst()
                .orElseThrow(() -> new IOException("fdinfo has no " + name));
    }
}
