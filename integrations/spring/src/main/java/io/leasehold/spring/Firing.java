package io.leasehold.spring;

import io.leasehold.Durations;
import java.lang.reflect.Method;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.scheduling.support.ScheduledMethodRunnable;

/**
 * What a scheduler runs a task for: the time that its trigger gave, not the time at which it began. So all instances name it alike, although their
 * clocks differ and some are late.
 *
 * @param next empty if the trigger cannot be asked ahead
 * @param schedule the cron expression; empty if the trigger tells none
 * @param task as the scheduler's task describes itself
 */
record Firing(Instant time, Optional<Instant> next, String schedule, String task) {

    /** Of the clocks of two instances. A clock that is wrong by more must not stop the job of all others. */
    private static final Duration LARGEST_DIFFERENCE = Duration.ofMinutes(1);

    /** Both cover what can happen between the look at the last firing and the grant. */
    private static final Duration SHORTEST_HOLD = Duration.ofMillis(500);

    private static final Duration LONGEST_HOLD = Duration.ofSeconds(10);

    private static final ThreadLocal<@Nullable Firing> OF_THREAD = new ThreadLocal<>();

    static Optional<Firing> current() {
        return Optional.ofNullable(OF_THREAD.get());
    }

    void run(Runnable work) {
        OF_THREAD.set(this);
        try {
            work.run();
        } finally {
            OF_THREAD.remove();
        }
    }

    /** Whether the scheduler itself calls this method. */
    boolean calls(Method method) {
        return task.endsWith("." + method.getName()) && LeaseScope.current().isEmpty();
    }

    /** Whether the task is code of the application, and not a method that Spring calls by its name. */
    static boolean isOfOwnTask() {
        return LeaseScope.current().isEmpty()
                && StackWalker.getInstance()
                        .walk(frames -> frames.map(StackWalker.StackFrame::getClassName)
                                .noneMatch(name -> name.equals(ScheduledMethodRunnable.class.getName())
                                        || name.contains("ScheduledAnnotationReactiveSupport")));
    }

    /** Whether this firing needs no run any more after a run for the last one. */
    boolean isDoneAfter(Instant last, Instant now) {
        return !last.isBefore(time) && last.isBefore(now.plus(LARGEST_DIFFERENCE));
    }

    /** How long a run keeps the key at the least. If it begins late, less, so that the key is free for the next firing. */
    Duration hold(Instant now) {
        Duration left =
                next.map(later -> Duration.between(now, later).dividedBy(2)).orElse(Duration.ZERO);
        return Durations.max(SHORTEST_HOLD, Durations.min(left, LONGEST_HOLD));
    }

    /** For a job whose next firing may come from another schedule. */
    Firing withoutNext() {
        return new Firing(time, Optional.empty(), schedule, task);
    }

    /** How long a run may wait for another job that has its key. */
    Duration patience(Instant now) {
        return Durations.max(
                Duration.ZERO, next.map(later -> Duration.between(now, later)).orElse(LARGEST_DIFFERENCE));
    }
}
