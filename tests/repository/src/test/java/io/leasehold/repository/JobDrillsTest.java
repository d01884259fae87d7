package io.leasehold.repository;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Drills the how-tos on scheduled jobs. The drill takes the place of the scheduler. */
class JobDrillsTest {

    private static final String PAGE = "run-a-scheduled-job-once";

    @TempDir
    Path directory;

    /** Runs code that has a method {@code fire(Instant)}, and whose job calls {@code report()}. */
    private void drill(PageCode code) throws Exception {
        new Drill(code.with("""
                static volatile long currentRun;
                public void serve(long run) throws Exception { currentRun = run; fire(Instant.ofEpochSecond(run)); }
                static void report() { work.perform(currentRun); }
                """), directory).runNightlyJob();
    }

    @Test
    void anyScheduler() throws Exception {
        drill(PageCode.of(PAGE, "onSchedule").with("""
                void fire(Instant time) throws Exception { onSchedule(time); }
                void writeReport(Fence fence) { report(); }
                """));
    }

    @Test
    void springWithCron() throws Exception {
        drill(PageCode.of(PAGE, "class Jobs")
                .replacing("System.out.*", "report();")
                .with("""
                import org.springframework.scheduling.Trigger;
                import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
                import org.springframework.scheduling.support.SimpleTriggerContext;
                @Component
                @EnableScheduling
                class Scheduler extends ThreadPoolTaskScheduler {
                    Runnable task;
                    Trigger trigger;
                    public ScheduledFuture<?> schedule(Runnable task, Trigger trigger) { this.task = task; this.trigger = trigger; return null; }
                    public ScheduledFuture<?> scheduleAtFixedRate(Runnable task, Duration period) { return null; }
                    public void fire(Clock before) { trigger.nextExecution(new SimpleTriggerContext(before)); task.run(); }
                }
                public void start() { startSpring(); }
                void fire(Instant time) {
                    bean(LeasedPostProcessor.class).setClock(Clock.fixed(time, ZoneId.systemDefault()));
                    bean(Scheduler.class).fire(Clock.fixed(time.minusSeconds(1), ZoneId.systemDefault()));
                }
                """));
    }

    @Test
    void springWithAFixedRate() throws Exception {
        drill(PageCode.of(PAGE, "class Jobs")
                .replacing("System.out.*", "report();")
                .with("""
                public void start() { startSpring(); }
                void fire(Instant time) { bean(Jobs.class).importPrices(); }
                """));
    }

    @Test
    void quartz() throws Exception {
        drill(PageCode.of(PAGE, "scheduledFireTime").with("""
                public record JobExecutionContext(Date scheduledFireTime) {}
                @Component
                class Job {
                    SHOWN
                    public void execute(JobExecutionContext context) { report(); }
                }
                public void start() { startSpring(); }
                void fire(Instant time) { bean(Job.class).execute(new JobExecutionContext(Date.from(time))); }
                """));
    }

    @Test
    void shedLockWithOurProvider() throws Exception {
        drill(PageCode.of("migrate-from-shedlock", "class Locks").with("""
                import net.javacrumbs.shedlock.core.*;
                public void start() { startSpring(); }
                void fire(Instant time) {
                    var lock = new LockConfiguration(ClockProvider.now(), "report", Duration.ofHours(1), Duration.ofMinutes(5));
                    new DefaultLockingTaskExecutor(bean(LockProvider.class)).executeWithLock((Runnable) Page::report, lock);
                }
                """));
    }

    @Test
    void aServiceThatHadASchedulerLock() throws Exception {
        drill(PageCode.of("migrate-from-shedlock", "class Reports")
                .replacing("System.out.*", "report();")
                .with("""
                public void start() { startSpring(); }
                void fire(Instant time) { bean(Reports.class).write(7); }
                """));
    }

    /** Leaves out the annotations. {@code TwoInstancesTest} runs the example in the real framework. */
    @Test
    void quarkus() throws Exception {
        drill(PageCode.of("quarkus-and-micronaut", "class ReportJob")
                .replacing("@Scheduled.*ConcurrentExecution.SKIP.*", "")
                .replacing("@Startup|@Singleton|@Observes|System.out.*", "")
                .replacing("Thread.sleep.*", "Page.report();")
                .with("""
                record ShutdownEvent() {}
                record Trigger(Instant getNextFireTime) {}
                record ScheduledExecution(Instant getScheduledFireTime, Trigger getTrigger) {}
                final ReportJob job = new ReportJob(leases);
                public void start() { closedAtShutdown(() -> job.awaitRun(new ShutdownEvent())); }
                void fire(Instant time) throws Exception { job.report(new ScheduledExecution(time, new Trigger(time.plus(Duration.ofDays(1))))); }
                """));
    }

    /** Has the period that the page advises for a daily job. */
    @Test
    void micronaut() throws Exception {
        drill(PageCode.of("quarkus-and-micronaut", "tryAcquireOncePer")
                .replacing("ofSeconds\\(5\\)", "ofHours(1)")
                .with("""
                final ScheduledJob job = ScheduledJob.of(leases, LeaseSpec.of("report"));
                boolean isStopping;
                void fire(Instant time) throws Exception {
                    SHOWN
                    run.ifPresent(lease -> { try (lease) { report(); } });
                }
                """));
    }
}
