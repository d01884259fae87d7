package io.leasehold.spi;

import java.util.concurrent.ThreadFactory;

/** Makes threads that do not keep the JVM alive. An application that forgets to close a provider can still end. */
public final class DaemonThreads {

    private DaemonThreads() {}

    /** {@return a thread that is not started yet} */
    public static Thread of(String name, Runnable task) {
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        return thread;
    }

    /** Runs a task on a new thread, and returns that. */
    public static Thread start(String name, Runnable task) {
        Thread thread = of(name, task);
        thread.start();
        return thread;
    }

    /** {@return a factory for a pool, whose threads all have this name} */
    public static ThreadFactory named(String name) {
        return task -> of(name, task);
    }
}
