package io.leasehold.spring.internal.base;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.ReflectiveMethodInvocation;
import org.springframework.aot.hint.ExecutableMode;
import org.springframework.aot.hint.MemberCategory;
import org.springframework.aot.hint.ReflectionHints;
import org.springframework.aot.hint.TypeReference;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.context.support.DefaultLifecycleProcessor;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.core.task.TaskDecorator;
import org.springframework.core.task.support.TaskExecutorAdapter;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.scheduling.concurrent.ConcurrentTaskExecutor;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
import org.springframework.util.ReflectionUtils;

/**
 * Reads the private and protected members of Spring that have no public getter, and registers their AOT hints. A new version of Spring may rename any
 * of them.
 *
 * <p>Applications without the optional dependencies load this class too, so no field or signature may name a type of those.
 */
public final class SpringInternals {

    private static final String INTERCEPTORS = "interceptorsAndDynamicMethodMatchers";
    private static final String TASK_DECORATOR = "taskDecorator";
    private static final String CONCURRENT_EXECUTOR = "concurrentExecutor";
    private static final String SHUTDOWN_TIMEOUT = "determineShutdownTimeout";
    private static final String TARGET_DATA_SOURCE = "determineTargetDataSource";

    private SpringInternals() {}

    /** Returns all the advice of a call on a proxy, the outermost first. */
    public static List<?> interceptorsOf(MethodInvocation call) {
        return (List<?>) Objects.requireNonNull(ReflectionUtils.getField(Interceptors.FIELD, call));
    }

    /** Finds the field at its first use, so that the other methods work without it. */
    private static final class Interceptors {
        private static final Field FIELD = Objects.requireNonNull(
                ReflectionUtils.findField(ReflectiveMethodInvocation.class, INTERCEPTORS), INTERCEPTORS);

        static {
            ReflectionUtils.makeAccessible(FIELD);
        }
    }

    /** Returns the decorator that is set on one of Spring's executors or schedulers. */
    public static Optional<TaskDecorator> taskDecoratorOf(Object executor) {
        return new DirectFieldAccessor(executor).getPropertyValue(TASK_DECORATOR) instanceof TaskDecorator decorator
                ? Optional.of(decorator)
                : Optional.empty();
    }

    /** Returns the executor to which an adapter passes its tasks. */
    public static Optional<Object> delegateOf(TaskExecutorAdapter adapter) {
        return Optional.ofNullable(new DirectFieldAccessor(adapter).getPropertyValue(CONCURRENT_EXECUTOR));
    }

    /** Returns how long Spring waits for the beans of a phase to stop. Empty if the method is missing or not accessible. */
    public static Optional<Duration> shutdownTimeoutOf(DefaultLifecycleProcessor processor, int phase) {
        Method timeout = ReflectionUtils.findMethod(DefaultLifecycleProcessor.class, SHUTDOWN_TIMEOUT, int.class);
        if (timeout != null
                && timeout.trySetAccessible()
                && ReflectionUtils.invokeMethod(timeout, processor, phase) instanceof Long millis) {
            return Optional.of(Duration.ofMillis(Math.max(0, millis)));
        }
        return Optional.empty();
    }

    /** Returns the data source that an {@link AbstractRoutingDataSource} chooses for the calling thread. Needs {@code spring-jdbc}. */
    public static DataSource targetOf(DataSource routing) {
        Method target =
                Objects.requireNonNull(ReflectionUtils.findMethod(AbstractRoutingDataSource.class, TARGET_DATA_SOURCE));
        ReflectionUtils.makeAccessible(target);
        return (DataSource) Objects.requireNonNull(ReflectionUtils.invokeMethod(target, routing));
    }

    /**
     * Returns the channel from which the calling thread consumes for a {@code SimpleMessageListenerContainer} of RabbitMQ. It has no hints.
     *
     * @throws org.springframework.beans.BeansException if a member is missing
     */
    public static Optional<Object> channelOfThisThread(Object container) {
        // a container that stops keeps its consumers only here
        if (!(new DirectFieldAccessor(container).getPropertyValue("cancellationLock.locks")
                instanceof Map<?, ?> consumers)) {
            return Optional.empty();
        }
        return consumers.keySet().stream()
                .map(DirectFieldAccessor::new)
                .filter(consumer -> Thread.currentThread().equals(consumer.getPropertyValue("thread")))
                .findFirst()
                .map(consumer -> consumer.getPropertyValue("channel"));
    }

    /** Keeps the members that this class reads accessible in a native image. */
    public static void registerHints(ReflectionHints hints, @Nullable ClassLoader loader) {
        hints.registerType(ReflectiveMethodInvocation.class, type -> type.withField(INTERCEPTORS));
        for (Class<?> executor : List.of(
                ThreadPoolTaskExecutor.class,
                SimpleAsyncTaskExecutor.class,
                ThreadPoolTaskScheduler.class,
                TaskExecutorAdapter.class,
                ConcurrentTaskExecutor.class)) {
            hints.registerType(executor, type -> type.withField(TASK_DECORATOR));
        }
        hints.registerType(TaskExecutorAdapter.class, type -> type.withField(CONCURRENT_EXECUTOR));
        hints.registerType(
                DefaultLifecycleProcessor.class,
                type -> type.withMethod(SHUTDOWN_TIMEOUT, TypeReference.listOf(int.class), ExecutableMode.INVOKE));
        hints.registerTypeIfPresent(
                loader,
                "org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource",
                MemberCategory.INVOKE_DECLARED_METHODS);
    }
}
