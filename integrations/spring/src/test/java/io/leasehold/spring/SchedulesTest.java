package io.leasehold.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.LeaseSpec;
import io.leasehold.spring.LeaseSkippedEvent.Reason;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.EventListener;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.SchedulingConfigurer;
import org.springframework.scheduling.support.CronTrigger;
import org.springframework.web.bind.annotation.PostMapping;
import reactor.core.publisher.Mono;

/** Two instances fire one after the other. Whatever the schedule looks like, each job runs once for a firing, and no other run is dropped. */
class SchedulesTest {

    private static final String EACH_SECOND = "* * * * * *";
    private static final List<String> RUNS = new CopyOnWriteArrayList<>();
    private static final List<Reason> SKIPPED = new CopyOnWriteArrayList<>();

    private final String backEnd = UUID.randomUUID().toString();
    private final List<Instance> instances = new ArrayList<>();

    @EnableScheduling
    static class Base {
        @Bean
        ManualScheduler taskScheduler() {
            return new ManualScheduler();
        }

        @Bean
        String plan() {
            return EACH_SECOND;
        }

        @EventListener
        void skipped(LeaseSkippedEvent event) {
            SKIPPED.add(event.reason());
        }
    }

    private void start(Class<?>... beans) {
        RUNS.clear();
        SKIPPED.clear();
        Class<?>[] all = Stream.concat(Stream.of(Base.class), Stream.of(beans)).toArray(Class<?>[]::new);
        instances.add(Instance.of(backEnd, all));
        instances.add(Instance.of(backEnd, all));
    }

    private void fire() {
        Instant now = Instant.now();
        instances.forEach(instance -> instance.bean(ManualScheduler.class).fireAfter(now));
    }

    @AfterEach
    void close() {
        instances.forEach(Instance::close);
    }

    static class SharedKey {
        @Scheduled(cron = EACH_SECOND)
        @Leased("stock")
        void load() {
            RUNS.add("load");
        }

        @Scheduled(cron = EACH_SECOND)
        @Leased("stock")
        void export() {
            RUNS.add("export");
        }
    }

    @Test
    void twoJobsOfOneKeyEachRunOnce() {
        start(SharedKey.class);
        fire();
        assertThat(RUNS).containsExactlyInAnyOrder("load", "export");
        assertThat(SKIPPED).containsExactly(Reason.RUN_ELSEWHERE, Reason.RUN_ELSEWHERE);
    }

    static class ShortLived {
        @Leased(value = "order/#{#id}", shortLived = true)
        void pay(int id) {
            RUNS.add("pay");
        }

        @Scheduled(cron = EACH_SECOND)
        @Leased(value = "sum", shortLived = true)
        void sum() {
            RUNS.add("sum");
        }
    }

    @Test
    void aShortLivedKeyLosesItsRecordButTheLastFiringOfAJobStays() throws InterruptedException {
        start(ShortLived.class);
        instances.get(0).bean(ShortLived.class).pay(7);
        fire();
        assertThat(RUNS).containsExactly("pay", "sum");
        LeaseClient other = instances.get(1).bean(LeaseClient.class);
        assertThat(other.inspect("order/7")).isPresent();
        instances.get(0).bean(LeaseClient.class).close();
        assertThat(other.inspect("order/7")).isEmpty();
        assertThat(other.inspect("sum").orElseThrow().attributes()).doesNotContainKey(LeaseSpec.SHORT_LIVED);
    }

    static class TwoSchedules {
        @Scheduled(cron = "0 0 2 * * *")
        @Scheduled(cron = "1 0 2 * * *")
        @Leased("two")
        void run() {
            RUNS.add("two");
        }
    }

    @Test
    void aRunDoesNotKeepTheKeyUntilTheFiringOfAnotherSchedule() throws InterruptedException {
        start(TwoSchedules.class);
        Instant due = LocalDate.now(ZoneId.systemDefault())
                .atTime(2, 0)
                .atZone(ZoneId.systemDefault())
                .toInstant();
        instances.get(0).bean(LeasedPostProcessor.class).setClock(Clock.fixed(due, ZoneId.systemDefault()));
        instances.get(0).bean(ManualScheduler.class).fireFirstAfter(due.minusSeconds(1));
        assertThat(RUNS).isNotEmpty();
        assertThat(instances.get(0).bean(LeaseClient.class).inspect("two").orElseThrow())
                .matches(record -> !record.attributes().containsKey(LeaseSpec.MINIMUM_HOLD)
                        || record.ttl().compareTo(Duration.ofSeconds(1)) < 0);
    }

    static class Mixed {
        static final Semaphore GO_ON = new Semaphore(0);

        @Scheduled(cron = "0 0 0 1 1 *")
        @Scheduled(fixedDelay = 1_000)
        @Leased("mixed")
        void run() {
            RUNS.add("mixed");
            GO_ON.acquireUninterruptibly();
        }
    }

    @Test
    void aFiringWaitsForAPeriodicRunAndKeepsNoneOut() {
        start(Mixed.class);
        CompletableFuture<Void> periodic = CompletableFuture.runAsync(
                instances.get(1).bean(ManualScheduler.class)::runPeriodic, task -> new Thread(task).start());
        await().until(() -> RUNS.size() == 1);
        CompletableFuture<Void> firing = CompletableFuture.runAsync(
                () -> instances.get(0).bean(ManualScheduler.class).fireAfter(Instant.now()),
                task -> new Thread(task).start());
        await().until(() -> !instances
                .get(0)
                .bean(LeaseClient.class)
                .inspect("mixed")
                .orElseThrow()
                .queue()
                .isEmpty());
        Mixed.GO_ON.release(4);
        CompletableFuture.allOf(periodic, firing).join();
        instances.forEach(instance -> instance.bean(ManualScheduler.class).runPeriodic());
        assertThat(RUNS).hasSize(4);
    }

    static class Nightly {
        @Scheduled(cron = "#{@plan}", zone = "IST")
        @Leased(value = "nightly", atMostFor = "#{'1h'}")
        int run() {
            RUNS.add("nightly");
            return 1;
        }
    }

    @Test
    void aJobWithExpressionsAndAResultRunsOnceAndFailsNowhere() {
        start(Nightly.class);
        fire();
        assertThat(RUNS).hasSize(1);
        assertThat(SKIPPED).containsExactly(Reason.RUN_ELSEWHERE);
    }

    static class Poller {
        @Autowired
        Nightly job;

        @Scheduled(fixedDelay = 1_000)
        void poll() {
            job.run();
            job.run();
        }
    }

    @Test
    void aCallFromAnotherScheduledMethodIsNoFiring() {
        start(Nightly.class, Poller.class);
        instances.forEach(instance -> instance.bean(ManualScheduler.class).runPeriodic());
        assertThat(RUNS).hasSize(4);
    }

    static class Export {
        @Leased("export")
        void run(String part) {
            RUNS.add(part);
        }
    }

    static class InCode {
        @Bean
        SchedulingConfigurer schedule(Export export) {
            return tasks -> tasks.addCronTask(() -> List.of("a", "b").forEach(export::run), EACH_SECOND);
        }
    }

    @Test
    void aScheduleInCodeRunsAllItsCallsOnOneInstance() {
        start(Export.class, InCode.class);
        instances.forEach(instance -> instance.bean(TaskScheduler.class)
                .schedule(() -> instance.bean(Export.class).run("c"), new CronTrigger(EACH_SECOND)));
        fire();
        assertThat(RUNS).containsExactly("a", "b", "c");
    }

    @Test
    void aCallWithDataUnderAScheduleInCodeThrowsIfItsKeyIsBusyWithOtherWork() throws InterruptedException {
        start(Export.class, InCode.class);
        try (Lease other = instances.get(0).bean(LeaseClient.class).acquire("export")) {
            assertThatThrownBy(this::fire).isInstanceOf(LeaseHeldByOtherException.class);
        }
        assertThat(SKIPPED).isEmpty();
    }

    static class Ledger {
        @Leased("ledger")
        void book(int units) {
            RUNS.add("book " + units);
        }

        @Leased("ledger/sum")
        int book() {
            RUNS.add("sum");
            return 1;
        }
    }

    static class SameName {
        @Autowired
        Ledger ledger;

        @Scheduled(cron = EACH_SECOND)
        void book() {
            ledger.book(1);
            ledger.book();
        }
    }

    @Test
    void onlyAMethodWithoutDataIsTakenForTheScheduledOneOfItsName() {
        start(Ledger.class, SameName.class);
        fire();
        assertThat(RUNS).containsExactly("book 1", "sum", "book 1");
    }

    static class AlsoByHand {
        @PostMapping
        @Scheduled(cron = EACH_SECOND)
        @Leased("refresh")
        void refresh() {}
    }

    @Test
    void theCronRunOfAWebHandlerIsSkippedAndItsRequestThrows() throws InterruptedException {
        start(AlsoByHand.class);
        try (Lease other = instances.get(0).bean(LeaseClient.class).acquire("refresh")) {
            fire();
            assertThatThrownBy(instances.get(1).bean(AlsoByHand.class)::refresh)
                    .isInstanceOf(LeaseHeldByOtherException.class);
        }
        assertThat(SKIPPED).containsExactly(Reason.KEY_TAKEN, Reason.KEY_TAKEN);
    }

    static class Reactive {
        @Scheduled(cron = EACH_SECOND)
        @Leased("reactive")
        Mono<Void> run() {
            return Mono.fromRunnable(() -> RUNS.add("reactive"));
        }
    }

    @Test
    void aReactiveJobRunsOnce() {
        start(Reactive.class);
        fire();
        await().until(() -> !RUNS.isEmpty());
        assertThat(SKIPPED).containsExactly(Reason.RUN_ELSEWHERE);
    }

    @Test
    void aFiringThatFindsItsKeyTakenSaysSo() throws InterruptedException {
        start(Nightly.class);
        try (Lease other = instances.get(0).bean(LeaseClient.class).acquire("nightly")) {
            fire();
        }
        assertThat(SKIPPED).containsExactly(Reason.KEY_TAKEN, Reason.KEY_TAKEN);
    }
}
