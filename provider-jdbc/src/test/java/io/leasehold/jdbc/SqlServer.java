package io.leasehold.jdbc;

import io.leasehold.servers.InnoDbLauncher;
import io.leasehold.servers.Launcher;
import io.leasehold.servers.PgBouncerLauncher;
import io.leasehold.servers.PgpoolLauncher;
import io.leasehold.servers.PostgresLauncher;
import io.leasehold.servers.RunningServer;
import io.leasehold.tck.ServerProcess;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;

/**
 * A database server of the test's own on a free port.
 *
 * @param process the server, and what it starts
 * @param port on the loopback interface
 * @param form of the driver's URL, with {@code PORT} in place of the port
 */
record SqlServer(ServerProcess process, int port, String form) implements AutoCloseable {

    /** With its data in the directory, and these options of its command. */
    static SqlServer postgres(Path directory, String... options) {
        return start(new PostgresLauncher(directory).options(options));
    }

    /** Follows a server of PostgreSQL. */
    static SqlServer standby(Path directory, SqlServer primary) {
        return standby(directory, ServerProcess.freePort(), primary);
    }

    static SqlServer standby(Path directory, int port, SqlServer primary) {
        return start(PostgresLauncher.standby(directory, primary.port()).port(port));
    }

    /** Stands before a server of PostgreSQL. */
    static SqlServer pgBouncer(Path directory, SqlServer server, String mode) {
        return start(new PgBouncerLauncher(directory, server.port(), mode));
    }

    /** Sends to the standby whatever it may. */
    static SqlServer pgpool(Path directory, SqlServer primary, SqlServer standby) {
        return start(new PgpoolLauncher(directory, primary.port(), standby.port()));
    }

    /** As {@link #postgres}. */
    static SqlServer mariaDb(Path directory, String... options) {
        return innoDb("mariadb", directory, options);
    }

    /** MariaDB or MySQL, by the scheme of its driver. */
    static SqlServer innoDb(String product, Path directory, String... options) {
        return start(new InnoDbLauncher(directory, product).options(options));
    }

    private static SqlServer start(Launcher launcher) {
        RunningServer server = launcher.start();
        return new SqlServer(server.process(), server.port(), server.uri().replace(":" + server.port(), ":PORT"));
    }

    boolean answers() {
        try (Connection connection = DriverManager.getConnection(url())) {
            return connection.isValid(5);
        } catch (SQLException e) {
            return false;
        }
    }

    String url() {
        return url(port);
    }

    /** Runs statements as the administrator, and gives the result of the last one. */
    String run(String... statements) {
        String result = "";
        for (String statement : statements) {
            result = SqlFixture.run(url(), statement);
        }
        return result;
    }

    /** Through a proxy. */
    String url(int proxy) {
        return form.replace("PORT", "" + proxy);
    }

    @Override
    public void close() {
        process.close();
    }
}
