package io.leasehold.repository;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalDateTime;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.scheduling.support.CronExpression;

/** Drills the how-tos on scheduled jobs. The drill takes the place of the scheduler. */
class JobDrillsTest {

    private static final String PAGE = "run-a-scheduled-job-once";

    @TempDir
    Path directory;

    /** Runs code that has a method {@code fire(Instant)}, and whose job calls {@code report()}. */
    private void drill(PageCode code) throws Exception {
        drillOf(code).runNightlyJob();
    }

    private Drill drillOf(PageCode code) throws Exception {
        return new Drill(code.with("""
                static volatile long currentRun;
                public void serve(long run) throws Exception { currentRun = run; fire(Instant.ofEpochSecond(run)); }
                static void report() { work.perform(currentRun); }
                """), directory);
    }

    private static void requireWrongRuns(DrillWork.Task drill) {
        assertThatThrownBy(drill::run)
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("the work that was done");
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
    void aFixedRateRunsOnceInEachPeriod() throws Exception {
        drillAtItsFixedRate(PageCode.of(PAGE, "class Jobs"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"9h", "11m", "1m"})
    void aMinimumHoldThatDoesNotFitThePeriodIsNoticed(String hold) {
        PageCode code = withMinimumHold(PageCode.of(PAGE, "class Jobs"), hold);
        requireWrongRuns(() -> drillAtItsFixedRate(code));
    }

    private static PageCode withMinimumHold(PageCode code, String hold) {
        return code.replacing("atLeastFor = \"\\w+\"", "atLeastFor = \"" + hold + "\"");
    }

    /** Takes the period that Spring passes to its scheduler. */
    private void drillAtItsFixedRate(PageCode jobs) throws Exception {
        Drill drill = drillOf(jobs.replacing("System.out.*", "report();").with("""
                import org.springframework.scheduling.Trigger;
                import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
                @Component
                @EnableScheduling
                class Scheduler extends ThreadPoolTaskScheduler {
                    Runnable task;
                    Duration period;
                    public ScheduledFuture<?> schedule(Runnable task, Trigger trigger) { return null; }
                    public ScheduledFuture<?> scheduleAtFixedRate(Runnable task, Duration period) { this.task = task; this.period = period; return null; }
                    public Duration period() { return period; }
                    public void fire() { task.run(); }
                }
                public void start() { startSpring(); }
                public Object read() { return bean(Scheduler.class).period(); }
                void fire(Instant time) { bean(Scheduler.class).fire(); }
                """));
        drill.runJobEvery((Duration) drill.instances().get(0).read());
    }

    @Test
    void theCrontabOfTheTutorial() throws Exception {
        drillTheCrontab(ManualTable.page("start/cron-job.md"));
    }

    @Test
    void aCrontabThatKeepsItsKeyUntilTheNextRunIsNoticed() {
        String page = ManualTable.page("start/cron-job.md").replaceAll("--at-least-for \\w+", "--at-least-for 25h");
        requireWrongRuns(() -> drillTheCrontab(page));
    }

    /** Takes the schedule and the hold from the crontab's line. A lease with that hold stands for {@code exec}, which has no virtual time. */
    private void drillTheCrontab(String page) throws Exception {
        Duration period = periodOf("0 " + find("(?m)^((?:[\\d*/,-]+ ){5})leasehold exec", page));
        String hold = find("(?m)^[\\d*].* leasehold exec .*--at-least-for (\\w+)", page);
        PageCode code = new PageCode(DurationStyle.detectAndParse(hold).toString()).with("""
                void fire(Instant time) throws Exception {
                    LeaseSpec spec = LeaseSpec.of("nightly-report").minimumHold(Duration.parse("SHOWN"));
                    leases.tryAcquire(spec).ifPresent(lease -> { try (lease) { report(); } });
                }
                """);
        drillOf(code).runJobEvery(period, Duration.ofSeconds(2));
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
        drillTheReports(PageCode.of("migrate-from-shedlock", "class Reports"));
    }

    /** The page names no schedule, so the period is the drill's: one day. */
    @Test
    void aServiceThatKeepsItsKeyUntilTheNextRunIsNoticed() {
        PageCode code = withMinimumHold(PageCode.of("migrate-from-shedlock", "class Reports"), "25h");
        requireWrongRuns(() -> drillTheReports(code));
    }

    private void drillTheReports(PageCode reports) throws Exception {
        drill(reports.replacing("System.out.*", "report();").with("""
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
        drill(oncePerPeriod(
                PageCode.of("quarkus-and-micronaut", "tryAcquireOncePer").replacing("ofSeconds\\(5\\)", "ofHours(1)")));
    }

    @Test
    void micronautRunsAsOftenAsItsCronExpressionSays() throws Exception {
        String job = Files.readString(
                Path.of("../../examples/micronaut/src/main/java/com/example/micronaut/ReportJob.java"));
        drillOf(oncePerPeriod(PageCode.of("quarkus-and-micronaut", "tryAcquireOncePer")))
                .runJobEvery(periodOf(find("cron = \"(.*?)\"", job)));
    }

    @Test
    void quarkusWithAnInterval() throws Exception {
        String every = find("\"(.*)\"", PageCode.inline("quarkus-and-micronaut", "every = "));
        PageCode call = new PageCode(PageCode.inline("quarkus-and-micronaut", "job.tryAcquireOncePer"));
        drillOf(oncePerPeriod(call.with("Optional<Lease> run = SHOWN;")))
                .runJobEvery(DurationStyle.detectAndParse(every));
    }

    private static Duration periodOf(String cronExpression) {
        CronExpression cron = CronExpression.parse(cronExpression);
        LocalDateTime run = requireNonNull(cron.next(LocalDateTime.of(2030, 1, 1, 0, 0)));
        return Duration.between(run, requireNonNull(cron.next(run)));
    }

    /** Returns the first group of the first match. */
    private static String find(String regex, String text) {
        return Pattern.compile(regex)
                .matcher(text)
                .results()
                .findFirst()
                .orElseThrow(() -> new AssertionError("nothing matches " + regex + " in:\n" + text))
                .group(1);
    }

    /** Completes statements that ask {@code job} for a {@code run}. */
    private static PageCode oncePerPeriod(PageCode statements) {
        return statements.with("""
                final ScheduledJob job = ScheduledJob.of(leases, LeaseSpec.of("report"));
                boolean isStopping;
                void fire(Instant time) throws Exception {
                    SHOWN
                    run.ifPresent(lease -> { try (lease) { report(); } });
                }
                """);
    }
}
