package io.leasehold.spring.internal.scope;

import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** Tells from the stack whether each instance makes the present call by itself. */
@NullMarked
public final class CallOrigin {

    private static final Set<String> SCHEDULERS_AND_STARTERS = Set.of(
            "java.util.TimerThread",
            "java.util.concurrent.ScheduledThreadPoolExecutor$ScheduledFutureTask",
            "org.springframework.beans.factory.support.AbstractAutowireCapableBeanFactory",
            "org.springframework.beans.factory.support.DisposableBeanAdapter",
            "org.springframework.boot.SpringApplication",
            "org.springframework.context.support.DefaultLifecycleProcessor",
            "org.springframework.scheduling.concurrent.SimpleAsyncTaskScheduler");

    /** Reactor runs all work in scheduled executors, also that of a request. So does {@code @Async}, if the only executor is a scheduler. */
    private static final Set<String> HANDED_OVER = Set.of(
            "org.springframework.aop.interceptor.AsyncExecutionInterceptor",
            "reactor.core.scheduler.SchedulerTask",
            "reactor.core.scheduler.WorkerTask");

    private CallOrigin() {}

    /** Whether any scheduler runs the present task, also with a period, or the application starts or stops. */
    public static boolean isSchedulerOrStart() {
        return TriggeredRun.current().isPresent()
                || StackWalker.getInstance()
                        .walk(frames -> frames.takeWhile(frame -> !HANDED_OVER.contains(frame.getClassName()))
                                .anyMatch(CallOrigin::isOfSchedulerOrStart));
    }

    private static boolean isOfSchedulerOrStart(StackWalker.StackFrame frame) {
        String type = frame.getClassName();
        return SCHEDULERS_AND_STARTERS.contains(type)
                || type.startsWith("org.quartz.")
                || (type.startsWith("org.springframework.scheduling.support.") && type.endsWith("Runnable"))
                || (type.equals("org.springframework.context.support.AbstractApplicationContext")
                        && frame.getMethodName().equals("refresh"));
    }
}
