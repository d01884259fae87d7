package io.leasehold.spring;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ScheduledFuture;
import org.springframework.scheduling.Trigger;
import org.springframework.scheduling.concurrent.ConcurrentTaskScheduler;
import org.springframework.scheduling.support.SimpleTriggerContext;

/** Runs its tasks when the test says so. */
class ManualScheduler extends ConcurrentTaskScheduler {

    private final Map<Runnable, Trigger> triggered = new LinkedHashMap<>();
    private final List<Runnable> periodic = new ArrayList<>();

    ManualScheduler() {
        super(null);
    }

    @Override
    public ScheduledFuture<?> schedule(Runnable task, Trigger trigger) {
        triggered.put(task, trigger);
        return null;
    }

    @Override
    public ScheduledFuture<?> scheduleWithFixedDelay(Runnable task, Instant start, Duration delay) {
        periodic.add(task);
        return null;
    }

    /** Runs each task with a trigger for its first firing after that time. */
    public void fireAfter(Instant time) {
        triggered.keySet().forEach(task -> fire(task, time));
    }

    public void fireFirstAfter(Instant time) {
        fire(triggered.keySet().iterator().next(), time);
    }

    private void fire(Runnable task, Instant time) {
        triggered.get(task).nextExecution(new SimpleTriggerContext(Clock.fixed(time, ZoneOffset.UTC)));
        task.run();
    }

    public void runPeriodic() {
        periodic.forEach(Runnable::run);
    }
}
