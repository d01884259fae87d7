package io.leasehold.spring.internal.scope;

import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/** Tells from the stack who makes the present call. That is a guess, so it may let a call wait longer, but never decides whether one is skipped. */
@NullMarked
public final class CallOrigin {

    private static final Set<String> SCHEDULERS = Set.of(
            "java.util.TimerThread",
            "java.util.concurrent.ScheduledThreadPoolExecutor$ScheduledFutureTask",
            "org.springframework.scheduling.concurrent.SimpleAsyncTaskScheduler");

    private static final String RABBIT_CONTAINERS = "org.springframework.amqp.rabbit.listener.";

    /** The packages of the brokers' listener containers. */
    private static final Set<String> CONTAINERS = Set.of(
            RABBIT_CONTAINERS,
            "io.awspring.cloud.sqs.listener.",
            "org.springframework.amqp.client.listener.",
            "org.springframework.amqp.rabbitmq.client.listener.",
            "org.springframework.jms.listener.",
            "org.springframework.kafka.listener.",
            "org.springframework.pulsar.listener.");

    /** Reactor runs all work in scheduled executors, also that of a request. So does {@code @Async}, if the only executor is a scheduler. */
    private static final Set<String> HANDED_OVER = Set.of(
            "org.springframework.aop.interceptor.AsyncExecutionInterceptor",
            "reactor.core.scheduler.SchedulerTask",
            "reactor.core.scheduler.WorkerTask");

    private CallOrigin() {}

    /** Whether the present thread handles a broker's message. */
    public static boolean isBroker() {
        return hasFrame(frame -> CONTAINERS.stream().anyMatch(frame.getClassName()::startsWith));
    }

    /** Whether the present thread handles a message of RabbitMQ. */
    public static boolean isRabbit() {
        return hasFrame(frame -> frame.getClassName().startsWith(RABBIT_CONTAINERS));
    }

    /** Whether any scheduler runs the present task, also with a period. */
    public static boolean isScheduler() {
        return TriggeredRun.current().isPresent() || hasFrame(CallOrigin::isOfScheduler);
    }

    private static boolean hasFrame(Predicate<StackWalker.StackFrame> wanted) {
        return StackWalker.getInstance()
                .walk(frames -> frames.takeWhile(frame -> !HANDED_OVER.contains(frame.getClassName()))
                        .anyMatch(wanted));
    }

    private static boolean isOfScheduler(StackWalker.StackFrame frame) {
        String type = frame.getClassName();
        return SCHEDULERS.contains(type)
                || type.startsWith("org.quartz.")
                || (type.startsWith("org.springframework.scheduling.support.") && type.endsWith("Runnable"));
    }
}
