package io.leasehold.cli.admin;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.UnsafeBackendException;
import io.leasehold.cli.base.ExitCode;
import io.leasehold.cli.base.ProviderCommand;
import io.leasehold.fencing.FencingGate;
import io.leasehold.fencing.JdbcFencingGate;
import io.leasehold.internal.text.SharedPhrases;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Driver;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code leasehold prune}: removes the entries of forgotten keys from a file gate or from the gate of a database. */
@Command(
        name = "prune",
        header = "Remove the entries of deleted keys from a gate.",
        description = """
                A gate keeps an entry for each key that has passed it, so it grows with a key per order. This command removes \
                the entries of keys whose records the store has deleted: short-lived keys, and those that 'leasehold forget' \
                has found. It never lets a late writer in. Writers may go on meanwhile.

                Name the store that grants all keys with PREFIX. With another one, the gate may refuse rightful holders. \
                All writers of the gate must support pruning, as this version does.""",
        footerHeading = "%nExamples:%n",
        footer = """
                  leasehold prune order/ --gate orders.gate
                For the table leasehold_gate, with the URL in the environment because of its password:
                  export LEASEHOLD_GATE='jdbc:postgresql://db/shop?user=shop&password=...'
                  leasehold prune order/ --enable --provider redis://cache:6379""")
public final class PruneCommand extends ProviderCommand {

    private static final String NO_DELETIONS = "this store deletes no records, so no entry can be pruned";

    @Parameters(paramLabel = "PREFIX", description = "Prune only keys that start with PREFIX; '' for all keys.")
    private String prefix = "";

    @Option(names = "--gate", paramLabel = "GATE", description = """
            The file of a gate, or the JDBC URL of the database with the table leasehold_gate. Default: $LEASEHOLD_GATE.""")
    private String gate = "";

    @Option(names = "--enable", description = """
            Prepare the table for pruning, if that has not been done. It gets a column, and a second table beside it.""")
    private boolean mayEnable;

    @Override
    protected boolean usesOtherServer() {
        return true;
    }

    @Override
    public Integer call() throws Exception {
        String named = (gate.isEmpty() ? System.getenv().getOrDefault("LEASEHOLD_GATE", "") : gate).strip();
        if (named.isEmpty()) {
            throw new IllegalArgumentException("there is no gate: use --gate or set LEASEHOLD_GATE");
        }
        long removed = named.startsWith("jdbc:") ? pruneTable(named) : pruneFile(named);
        print("pruned " + removed + (removed == 1 ? " entry" : " entries"), Map.of("pruned", removed));
        return ExitCode.OK;
    }

    private long pruneFile(String name) throws Exception {
        Path file = Path.of(name);
        if (!Files.isRegularFile(file)) {
            throw new IllegalArgumentException(
                    "the gate '" + name + "' is neither a file nor a URL that starts with jdbc:");
        }
        try (LeaseClient client = openForgetting(NO_DELETIONS)) {
            return FencingGate.file(file).prune(client, prefix);
        }
    }

    private long pruneTable(String url) throws Exception {
        if (named("", System.getenv()).isEmpty()) {
            throw new IllegalArgumentException(
                    "name the store that grants the keys of this gate: use --provider or set LEASEHOLD_PROVIDER");
        }
        requireDriver(url);
        try (LeaseClient client = openForgetting(NO_DELETIONS);
                Connection database = DriverManager.getConnection(url)) {
            requireTable(database);
            return prune(client, database);
        } catch (SQLException e) {
            throw new LeaseUnavailableException("the gate's database failed: " + e.getMessage(), e);
        }
    }

    private long prune(LeaseClient client, Connection database) throws Exception {
        try {
            return JdbcFencingGate.on(database).prune(client, prefix);
        } catch (UnsafeBackendException notPrepared) {
            if (!notPrepared.subject().equals(SharedPhrases.UNPREPARED_GATE_TABLE)) {
                throw notPrepared;
            }
            if (!mayEnable) {
                throw new IllegalArgumentException(
                        "the table leasehold_gate is not prepared for pruning; if all its writers support pruning, as this version does, add --enable",
                        notPrepared);
            }
            JdbcFencingGate.enablePruning(database);
            return JdbcFencingGate.on(database).prune(client, prefix);
        }
    }

    private static void requireDriver(String url) {
        if (DriverManager.drivers().noneMatch(driver -> accepts(driver, url))) {
            throw new IllegalArgumentException(
                    "no driver takes the gate's URL; leasehold has those for jdbc:postgresql:, jdbc:mariadb: and jdbc:h2:");
        }
    }

    private static boolean accepts(Driver driver, String url) {
        try {
            return driver.acceptsURL(url);
        } catch (SQLException e) {
            return false;
        }
    }

    /** A URL of the wrong database must not get tables. */
    private static void requireTable(Connection database) throws SQLException {
        try (Statement statement = database.createStatement()) {
            statement.execute("SELECT 1 FROM leasehold_gate WHERE 1 = 0");
        } catch (SQLException e) {
            if (!String.valueOf(e.getSQLState()).startsWith("42")) {
                throw e;
            }
            throw new IllegalArgumentException("the table leasehold_gate cannot be read there: " + e.getMessage(), e);
        }
    }
}
