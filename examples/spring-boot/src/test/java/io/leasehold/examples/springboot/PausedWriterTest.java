package io.leasehold.examples.springboot;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.servers.PostgresLauncher;
import io.leasehold.servers.RunningServer;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A process is stopped between what it reads and what it commits, until another one has counted to two on PostgreSQL. */
@Tag("servers")
class PausedWriterTest {

    private static RunningServer server;

    @TempDir
    Path leases;

    @BeforeAll
    static void startServer(@TempDir Path ofServer) throws IOException {
        server = new PostgresLauncher(ofServer).start();
    }

    @AfterAll
    static void stopServer() throws IOException {
        server.close();
    }

    @BeforeEach
    void createCounter() throws SQLException {
        try (Connection connection = DriverManager.getConnection(server.uri());
                Statement sql = connection.createStatement()) {
            sql.execute("DROP TABLE IF EXISTS counter");
            sql.execute("CREATE TABLE counter AS SELECT 0 AS number");
        }
    }

    private static int number() throws SQLException {
        try (Connection connection = DriverManager.getConnection(server.uri());
                Statement sql = connection.createStatement();
                ResultSet result = sql.executeQuery("SELECT number FROM counter")) {
            result.next();
            return result.getInt(1);
        }
    }

    @Test
    void theTransactionOfAPausedWriterIsRolledBack() throws Exception {
        String fenced = "--leasehold.fenced-transactions=true";
        try (Instance paused = start(fenced);
                Instance other = start(fenced)) {
            countWhilePaused("two transactions", 0, paused, other);
            paused.awaitText("two transactions: rolled back, io.leasehold.StaleTokenException");
            assertThat(number()).isEqualTo(2);

            // its open transaction does not keep the other one out
            countWhilePaused("one transaction", 2, paused, other);
            paused.awaitText("one transaction: rolled back, io.leasehold.StaleTokenException");
            assertThat(number()).isEqualTo(4);
        }
    }

    /** The control. */
    @Test
    @Tag("slow")
    void withoutFencedTransactionsItUndoesWhatTheOtherOneCounted() throws Exception {
        try (Instance paused = start();
                Instance other = start()) {
            countWhilePaused("two transactions", 0, paused, other);
            paused.awaitText("committed 1");
            assertThat(number()).isEqualTo(1);
        }
    }

    private Instance start(String... settings) throws IOException {
        Stream<String> common = Stream.of(
                "--leasehold.uri=" + leases.toUri(),
                Instance.WITHOUT_WALLET_SETTINGS,
                Instance.WITHOUT_JPA,
                "--leasehold.strict=true",
                "--leasehold.ttl=2s",
                "--spring.datasource.url=" + server.uri(),
                "--spring.datasource.hikari.auto-commit=false"); // as Hibernate's guide advises
        return Instance.start(
                Counter.class, Stream.concat(common, Stream.of(settings)).toArray(String[]::new));
    }

    private static void countWhilePaused(String how, int number, Instance paused, Instance other) throws Exception {
        paused.say(how);
        paused.awaitText("read " + number);
        paused.signal("STOP");
        other.say(how);
        awaitTakeover(paused, other, "read " + number);
        other.say("write");
        other.awaitText("committed " + (number + 1));
        other.say(how);
        other.say("write");
        other.awaitText("committed " + (number + 2));
        paused.signal("CONT");
        paused.say("write");
    }

    /** With leases in files, a process that stops in the middle of a heartbeat keeps all others out. Then it has to stop again. */
    private static void awaitTakeover(Instance paused, Instance other, String text) throws Exception {
        while (!other.prints(text, Duration.ofSeconds(10))) {
            paused.signal("CONT");
            paused.signal("STOP");
        }
    }
}
