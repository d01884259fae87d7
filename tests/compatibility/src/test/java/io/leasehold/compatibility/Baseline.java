package io.leasehold.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.util.FileSystemUtils;

/** Records the API and the data of a release. {@code build/baseline} builds that release and runs this; no tier does. */
class Baseline {

    /** Named after its commit. */
    private final Path checkout = Path.of(System.getProperty("leasehold.release"));

    @Test
    void surface() throws Exception {
        Map<Surface, List<String>> before = new EnumMap<>(Surface.class);
        for (Surface surface : Surface.values()) {
            before.put(surface, Files.readAllLines(surface.baseline()));
        }
        Build.run(new Build(testsWithReleasedClasses()).java(Surface.class.getName()))
                .requireSuccess();
        for (Surface surface : Surface.values()) {
            assertThat(UpgradeSteps.of(checkout).missing(before.get(surface), Files.readAllLines(surface.baseline())))
                    .as("what this commit breaks of the former %s without an upgrade step", surface.baseline())
                    .isEmpty();
        }
        Files.write(NewTypes.FILE, NewTypes.EMPTY);
    }

    private String testsWithReleasedClasses() throws IOException {
        Path today = Path.of("../..").toRealPath();
        return Stream.of(Build.TODAY.classPath().split(File.pathSeparator))
                .map(entry -> entry.endsWith("test-classes") ? entry : released(Path.of(entry), today))
                .collect(Collectors.joining(File.pathSeparator));
    }

    /** The release's classes in place of a module of today. */
    private String released(Path entry, Path today) {
        return entry.startsWith(today) && entry.endsWith("target/classes")
                ? checkout.resolve(today.relativize(entry))
                        .resolveSibling("quick/classes")
                        .toString()
                : entry.toString();
    }

    static String[] stores() {
        return System.getProperty("leasehold.stores", String.join(",", Store.NAMES))
                .split(",");
    }

    @ParameterizedTest
    @MethodSource("stores")
    void data(String name, @TempDir Path work) throws Exception {
        Build release = new Build(
                Files.readAllLines(checkout.resolve(".leasehold-build/current")).get(1));
        Path saved = new Sample(checkout.getFileName().toString(), name).directory();
        FileSystemUtils.deleteRecursively(saved);
        Files.createDirectories(saved.resolve("history"));
        try (Store store = Store.named(name, work, release)) {
            String uri = store instanceof LossyStore lossy ? startWithEpochNote(release, lossy, work) : store.start();
            // MinIO cannot delete safely, which a client finds out only at its first deletion
            play(release, "clean", name.equals("s3") ? uri + "&forget-keys=off" : uri, saved);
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
            if (ManifestScenario.STORES.contains(name)) {
                play(release, "manifest", uri, saved);
            }
            store.save(saved);
        }
        if (name.equals("file")) { // these do not depend on the store
            keepHistory(release, saved);
            play(release, "moves", "file:", work); // a move stores its path, which must not be that of the checkout
            Zip.save(work.resolve(MoveScenario.DIRECTORY), saved.resolve(Sample.MOVES));
            Zip.save(saved.resolve(GateScenario.LARGE), saved.resolve(Sample.LARGE_GATE));
        }
        for (String scratch : List.of(
                "history",
                ManifestScenario.NAME + ".drafts",
                GateScenario.LARGE,
                GateScenario.PLAIN + ".lock",
                GateScenario.PRUNED + ".lock")) {
            FileSystemUtils.deleteRecursively(saved.resolve(scratch));
        }
    }

    /** Restarts the server under a client of the release, which then leaves the note. */
    private String startWithEpochNote(Build release, LossyStore store, Path work) throws Exception {
        String uri = store.startLossy();
        FutureTask<Void> client = new FutureTask<>(() -> {
            play(release, "restart", uri, work);
            return null;
        });
        Thread.startVirtualThread(client);
        Awaitility.await()
                .atMost(Scenario.TIMEOUT)
                .until(() -> client.isDone() || Files.exists(work.resolve(Scenario.CONNECTED)));
        store.restart();
        client.get();
        return uri;
    }

    /** The release's command comes first, with the drivers that it was released with. The rest adds its integrations, Spring and the scenario. */
    private void play(Build release, String part, String uri, Path saved) throws Exception {
        Build withScenario = new Build(release.classPath() + File.pathSeparator + testsWithReleasedClasses());
        Build.run(withScenario.java(Scenario.class.getName(), part, uri, saved.toString()))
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
