package io.leasehold.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.Fence;
import io.leasehold.cli.Invocation;
import io.leasehold.fencing.FencingGate;
import io.leasehold.servers.EtcdLauncher;
import io.leasehold.servers.MongoLauncher;
import io.leasehold.servers.PostgresLauncher;
import io.leasehold.servers.RedisLauncher;
import io.leasehold.servers.RunningServer;
import io.leasehold.tck.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Processes under load move from Redis to PostgreSQL and back, and from etcd to MongoDB. In each phase, one is killed and one is paused for longer than its ttl. */
@Tag("servers")
@Tag("slow")
@Timeout(value = 20, unit = TimeUnit.MINUTES)
class MoveProcessTest {

    private static final int WORKERS = 3;
    private static final Duration PAUSE = Duration.ofSeconds(3);
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    @TempDir
    private Path directory;

    private final List<Worker> fleet = new ArrayList<>();
    private final List<Path> logs = new ArrayList<>();

    private record Worker(Process process) {}

    private record Span(String resource, boolean isShared, Fence fence, long from, long to) {}

    @AfterEach
    void stop() throws InterruptedException {
        for (Worker worker : fleet) {
            worker.process().destroyForcibly().waitFor();
        }
    }

    private RunningServer redis() throws IOException {
        return new RedisLauncher(Files.createDirectory(directory.resolve("redis"))).start();
    }

    private RunningServer postgres() {
        return new PostgresLauncher(directory).start();
    }

    @Test
    void thereAreNeverTwoHoldersAndTheGateRefusesNone() throws Exception {
        try (RunningServer redis = redis();
                RunningServer postgres = postgres()) {
            deploy(redis.uri());
            move(redis.uri(), postgres.uri());
            move(postgres.uri(), redis.uri());
            stop();
        }
        requireOneHolderAtATime(1L, 1_000L, 2_000L);
    }

    @Test
    void aMoveFromEtcdToMongoDbOutlastsAnAbort() throws Exception {
        try (RunningServer etcd = new EtcdLauncher(
                                Files.createDirectory(directory.resolve("etcd")), "n1", ServerProcess.freePort())
                        .start();
                RunningServer mongo = new MongoLauncher(Files.createDirectory(directory.resolve("mongo"))).start()) {
            deploy(etcd.uri());
            assertThat(command("--begin", etcd.uri(), mongo.uri()).exitCode()).isZero();
            deploy(etcd.uri(), mongo.uri());
            assertThat(command("--abort", etcd.uri(), mongo.uri()).out()).contains("phase: old-store");
            disturb(etcd.uri(), mongo.uri());
            deploy(etcd.uri());
            move(etcd.uri(), mongo.uri());
            stop();
        }
        requireOneHolderAtATime(1L, 2_000L);
        for (int worker = 0; worker < logs.size(); worker++) {
            assertThat(directory.resolve("worker-" + worker + ".log"))
                    .content()
                    .doesNotContain("UnsafeBackendException");
        }
    }

    private void requireOneHolderAtATime(Long... terms) throws Exception {
        List<Span> spans = spans();
        System.out.println(spans.size() + " leases of " + logs.size() + " processes");
        assertThat(overlaps(spans)).isEmpty();
        FencingGate gate = FencingGate.inMemory();
        for (Span span : spans) {
            gate.enter(span.fence());
        }
        assertThat(spans)
                .map(Span::resource)
                .contains("orders", "short-lived", "data", "leader", "exports/~permits/permit-1");
        assertThat(spans.stream()
                        .filter(span -> span.resource().equals("orders"))
                        .map(span -> span.fence().token().term())
                        .distinct())
                .containsExactly(terms);
    }

    @Test
    void withoutTheMiddlePhaseThereAreTwoHolders() throws Exception {
        try (RunningServer redis = redis();
                RunningServer postgres = postgres()) {
            deploy(redis.uri());
            deploy(postgres.uri());
            stop();
        }
        assertThat(overlaps(spans())).isNotEmpty();
    }

    private void move(String from, String to) throws Exception {
        assertThat(command("--begin", from, to).exitCode()).isZero();
        deploy(from, to);
        // the keys of a killed process are in the way for its ttl
        await().atMost(PATIENCE).until(() -> command("--json", from, to).exitCode() == 0);
        CompletableFuture<Invocation> switching = CompletableFuture.supplyAsync(() -> command("--switch", from, to));
        disturb(from, to);
        assertThat(switching.join().out()).as(switching.join().err()).contains("phase: new-store");
        deploy(to);
    }

    private static Invocation command(String option, String from, String to) {
        return Invocation.of("move", option, "--provider", from, "--moving-to", to);
    }

    /** Replaces one process after the other, with faults while both versions run. */
    private void deploy(String... stores) throws Exception {
        for (int i = 0; i < WORKERS; i++) {
            if (fleet.size() == WORKERS) {
                Process oldest = fleet.remove(0).process();
                oldest.destroy();
                oldest.waitFor();
            }
            start(stores);
            if (i == 1) {
                disturb(stores);
            }
        }
    }

    private void disturb(String... stores) throws Exception {
        Process paused = fleet.get(0).process();
        signal("STOP", paused);
        Thread.sleep(PAUSE.toMillis());
        signal("CONT", paused);
        fleet.remove(fleet.size() - 1).process().destroyForcibly().waitFor();
        start(stores);
    }

    private static void signal(String name, Process process) throws Exception {
        assertThat(new ProcessBuilder("sh", "-c", "kill -" + name + " " + process.pid())
                        .start()
                        .waitFor())
                .isZero();
    }

    /** Returns when the new process has had its turns at the busy key. */
    private void start(String... stores) throws IOException {
        Path log = directory.resolve("worker-" + logs.size() + ".txt");
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-cp",
                System.getProperty("java.class.path"),
                MoveWorker.class.getName()));
        command.addAll(List.of(stores));
        Path errors = directory.resolve("worker-" + logs.size() + ".log");
        fleet.add(new Worker(new ProcessBuilder(command)
                .redirectOutput(log.toFile())
                .redirectError(errors.toFile())
                .start()));
        logs.add(log);
        await().atMost(PATIENCE)
                .untilAsserted(
                        () -> assertThat(Files.readAllLines(log).stream().filter(line -> line.startsWith("orders ")))
                                .as(Files.readString(errors))
                                .hasSizeGreaterThan(20));
    }

    /** One for each lease, in the order of their beginnings. A killed process may have left half a line. */
    private List<Span> spans() throws IOException {
        Map<Fence, Span> longest = new HashMap<>();
        for (Path log : logs) {
            Files.readAllLines(log).stream()
                    .filter(line -> line.endsWith(" ."))
                    .map(line -> line.split(" ", -1))
                    .map(words -> new Span(
                            words[0],
                            words[1].equals("shared"),
                            Fence.parse(words[2]),
                            Long.parseLong(words[3]),
                            Long.parseLong(words[4])))
                    .forEach(span -> longest.put(span.fence(), span));
        }
        return longest.values().stream()
                .sorted(Comparator.comparing(Span::from))
                .toList();
    }

    private static List<String> overlaps(List<Span> spans) {
        List<String> overlaps = new ArrayList<>();
        List<Span> open = new ArrayList<>();
        for (Span span : spans) {
            open.removeIf(earlier -> earlier.to() <= span.from());
            open.stream()
                    .filter(earlier ->
                            earlier.resource().equals(span.resource()) && !(earlier.isShared() && span.isShared()))
                    .forEach(earlier -> overlaps.add(earlier + " and " + span));
            open.add(span);
        }
        return overlaps;
    }
}
