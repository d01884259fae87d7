package io.leasehold.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.servers.RedisLauncher;
import io.leasehold.servers.RunningServer;
import java.io.File;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Clients of the previous release and of this commit take turns on one key of a real Redis. {@code ./verify release upgrade} runs this with the class path of that release. */
@Tag("upgrade")
@Tag("slow")
class MixedClientsTest {

    private static final int TURNS = 300;
    private static final Duration PATIENCE = Duration.ofMinutes(3);
    private static final String READY = "ready for turns";

    @TempDir
    private Path directory;

    /** Runs on either class path. It notes the beginning and the end of each turn in a file, with no lock but the lease. */
    static final class Worker {
        public static void main(String[] arguments) throws Exception {
            Path log = Path.of(arguments[1]);
            try (LeaseClient client = connect(arguments[0])) {
                System.out.println(READY);
                System.in.transferTo(OutputStream.nullOutputStream()); // ends when all are ready
                LeaseSpec spec = LeaseSpec.of("turns").ttl(Duration.ofSeconds(5));
                for (int turn = 1; turn <= TURNS; turn++) {
                    try (Lease lease = client.acquire(spec, PATIENCE)) {
                        String line = lease.token().generation() + "\n";
                        Files.writeString(log, line, StandardOpenOption.APPEND);
                        Thread.sleep(turn == TURNS / 2 ? 6_000 : 1); // once for so long that a session keeps the lease
                        Files.writeString(log, line, StandardOpenOption.APPEND);
                    }
                }
            }
        }

        private static LeaseClient connect(String uri) throws InterruptedException {
            LeaseClient client =
                    LeaseClient.builder().uri(uri).shareHeartbeatsFrom(1).open();
            client.acquire("own-" + ProcessHandle.current().pid(), PATIENCE).close();
            return client;
        }
    }

    @Test
    void noTwoHoldTheKeyAndTokensGrow() throws Exception {
        String previous = System.getProperty("leasehold.previous", "");
        assertThat(previous).as("system property leasehold.previous").isNotEmpty();
        String older =
                previous + File.pathSeparator + Path.of("target/test-classes").toAbsolutePath();
        String today = System.getProperty("java.class.path");
        Path log = Files.createFile(directory.resolve("turns"));
        List<Process> workers = new ArrayList<>();
        try (RunningServer redis = new RedisLauncher(directory).start()) {
            String java =
                    Path.of(System.getProperty("java.home"), "bin", "java").toString();
            for (String classPath : List.of(older, today, older, today)) {
                Path output = directory.resolve("worker-" + workers.size() + ".log");
                Process worker = new ProcessBuilder(
                                java, "-cp", classPath, Worker.class.getName(), redis.uri(), log.toString())
                        .redirectErrorStream(true)
                        .redirectOutput(output.toFile())
                        .start();
                workers.add(worker);
                Awaitility.await()
                        .atMost(PATIENCE)
                        .until(() ->
                                !worker.isAlive() || Files.readString(output).contains(READY));
                assertThat(output).content().contains(READY);
            }
            for (Process worker : workers) {
                worker.getOutputStream().close();
            }
            Awaitility.await()
                    .atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(workers)
                            .as(
                                    "workers (older, today, older, today), after %d turns",
                                    Files.readAllLines(log).size() / 2)
                            .noneMatch(Process::isAlive));
            for (int i = 0; i < workers.size(); i++) {
                assertThat(workers.get(i).exitValue())
                        .as(
                                "%s%n%s",
                                Files.readString(directory.resolve("worker-" + i + ".log")),
                                redis.process().logTail())
                        .isZero();
            }
        } finally {
            workers.forEach(Process::destroyForcibly);
        }
        List<Long> tokens = Files.readAllLines(log).stream().map(Long::valueOf).toList();
        assertThat(tokens).hasSize(2 * TURNS * workers.size()).isSorted();
        assertThat(Set.copyOf(tokens)).hasSize(TURNS * workers.size());
    }
}
