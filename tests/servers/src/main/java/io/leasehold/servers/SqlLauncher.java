package io.leasehold.servers;

import io.leasehold.tck.ServerProcess.Readiness;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * Starts a SQL server by its script. The server is ready when it takes a JDBC connection, so the caller's class path needs the driver.
 *
 * <p>The first start of a product in a checkout creates an empty database, which takes seconds, and leaves an archive of it in
 * {@code tests/servers/target/prepared}. Later starts unpack that.
 */
public abstract class SqlLauncher extends Launcher {

    private final String product;

    SqlLauncher(Path directory, String product) {
        super(directory);
        this.product = product;
    }

    /** Returns the script's arguments that follow the data directory. */
    abstract List<String> arguments(int port);

    @Override
    final String name(int port) {
        return product + "-" + port;
    }

    @Override
    final List<String> prepare(int port) throws IOException {
        try {
            DriverManager.getDriver(uri(port));
        } catch (SQLException e) {
            throw new IllegalStateException("the class path has no driver for " + uri(port), e);
        }
        String script = script("prepared.sh") + script(product + ".sh");
        Path archives = Directories.create(Directories.checkout().resolve("tests/servers/target/prepared"));
        // A script that has changed may create other data.
        environment.put("PREPARED", archives + "/" + product + "-" + Integer.toHexString(script.hashCode()));
        List<String> command = new ArrayList<>(List.of("sh", "-c", script, data().toString()));
        command.addAll(arguments(port));
        return command;
    }

    @Override
    final Readiness readiness(int port) {
        return server -> {
            try (Connection connection = DriverManager.getConnection(uri(port))) {
                return connection.isValid(5);
            } catch (SQLException e) {
                return false;
            }
        };
    }
}
