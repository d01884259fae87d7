package io.leasehold.benchmarks;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/** Threads that each run a task once. */
final class Callers implements AutoCloseable {

    private static final Duration LONGEST_END = Duration.ofSeconds(20);

    private final ExecutorService threads;
    private final List<Future<Integer>> tasks;

    /** What a thread does. */
    interface Task {
        void run(int thread) throws Exception;
    }

    /** Starts the threads. */
    Callers(int count, Task task) {
        this(Executors.newFixedThreadPool(count), count, task);
    }

    private Callers(ExecutorService threads, int count, Task task) {
        this.threads = threads;
        this.tasks = IntStream.range(0, count)
                .mapToObj(thread -> threads.submit(() -> {
                    task.run(thread);
                    return thread;
                }))
                .toList();
        threads.shutdown();
    }

    /** Runs so many steps on so many virtual threads, and waits for all. Each step gets its number. */
    static void share(int threads, int steps, Task step) throws InterruptedException, ExecutionException {
        AtomicInteger next = new AtomicInteger();
        try (Callers callers = new Callers(Executors.newVirtualThreadPerTaskExecutor(), threads, _ -> {
            for (int number = next.getAndIncrement(); number < steps; number = next.getAndIncrement()) {
                step.run(number);
            }
        })) {
            callers.await(Duration.ofDays(1)); // the suite ends a workload that hangs
        }
    }

    /** Waits until all tasks have ended, or the time is over. Throws if a task has failed by then. */
    void await(Duration longest) throws InterruptedException, ExecutionException {
        boolean unused = threads.awaitTermination(longest.toNanos(), TimeUnit.NANOSECONDS);
        for (Future<Integer> task : tasks) {
            if (task.isDone()) {
                task.get();
            }
        }
    }

    /** Interrupts those that still run, and waits for them, so that they take nothing from the next round. */
    @Override
    public void close() {
        threads.shutdownNow();
        try {
            if (!threads.awaitTermination(LONGEST_END.toNanos(), TimeUnit.NANOSECONDS)) {
                throw new IllegalStateException(
                        "callers still run " + LONGEST_END.toSeconds() + " s after their interrupt");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
