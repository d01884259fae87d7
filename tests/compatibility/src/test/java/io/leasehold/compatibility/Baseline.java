package io.leasehold.compatibility;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.util.FileSystemUtils;

/** Records the API and the data of a release. {@code build/baseline} builds that release and runs this; no tier does. */
class Baseline {

    private static final Path SCENARIO = Path.of("src/test/java/io/leasehold/compatibility/Scenario.java");

    /** Named after its commit. */
    private final Path checkout = Path.of(System.getProperty("leasehold.release"));

    @Test
    void surface() throws Exception {
        Path today = Path.of("../..").toRealPath();
        String classPath = Stream.of(Build.TODAY.classPath().split(File.pathSeparator))
                .map(entry -> entry.endsWith("test-classes") ? entry : released(Path.of(entry), today))
                .collect(Collectors.joining(File.pathSeparator));
        Files.createDirectories(Surface.BASELINE);
        Build.run(new Build(classPath).java(Surface.class.getName())).requireSuccess();
    }

    /** The release's classes in place of a module of today. */
    private String released(Path entry, Path today) {
        return entry.startsWith(today) && entry.endsWith("target/classes")
                ? checkout.resolve(today.relativize(entry))
                        .resolveSibling("quick/classes")
                        .toString()
                : entry.toString();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "file",
                "raft",
                "h2",
                "postgresql",
                "mariadb",
                "redis",
                "etcd",
                "zookeeper",
                "dynamodb",
                "s3",
                "kubernetes"
            })
    void data(String name, @TempDir Path work) throws Exception {
        Build release = new Build(
                Files.readAllLines(checkout.resolve(".leasehold-build/current")).get(1));
        Path saved = new Sample(checkout.getFileName().toString(), name).directory();
        FileSystemUtils.deleteRecursively(saved);
        Files.createDirectories(saved.resolve("history"));
        try (Store store = Store.named(name, work, release)) {
            String uri = store.start();
            play(release, "clean", uri, saved);
            store.checkpoint();
            play(release, "crash", uri, saved);
            Files.writeString(
                    saved.resolve(Sample.LIST),
                    release.leasehold("list", "--json", "--provider", uri).requireSuccess());
            release.leasehold(
                            "export",
                            "--provider",
                            uri,
                            saved.resolve(Sample.EXPORT).toString())
                    .requireSuccess();
            store.save(saved);
        }
        if (name.equals("file")) { // a history does not depend on the store
            keepHistory(release, saved);
        }
        FileSystemUtils.deleteRecursively(saved.resolve("history"));
        Files.deleteIfExists(saved.resolve("file.gate.lock"));
    }

    private static void play(Build release, String part, String uri, Path saved) throws Exception {
        Build.run(release.java(SCENARIO.toString(), part, uri, saved.toString()))
                .requireSuccess();
    }

    private static void keepHistory(Build release, Path saved) throws Exception {
        Path history = saved.resolve(Sample.HISTORY);
        try (Stream<Path> files = Files.list(saved.resolve("history"))) {
            Files.move(files.findFirst().orElseThrow(), history);
        }
        Files.writeString(
                saved.resolve(Sample.REPORT),
                release.leasehold("check", "--json", history.toString()).requireSuccess());
    }
}
