package io.leasehold.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Capability;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.ProviderTraits;
import io.leasehold.testing.FlakyProvider.Fault;
import io.leasehold.testing.FlakyProvider.Verb;
import io.leasehold.testing.ManualClock;
import io.leasehold.testing.ScriptedProvider;
import java.time.Duration;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.core.env.MapPropertySource;
import org.springframework.scheduling.annotation.Scheduled;

/** Which cron jobs get a longer TTL. The calls here are by hand, and get the same one as a scheduled run. */
class RareJobsTest {

    private static final String NIGHTLY = "0 0 3 * * *";
    private static final ProviderTraits WITHOUT_SERVER_CLOCK =
            ProviderTraits.of(Duration.ofMillis(50), Capability.CLOCK_FREE_EXPIRY);

    private final ManualClock clock = new ManualClock();
    private ScriptedProvider store =
            new ScriptedProvider(clock, WITHOUT_SERVER_CLOCK.withdraw(Capability.CLOCK_FREE_EXPIRY, "in any words"));
    private UnaryOperator<LeaseSpec> specs = spec -> spec;
    private String cron = NIGHTLY;

    interface Job {
        void run(Consumer<Lease> work);
    }

    static class Report implements Job {
        @Override
        @Scheduled(cron = "${cron}")
        @Leased(value = "report", atMostFor = "1h", interrupt = false)
        public void run(Consumer<Lease> work) {
            work.accept(CurrentLease.find().orElseThrow());
        }
    }

    static class WithOwnTtl extends Report {
        @Override
        @Leased(value = "report", ttl = "15s")
        public void run(Consumer<Lease> work) {
            super.run(work);
        }
    }

    static class WithPermits extends Report {
        @Override
        @Leased(value = "report", permits = 2)
        public void run(Consumer<Lease> work) {
            super.run(work);
        }
    }

    static class WithTwoCrons extends Report {
        @Override
        @Scheduled(cron = NIGHTLY)
        @Scheduled(cron = "0 0 15 * * *")
        public void run(Consumer<Lease> work) {
            super.run(work);
        }
    }

    static class WithAPeriodToo extends Report {
        @Override
        @Scheduled(cron = NIGHTLY)
        @Scheduled(fixedDelay = 1_000)
        public void run(Consumer<Lease> work) {
            super.run(work);
        }
    }

    static class SharingItsKey extends Report {
        @Leased("report")
        public void delete() {}
    }

    static class PerhapsSharingItsKey extends Report {
        @Leased("rep#{#rest}")
        public void delete(String rest) {}
    }

    private void run(Class<? extends Job> job, Consumer<Lease> work) {
        LeaseClient client = LeaseClient.builder()
                .provider(store)
                .clock(clock)
                .requestExecutor(Runnable::run)
                .open();
        try (Instance instance = Instance.of(
                client,
                context -> {
                    context.getEnvironment()
                            .getPropertySources()
                            .addFirst(new MapPropertySource("test", Map.of("cron", cron)));
                    context.registerBean(LeaseSpecs.class, () -> key -> specs.apply(LeaseSpec.of(key)));
                },
                job)) {
            instance.bean(Job.class).run(work);
        }
    }

    private void requireTtl(Class<? extends Job> job, int seconds) {
        run(job, lease -> assertThat(store.record(lease.key()).ttl()).hasSeconds(seconds));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            0 0 3 * * *      | 180
            30 15 * * * *    | 180
            @weekly          | 180
            0 0 0 29 2 *     | 180
            0 0,59 3 * * *   | 15
            * 0 3 * * *      | 15
            0 */30 * * * MON | 15
            -                | 15
            """)
    void itsRunsAreAnHourOrMoreApart(String expression, int seconds) {
        cron = expression;
        requireTtl(Report.class, seconds);
    }

    @ParameterizedTest
    @ValueSource(
            classes = {
                WithOwnTtl.class,
                WithPermits.class,
                WithTwoCrons.class,
                WithAPeriodToo.class,
                SharingItsKey.class,
                PerhapsSharingItsKey.class
            })
    void othersKeepTheirs(Class<? extends Job> job) {
        requireTtl(job, 15);
    }

    @Test
    void aTtlOfTheSpecsWinsEvenIfItIsTheUsualOne() {
        specs = spec -> spec.ttl(LeaseSpec.DEFAULT_TTL);
        requireTtl(Report.class, 15);
    }

    @Test
    void aStoreThatTellsNoAgesKeepsTheUsualOne() {
        store = new ScriptedProvider(clock, WITHOUT_SERVER_CLOCK);
        requireTtl(Report.class, 15);
    }

    @Test
    void itOutlastsAnOutageAndSendsAsManyHeartbeats() {
        run(Report.class, lease -> {
            clock.advance(Duration.ofSeconds(30));
            assertThat(store.requests(Verb.HEARTBEAT)).isBetween(9, 12);
            store.cut(Fault.REFUSE);
            clock.advance(Duration.ofMinutes(2));
            store.heal();
            clock.advance(Duration.ofMinutes(2));
            assertThat(lease.isHeld()).isTrue();
        });
    }

    @Test
    void itsLimitFreesTheKeyNoLater() {
        run(Report.class, lease -> {
            clock.advance(Duration.ofHours(1).plusMillis(3_001));
            assertThat(store.record("report")).returns(false, LeaseRecord::namesLease);
        });
    }
}
