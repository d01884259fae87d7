package io.leasehold.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.leasehold.Durations;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseScheduler;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** The tasks that recipes have scheduled and that have not begun. None is dropped in silence when the client closes. */
final class ScheduledTasks {

    private final ClientThreads threads;
    private final LeaseClock clock;

    @GuardedBy("this")
    private final Set<Task> waiting = new LinkedHashSet<>();

    @GuardedBy("this")
    private boolean isClosed;

    private static final class Task {
        private final CompletableFuture<Void> result = new CompletableFuture<>();
        private final Runnable work;
        private final long dueNanos;

        private Task(Runnable work, long dueNanos) {
            this.work = work;
            this.dueNanos = dueNanos;
        }
    }

    ScheduledTasks(ClientThreads threads, LeaseClock clock) {
        this.clock = clock;
        this.threads = threads;
    }

    CompletableFuture<Void> schedule(Runnable work, Duration delay) {
        Duration bounded = Durations.min(delay, Timing.FOREVER);
        Task task = new Task(work, clock.nanoTime() + bounded.toNanos());
        synchronized (this) {
            if (isClosed) {
                return CompletableFuture.failedFuture(new IllegalStateException(Admission.CLOSED));
            }
            waiting.add(task);
        }
        LeaseScheduler.Timer timer = threads.scheduler.schedule(() -> threads.runUrgently(() -> run(task)), bounded);
        CompletableFuture<Void> unused = task.result.whenComplete((done, error) -> {
            timer.cancel();
            take(task);
        });
        return task.result;
    }

    /** Starts the tasks that are due, in case their timers were lost. */
    void repair() {
        List<Task> due;
        synchronized (this) {
            due = waiting.stream()
                    .filter(task -> clock.nanoTime() - task.dueNanos > 0)
                    .toList();
        }
        due.forEach(task -> threads.complete(() -> run(task)));
    }

    private void run(Task task) {
        if (!task.result.isDone() && take(task)) {
            try {
                task.work.run();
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
            threads.complete(() -> task.result.completeExceptionally(new IllegalStateException(Admission.CLOSED)));
        }
    }
}
