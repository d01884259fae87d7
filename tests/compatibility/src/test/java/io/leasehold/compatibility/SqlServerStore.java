package io.leasehold.compatibility;

import io.leasehold.servers.InnoDbLauncher;
import io.leasehold.servers.Launcher;
import io.leasehold.servers.PostgresLauncher;
import io.leasehold.tck.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import java.util.List;

/** A database server. Its own dump program saves tables and rows. */
final class SqlServerStore implements LossyStore {

    static final String DUMP = "dump.sql";

    enum Kind {
        POSTGRES(
                "jdbc:postgresql://127.0.0.1:%d/postgres?user=leases",
                "pg_dump --host=127.0.0.1 --port=%d --username=leases --no-owner --column-inserts postgres",
                "--client-encoding=UTF8",
                "--fsync=off"),
        MARIADB(
                "jdbc:mariadb://127.0.0.1:%d/leases?user=root&createDatabaseIfNotExist=true&allowMultiQueries=true",
                "mariadb-dump --no-defaults --host=127.0.0.1 --port=%d --user=root --default-character-set=utf8mb4 --compact leases",
                "--character-set-server=utf8mb4",
                "--innodb-flush-log-at-trx-commit=0");

        private final String url;
        private final String dump;
        private final String unicode;
        private final String lossy;

        Kind(String url, String dump, String unicode, String lossy) {
            this.url = url;
            this.dump = dump;
            this.unicode = unicode;
            this.lossy = lossy;
        }
    }

    private final int port = ServerProcess.freePort();
    private final Kind kind;
    private final Path work;
    private final String url;
    private ServerProcess server;

    SqlServerStore(Kind kind, Path work) {
        this.kind = kind;
        this.work = work;
        this.url = kind.url.formatted(port);
    }

    @Override
    public String start() {
        return run(kind.unicode);
    }

    @Override
    public String startLossy() {
        return run(kind.unicode, kind.lossy);
    }

    @Override
    public void restart() {
        server.close();
        start();
    }

    private String run(String... options) {
        Launcher launcher = kind == Kind.POSTGRES ? new PostgresLauncher(work) : new InnoDbLauncher(work, "mariadb");
        server = launcher.port(port).options(options).start().process();
        return url;
    }

    @Override
    public String startWith(Path saved) throws Exception {
        if (server == null) {
            start();
        }
        try (Connection connection = DriverManager.getConnection(url);
                Statement statement = connection.createStatement()) {
            statement.execute("drop table if exists leasehold, leasehold_gate, leasehold_gate_floors");
            statement.execute(Files.readString(saved.resolve(DUMP)));
        }
        return url;
    }

    /** Leaves out comments, and what is meant for the server's own client. */
    @Override
    public void save(Path saved) throws Exception {
        String dump = Build.run(List.of(kind.dump.formatted(port).split(" "))).requireSuccess();
        Files.write(
                saved.resolve(DUMP),
                dump.lines().filter(line -> !line.matches("|(--|\\\\|/\\*).*")).toList());
    }

    @Override
    public void close() {
        if (server != null) {
            server.close();
        }
    }
}
