package io.leasehold.servers;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Starts PostgreSQL, whose superuser {@code leases} needs no password. Options are those of the program {@code postgres}. */
public final class PostgresLauncher extends SqlLauncher {

    /** Starts with an empty database, unless the directory has the data of an earlier start. */
    public PostgresLauncher(Path directory) {
        super(directory, "postgres");
    }

    /** Returns the launcher of a standby that follows the server on that port. */
    public static PostgresLauncher standby(Path directory, int primaryPort) {
        PostgresLauncher standby = new PostgresLauncher(directory);
        standby.environment.put("PRIMARY", Integer.toString(primaryPort));
        return standby;
    }

    @Override
    List<String> arguments(int port) {
        return Stream.concat(options.stream(), Stream.of("--port=" + port)).toList();
    }

    @Override
    String uri(int port) {
        return url(port);
    }

    static String url(int port) {
        return "jdbc:postgresql://127.0.0.1:" + port + "/postgres?user=leases";
    }
}
