package io.leasehold.jdbc;

import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

@Tag("servers")
@Tag("slow")
class NewKeysOnMysqlTest extends NewKeysTest {

    private static SqlServer server;

    @BeforeAll
    static void start(@TempDir Path directory) {
        server = SqlServer.innoDb("mysql", directory);
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @Override
    String url() {
        return server.url();
    }

    @Override
    String countBlocked() {
        return "select count(*) from information_schema.innodb_trx where trx_state = 'LOCK WAIT'";
    }
}
