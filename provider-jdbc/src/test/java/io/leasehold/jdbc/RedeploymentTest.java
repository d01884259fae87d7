package io.leasehold.jdbc;

import io.leasehold.tck.Redeployment;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An application that brings its driver into an application server finds it, and can be unloaded. */
@Tag("servers")
class RedeploymentTest {

    @TempDir
    private Path directory;

    @Test
    void r12_1_onMariaDb() {
        try (SqlServer server = SqlServer.mariaDb(directory)) {
            Redeployment.requireUnloaded(server.url());
        }
    }

    /** The driver's last thread ends 30 seconds after its last connection. */
    @Test
    @Tag("slow")
    void r12_1_onPostgres() {
        try (SqlServer server = SqlServer.postgres(directory)) {
            Redeployment.requireUnloaded(server.url());
        }
    }
}
