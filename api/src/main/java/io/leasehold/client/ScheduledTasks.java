package io.leasehold.client;

import io.leasehold.Durations;
import io.leasehold.LeaseScheduler;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** The tasks that recipes have scheduled and that have not begun. None is dropped in silence when the client closes. */
final class ScheduledTasks {

    private final ClientThreads threads;
    private final Set<Task> waiting = new LinkedHashSet<>();
    private boolean isClosed;

    private static final class Task {
        private final CompletableFuture<Void> result = new CompletableFuture<>();
    }

    ScheduledTasks(ClientThreads threads) {
        this.threads = threads;
    }

    CompletableFuture<Void> schedule(Runnable work, Duration delay) {
        Task task = new Task();
        synchronized (this) {
            if (isClosed) {
                return CompletableFuture.failedFuture(new IllegalStateException(OpenCalls.CLOSED));
            }
            waiting.add(task);
        }
        LeaseScheduler.Timer timer = threads.scheduler.schedule(
                () -> threads.complete(() -> run(task, work)), Durations.min(delay, PendingAcquire.FOREVER));
        CompletableFuture<Void> unused = task.result.whenComplete((done, error) -> {
            timer.cancel();
            take(task);
        });
        return task.result;
    }

    private void run(Task task, Runnable work) {
        if (!task.result.isDone() && take(task)) {
            try {
                work.run();
                task.result.complete(null);
            } catch (RuntimeException | Error e) {
                task.result.completeExceptionally(e);
            }
        }
    }

    private synchronized boolean take(Task task) {
        return waiting.remove(task);
    }

    void close() {
        List<Task> dropped;
        synchronized (this) {
            isClosed = true;
            dropped = List.copyOf(waiting);
            waiting.clear();
        }
        for (Task task : dropped) {
            threads.complete(() -> task.result.completeExceptionally(new IllegalStateException(OpenCalls.CLOSED)));
        }
    }
}
