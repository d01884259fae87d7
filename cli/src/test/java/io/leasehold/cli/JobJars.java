package io.leasehold.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.jar.Attributes;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;

/**
 * Builds a short class path for jobs on {@code file:} and an archive of their classes, as {@code build/package} does. With them, a job starts
 * much faster. They are built at first use, and deleted when this JVM ends.
 */
final class JobJars {

    private static final String MODULES = "(cli|api|history|provider-local|record-store)";
    private static final String LIBRARIES = "(caffeine|jackson-(annotations|core|databind)|picocli|slf4j-(api|simple))";
    private static final Pattern NEEDED = Pattern.compile(
            ".*/(" + MODULES + "/target/classes|(leasehold-" + MODULES + "|" + LIBRARIES + ")-\\d[^/]*\\.jar)");

    /** Its manifest names the other jars. */
    static final Path JAR;

    static final Path ARCHIVE;

    static {
        try {
            Path directory = Files.createTempDirectory(Path.of("target").toAbsolutePath(), "job-jars-");
            JAR = directory.resolve("job.jar");
            ARCHIVE = directory.resolve("job.jsa");
            writeJarNaming(copyJars(directory), JAR);
            archiveClasses(directory);
            try (Stream<Path> files = Files.walk(directory)) {
                files.forEach(file -> file.toFile().deleteOnExit());
            }
        } catch (IOException | InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    private JobJars() {}

    /** Writes a jar that has only a manifest, which starts the command from this class path. */
    static void writeJarNaming(List<String> classPath, Path jar) throws IOException {
        Manifest manifest = new Manifest();
        manifest.getMainAttributes().put(Attributes.Name.MANIFEST_VERSION, "1.0");
        manifest.getMainAttributes().put(Attributes.Name.MAIN_CLASS, Main.class.getName());
        manifest.getMainAttributes().put(Attributes.Name.CLASS_PATH, String.join(" ", classPath));
        new JarOutputStream(Files.newOutputStream(jar), manifest).close();
    }

    private static List<String> copyJars(Path directory) throws IOException {
        List<String> names = new ArrayList<>();
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            if (NEEDED.matcher(entry).matches()) {
                String name = names.size() + ".jar";
                copyAsJar(entry, directory.resolve(name));
                names.add(name);
            }
        }
        return names;
    }

    /** The JVM archives no classes from a directory. */
    private static void copyAsJar(String entry, Path jar) throws IOException {
        if (Files.isDirectory(Path.of(entry))) {
            ToolProvider tool = ToolProvider.findFirst("jar").orElseThrow();
            assertThat(tool.run(System.out, System.err, "-c0f", jar.toString(), "-C", entry, "."))
                    .isZero();
        } else {
            Files.copy(Path.of(entry), jar);
        }
    }

    /** The exit code does not count: on a JDK that cannot write an archive, the jobs run without one. */
    private static void archiveClasses(Path directory) throws InterruptedException {
        List<String> line =
                RunningCommand.commandLineOf(List.of("-XX:ArchiveClassesAtExit=" + ARCHIVE), JAR.toString());
        try (RunningCommand job = RunningCommand.start(
                line, directory, Path.of("/dev/null"), Map.of("LEASEHOLD_MOVING_TO", ""), "exec", "k", "--", "true")) {
            int unused = job.exitCode();
        }
    }
}
