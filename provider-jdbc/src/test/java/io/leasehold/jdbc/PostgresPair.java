package io.leasehold.jdbc;

import io.leasehold.tck.FaultProxy;
import io.leasehold.tck.ServerProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;

/** Two ports on which servers of PostgreSQL take turns as the primary. Clients know both. */
final class PostgresPair implements AutoCloseable {

    private final Path directory;
    private SqlServer primary;
    private int otherPort = ServerProcess.freePort();
    private Optional<SqlServer> standby = Optional.empty();
    private int servers;

    PostgresPair(Path directory) {
        this.directory = directory;
        this.primary = SqlServer.postgres(nextDirectory());
    }

    private Path nextDirectory() {
        try {
            Files.setPosixFilePermissions(
                    directory, PosixFilePermissions.fromString("rwxr-xr-x")); // for the server's user
            return Files.createDirectories(directory.resolve("server-" + ++servers));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The first standby has all grants. Each later one has missed those since the failover before. */
    private void failOver() {
        SqlServer next = standby.orElseGet(this::stoppedStandby);
        primary.process().kill();
        primary.close();
        next.process().start();
        next.run("select pg_promote()");
        otherPort = primary.port();
        primary = next;
        standby = Optional.of(stoppedStandby());
    }

    private SqlServer stoppedStandby() {
        SqlServer copy = SqlServer.standby(nextDirectory(), otherPort, primary);
        copy.process().stop();
        return copy;
    }

    /** Standbys get the setting with their copy of the data. */
    void allowConnections(int count) {
        primary.run("alter system set max_connections = " + count);
        primary.process().restart();
    }

    ServerFixture newFixture(Runnable afterClose) {
        return new ServerFixture(primary) {
            private final FaultProxy other = proxyTo(otherPort);

            @Override
            String address() {
                return super.address()
                        .replace("/postgres?", ",127.0.0.1:" + other.address().getPort() + "/postgres?");
            }

            @Override
            String url() {
                return primary.url();
            }

            @Override
            public ServerProcess process() {
                return primary.process();
            }

            @Override
            public void failOver() {
                PostgresPair.this.failOver();
            }

            @Override
            public void close() {
                super.close();
                other.close();
                afterClose.run();
            }
        };
    }

    @Override
    public void close() {
        primary.close();
        standby.ifPresent(SqlServer::close);
    }
}
