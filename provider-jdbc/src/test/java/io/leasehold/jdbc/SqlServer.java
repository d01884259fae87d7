package io.leasehold.jdbc;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasehold.tck.ServerProcess;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A database server of the test's own on a free port.
 *
 * @param process the server, and what it starts
 * @param port on the loopback interface
 * @param form of the driver's URL, with {@code PORT} in place of the port
 */
record SqlServer(ServerProcess process, int port, String form) implements AutoCloseable {

    private static final String POSTGRES = "jdbc:postgresql://127.0.0.1:PORT/postgres?user=leases";
    private static final Duration START = Duration.ofSeconds(120);

    /** With its data in the directory, and these options of its command. */
    static SqlServer postgres(Path directory, String... options) {
        return postgres(directory, ServerProcess.freePort(), Map.of(), options);
    }

    /** Follows a server of PostgreSQL. */
    static SqlServer standby(Path directory, SqlServer primary) {
        return standby(directory, ServerProcess.freePort(), primary);
    }

    static SqlServer standby(Path directory, int port, SqlServer primary) {
        return postgres(directory, port, Map.of("PRIMARY", "" + primary.port()));
    }

    private static SqlServer postgres(Path directory, int port, Map<String, String> environment, String... options) {
        return start("postgres", directory, port, POSTGRES, with(options, "-p", "" + port), environment);
    }

    /** Stands before a server of PostgreSQL. */
    static SqlServer pgBouncer(Path directory, SqlServer server, String mode) {
        int port = ServerProcess.freePort();
        return start("pgbouncer", directory, port, POSTGRES, List.of("" + port, "" + server.port(), mode), Map.of());
    }

    /** As {@link #postgres}. */
    static SqlServer mariaDb(Path directory, String... options) {
        return innoDb("mariadb", directory, options);
    }

    /** MariaDB or MySQL, by the scheme of its driver. */
    static SqlServer innoDb(String product, Path directory, String... options) {
        int port = ServerProcess.freePort();
        String form = "jdbc:" + product + "://127.0.0.1:PORT/leases?user=root&createDatabaseIfNotExist=true";
        return start(product, directory, port, form, with(options, "--port=" + port), Map.of());
    }

    private static List<String> with(String[] options, String... more) {
        return Stream.concat(Stream.of(options), Stream.of(more)).toList();
    }

    private static SqlServer start(
            String program,
            Path directory,
            int port,
            String form,
            List<String> options,
            Map<String, String> environment) {
        Path data = directory.resolve("data");
        List<String> command = new ArrayList<>(List.of("sh", "-c", script(program + ".sh"), data.toString()));
        command.addAll(options);
        ServerProcess.Builder builder = ServerProcess.builder(program + "-" + port, directory, command)
                .data(data)
                .ready(server -> answers(form.replace("PORT", "" + port)), START);
        environment.forEach(builder::environment);
        return new SqlServer(builder.start(), port, form);
    }

    private static String script(String name) {
        try (InputStream script = SqlServer.class.getResourceAsStream(name)) {
            return new String(script.readAllBytes(), UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static boolean answers(String url) {
        try (Connection connection = DriverManager.getConnection(url)) {
            return connection.isValid(5);
        } catch (SQLException e) {
            return false;
        }
    }

    boolean answers() {
        return answers(url());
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
