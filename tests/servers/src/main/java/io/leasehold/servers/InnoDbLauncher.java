package io.leasehold.servers;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * Starts MariaDB or MySQL with the database {@code leases}. The user {@code root} needs no password. Options are those of the server's
 * program.
 */
public final class InnoDbLauncher extends SqlLauncher {

    private final String scheme;

    /** The product is {@code mariadb} or {@code mysql}, as in the URL of its driver. */
    public InnoDbLauncher(Path directory, String product) {
        super(directory, product);
        this.scheme = "jdbc:" + product;
    }

    @Override
    List<String> arguments(int port) {
        return Stream.concat(options.stream(), Stream.of("--port=" + port)).toList();
    }

    @Override
    String uri(int port) {
        return scheme + "://127.0.0.1:" + port + "/leases?user=root&createDatabaseIfNotExist=true";
    }
}
