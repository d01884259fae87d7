package io.leasehold.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.Lease;
import io.leasehold.spring.CurrentLease;
import io.leasehold.spring.Leased;
import java.time.Duration;
import java.util.Date;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.quartz.CronScheduleBuilder;
import org.quartz.Job;
import org.quartz.JobBuilder;
import org.quartz.JobDetail;
import org.quartz.JobExecutionContext;
import org.quartz.Scheduler;
import org.quartz.Trigger;
import org.quartz.TriggerBuilder;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.quartz.autoconfigure.QuartzAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;

/** Each instance has a scheduler in memory. Quartz needs no database and no cluster. */
class QuartzTest {

    private static final List<Date> FIRINGS = new CopyOnWriteArrayList<>();
    private static final List<Lease> LEASES_AT_THE_END = new CopyOnWriteArrayList<>();

    private final ApplicationContextRunner application = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(LeaseholdAutoConfiguration.class, QuartzAutoConfiguration.class))
            .withPropertyValues(
                    "leasehold.uri=local:" + UUID.randomUUID(),
                    "spring.quartz.properties.org.quartz.threadPool.threadCount=2",
                    "spring.quartz.wait-for-jobs-to-complete-on-shutdown=true");

    static class ReportJob implements Job {
        @Override
        @Leased(value = "report/#{#context.scheduledFireTime.time}", atLeastFor = "1m", shortLived = true)
        public void execute(JobExecutionContext context) {
            FIRINGS.add(context.getScheduledFireTime());
        }
    }

    static class EachSecond {
        @Bean
        JobDetail report() {
            return JobBuilder.newJob(ReportJob.class).storeDurably().build();
        }

        @Bean
        Trigger eachSecond(JobDetail report) {
            return TriggerBuilder.newTrigger()
                    .forJob(report)
                    .withSchedule(CronScheduleBuilder.cronSchedule("* * * * * ?"))
                    .build();
        }
    }

    @Test
    void eachFiringRunsOnOneInstance() {
        ApplicationContextRunner instance = application.withUserConfiguration(EachSecond.class);
        instance.run(one ->
                instance.run(two -> await().atMost(Duration.ofMinutes(2)).until(() -> FIRINGS.size() >= 5)));
        assertThat(FIRINGS).doesNotHaveDuplicates();
    }

    static class LongJob implements Job {
        @Override
        @Leased("long")
        public void execute(JobExecutionContext context) {
            Lease lease = CurrentLease.find().orElseThrow();
            FIRINGS.add(context.getScheduledFireTime());
            await().during(Duration.ofSeconds(1)).until(lease::isHeld); // while the application closes
            LEASES_AT_THE_END.add(lease);
        }
    }

    static class Once {
        @Bean
        JobDetail job() {
            return JobBuilder.newJob(LongJob.class).storeDurably().build();
        }

        @Bean
        Trigger now(JobDetail job) {
            return TriggerBuilder.newTrigger().forJob(job).startNow().build();
        }

        /** So the scheduler is made before the client, and would be destroyed after it. */
        @Bean
        String schedulerUser(Scheduler scheduler) {
            return "";
        }
    }

    @Test
    void aJobKeepsItsLeaseUntilItHasEnded() {
        int before = FIRINGS.size();
        application
                .withUserConfiguration(Once.class)
                .run(context -> await().atMost(Duration.ofMinutes(2)).until(() -> FIRINGS.size() > before));
        assertThat(LEASES_AT_THE_END).hasSize(1);
    }
}
