package io.leasehold.spring.internal.scope;

import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/** Tells from the stack whether each instance makes the present call by itself. */
@NullMarked
public final class CallOrigin {

    private static final Set<String> SCHEDULERS = Set.of(
            "java.util.TimerThread",
            "java.util.concurrent.ScheduledThreadPoolExecutor$ScheduledFutureTask",
            "org.springframework.scheduling.concurrent.SimpleAsyncTaskScheduler");

    private static final Set<String> STARTERS = Set.of(
            "org.springframework.beans.factory.support.AbstractAutowireCapableBeanFactory",
            "org.springframework.beans.factory.support.DisposableBeanAdapter",
            "org.springframework.boot.SpringApplication",
            "org.springframework.context.support.DefaultLifecycleProcessor");

    /** Reactor runs all work in scheduled executors, also that of a request. So does {@code @Async}, if the only executor is a scheduler. */
    private static final Set<String> HANDED_OVER = Set.of(
            "org.springframework.aop.interceptor.AsyncExecutionInterceptor",
            "reactor.core.scheduler.SchedulerTask",
            "reactor.core.scheduler.WorkerTask");

    private CallOrigin() {}

    /** Whether any scheduler runs the present task, also with a period, or the application starts or stops. */
    public static boolean isSchedulerOrStart() {
        return TriggeredRun.current().isPresent() || hasFrame(frame -> isOfScheduler(frame) || isOfStart(frame));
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

    private static boolean isOfStart(StackWalker.StackFrame frame) {
        String type = frame.getClassName();
        return STARTERS.contains(type)
                || (type.equals("org.springframework.context.support.AbstractApplicationContext")
                        && frame.getMethodName().equals("refresh"));
    }
}
