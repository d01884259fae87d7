package io.leasehold.servers;

import java.nio.file.Path;
import java.util.List;

/** Starts PgBouncer in front of a server of {@link PostgresLauncher}. It takes no options. */
public final class PgBouncerLauncher extends SqlLauncher {

    private final int serverPort;
    private final String poolMode;

    /** The pool mode is {@code session}, {@code transaction} or {@code statement}. */
    public PgBouncerLauncher(Path directory, int serverPort, String poolMode) {
        super(directory, "pgbouncer");
        this.serverPort = serverPort;
        this.poolMode = poolMode;
    }

    @Override
    List<String> arguments(int port) {
        return List.of(Integer.toString(port), Integer.toString(serverPort), poolMode);
    }

    @Override
    String uri(int port) {
        return PostgresLauncher.url(port);
    }
}
