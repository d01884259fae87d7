package io.leasehold.servers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SqlLauncherTest {

    @ParameterizedTest
    @CsvSource({"postgres, running bootstrap script", "mariadb, Installing MariaDB"})
    @Tag("servers")
    void aLaterServerIsNotInstalledAgainAndHasNothingOfAnEarlierOne(
            String product, String installing, @TempDir Path first, @TempDir Path second) throws SQLException {
        try (RunningServer earlier = start(product, first)) {
            run(earlier, "create table mark (id int)");
        }
        try (RunningServer later = start(product, second)) {
            assertThat(second.resolve(product + "-" + later.port() + ".log"))
                    .content()
                    .doesNotContain(installing);
            assertThatThrownBy(() -> run(later, "select * from mark")).hasMessageContaining("exist");
        }
    }

    @Test
    void aMissingDriverIsNamedBeforeAServerIsStarted(@TempDir Path directory) {
        assertThatThrownBy(() -> start("mysql", directory))
                .hasMessageStartingWith("the class path has no driver for jdbc:mysql:");
        assertThat(directory).isEmptyDirectory();
    }

    private static RunningServer start(String product, Path directory) {
        return (product.equals("postgres") ? new PostgresLauncher(directory) : new InnoDbLauncher(directory, product))
                .start();
    }

    private static void run(RunningServer server, String sql) throws SQLException {
        try (Connection connection = DriverManager.getConnection(server.uri());
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }
}
