package io.leasehold.repository;

import static java.time.temporal.ChronoUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.recipe.ScheduledJob;
import io.leasehold.servers.InnoDbLauncher;
import io.leasehold.servers.PostgresLauncher;
import io.leasehold.servers.RunningServer;
import io.leasehold.shedlock.LeaseholdLockProvider;
import io.leasehold.spring.Leased;
import io.leasehold.spring.boot.LeaseholdAutoConfiguration;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.concurrent.SimpleAsyncTaskScheduler;

/**
 * Two instances have a nightly job under {@code @Leased}, one under {@link ScheduledJob} and one under the adapter for ShedLock. Their database stalls as in a
 * dump, or restarts. Each job must begin once, and end once.
 */
@Tag("servers")
class JobOutageDrillsTest {

    private static final List<String> JOBS = List.of("leased", "recipe", "shedlock");
    private static final int INSTANCES = 2;

    @TempDir
    Path directory;

    private final Night night = new Night();
    private final List<AnnotationConfigApplicationContext> instances = new ArrayList<>();
    private RunningServer server;

    static class Night {
        final List<String> begun = new CopyOnWriteArrayList<>();
        final List<String> ended = new CopyOnWriteArrayList<>();
        final CountDownLatch mayEnd = new CountDownLatch(1);
        final AtomicInteger returned = new AtomicInteger();
        volatile Instant due;

        void work(String job) throws InterruptedException {
            begun.add(job);
            mayEnd.await();
            ended.add(job);
        }
    }

    @EnableScheduling
    static class Jobs {
        private final Night night;
        private final LeaseClient leases;

        Jobs(Night night, LeaseClient leases) {
            this.night = night;
            this.leases = leases;
        }

        @Scheduled(cron = "${nightly}", zone = "UTC")
        @Leased("leased")
        void leased() throws InterruptedException {
            night.work("leased");
        }

        @Scheduled(cron = "${nightly}", zone = "UTC")
        void recipe() throws InterruptedException {
            ScheduledJob job = ScheduledJob.of(leases, LeaseSpec.of("recipe").ttl(Duration.ofMinutes(3)));
            Optional<Lease> run = job.tryAcquire(night.due, night.due.plus(Duration.ofDays(1)));
            if (run.isPresent()) {
                try (Lease lease = run.get()) {
                    night.work("recipe");
                    if (!lease.isHeld()) {
                        night.ended.remove("recipe");
                    }
                }
            }
        }

        @Scheduled(cron = "${nightly}", zone = "UTC")
        void shedlock() throws InterruptedException {
            Optional<SimpleLock> lock = new LeaseholdLockProvider(leases)
                    .lock(new LockConfiguration(Instant.now(), "shedlock", Duration.ofHours(1), Duration.ofSeconds(5)));
            if (lock.isPresent()) {
                try {
                    night.work("shedlock");
                } finally {
                    lock.get().unlock();
                }
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"postgresql, restart, before"})
    void aShortOutage(String database, String fault, String when) throws Exception {
        drill(database, fault, when, Duration.ofSeconds(6));
    }

    /** It outlasts the usual TTL, but not the adapter's repeats. */
    @ParameterizedTest
    @Tag("slow")
    @CsvSource({
        "mariadb, stall, before",
        "mariadb, stall, during",
        "postgresql, restart, before",
        "postgresql, restart, during"
    })
    void aLongOutage(String database, String fault, String when) throws Exception {
        drill(database, fault, when, Duration.ofSeconds(20));
    }

    private void drill(String database, String fault, String when, Duration length) throws Exception {
        server = (database.equals("mariadb")
                        ? new InnoDbLauncher(directory, database).options("--innodb-flush-log-at-trx-commit=1")
                        : new PostgresLauncher(directory).options("-c", "fsync=on", "-c", "synchronous_commit=on"))
                .start();
        startInstance("-").close(); // loads the classes, so that the next ones start in time
        night.due = Instant.now().plusSeconds(6).truncatedTo(SECONDS);
        String nightly = DateTimeFormatter.ofPattern("s m H '* * *'").format(night.due.atOffset(ZoneOffset.UTC));
        for (int i = 0; i < INSTANCES; i++) {
            instances.add(startInstance(nightly));
        }
        assertThat(Instant.now()).as("the end of the start").isBefore(night.due.minusSeconds(1));
        if (when.equals("before")) {
            sleepUntil(night.due.minusSeconds(1));
            night.mayEnd.countDown();
        } else {
            await().atMost(Duration.ofMinutes(1)).until(() -> night.begun.size() >= JOBS.size());
        }

        Instant end = Instant.now().plus(length);
        if (fault.equals("stall")) {
            try (Connection dump = DriverManager.getConnection(server.uri());
                    Statement sql = dump.createStatement()) {
                sql.execute("LOCK TABLES leasehold READ");
                sleepUntil(end);
            }
        } else {
            server.process().stop();
            sleepUntil(end);
            server.process().start();
        }
        night.mayEnd.countDown();

        await().atMost(Duration.ofMinutes(1)).until(() -> night.returned.get() == INSTANCES * JOBS.size());
        assertThat(night.begun).as("the runs that have begun").containsExactlyInAnyOrderElementsOf(JOBS);
        assertThat(night.ended).as("the runs that have ended").containsExactlyInAnyOrderElementsOf(JOBS);
    }

    private AnnotationConfigApplicationContext startInstance(String nightly) {
        AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
        context.getEnvironment()
                .getPropertySources()
                .addFirst(new MapPropertySource("drill", Map.of("nightly", nightly, "leasehold.uri", server.uri())));
        context.registerBean(Night.class, () -> night);
        context.registerBean("taskScheduler", SimpleAsyncTaskScheduler.class, () -> {
            SimpleAsyncTaskScheduler scheduler = new SimpleAsyncTaskScheduler();
            scheduler.setTaskDecorator(task -> () -> {
                try {
                    task.run();
                } finally {
                    night.returned.incrementAndGet();
                }
            });
            return scheduler;
        });
        context.register(LeaseholdAutoConfiguration.class, Jobs.class);
        context.refresh();
        return context;
    }

    private static void sleepUntil(Instant time) throws InterruptedException {
        Thread.sleep(Math.max(0, Duration.between(Instant.now(), time).toMillis()));
    }

    @AfterEach
    void stop() {
        night.mayEnd.countDown();
        instances.forEach(AnnotationConfigApplicationContext::close);
        if (server != null) {
            server.close();
        }
    }
}
