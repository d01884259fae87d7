package io.leasehold.compatibility;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What programs can depend on, listed from the class path with one fact a line. {@code OWNER: TEXT} is something that we offer.
 * {@code OWNER: ! TEXT} is something that we demand, such as an abstract method; one more of these breaks the users of a released owner.
 */
enum Surface {
    JAVA(JavaSurface::ofPublishedModules),
    COMMANDS(CommandSurface::list),
    PROVIDERS(SettingsSurface::ofProviders),
    SPRING(SettingsSurface::ofSpring),
    RAFT(RaftSurface::list);

    static final Path BASELINE = Path.of("src/test/resources/baseline");
    static final String DEMAND = ": ! ";

    private final Callable<Collection<String>> lines;

    Surface(Callable<Collection<String>> lines) {
        this.lines = lines;
    }

    /** Writes the baseline from this JVM's class path. */
    public static void main(String[] args) throws Exception {
        for (Surface surface : values()) {
            Files.write(surface.baseline(), surface.list());
        }
    }

    Path baseline() {
        return BASELINE.resolve(name().toLowerCase(Locale.ROOT) + ".txt");
    }

    Set<String> list() throws Exception {
        return new TreeSet<>(lines.call());
    }

    /** What would break a program that was written for the release. */
    static List<String> breaks(Collection<String> released, Collection<String> today) {
        Set<String> before = Set.copyOf(released);
        Set<String> now = Set.copyOf(today);
        Set<String> owners = released.stream().map(Surface::owner).collect(Collectors.toSet());
        Stream<String> gone = released.stream()
                .filter(line -> !line.contains(DEMAND))
                .filter(line -> !now.contains(line) && !now.contains(line.replace(": protected ", ": ")))
                .map(line -> "gone: " + line);
        Stream<String> demanded = today.stream()
                .filter(line -> line.contains(DEMAND) && owners.contains(owner(line)) && !before.contains(line))
                .map(line -> "newly demanded: " + line);
        return Stream.concat(gone, demanded).toList();
    }

    private static String owner(String line) {
        return line.substring(0, line.indexOf(": "));
    }
}
