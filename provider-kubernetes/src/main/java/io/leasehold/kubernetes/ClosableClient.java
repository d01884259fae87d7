package io.leasehold.kubernetes;

import io.leasehold.spi.DaemonThreads;
import java.lang.reflect.Method;
import java.net.http.HttpClient;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * An HTTP client whose threads and sockets end when it is closed. Before Java 21, the JDK has no method for that. But the client shuts down if its selector
 * thread is interrupted, and that thread is in the group of the thread that builds the client.
 */
record ClosableClient(HttpClient http, Runnable closer) {

    private static final String THREAD = "leasehold-kubernetes-http";
    private static final long IDLE_SECONDS = 30;

    /** Builds a client. No other thread may build one in the same group meanwhile. */
    static ClosableClient build(HttpClient.Builder builder, ThreadGroup group) {
        ExecutorService threads = new ThreadPoolExecutor(
                0,
                Integer.MAX_VALUE,
                IDLE_SECONDS,
                TimeUnit.SECONDS,
                new SynchronousQueue<>(),
                DaemonThreads.named(THREAD),
                new ThreadPoolExecutor.DiscardPolicy());
        builder.executor(threads);
        List<Thread> before = selectorsOf(group);
        HttpClient http = CompletableFuture.supplyAsync(builder::build, task -> new Thread(group, task, THREAD).start())
                .join();
        List<Thread> selectors = new ArrayList<>(selectorsOf(group));
        selectors.removeAll(before);
        return new ClosableClient(http, () -> {
            shutDown(http, selectors);
            threads.shutdown();
        });
    }

    private static List<Thread> selectorsOf(ThreadGroup group) {
        Thread[] threads = new Thread[2 * group.activeCount() + 64]; // the pools may grow meanwhile
        return Arrays.stream(threads, 0, group.enumerate(threads))
                .filter(thread -> thread.getName().endsWith("SelectorManager"))
                .toList();
    }

    private static void shutDown(HttpClient http, List<Thread> selectors) {
        try {
            Method sinceJava21 = HttpClient.class.getMethod("shutdownNow");
            sinceJava21.invoke(http);
        } catch (ReflectiveOperationException e) {
            selectors.forEach(Thread::interrupt);
        }
    }
}
