package com.example.scheduled;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Two instances of an example share a Redis server. The one that has just begun a run is killed, and later replaced. Then the same happens with SIGTERM. */
class TwoInstancesTest {

    private static final long PERIOD_SECONDS = 5;
    private static final String REPORT = "report of ";

    private final List<Process> processes = new ArrayList<>();
    private final BlockingQueue<Line> lines = new LinkedBlockingQueue<>();
    private final List<String> output = new ArrayList<>();
    private final List<Long> runs = new ArrayList<>();

    private record Line(Process process, String text) {}

    @TempDir
    private Path directory;

    @AfterEach
    void stop() throws InterruptedException {
        for (Process process : processes) {
            process.destroyForcibly().waitFor();
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "-jar quarkus/target/quarkus-app/quarkus-run.jar",
                "-cp micronaut/target/report.jar:micronaut/target/lib/* com.example.micronaut.Application"
            })
    void eachScheduledRunIsDoneOnceAlsoAcrossAKillAndADeployment(String application) throws Exception {
        int port = startRedis();
        start(application, port);
        start(application, port);

        awaitRuns(5).destroyForcibly();
        awaitRuns(2);
        start(application, port);
        Process deployed = awaitRuns(3);
        deployed.toHandle().destroy(); // SIGTERM; Process.destroy would close its output
        assertThat(await("done, and"))
                .as("the run during the shutdown, in%n%s", String.join("\n", output))
                .isEqualTo(new Line(deployed, "done, and the lease is SAFE"));
        deployed.waitFor();
        start(application, port);
        awaitRuns(1);

        long first = runs.get(0);
        assertThat(runs)
                .as("the runs in%n%s", String.join("\n", output))
                .isEqualTo(LongStream.range(first, first + 11).boxed().toList());
        assertThat(processes).filteredOn(Process::isAlive).as("Redis and two instances").hasSize(3);
    }

    private int startRedis() throws Exception {
        int port;
        try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            port = free.getLocalPort();
        }
        run(List.of("redis-server", "--bind", "127.0.0.1", "--port", "" + port, "--dir", directory.toString()));
        Line unused = await("Ready to accept");
        return port;
    }

    private void start(String application, int port) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Dleasehold.uri=redis://127.0.0.1:" + port));
        command.addAll(List.of(application.split(" ")));
        run(command);
    }

    private void run(List<String> command) throws IOException {
        Process process = new ProcessBuilder(command)
                .directory(Path.of("../../../examples").toFile())
                .redirectErrorStream(true)
                .start();
        processes.add(process);
        Thread reader = new Thread(() -> process.inputReader().lines().forEach(text -> lines.add(new Line(process, text))));
        reader.setDaemon(true);
        reader.setUncaughtExceptionHandler((thread, closedByTheKill) -> {});
        reader.start();
    }

    /** Returns the instance that did the last one. */
    private Process awaitRuns(int count) throws InterruptedException {
        Process last = null;
        for (int i = 0; i < count; i++) {
            Line line = await(REPORT);
            Instant time = Instant.parse(line.text().substring(REPORT.length()).split(" ")[0]);
            runs.add(time.plusMillis(500).getEpochSecond() / PERIOD_SECONDS);
            last = line.process();
        }
        return last;
    }

    private Line await(String text) throws InterruptedException {
        long end = System.nanoTime() + TimeUnit.MINUTES.toNanos(2);
        while (true) {
            Line line = lines.poll(end - System.nanoTime(), TimeUnit.NANOSECONDS);
            assertThat(line).as("a line with '%s' after%n%s", text, String.join("\n", output)).isNotNull();
            output.add(line.process().pid() + ": " + line.text());
            if (line.text().contains(text)) {
                return line;
            }
        }
    }
}
