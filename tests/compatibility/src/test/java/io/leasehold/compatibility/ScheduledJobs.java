package io.leasehold.compatibility;

import io.leasehold.LeaseClient;
import io.leasehold.spring.LeaseSkippedEvent;
import io.leasehold.spring.LeaseSpecs;
import io.leasehold.spring.Leased;
import io.leasehold.spring.LeasedPostProcessor;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ScheduledFuture;
import org.springframework.context.PayloadApplicationEvent;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.scheduling.Trigger;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.ScheduledAnnotationBeanPostProcessor;
import org.springframework.scheduling.concurrent.ConcurrentTaskScheduler;
import org.springframework.scheduling.support.SimpleTriggerContext;

/**
 * A Spring application with a cron job of each kind: alone on its key, sharing it, and under a permit. The stored samples have hashes of the names of this
 * class and its methods, and of the schedule. So none of these may change.
 */
class ScheduledJobs {

    static final List<String> NAMES = List.of("backUp", "compact", "mail", "report");

    private static final String SCHEDULE = "*/5 * * * * *";
    private static final Instant RUN = Instant.parse("2026-01-01T02:00:00Z");

    @Scheduled(cron = SCHEDULE)
    @Leased(RecipeScenario.PREFIX + "report")
    public void report() {}

    @Scheduled(cron = SCHEDULE)
    @Leased(RecipeScenario.PREFIX + "maintenance")
    public void backUp() {}

    @Scheduled(cron = SCHEDULE)
    @Leased(RecipeScenario.PREFIX + "maintenance")
    public void compact() {}

    @Scheduled(cron = SCHEDULE)
    @Leased(value = RecipeScenario.PREFIX + "mail", permits = 1)
    public void mail() {}

    /** Starts an instance, and lets its scheduler call each job for the same scheduled run as in every other instance. Returns the skipped jobs. */
    static Map<String, LeaseSkippedEvent.Reason> runOnce(LeaseClient client) {
        Map<String, LeaseSkippedEvent.Reason> skipped = new TreeMap<>();
        List<Runnable> tasks = new ArrayList<>();
        try (AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext()) {
            context.getBeanFactory().registerSingleton("leases", client);
            context.registerBean(
                    LeaseSpecs.class, () -> key -> Scenario.spec(key).latestTerm());
            context.registerBean(LeasedPostProcessor.class, () -> {
                LeasedPostProcessor leased = new LeasedPostProcessor(
                        context.getBeanProvider(LeaseClient.class), context.getBeanProvider(LeaseSpecs.class));
                leased.setClock(Clock.fixed(RUN, ZoneOffset.UTC));
                return leased;
            });
            context.registerBean(ScheduledAnnotationBeanPostProcessor.class, () -> {
                ScheduledAnnotationBeanPostProcessor scheduling = new ScheduledAnnotationBeanPostProcessor();
                scheduling.setScheduler(new CollectingScheduler(tasks));
                return scheduling;
            });
            context.registerBean(ScheduledJobs.class, ScheduledJobs::new);
            context.addApplicationListener(event -> {
                if (event instanceof PayloadApplicationEvent<?> any
                        && any.getPayload() instanceof LeaseSkippedEvent skip) {
                    skipped.put(skip.method().getName(), skip.reason());
                }
            });
            context.refresh();
            tasks.stream().sorted(Comparator.comparing(Runnable::toString)).forEach(Runnable::run);
        }
        return skipped;
    }

    /** Plans the first run of each task, and leaves it to the caller. */
    static class CollectingScheduler extends ConcurrentTaskScheduler {

        private final List<Runnable> tasks;

        CollectingScheduler(List<Runnable> tasks) {
            super(null);
            this.tasks = tasks;
        }

        @Override
        public ScheduledFuture<?> schedule(Runnable task, Trigger trigger) {
            trigger.nextExecution(new SimpleTriggerContext(Clock.fixed(RUN.minusSeconds(1), ZoneOffset.UTC)));
            tasks.add(task);
            return null;
        }
    }
}
