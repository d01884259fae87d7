package io.leasehold.internal.shutdown;

import io.leasehold.LeaseClient;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs a task when the JVM shuts down, unless it was closed before. */
public final class ShutdownHook implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(LeaseClient.class);

    private final Thread thread;

    public ShutdownHook(Runnable task) {
        thread = new Thread(task, "leasehold-shutdown");
        Runtime.getRuntime().addShutdownHook(thread);
    }

    @Override
    public void close() {
        try {
            Runtime.getRuntime().removeShutdownHook(thread);
        } catch (IllegalStateException e) {
            LOG.trace("the JVM is shutting down; its hooks stay", e);
        }
    }
}
