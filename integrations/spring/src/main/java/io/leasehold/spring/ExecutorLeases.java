package io.leasehold.spring;

import java.util.concurrent.RunnableScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.core.task.TaskDecorator;
import org.springframework.core.task.support.TaskExecutorAdapter;
import org.springframework.scheduling.concurrent.ConcurrentTaskExecutor;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;

/** Lets leases follow work into Spring's executors. A bean of type {@link TaskDecorator} would switch off the application's own. */
final class ExecutorLeases {

    private ExecutorLeases() {}

    static void decorate(Object bean) {
        if (bean instanceof ThreadPoolTaskExecutor executor) {
            executor.setTaskDecorator(aroundThatOf(executor));
        } else if (bean instanceof SimpleAsyncTaskExecutor executor) {
            executor.setTaskDecorator(aroundThatOf(executor));
        } else if (bean instanceof ThreadPoolTaskScheduler scheduler) {
            scheduler.setTaskDecorator(aroundThatOf(scheduler));
        } else if (bean instanceof TaskExecutorAdapter executor) {
            executor.setTaskDecorator(aroundThatOf(executor));
        } else if (bean instanceof ConcurrentTaskExecutor executor) {
            executor.setTaskDecorator(aroundThatOf(executor));
        }
    }

    private static TaskDecorator aroundThatOf(Object executor) {
        DirectFieldAccessor fields = new DirectFieldAccessor(executor); // there is no getter
        TaskDecorator own = fields.getPropertyValue("taskDecorator") instanceof TaskDecorator set ? set : task -> task;
        return task -> isForLater(task) ? own.decorate(task) : CurrentLease.propagate(own.decorate(task));
    }

    /** A schedule outlives the lease under which it was made. */
    private static boolean isForLater(Runnable task) {
        return task instanceof RunnableScheduledFuture<?> scheduled
                && (scheduled.isPeriodic() || scheduled.getDelay(TimeUnit.NANOSECONDS) > 0);
    }
}
