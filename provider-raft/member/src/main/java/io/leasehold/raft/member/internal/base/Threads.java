package io.leasehold.raft.member.internal.base;

import io.leasehold.spi.DaemonThreads;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** Creates the threads of a member. None of them keeps the JVM alive. */
public final class Threads {

    private Threads() {}

    public static Thread start(String name, Runnable task) {
        return DaemonThreads.start("leasehold-raft-" + name, task);
    }

    /** Runs each task at once. After its end, it ignores them. */
    public static ThreadPoolExecutor many(String name) {
        return new ThreadPoolExecutor(
                0,
                Integer.MAX_VALUE,
                1,
                TimeUnit.MINUTES,
                new SynchronousQueue<>(),
                new DefaultThreadFactory("leasehold-raft-" + name, true),
                new ThreadPoolExecutor.DiscardPolicy());
    }

    /** Runs tasks one after the other. After its end, it ignores them. */
    public static ThreadPoolExecutor one(String name) {
        return new ThreadPoolExecutor(
                1,
                1,
                0,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                new DefaultThreadFactory("leasehold-raft-" + name, true),
                new ThreadPoolExecutor.DiscardPolicy());
    }
}
