package io.leasehold.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.recipe.ScheduledJob;
import io.leasehold.servers.RedisLauncher;
import io.leasehold.servers.RunningServer;
import io.leasehold.shedlock.LeaseholdLockProvider;
import io.leasehold.spring.Leased;
import io.leasehold.tck.ServerProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import net.javacrumbs.shedlock.core.LockConfiguration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.quartz.Job;
import org.quartz.JobBuilder;
import org.quartz.JobDetail;
import org.quartz.JobExecutionContext;
import org.quartz.Trigger;
import org.quartz.TriggerBuilder;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.task.TaskSchedulingAutoConfiguration;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.quartz.autoconfigure.QuartzAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import redis.clients.jedis.Jedis;

/** Jobs stay for the grace period of a Redis with default settings, and requests do not. */
@Tag("servers")
class GracePeriodTest {

    private static final List<String> RUNS = new CopyOnWriteArrayList<>();
    private static final Instant DUE = Instant.now();

    @EnableScheduling
    static class Jobs {
        @Scheduled(fixedRateString = "PT1H")
        @Leased(value = "rate", atLeastFor = "1m")
        public void withRate() {
            RUNS.add("rate");
        }

        @Autowired
        private ObjectProvider<Jobs> bean;

        @Scheduled(fixedRateString = "PT1H")
        public void callsWithFuture() {
            var unused = bean.getObject().withFuture();
        }

        @Scheduled(fixedRateString = "PT1H")
        public void callsInTurn() throws InterruptedException {
            bean.getObject().inTurn();
        }

        @Leased(value = "turn", waitFor = "5s")
        public void inTurn() throws InterruptedException {
            Thread.sleep(1_500);
            RUNS.add("turn");
        }

        @Leased(value = "async", atLeastFor = "1m")
        public CompletableFuture<Boolean> withFuture() {
            return CompletableFuture.completedFuture(RUNS.add("async"));
        }

        @Scheduled(fixedRateString = "PT1H")
        @Leased(value = "permit", permits = 1, atLeastFor = "1m")
        public void withPermit() {
            RUNS.add("permit");
        }

        @Leased("order")
        public void request() {
            RUNS.add("request");
        }

        @Leased("order")
        public CompletableFuture<String> laterRequest() {
            return CompletableFuture.completedFuture("done");
        }

        @Bean
        JobDetail quartz() {
            return JobBuilder.newJob(QuartzJob.class).storeDurably().build();
        }

        @Bean
        Trigger now(JobDetail quartz) {
            return TriggerBuilder.newTrigger().forJob(quartz).startNow().build();
        }
    }

    static class QuartzJob implements Job {
        @Override
        @Leased(value = "quartz", atLeastFor = "1m")
        public void execute(JobExecutionContext context) {
            RUNS.add("quartz");
        }
    }

    private static Stream<Callable<Object>> callsInCode(ApplicationContext instance) {
        LeaseClient client = instance.getBean(LeaseClient.class);
        LockConfiguration lock =
                new LockConfiguration(Instant.now(), "shedlock", Duration.ofHours(1), Duration.ofMinutes(1));
        return Stream.of(
                Executors.callable(
                        () -> new LeaseholdLockProvider(client).lock(lock).ifPresent(held -> {
                            RUNS.add("shedlock");
                            held.unlock();
                        })),
                () -> {
                    try (Lease run = ScheduledJob.of(client, LeaseSpec.of("cron"))
                            .tryAcquire(DUE)
                            .orElse(null)) {
                        return run != null && RUNS.add("cron");
                    }
                });
    }

    private static void assertRequestsFailAtOnce(ApplicationContext instance) {
        Jobs jobs = instance.getBean(Jobs.class);
        assertThatThrownBy(jobs::request)
                .isInstanceOf(LeaseUnavailableException.class)
                .hasMessageContaining("grace period");
        assertThatThrownBy(() -> jobs.laterRequest().join()).hasMessageContaining("grace period");

        Health health = instance.getBean("leaseholdHealthIndicator", HealthIndicator.class)
                .health();
        assertThat(health.getStatus()).isEqualTo(Status.UP);
        assertThat(health.getDetails()).containsKey("gracePeriodLeft");
    }

    @Test
    void eachJobRunsOnceOnOneOfTwoInstances(@TempDir Path directory) {
        ExecutorService threads = Executors.newCachedThreadPool();
        try (RunningServer redis = new RedisLauncher(directory).start();
                Jedis admin = new Jedis("127.0.0.1", redis.port())) {
            ApplicationContextRunner instance = new ApplicationContextRunner()
                    .withConfiguration(AutoConfigurations.of(
                            LeaseholdAutoConfiguration.class,
                            QuartzAutoConfiguration.class,
                            TaskSchedulingAutoConfiguration.class))
                    .withUserConfiguration(Jobs.class)
                    .withPropertyValues("leasehold.uri=" + redis.uri(), "spring.task.scheduling.pool.size=5");
            admin.replicaof("127.0.0.1", ServerProcess.freePort());
            admin.replicaofNoOne();

            instance.run(one -> instance.run(two -> {
                List<Future<Object>> calls = Stream.concat(callsInCode(one), callsInCode(two))
                        .map(threads::submit)
                        .toList();
                assertRequestsFailAtOnce(one);
                assertThat(RUNS).isEmpty();

                for (Future<Object> call : calls) {
                    call.get();
                }
                await().during(Duration.ofSeconds(2))
                        .atMost(Duration.ofSeconds(30))
                        .untilAsserted(() -> assertThat(RUNS)
                                .containsExactlyInAnyOrder(
                                        "rate", "async", "permit", "quartz", "shedlock", "cron", "turn", "turn"));
            }));
        } finally {
            threads.shutdownNow();
        }
    }
}
