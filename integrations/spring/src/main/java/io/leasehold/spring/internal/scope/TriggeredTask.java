package io.leasehold.spring.internal.scope;

import io.leasehold.spring.internal.base.BeanProxies;
import java.time.Instant;
import java.time.temporal.ChronoField;
import java.util.Arrays;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.scheduling.SchedulingAwareRunnable;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.Trigger;
import org.springframework.scheduling.TriggerContext;
import org.springframework.scheduling.annotation.SchedulingConfigurer;
import org.springframework.scheduling.config.ScheduledTaskRegistrar;
import org.springframework.scheduling.support.CronTrigger;
import org.springframework.scheduling.support.PeriodicTrigger;
import org.springframework.scheduling.support.SimpleTriggerContext;

/** Stands between a scheduler and a task with its trigger, and tells the task's thread which {@link TriggeredRun} it performs. */
public final class TriggeredTask implements SchedulingAwareRunnable, Trigger {

    private final Runnable task;
    private final Trigger trigger;

    /** The times that were planned and have not begun. A scheduler with a thread for each run plans the next one before this one begins. */
    private final Queue<Instant> planned = new ConcurrentLinkedQueue<>();

    TriggeredTask(Runnable task, Trigger trigger) {
        this.task = task;
        this.trigger = trigger;
    }

    /** Returns a scheduler that puts one of these around each task with a trigger. */
    public static TaskScheduler watch(TaskScheduler scheduler) {
        return (TaskScheduler)
                BeanProxies.intercept(scheduler, TaskScheduler.class, "schedule", TriggeredTask::schedule);
    }

    private static @Nullable Object schedule(MethodInvocation call) throws Throwable {
        @Nullable Object[] arguments = call.getArguments();
        // a period begins when its instance starts, so no two instances share a scheduled run
        if (arguments.length == 2
                && arguments[0] instanceof Runnable task
                && arguments[1] instanceof Trigger trigger
                && !(trigger instanceof TriggeredTask || trigger instanceof PeriodicTrigger)) {
            Arrays.fill(arguments, new TriggeredTask(task, trigger));
        }
        return call.proceed();
    }

    /** For the scheduler of {@code @Scheduled}, which need not be a bean. */
    public static final class Configurer implements SchedulingConfigurer {
        @Override
        public void configureTasks(ScheduledTaskRegistrar registrar) {
            TaskScheduler scheduler = registrar.getScheduler();
            if (scheduler != null) {
                registrar.setTaskScheduler(watch(scheduler));
            }
        }
    }

    @Override
    public @Nullable Instant nextExecution(TriggerContext context) {
        Instant next = trigger.nextExecution(context);
        if (next != null) {
            planned.add(next);
            while (planned.size() > 2) { // the scheduler has dropped a run
                planned.poll();
            }
        }
        return next;
    }

    @Override
    public void run() {
        // a trigger that counts from now gives times that no other instance has
        Optional<Instant> time =
                Optional.ofNullable(planned.poll()).filter(instant -> instant.get(ChronoField.NANO_OF_SECOND) == 0);
        time.ifPresentOrElse(
                instant -> new TriggeredRun(instant, after(instant), schedule(), task.toString()).run(task), task);
    }

    private String schedule() {
        return trigger instanceof CronTrigger cron ? cron.getExpression() : "";
    }

    private Optional<Instant> after(Instant time) {
        return trigger instanceof CronTrigger
                ? Optional.ofNullable(trigger.nextExecution(new SimpleTriggerContext(time, time, time)))
                : Optional.empty();
    }

    @Override
    public boolean isLongLived() {
        return task instanceof SchedulingAwareRunnable aware && aware.isLongLived();
    }

    @Override
    public @Nullable String getQualifier() {
        return task instanceof SchedulingAwareRunnable aware ? aware.getQualifier() : null;
    }

    @Override
    public String toString() {
        return task.toString();
    }
}
