package io.leasehold.servers;

import io.leasehold.tck.ServerProcess;

/**
 * A server that a {@link Launcher} has started.
 *
 * @param process for faults, and for the log
 * @param port where it listens for clients, on 127.0.0.1
 * @param uri what {@code LeaseClient.open} takes, or the URL of a server that has no leases
 */
public record RunningServer(ServerProcess process, int port, String uri) implements AutoCloseable {

    /** Shuts the server down cleanly. Its directory stays. */
    @Override
    public void close() {
        process.close();
    }
}
