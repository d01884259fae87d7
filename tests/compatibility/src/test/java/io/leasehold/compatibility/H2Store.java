package io.leasehold.compatibility;

import io.leasehold.tck.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import org.h2.tools.Server;

/** A database in this JVM, which other processes of this host can reach. */
final class H2Store implements Store {

    private final int port = ServerProcess.freePort();
    private final String uri = "jdbc:h2:tcp://127.0.0.1:" + port + "/mem:leases" + port;
    private Connection connection;
    private Server server;

    @Override
    public String start() throws SQLException {
        connection = DriverManager.getConnection("jdbc:h2:mem:leases" + port); // it lives as long as this connection
        server = Server.createTcpServer("-tcpPort", "" + port).start();
        return uri;
    }

    @Override
    public String startWith(Path saved) throws Exception {
        if (server == null) {
            start();
        }
        try (Statement statement = connection.createStatement()) {
            statement.execute("drop all objects");
            statement.execute(Files.readString(saved.resolve(SqlServerStore.DUMP)));
        }
        return uri;
    }

    @Override
    public void save(Path saved) throws Exception {
        List<String> statements = new ArrayList<>();
        try (Statement statement = connection.createStatement();
                ResultSet script = statement.executeQuery("script simple nopasswords nosettings")) {
            while (script.next()) {
                statements.add(script.getString(1));
            }
        }
        statements.removeIf(statement -> statement.startsWith("--") || statement.startsWith("CREATE USER"));
        Files.write(saved.resolve(SqlServerStore.DUMP), statements);
    }

    @Override
    public void close() {
        if (server != null) {
            server.stop();
            try {
                connection.close();
            } catch (SQLException e) {
                throw new IllegalStateException(e);
            }
        }
    }
}
