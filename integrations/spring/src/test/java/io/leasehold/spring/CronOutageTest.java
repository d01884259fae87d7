package io.leasehold.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.Capability;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderTraits;
import io.leasehold.testing.FlakyProvider.Fault;
import io.leasehold.testing.FlakyProvider.Verb;
import io.leasehold.testing.ManualClock;
import io.leasehold.testing.ScriptedProvider;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.annotation.Bean;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import reactor.core.publisher.Mono;

/** The store is away at the scheduled time of a cron job. Virtual time passes only while a run pauses. */
class CronOutageTest {

    private static final Instant MIDNIGHT = Instant.parse("2030-01-01T00:00:00Z");
    private static final String NIGHTLY = "0 0 0 * * *";
    private static final ProviderTraits FORGETFUL = ProviderTraits.of(Duration.ofMillis(50), Capability.PUSH_WATCH);
    private static final ProviderTraits DURABLE = FORGETFUL.restore(Capability.SURVIVES_RESTART);
    private static final List<String> RUNS = new CopyOnWriteArrayList<>();

    private final ManualClock clock = new ManualClock();
    private final long start = clock.nanoTime();
    private final ScriptedProvider store = new ScriptedProvider(clock, DURABLE);
    private final List<Instance> instances = new ArrayList<>();
    private volatile ProviderTraits traits = DURABLE;
    private Duration outage = Duration.ofDays(1);
    private Runnable afterPause = () -> {};
    private Function<Duration, CompletableFuture<Void>> pause = length -> {
        clock.advance(length);
        if (sinceMidnight().compareTo(outage) >= 0) {
            store.heal();
        }
        afterPause.run();
        return CompletableFuture.completedFuture(null);
    };

    @EnableScheduling
    static class Base {
        @Bean
        ManualScheduler taskScheduler() {
            return new ManualScheduler();
        }
    }

    static class Nightly {
        @Scheduled(cron = NIGHTLY, zone = "UTC")
        @Leased("report")
        void report() {
            RUNS.add("report");
        }
    }

    static class WithPermits {
        @Scheduled(cron = NIGHTLY, zone = "UTC")
        @Leased(value = "report", permits = 2)
        void report() {
            RUNS.add("report");
        }
    }

    static class Reactive {
        @Scheduled(cron = NIGHTLY, zone = "UTC")
        @Leased("report")
        Mono<Void> report() {
            return Mono.fromRunnable(() -> RUNS.add("report"));
        }
    }

    static class WithTwoCrons {
        @Scheduled(cron = NIGHTLY, zone = "UTC")
        @Scheduled(cron = "0 2 1 * * *", zone = "GMT+1")
        @Leased("report")
        void report() {
            RUNS.add("report");
        }
    }

    static class EachTenSeconds {
        @Scheduled(cron = "*/10 * * * * *", zone = "UTC")
        @Leased("report")
        void report() {
            RUNS.add("report");
        }
    }

    @BeforeEach
    void forgetRuns() {
        RUNS.clear();
    }

    @AfterEach
    void close() {
        store.heal();
        instances.forEach(Instance::close);
    }

    private Duration sinceMidnight() {
        return Duration.ofNanos(clock.nanoTime() - start);
    }

    private Instance start(Class<?> job) {
        LeaseClient real = LeaseClient.builder().provider(store).clock(clock).open();
        LeaseClient client = (LeaseClient) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {LeaseClient.class}, (proxy, method, arguments) -> {
                    try {
                        return switch (method.getName()) {
                            case "schedule" -> pause.apply((Duration) arguments[1]);
                            case "traits" -> traits;
                            case "equals" -> System.identityHashCode(proxy) == System.identityHashCode(arguments[0]);
                            default -> method.invoke(real, arguments);
                        };
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
        Instance instance = Instance.of(client, Base.class, job);
        instance.bean(LeasedPostProcessor.class).setClock(new SchedulerClock());
        instances.add(instance);
        return instance;
    }

    private final class SchedulerClock extends Clock {
        @Override
        public Instant instant() {
            return MIDNIGHT.plus(sinceMidnight());
        }

        @Override
        public ZoneId getZone() {
            return ZoneOffset.UTC;
        }

        @Override
        public Clock withZone(ZoneId zone) {
            return this;
        }
    }

    private static void fire(Instance instance) {
        instance.bean(ManualScheduler.class).fireAfter(MIDNIGHT.minusSeconds(1));
    }

    @ParameterizedTest
    @ValueSource(classes = {Nightly.class, WithPermits.class, Reactive.class})
    void aRunHappensOnceWhenTheStoreIsBack(Class<?> job) {
        Instance one = start(job);
        Instance two = start(job);
        outage = Duration.ofSeconds(179);
        store.cut(Fault.REFUSE);
        fire(one);
        fire(two);
        assertThat(RUNS).containsExactly("report");
        assertThat(sinceMidnight()).isEqualTo(outage);
    }

    @ParameterizedTest
    @CsvSource({"DROP_REQUEST", "DROP_ANSWER"})
    void aRunWhoseGrantIsInDoubtHappensOnce(Fault fault) {
        Instance one = start(Nightly.class);
        Instance two = start(Nightly.class);
        outage = Duration.ZERO;
        store.after(Verb.INSPECT, () -> store.cut(fault));
        fire(one);
        fire(two);
        assertThat(RUNS).containsExactly("report");
        assertThat(sinceMidnight()).isPositive();
    }

    @ParameterizedTest
    @CsvSource({"0, 180", "20, 180", "180, 180", "195, 195"})
    void theRepeatsEndThreeMinutesAfterTheScheduledTime(int late, int end) {
        Instance instance = start(Nightly.class);
        clock.advance(Duration.ofSeconds(late));
        store.cut(Fault.REFUSE);
        assertThatThrownBy(() -> fire(instance)).isInstanceOf(LeaseUnavailableException.class);
        assertThat(sinceMidnight()).hasSeconds(end);
    }

    @Test
    void orHalfwayToTheNextRun() {
        Instance instance = start(EachTenSeconds.class);
        clock.advance(Duration.ofSeconds(2));
        store.cut(Fault.REFUSE);
        assertThatThrownBy(() -> fire(instance)).isInstanceOf(LeaseUnavailableException.class);
        assertThat(sinceMidnight()).hasSeconds(5);
    }

    @Test
    void withSeveralCronsTheNextRunOfAnyOfThemCounts() {
        Instance instance = start(WithTwoCrons.class);
        store.cut(Fault.REFUSE);
        assertThatThrownBy(() -> fire(instance)).isInstanceOf(LeaseUnavailableException.class);
        assertThat(sinceMidnight()).hasSeconds(60);
    }

    @Test
    void theFirstTryHappensHoweverLate() {
        Instance instance = start(Nightly.class);
        clock.advance(Duration.ofHours(1));
        fire(instance);
        assertThat(RUNS).containsExactly("report");
    }

    @Test
    void aStoreThatForgetsAtARestartIsAskedOnce() {
        Instance instance = start(Nightly.class);
        traits = FORGETFUL;
        store.cut(Fault.REFUSE);
        assertThatThrownBy(() -> fire(instance)).isInstanceOf(LeaseUnavailableException.class);
        assertThat(sinceMidnight()).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aClientThatIsNotConnectedYetAsksAgainUnlessItFindsSuchAStore(boolean forgets) {
        Instance instance = start(Nightly.class);
        for (Capability unknown : Capability.values()) {
            traits = traits.withdraw(unknown, "not connected");
        }
        outage = Duration.ZERO;
        afterPause = () -> traits = forgets ? FORGETFUL : DURABLE;
        store.cut(Fault.REFUSE);
        if (forgets) {
            assertThatThrownBy(() -> fire(instance)).isInstanceOf(LeaseUnavailableException.class);
        } else {
            fire(instance);
        }
        assertThat(RUNS).hasSize(forgets ? 0 : 1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aShutdownEndsTheRepeatsWithoutWaitingForThePause(boolean isPausing) throws Exception {
        Instance instance = start(Nightly.class);
        LeasedPostProcessor leased = instance.bean(LeasedPostProcessor.class);
        CompletableFuture<Void> endless = new CompletableFuture<>();
        pause = length -> {
            if (!isPausing) {
                leased.stop();
            }
            return endless;
        };
        store.cut(Fault.REFUSE);
        CompletableFuture<Void> run =
                CompletableFuture.runAsync(() -> fire(instance), task -> new Thread(task).start());
        if (isPausing) {
            await().until(() -> endless.getNumberOfDependents() > 0);
            store.heal();
            leased.stop();
        }
        assertThatThrownBy(() -> run.get(30, TimeUnit.SECONDS))
                .isInstanceOf(ExecutionException.class)
                .hasCauseInstanceOf(LeaseUnavailableException.class);
        assertThat(RUNS).isEmpty();
    }
}
