package io.leasehold.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.LeaseLostException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.recipe.CountMismatchException;
import io.leasehold.recipe.Permits;
import io.leasehold.spring.LeaseSkippedEvent.Reason;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.EventListener;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** {@code @Leased(permits = 2)} with each kind of method, and with the other attributes. */
class PermitsTest {

    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final List<String> RUNS = new CopyOnWriteArrayList<>();
    private static final List<Reason> SKIPPED = new CopyOnWriteArrayList<>();

    private final String backEnd = UUID.randomUUID().toString();
    private final List<Instance> instances = new ArrayList<>();
    private final LeaseClient other = LeaseClient.open("local:" + backEnd);
    private final Permits elsewhere = Permits.of(other, LeaseSpec.of("k"), 2);

    @EnableScheduling
    static class Base {
        @Bean
        ManualScheduler taskScheduler() {
            return new ManualScheduler();
        }

        @EventListener
        void skipped(LeaseSkippedEvent event) {
            SKIPPED.add(event.reason());
        }
    }

    static class Calls {
        @Leased(value = "k", permits = 2)
        <T> T under(Supplier<T> work) {
            return work.get();
        }

        @Leased(value = "k", permits = 2)
        void mayRun() {
            RUNS.add("mayRun");
        }

        @Leased(value = "k", permits = 2)
        CompletableFuture<String> later(CompletableFuture<String> work) {
            return work;
        }

        @Leased(value = "k", permits = 2, waitFor = "1m")
        <T> Mono<T> mono(Mono<T> work) {
            return work;
        }

        @Leased(value = "k", permits = 2, atLeastFor = "10m", ttl = "1m")
        Duration twiceInTenMinutes(LeaseClient client, Lease lease) throws InterruptedException {
            return client.inspect(lease.key()).orElseThrow().ttl();
        }

        @Leased(value = "k", permits = 2, atMostFor = "100ms")
        void hang() throws InterruptedException {
            new CountDownLatch(1).await();
        }

        @Leased(value = "tenant/#{#id}", permits = 2, shortLived = true)
        String ofTenant(int id, Lease lease) {
            return lease.key();
        }
    }

    private <T> T start(Class<T> bean) {
        instances.add(Instance.of(backEnd, Base.class, bean));
        return instances.get(instances.size() - 1).bean(bean);
    }

    @AfterEach
    void close() {
        instances.forEach(Instance::close);
        other.close();
        RUNS.clear();
        SKIPPED.clear();
    }

    private List<String> taken() throws InterruptedException {
        return other.admin().list("k/", PATIENCE).stream()
                .filter(LeaseRecord::namesLease)
                .map(LeaseRecord::key)
                .toList();
    }

    @Test
    void twoFuturesHoldThePermitsAndAThirdCallIsSkippedOrRefused() throws Exception {
        Calls here = start(Calls.class);
        Calls there = start(Calls.class);
        CompletableFuture<String> work = new CompletableFuture<>();
        List<CompletableFuture<String>> results = List.of(here.later(work), there.later(work));

        here.mayRun();
        assertThat(SKIPPED).containsExactly(Reason.KEY_TAKEN);
        assertThatThrownBy(() -> there.under(() -> 1))
                .isInstanceOf(LeaseHeldByOtherException.class)
                .hasMessageContaining("k/~permits/permit-");

        work.complete("done");
        assertThat(results).allMatch(result -> result.join().equals("done"));
        here.mayRun();
        assertThat(RUNS).containsExactly("mayRun");
        assertThat(taken()).isEmpty();
    }

    @Test
    void nestedCallsNeedNoSecondPermit() throws Exception {
        Calls calls = start(Calls.class);
        try (Lease one = elsewhere.acquire(PATIENCE)) {
            String inner =
                    calls.under(() -> calls.under(() -> CurrentLease.fence().key()));
            assertThat(inner).startsWith("k/~permits/permit-").isNotEqualTo(one.key());

            Mono<String> onAnotherThread = Mono.delay(Duration.ofMillis(1)).then(calls.mono(Mono.just("inner")));
            assertThat(calls.mono(onAnotherThread).block(PATIENCE)).isEqualTo("inner");
        }
    }

    @Test
    void manySubscribersTakeTurnsAndOneThatCancelsLeavesNothingBehind() throws Exception {
        Calls calls = start(Calls.class);
        try (Lease one = elsewhere.acquire(PATIENCE);
                Lease two = elsewhere.acquire(PATIENCE)) {
            Disposable waiting = calls.mono(Mono.just(1)).subscribe();
            await().atMost(PATIENCE).until(() -> taken().size() == 3);
            waiting.dispose();
            await().atMost(PATIENCE).until(() -> taken().size() == 2);
        }

        AtomicInteger running = new AtomicInteger();
        Mono<Integer> work = Mono.fromSupplier(running::incrementAndGet)
                .delayElement(Duration.ofMillis(2))
                .doOnNext(beside -> running.decrementAndGet());
        assertThat(Flux.range(0, 100)
                        .flatMap(i -> calls.mono(work))
                        .collectList()
                        .block(PATIENCE))
                .hasSize(100)
                .allMatch(beside -> beside <= 2);
    }

    @Test
    void theTimesOfTheAnnotationHoldForEachPermit() throws Exception {
        Calls calls = start(Calls.class);
        assertThatThrownBy(calls::hang).isInstanceOf(LeaseLostException.class);
        await().atMost(PATIENCE).until(() -> taken().isEmpty());

        assertThat(calls.twiceInTenMinutes(other, null)).isEqualTo(Duration.ofMinutes(1));
        assertThat(calls.twiceInTenMinutes(other, null)).isEqualTo(Duration.ofMinutes(1));
        assertThatThrownBy(() -> calls.twiceInTenMinutes(other, null)).isInstanceOf(LeaseHeldByOtherException.class);
    }

    @Test
    void shortLivedPermitsLeaveNoRecord() throws Exception {
        assertThat(start(Calls.class).ofTenant(7, null)).startsWith("tenant/7/~permits/permit-");
        instances.get(0).close();
        assertThat(other.admin().list("tenant/", PATIENCE)).isEmpty();
    }

    @Test
    void anotherNumberIsAnErrorAlsoForAMethodThatMayBeSkipped() throws Exception {
        Calls calls = start(Calls.class);
        try (Lease ofThree = Permits.of(other, LeaseSpec.of("k"), 3).acquire(PATIENCE)) {
            assertThatThrownBy(calls::mayRun)
                    .isInstanceOf(CountMismatchException.class)
                    .hasMessageContaining("'k' has 2 permits here, but 3 for");
            assertThatThrownBy(() -> calls.mono(Mono.just(1)).block(PATIENCE))
                    .isInstanceOf(CountMismatchException.class);
        }
    }

    private void fireOnAll(Instant after) {
        instances.forEach(instance -> instance.bean(ManualScheduler.class).fireAfter(after));
    }

    static class Job {
        @Scheduled(cron = "* * * * * *")
        @Leased(value = "k", permits = 2)
        void run() {
            RUNS.add(CurrentLease.fence().key());
        }
    }

    @Test
    void aFiringRunsOnceAlthoughAnotherPermitIsFree() {
        start(Job.class);
        start(Job.class);
        fireOnAll(Instant.now());
        assertThat(RUNS).singleElement().asString().startsWith("k/~permits/permit-");
        assertThat(SKIPPED).containsExactly(Reason.RUN_ELSEWHERE);
    }

    @Test
    void aFiringIsSkippedIfAllPermitsAreHeld() throws Exception {
        start(Job.class);
        try (Lease one = elsewhere.acquire(PATIENCE);
                Lease two = elsewhere.acquire(PATIENCE)) {
            fireOnAll(Instant.now());
        }
        assertThat(RUNS).isEmpty();
        assertThat(SKIPPED).containsExactly(Reason.KEY_TAKEN);
    }

    static class TwoJobs {
        @Scheduled(cron = "0 0 * * * *")
        @Leased(value = "k", permits = 2)
        void load() {
            RUNS.add("load");
        }

        @Scheduled(fixedDelay = 1_000)
        @Leased(value = "k", permits = 2)
        void poll() {
            RUNS.add("poll");
        }
    }

    @Test
    void aFiringWaitsForAPermitIfOtherJobsShareTheKey() throws Exception {
        start(TwoJobs.class);
        ManualScheduler scheduler = instances.get(0).bean(ManualScheduler.class);
        try (Lease one = elsewhere.acquire(PATIENCE)) {
            scheduler.runPeriodic();
            Lease two = elsewhere.acquire(PATIENCE);
            scheduler.runPeriodic();
            CompletableFuture<Void> firing = CompletableFuture.runAsync(() -> scheduler.fireAfter(Instant.now()));
            await().atMost(PATIENCE).until(() -> taken().size() == 3);
            two.close();
            firing.join();
        }
        assertThat(RUNS).containsExactly("poll", "load");
        assertThat(SKIPPED).containsExactly(Reason.KEY_TAKEN);
    }

    static class TooMany {
        @Leased(value = "k", permits = 1_025)
        void run() {}
    }

    static class Negative {
        @Leased(value = "k", permits = -1)
        void run() {}
    }

    static class LongName {
        @Leased(value = "${name}", permits = 2)
        void run() {}
    }

    static class Plain {
        @Leased("k")
        void run() {}
    }

    static class Three {
        @Leased(value = "k", permits = 3)
        void run() {}
    }

    static class Changing {
        @Leased(value = "k", permits = 3, permitsChangingFrom = 2)
        int number(Lease lease) {
            return Permits.numberOf(lease);
        }
    }

    @Test
    void aNewVersionWithMorePermitsRunsBesideTheOldOne() throws Exception {
        try (Lease one = elsewhere.acquire(PATIENCE);
                Lease two = elsewhere.acquire(PATIENCE)) {
            assertThat(start(Changing.class).number(null)).isEqualTo(2);
            assertThat(taken()).containsExactlyInAnyOrder(one.key(), two.key());
        }
    }

    static class Many {
        @Leased(value = "k", permits = 1_000)
        String key(Lease lease) {
            return lease.key();
        }
    }

    @Test
    void eachCallTakesThePermitThatTheLastOneHasReleased() {
        Many many = start(Many.class);
        assertThat(Stream.generate(() -> many.key(null)).limit(20).distinct()).hasSize(1);
    }

    static class ChangingWithoutPermits {
        @Leased(value = "k", permitsChangingFrom = 2)
        void run() {}
    }

    @Test
    void anApplicationWithWrongPermitsDoesNotStart() {
        assertThatThrownBy(() -> start(ChangingWithoutPermits.class))
                .hasStackTraceContaining("permitsChangingFrom needs permits");
        assertThatThrownBy(() -> start(TooMany.class))
                .hasStackTraceContaining("permits is 1025; it must be from 1 to 1024");
        assertThatThrownBy(() -> start(Negative.class)).hasStackTraceContaining("permits is -1");
        assertThatThrownBy(() -> Instance.of(
                        backEnd,
                        context -> context.getBeanFactory()
                                .addEmbeddedValueResolver(text -> text.replace("${name}", "n".repeat(481))),
                        LongName.class))
                .hasStackTraceContaining("481 UTF-8 bytes; the limit is 480");
        assertThatThrownBy(() -> Instance.of(backEnd, Calls.class, Plain.class))
                .hasStackTraceContaining("'k' has no permits here, but permits = 2 in");
        assertThatThrownBy(() -> Instance.of(backEnd, Calls.class, Three.class))
                .hasStackTraceContaining("'k' has permits = 3 here, but permits = 2 in");
    }
}
