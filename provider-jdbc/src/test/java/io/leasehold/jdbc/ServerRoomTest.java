package io.leasehold.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaseClock;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("servers")
class ServerRoomTest {

    @AutoClose
    private SqlServer server;

    @BeforeEach
    void start(@TempDir Path directory) {
        server = SqlServer.postgres(directory, "-c", "max_connections=40");
    }

    @ParameterizedTest
    @CsvSource({
        "alter role app connection limit -1, 20",
        "alter role app connection limit 12, 6",
        "alter database postgres connection limit 12, 6"
    })
    void thereIsRoomUntilHalfOfTheLowestLimitIsUsed(String limit, int half) throws SQLException {
        SqlFixture.run(server.url(), "create role app login; " + limit);
        String url = server.url().replace("user=leases", "user=app");
        assertThat(hasRoom(url)).isTrue();

        List<Connection> ofAnotherUser = new ArrayList<>();
        try {
            while (ofAnotherUser.size() < half) {
                ofAnotherUser.add(DriverManager.getConnection(server.url()));
            }
            assertThat(hasRoom(url)).isFalse();
        } finally {
            for (Connection connection : ofAnotherUser) {
                connection.close();
            }
        }
    }

    @Test
    @Tag("slow")
    void aPoolerHasNoRoom(@TempDir Path directory) {
        try (SqlServer pooler = SqlServer.pgBouncer(directory, server, "session")) {
            assertThat(hasRoom(pooler.url())).isFalse();
        }
        assertThat(hasRoom(server.url())).isTrue();
    }

    private static boolean hasRoom(String url) {
        Statements statements = new Statements(new Table(Database.POSTGRESQL, "unused", "unused", true), false);
        try (Connections connections =
                new Connections(() -> DriverManager.getConnection(url), false, LeaseClock.system())) {
            return new ServerRoom(connections, statements).ask().join();
        }
    }
}
