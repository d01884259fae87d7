package io.leasehold.tck.internal.harness;

import io.leasehold.spi.DaemonThreads;
import io.leasehold.tck.KitTime;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Runs tasks on threads of their own, which all start at the same moment. */
public final class ConcurrentStart {

    /** The threads stay for the next tasks, so that no check for threads that are left counts them. */
    public static final String THREAD_NAME = "concurrent-start";

    private static final long TIMEOUT_SECONDS = 60;

    private static final ExecutorService THREADS = Executors.newCachedThreadPool(DaemonThreads.named(THREAD_NAME));

    private ConcurrentStart() {}

    /** Returns the results when all tasks have ended. Throws the failure of a task. */
    public static <T> List<T> call(List<Callable<T>> tasks) {
        CyclicBarrier start = new CyclicBarrier(tasks.size());
        List<Callable<T>> started = tasks.stream()
                .<Callable<T>>map(task -> () -> {
                    int unused = start.await();
                    return task.call();
                })
                .toList();
        return Unchecked.call(() -> THREADS.invokeAll(started, TIMEOUT_SECONDS, TimeUnit.SECONDS)).stream()
                .map(ConcurrentStart::result)
                .toList();
    }

    public static void run(Runnable... tasks) {
        List<Object> unused = call(Stream.of(tasks).map(Executors::callable).toList());
    }

    /** As {@link #run}, for tasks that may take minutes. Only an interrupt ends the wait. */
    public static void runToTheEnd(List<Runnable> tasks) {
        List<Callable<Object>> calls = tasks.stream().map(Executors::callable).toList();
        Unchecked.call(() -> THREADS.invokeAll(calls)).forEach(ConcurrentStart::result);
    }

    /** Runs a task that may block. The JVM's common pool can have a single thread. */
    public static CompletableFuture<Void> runAsync(Runnable task) {
        return CompletableFuture.runAsync(task, THREADS);
    }

    /** Starts one task alone, and does not wait for it. */
    public static <T> Future<T> start(Callable<T> task) {
        return THREADS.submit(task);
    }

    /** Waits for a task that was started alone, and throws its failure. */
    public static <T> T await(Future<T> task) {
        if (!task.isDone() && !KitTime.real().passUntil(Duration.ofSeconds(TIMEOUT_SECONDS), task::isDone)) {
            task.cancel(true);
        }
        return result(task);
    }

    /** Throws the failure of a task that has ended. */
    public static <T> T result(Future<T> ended) {
        try {
            return ended.get();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof Error error) {
                throw error;
            }
            throw new AssertionError("a thread failed: " + e.getCause(), e.getCause());
        } catch (CancellationException e) {
            throw new AssertionError("a thread is stuck for " + TIMEOUT_SECONDS + " seconds", e);
        } catch (InterruptedException e) {
            throw new AssertionError("the test was interrupted", e);
        }
    }
}
