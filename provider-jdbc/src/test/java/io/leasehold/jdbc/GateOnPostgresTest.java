package io.leasehold.jdbc;

import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** The gate's TCK on PostgreSQL. */
@Tag("servers")
class GateOnPostgresTest extends SqlGateContract {

    private SqlServer server;

    @BeforeAll
    void start(@TempDir Path directory) {
        server = SqlServer.postgres(directory);
        connect(server.url() + "&options=-c%20synchronous_commit=off");
    }

    @AfterAll
    void stop() {
        disconnect();
        server.close();
    }
}
