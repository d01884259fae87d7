package com.example.scheduled;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaseClient;
import io.leasehold.servers.PostgresLauncher;
import io.leasehold.servers.RunningServer;
import io.leasehold.tck.ServerProcess;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Two instances of an example share a new PostgreSQL database, which they migrate at their start. */
class TwoInstancesTest {

    private static final long PERIOD_SECONDS = 5;
    private static final String REPORT = "report of ";
    private static final String PAY = "/orders/1/payments?cents=1";
    private static final String PAY_TOO_MUCH = "/orders/1/payments?cents=200000";
    private static final String QUARKUS = "-jar quarkus/target/quarkus-app/quarkus-run.jar";
    private static final String MICRONAUT =
            "-cp micronaut/target/shop.jar:micronaut/target/lib/* com.example.micronaut.Application";

    private final List<Process> processes = new ArrayList<>();
    private final BlockingQueue<Line> lines = new LinkedBlockingQueue<>();
    private final List<String> output = new ArrayList<>();
    private final List<Long> runs = new ArrayList<>();

    private record Line(Process process, String text) {}

    @TempDir
    private Path directory;

    private RunningServer database;

    @BeforeEach
    void startTheDatabase() {
        database = new PostgresLauncher(directory).start();
    }

    @AfterEach
    void stop() throws InterruptedException {
        for (Process process : processes) {
            process.destroyForcibly().waitFor();
        }
        database.close();
    }

    /** The instance that has just begun a run is killed, and later replaced. Then the same happens with SIGTERM. */
    @ParameterizedTest
    @ValueSource(strings = {QUARKUS, MICRONAUT})
    void eachScheduledRunIsDoneOnceAlsoAcrossAKillAndADeployment(String application) throws Exception {
        start(application);
        start(application);

        awaitRuns(5).destroyForcibly();
        awaitRuns(2);
        start(application);
        Process deployed = awaitRuns(3);
        deployed.toHandle().destroy(); // SIGTERM; Process.destroy would close its output
        assertThat(await("done, and"))
                .as("the run during the shutdown, in%n%s", String.join("\n", output))
                .isEqualTo(new Line(deployed, "done, and the lease is SAFE"));
        deployed.waitFor();
        start(application);
        awaitRuns(1);

        long first = runs.get(0);
        assertThat(runs)
                .as("the runs in%n%s", String.join("\n", output))
                .isEqualTo(LongStream.range(first, first + 11).boxed().toList());
        assertThat(processes).filteredOn(Process::isAlive).as("the instances").hasSize(2);
    }

    /** One instance has a holder whose customer has hung up, and the other one a waiter. {@code ShopDrillTest} does this and more for Quarkus. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void micronautBooksBothPaymentsIfEitherInstanceGetsSigterm(int deployed) throws Exception {
        int first = start(MICRONAUT);
        Line unused = await("Startup completed");
        int second = start(MICRONAUT);
        unused = await("Startup completed");

        try (Connection console = DriverManager.getConnection(database.uri());
                Statement sql = console.createStatement();
                LeaseClient leases = LeaseClient.open(database.uri())) {
            console.setAutoCommit(false);
            sql.execute("select * from orders where id = 1 for update"); // makes the holder's work slow
            try (Socket customer = new Socket("127.0.0.1", first)) {
                customer.getOutputStream()
                        .write(("POST " + PAY + " HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: 0\r\n\r\n").getBytes(US_ASCII));
                Awaitility.await().atMost(1, TimeUnit.MINUTES).until(() -> isBlocking(sql));
            }
            CompletableFuture<Integer> waiter = pay(second, PAY);
            Awaitility.await().until(() -> leases.inspect("order/1").orElseThrow().queue().size() == 1);

            processes.get(deployed).toHandle().destroy();
            assertThat(processes.get(deployed).waitFor(4, TimeUnit.SECONDS)).as("an early exit").isFalse();
            console.commit();

            assertThat(waiter.get()).isEqualTo(200);
            assertThat(paid(sql)).as("the order's sum").isEqualTo(2);
        }
    }

    /** The till updates the order before the bank declines, so only a transaction takes that back. */
    @Test
    void micronautRollsADeclinedPaymentBack() throws Exception {
        int first = start(MICRONAUT);
        Line unused = await("Startup completed");
        int second = start(MICRONAUT);
        unused = await("Startup completed");

        assertThat(List.of(pay(first, PAY_TOO_MUCH), pay(second, PAY), pay(second, PAY_TOO_MUCH), pay(first, PAY)))
                .extracting(CompletableFuture::join)
                .containsExactly(402, 200, 402, 200);

        try (Connection console = DriverManager.getConnection(database.uri());
                Statement sql = console.createStatement()) {
            assertThat(paid(sql)).as("the order's sum").isEqualTo(2);
        }
    }

    /** The gate's row stands for a successor that has come while the holder was paused. */
    @Test
    void micronautRefusesALateWriterAndHandsItsLeadershipOver() throws Exception {
        int first = start(MICRONAUT);
        Line leader = await("dispatching with");
        start(MICRONAUT);
        Awaitility.await().atMost(1, TimeUnit.MINUTES).ignoreExceptions().until(() -> pay(first, PAY).get() == 200);

        try (Connection console = DriverManager.getConnection(database.uri());
                Statement sql = console.createStatement()) {
            assertThat(sql.executeUpdate("update leasehold_gate set term = term + 1")).isOne();
            assertThat(pay(first, PAY).get()).isEqualTo(500);
            assertThat(paid(sql)).as("the order's sum").isOne();
        }

        leader.process().toHandle().destroy();
        assertThat(await("dispatching with").process()).isNotSameAs(leader.process());
    }

    private static long paid(Statement sql) throws SQLException {
        return query(sql, "select paid from orders where id = 1");
    }

    /** Says whether another session waits for a lock of this one. */
    private static boolean isBlocking(Statement sql) throws SQLException {
        return query(sql, "select count(*) from pg_locks where pg_backend_pid() = any(pg_blocking_pids(pid))") > 0;
    }

    private static long query(Statement sql, String query) throws SQLException {
        try (ResultSet row = sql.executeQuery(query)) {
            row.next();
            return row.getLong(1);
        }
    }

    private static CompletableFuture<Integer> pay(int port, String path) {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
                .POST(HttpRequest.BodyPublishers.noBody())
                .build();
        return HttpClient.newHttpClient()
                .sendAsync(request, HttpResponse.BodyHandlers.discarding())
                .thenApply(HttpResponse::statusCode);
    }

    /** Returns the port of the instance. */
    private int start(String application) throws IOException {
        int port = ServerProcess.freePort();
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Dquarkus.datasource.jdbc.url=" + database.uri(),
                "-Dquarkus.http.host=127.0.0.1",
                "-Dquarkus.http.port=" + port,
                "-Ddatasources.default.url=" + database.uri(),
                "-Dmicronaut.server.host=127.0.0.1",
                "-Dmicronaut.server.port=" + port));
        command.addAll(List.of(application.split(" ")));
        run(command);
        return port;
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
