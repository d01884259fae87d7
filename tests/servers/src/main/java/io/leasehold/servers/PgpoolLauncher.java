package io.leasehold.servers;

import io.leasehold.tck.ServerProcess;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Starts Pgpool-II in front of two servers of {@link PostgresLauncher}. It sends each query that it may balance to the standby. It takes no options. */
public final class PgpoolLauncher extends SqlLauncher {

    private final int primaryPort;
    private final int standbyPort;

    /** Both servers must run already. */
    public PgpoolLauncher(Path directory, int primaryPort, int standbyPort) {
        super(directory, "pgpool");
        this.primaryPort = primaryPort;
        this.standbyPort = standbyPort;
    }

    @Override
    List<String> arguments(int port) {
        return Stream.of(port, ServerProcess.freePort(), primaryPort, standbyPort)
                .map(Object::toString)
                .toList();
    }

    @Override
    String uri(int port) {
        return PostgresLauncher.url(port);
    }
}
