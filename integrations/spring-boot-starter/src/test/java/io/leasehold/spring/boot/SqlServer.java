package io.leasehold.spring.boot;

import io.leasehold.tck.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;

/** A database server of the test's own, started by the scripts of the JDBC provider's tests. */
record SqlServer(ServerProcess process, String url) implements AutoCloseable {

    private static final Path SCRIPTS = Path.of("../../provider-jdbc/src/test/resources/io/leasehold/jdbc");

    /** {@code program} is {@code postgres} or {@code mariadb}. */
    static SqlServer start(String program, Path directory) throws IOException {
        int port = ServerProcess.freePort();
        boolean isPostgres = program.equals("postgres");
        String url = isPostgres
                ? "jdbc:postgresql://127.0.0.1:" + port + "/postgres?user=leases"
                : "jdbc:mariadb://127.0.0.1:" + port + "/mysql?user=root";
        Path data = directory.resolve("data");
        List<String> command = List.of(
                "sh", "-c", Files.readString(SCRIPTS.resolve(program + ".sh")), data.toString(), "--port=" + port);
        return new SqlServer(
                ServerProcess.builder(program, directory, command)
                        .data(data)
                        .ready(server -> answers(url), Duration.ofMinutes(2))
                        .start(),
                url);
    }

    private static boolean answers(String url) {
        try (Connection connection = DriverManager.getConnection(url)) {
            return connection.isValid(5);
        } catch (SQLException e) {
            return false;
        }
    }

    @Override
    public void close() {
        process.close();
    }
}
