package io.leasehold.benchmarks;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import io.leasehold.benchmarks.Figure.Role;
import java.io.BufferedReader;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * All figures of one run of a suite. The file {@code benchmarks/results/SUITE.json} stores them with every sample.
 *
 * @param provider the name of the suite
 * @param setting what the figures depend on: the machine, Java, versions, durability, the command
 */
record Run(String provider, Map<String, String> setting, List<Figure> figures) {

    /** Begins the settings that say how a phase of the warm-up has ended. */
    static final String WARM_UP = "warm-up with ";

    /** The setting that each suite has which warms up by count. */
    static final String TTL = "ttl";

    static final String UNCOUNTED = "without the warm-up by count, and with a ttl of 30 s";

    private static final String EARLIER = "the workloads that `--free-keys` leaves out were measured";

    private static final ObjectMapper JSON = new ObjectMapper().enable(SerializationFeature.INDENT_OUTPUT);

    /** Replaces the file of the suite's earlier run in a directory. */
    void write(Path directory) throws IOException {
        JSON.writeValue(
                Files.createDirectories(directory).resolve(provider + ".json").toFile(), this);
    }

    /** Adds the figures of those workloads that only an earlier run has, and notes that run's date and processors, and its JVM if that was another one. */
    Run completedBy(Run earlier) {
        Set<String> measured = figures.stream().map(Figure::work).collect(Collectors.toSet());
        List<Figure> kept = earlier.figures.stream()
                .filter(figure -> !measured.contains(figure.work()))
                .toList();
        if (kept.isEmpty()) {
            return this;
        }
        Map<String, String> noted = new TreeMap<>(setting);
        String origin = earlier.setting.get("date") + " on " + earlier.setting.get("processors");
        String java = earlier.setting.get("java");
        if (java != null && !java.equals(setting.get("java"))) {
            origin += " with " + java;
        }
        String method = setting.containsKey(TTL) && earlier.lacksCountedWarmUp() ? ", " + UNCOUNTED : "";
        noted.put(EARLIER, earlier.setting.getOrDefault(EARLIER, origin) + method);
        earlier.setting.forEach((name, value) -> {
            if (name.startsWith(WARM_UP)) {
                noted.putIfAbsent(name, value);
            }
        });
        return new Run(
                provider, noted, Stream.concat(figures.stream(), kept.stream()).toList());
    }

    /** Whether this is a suite of locks that was measured {@value #UNCOUNTED}. */
    boolean lacksCountedWarmUp() {
        return ours(Workload.SAME_KEY.title).isPresent() && !setting.containsKey(TTL);
    }

    static Run read(Path file) throws IOException {
        return JSON.readValue(file.toFile(), Run.class);
    }

    /** Describes this machine, for the setting of a run. */
    static Map<String, String> machine() {
        double load = ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage();
        return Map.of(
                "date",
                Instant.now().truncatedTo(ChronoUnit.MINUTES).toString(),
                "commit",
                commit(),
                "java",
                System.getProperty("java.vm.name") + " " + System.getProperty("java.vm.version"),
                "system",
                System.getProperty("os.name") + " " + System.getProperty("os.arch"),
                "processors",
                Runtime.getRuntime().availableProcessors() + " x " + processor(),
                "load average before",
                String.format(Locale.ROOT, "%.2f", load));
    }

    /** Names the commit of the checkout, and says if the measured code differs from it. */
    private static String commit() {
        try {
            String commit = git("rev-parse", "--short", "HEAD");
            boolean isChanged = !git("status", "--porcelain", "--", "*/src/main/*", "*pom.xml")
                    .isEmpty();
            return commit.matches("\\p{XDigit}+") ? commit + (isChanged ? " with changes" : "") : "unknown";
        } catch (IOException e) {
            return "unknown";
        }
    }

    private static String git(String... arguments) throws IOException {
        List<String> command =
                Stream.concat(Stream.of("git"), Stream.of(arguments)).toList();
        Process git = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        try (BufferedReader output = git.inputReader()) {
            return output.readAllAsString().strip();
        }
    }

    private static String processor() {
        try {
            return Files.readAllLines(Path.of("/proc/cpuinfo")).stream()
                    .filter(line -> line.startsWith("model name"))
                    .findFirst()
                    .map(line -> line.replaceFirst("[^:]*:\\s*", ""))
                    .orElse("unknown model");
        } catch (IOException e) {
            return "unknown model";
        }
    }

    Optional<Figure> figure(String work, String subject) {
        return figures.stream()
                .filter(figure -> figure.work().equals(work) && figure.subject().equals(subject))
                .findFirst();
    }

    Optional<Figure> ours(String work) {
        return figures.stream()
                .filter(figure -> figure.work().equals(work) && figure.role() == Role.OURS)
                .findFirst();
    }
}
