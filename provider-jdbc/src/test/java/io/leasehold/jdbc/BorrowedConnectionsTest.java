package io.leasehold.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A pool lends no connection again that the provider has aborted behind its back. */
@Tag("servers")
class BorrowedConnectionsTest {

    /** MariaDB's driver shows no error when the pool takes a closed connection back, and HikariCP tests none that was used just now. */
    @Test
    void thePoolSeesTheErrorOfAnAbortedConnection(@TempDir Path directory) throws SQLException {
        try (SqlServer server = SqlServer.mariaDb(directory)) {
            for (String product : List.of("hikari", "c3p0", "dbcp")) {
                try (ApplicationPool pool = ApplicationPool.open(product, server.url())) {
                    try (Connection borrowed = pool.source().getConnection()) {
                        BorrowedConnections.ofDriver(borrowed).abort(Runnable::run);
                        BorrowedConnections.discardIfDead(borrowed, true);
                    } catch (SQLException ofClose) {
                        assertThat(product)
                                .as("a pool that reports the dead connection")
                                .isNotEqualTo("hikari");
                    }
                    try (Connection next = pool.source().getConnection();
                            Statement statement = next.createStatement()) {
                        assertThat(statement.execute("select 1")).as(product).isTrue();
                    }
                }
            }
        }
    }
}
