package io.leasehold.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Fence;
import io.leasehold.FencingToken;
import io.leasehold.LeaseId;
import io.leasehold.StaleTokenException;
import io.leasehold.UnsafeBackendException;
import io.leasehold.fencing.JdbcFencingGate;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The gate's TCK on MariaDB, on a table that {@link JdbcFencingGate#createTable} has made. Subclasses vary server and table. */
@Tag("servers")
class GateOnMariadbTest extends SqlGateContract {

    private SqlServer server;

    String product() {
        return "mariadb";
    }

    boolean isMigrated() {
        return false;
    }

    @BeforeAll
    void start(@TempDir Path directory) {
        server = SqlServer.innoDb(
                product(),
                directory,
                "--character-set-server=utf8mb4",
                "--innodb-flush-log-at-trx-commit=2",
                "--skip-log-bin");
        connect(server.url() + "&useAffectedRows=true");
    }

    @AfterAll
    void stop() {
        disconnect();
        server.close();
    }

    /** A migrated table is also prepared for pruning, so that the whole TCK runs on both forms. */
    @Override
    void prepare(Connection connection) throws SQLException {
        if (isMigrated()) {
            execute(connection, JdbcFencingGate.DDL + " character set latin1");
            JdbcFencingGate.enablePruning(connection);
        } else {
            JdbcFencingGate.createTable(connection);
        }
    }

    @Override
    void relax(Connection connection) throws SQLException {
        execute(connection, "set sql_mode = ''");
    }

    private void createOrMigrate() throws SQLException {
        try (Connection connection = DriverManager.getConnection(server.url())) {
            JdbcFencingGate.createTable(connection);
        }
    }

    private static Fence fenceOf(String key, long generation) {
        return new Fence(key, new FencingToken(1, generation), LeaseId.random());
    }

    @Test
    void theMigrationKeepsEachRowAndSeparatesSimilarKeys() throws Exception {
        server.run("drop table leasehold_gate", JdbcFencingGate.DDL);
        Fence highest = fenceOf("user/ren\u00e9", 9);
        open().enter(highest);
        assertThatThrownBy(() -> open().enter(fenceOf("USER/rene", 10)))
                .isInstanceOf(UnsafeBackendException.class)
                .hasMessageContaining("createTable");

        createOrMigrate();
        assertThatThrownBy(() -> open().enter(fenceOf(highest.key(), 8)))
                .isInstanceOfSatisfying(
                        StaleTokenException.class, e -> assertThat(e.highest()).isEqualTo(highest));
        for (String key : List.of("USER/ren\u00e9", "user/rene", "user/ren\u00e9 ")) {
            open().enter(fenceOf(key, 1));
        }
        assertThat(server.run("select count(*) from leasehold_gate")).isEqualTo("4");
    }

    @Test
    void r3_6_aKeyIsRefusedThatTheConnectionCannotSpell() throws Exception {
        try (Connection connection = DriverManager.getConnection(server.url());
                Statement statement = connection.createStatement()) {
            statement.execute("set character_set_connection = latin1, sql_mode = ''");
            connection.setAutoCommit(false);
            assertThatThrownBy(() -> JdbcFencingGate.on(connection).enter(fenceOf("\u6ce8\u6587", 1)))
                    .isInstanceOf(UnsafeBackendException.class)
                    .hasMessageContaining("UTF-8");
        }
    }
}
