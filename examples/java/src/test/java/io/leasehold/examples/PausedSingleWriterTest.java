package io.leasehold.examples;

import static io.leasehold.examples.support.Child.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.examples.support.Child;
import io.leasehold.examples.support.Children;
import io.leasehold.fencing.JdbcFencingGate;
import io.leasehold.servers.PostgresLauncher;
import io.leasehold.servers.RunningServer;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Two processes take turns as the {@code SingleWriter} of a SQL database, because SIGSTOP pauses the one that writes. */
@Tag("slow")
@EnabledOnOs(OS.LINUX)
class PausedSingleWriterTest {

    private static final int ROUNDS = 5;
    private static final String ACKNOWLEDGED = "acknowledged ";

    enum Database {
        /** With the leases in files. */
        SQLITE,
        /** With the leases in the same database. */
        POSTGRESQL
    }

    private static RunningServer postgres;

    @TempDir
    private Path directory;

    @RegisterExtension
    private final Children children = new Children();

    private final List<String> acknowledged = new ArrayList<>();
    private String url;
    private List<Child> both;

    @BeforeAll
    static void startServer(@TempDir Path ofServer) throws IOException {
        postgres = new PostgresLauncher(ofServer).start();
    }

    @AfterAll
    static void stopServer() throws IOException {
        postgres.close();
    }

    @ParameterizedTest
    @EnumSource
    void noPauseLosesAnAcknowledgedWrite(Database database) throws Exception {
        open(database, true);
        for (int round = 0; round < ROUNDS; round++) {
            assertThat(pauseBeforeTheTransaction()).isEqualTo("refused: StaleTokenException");
            assertThat(pauseInsideTheTransaction()).startsWith(ACKNOWLEDGED);
            // the process knows that it was paused, so its old fence does not even reach the gate
            assertThat(pauseBetweenWrites()).isNotEqualTo("refused: StaleTokenException");
            assertThat(journal()).isEqualTo(acknowledged);
        }

        for (Child process : both) {
            List<String> roles = process.linesAfter("role ").toList();
            assertThat(roles).as("promoted again and again").hasSizeGreaterThan(ROUNDS);
            for (int next = 1; next < roles.size(); next += 2) {
                assertThat(roles.get(next - 1)).startsWith("writer ");
                assertThat(roles.get(next)).isEqualTo(roles.get(next - 1).replace("writer", "reader"));
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void withoutTheGateAPausedWriterOverwritesTheEntryOfItsSuccessor(Database database) throws Exception {
        open(database, false);

        assertThat(pauseBeforeTheTransaction()).startsWith(ACKNOWLEDGED);
        assertThat(acknowledged).hasSize(2);
        assertThat(journal()).containsExactly(acknowledged.get(1));
    }

    private void open(Database database, boolean hasGate) throws Exception {
        boolean isSqlite = database == Database.SQLITE;
        url = isSqlite
                ? "jdbc:sqlite:" + directory.resolve("journal.db") + "?journal_mode=WAL&busy_timeout=120000"
                : postgres.uri();
        try (Connection connection = DriverManager.getConnection(url);
                Statement sql = connection.createStatement()) {
            sql.execute("DROP TABLE IF EXISTS journal");
            sql.execute("CREATE TABLE journal (position BIGINT PRIMARY KEY, entry TEXT)");
            JdbcFencingGate.createTable(connection);
        }
        String[] arguments = {url, isSqlite ? "file:" + directory.resolve("leases") : url, Boolean.toString(hasGate)};
        both = List.of(
                children.start(directory, JournalProcess.class, arguments),
                children.start(directory, JournalProcess.class, arguments));
    }

    /** The writer has checked its lease, and its successor writes before it goes on. */
    private String pauseBeforeTheTransaction() throws Exception {
        Child paused = onWriter(both, "append @begin");
        paused.pause();
        onWriter(List.of(otherThan(paused)), "append");
        paused.resume();
        return noted(paused.ask("go"));
    }

    /** The writer has passed the gate. Its successor has to wait there, and then finds the entry. */
    private String pauseInsideTheTransaction() throws Exception {
        Child paused = onWriter(both, "append @commit");
        paused.pause();
        eventually().until(() -> otherThan(paused).ask("recovering?").equals("true"));
        paused.resume();
        String answer = noted(paused.ask("go"));
        onWriter(both, "append");
        return answer;
    }

    /** The write is the first thing that the process does when it continues. */
    private String pauseBetweenWrites() throws Exception {
        Child paused = onWriter(both, "append");
        paused.pause();
        onWriter(List.of(otherThan(paused)), "append");
        paused.say("append");
        paused.resume();
        return noted(paused.answer());
    }

    private Child otherThan(Child process) {
        return both.get(1 - both.indexOf(process));
    }

    /** Asks around until one of the processes is the writer, and returns it. */
    private Child onWriter(List<Child> processes, String command) {
        AtomicReference<Child> asked = new AtomicReference<>();
        eventually().until(() -> {
            for (Child process : processes) {
                asked.set(process);
                if (!noted(process.ask(command)).startsWith("refused: ")) {
                    return true;
                }
            }
            return false;
        });
        return asked.get();
    }

    private String noted(String answer) {
        if (answer.startsWith(ACKNOWLEDGED)) {
            acknowledged.add(answer.substring(ACKNOWLEDGED.length()));
        }
        return answer;
    }

    private List<String> journal() throws SQLException {
        List<String> entries = new ArrayList<>();
        try (Connection connection = DriverManager.getConnection(url);
                Statement sql = connection.createStatement();
                ResultSet row = sql.executeQuery("SELECT entry FROM journal ORDER BY position")) {
            while (row.next()) {
                entries.add(row.getString(1));
            }
        }
        return entries;
    }
}
