package io.leasehold.spring.internal.scope;

import io.leasehold.spring.CurrentLease;
import io.leasehold.spring.Leased;
import io.leasehold.spring.internal.base.SpringInternals;
import java.util.concurrent.DelayQueue;
import java.util.concurrent.FutureTask;
import java.util.concurrent.PriorityBlockingQueue;
import java.util.concurrent.RunnableScheduledFuture;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.core.task.TaskDecorator;
import org.springframework.core.task.support.TaskExecutorAdapter;
import org.springframework.scheduling.concurrent.ConcurrentTaskExecutor;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;

/** Lets leases follow work into Spring's executors. A bean of type {@link TaskDecorator} would switch off the application's own. */
public final class ExecutorLeases {

    private static final Logger LOG = LoggerFactory.getLogger(Leased.class);

    private ExecutorLeases() {}

    public static void decorate(Object bean, String name) {
        if (bean instanceof ThreadPoolTaskExecutor executor) {
            executor.setTaskDecorator(aroundThatOf(executor, name));
        } else if (bean instanceof SimpleAsyncTaskExecutor executor) {
            executor.setTaskDecorator(aroundThatOf(executor, name));
        } else if (bean instanceof ThreadPoolTaskScheduler scheduler) {
            scheduler.setTaskDecorator(aroundThatOf(scheduler, name));
        } else if (delegateOf(bean) instanceof ThreadPoolExecutor pool
                && !ranksAlike(pool, new FutureTask<>(() -> 0), () -> {})) {
            warnOfPriorities(name); // with any decorator, an adapter would submit futures of its own class
        } else if (bean instanceof TaskExecutorAdapter executor) {
            executor.setTaskDecorator(aroundThatOf(executor, name));
        } else if (bean instanceof ConcurrentTaskExecutor executor) {
            executor.setTaskDecorator(aroundThatOf(executor, name));
        }
    }

    private static TaskDecorator aroundThatOf(Object executor, String name) {
        TaskDecorator own = SpringInternals.taskDecoratorOf(executor).orElse(task -> task);
        AtomicBoolean hasWarned = new AtomicBoolean();
        return task -> {
            Runnable plain = own.decorate(task);
            Runnable withLeases = isForLater(task) || isJmsConsumer(task) ? plain : CurrentLease.propagate(plain);
            if (withLeases.equals(plain) || ranksAlike(executor, plain, withLeases)) {
                return withLeases;
            } else if (!hasWarned.getAndSet(true)) {
                warnOfPriorities(name);
            }
            return plain;
        };
    }

    /** Whether the executor's queue would treat the wrapper as it treats the task. One with priorities usually casts to the application's class. */
    private static boolean ranksAlike(@Nullable Object executor, Runnable task, Runnable wrapper) {
        if (!(executor instanceof ThreadPoolExecutor pool)) {
            return executor == null || ranksAlike(delegateOf(executor), task, wrapper);
        } else if (!(pool.getQueue() instanceof PriorityBlockingQueue<Runnable> queue)) {
            return !DelayQueue.class.isInstance(pool.getQueue());
        } else {
            try {
                return queue.comparator() != null && queue.comparator().compare(task, wrapper) == 0;
            } catch (RuntimeException e) {
                return false;
            }
        }
    }

    private static @Nullable Object delegateOf(Object executor) {
        if (executor instanceof ThreadPoolTaskExecutor pool) {
            return pool.getThreadPoolExecutor();
        } else if (executor instanceof ConcurrentTaskExecutor adapter) {
            return adapter.getConcurrentExecutor();
        }
        return executor instanceof TaskExecutorAdapter adapter
                ? SpringInternals.delegateOf(adapter).orElse(null)
                : null;
    }

    private static void warnOfPriorities(String name) {
        LOG.warn(
                "leases do not follow tasks into the executor '{}', because its queue orders them by priority. To fence a task's writes, wrap the work inside it with CurrentLease.propagate",
                name);
    }

    /** A container that stops only pauses these tasks, so they would bring the lease of one leadership into the next. */
    private static boolean isJmsConsumer(Runnable task) {
        return task.getClass()
                .getName()
                .startsWith("org.springframework.jms.listener.DefaultMessageListenerContainer$");
    }

    /** A schedule outlives the lease under which it was made. */
    private static boolean isForLater(Runnable task) {
        return task instanceof RunnableScheduledFuture<?> scheduled
                && (scheduled.isPeriodic() || scheduled.getDelay(TimeUnit.NANOSECONDS) > 0);
    }
}
