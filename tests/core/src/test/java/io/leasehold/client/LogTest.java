package io.leasehold.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Capability;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.ProviderContext;
import io.leasehold.recordstore.InMemoryRecordStore;
import io.leasehold.recordstore.RecordStoreProvider;
import io.leasehold.recordstore.RefusingStore;
import io.leasehold.recordstore.StoreFeatures;
import io.leasehold.testing.FlakyProvider.Fault;
import io.leasehold.testing.ManualClock;
import io.leasehold.testing.ScriptedProvider;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.lang.reflect.Field;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;
import org.slf4j.simple.SimpleLogger;

/** What an operator finds in the log: a line for each loss, and two for an outage. */
class LogTest {

    private static int levelBefore;

    /** The build silences this logger, because the simulations make it warn all the time. */
    @BeforeAll
    static void logAsInProduction() throws ReflectiveOperationException {
        levelBefore = replaceLevel(Level.INFO.toInt());
    }

    @AfterAll
    static void silence() throws ReflectiveOperationException {
        replaceLevel(levelBefore);
    }

    private static int replaceLevel(int level) throws ReflectiveOperationException {
        return replaceLevel(LoggerFactory.getLogger(LeaseClient.class), level);
    }

    private static int replaceLevel(Logger logger, int level) throws ReflectiveOperationException {
        Field field = SimpleLogger.class.getDeclaredField("currentLogLevel"); // it has no setter
        field.setAccessible(true);
        int before = field.getInt(logger);
        field.setInt(logger, level);
        return before;
    }

    private static List<String> logged(Runnable work) {
        PrintStream before = System.err;
        ByteArrayOutputStream captured = new ByteArrayOutputStream();
        System.setErr(new PrintStream(captured, true, StandardCharsets.UTF_8));
        try {
            work.run();
        } finally {
            System.setErr(before);
        }
        return captured.toString(StandardCharsets.UTF_8).lines().toList();
    }

    @Test
    void aLostLeaseIsOneLineThatSaysWhatToCheck() {
        try (Bench bench = new Bench()) {
            Lease lease = bench.acquire(Bench.spec("orders").term(() -> 7));
            bench.acquire("other");
            List<String> lines = logged(() -> {
                bench.clock.suspend(Duration.ofMinutes(1));
                assertThat(lease.isHeld()).isFalse();
            });
            assertThat(lines).singleElement().asString().contains("WARN", "'orders'", "7-1", "EXPIRED", "check");
        }
    }

    @Test
    void aMinimumHoldThatTheProviderRefusesIsAWarning() throws InterruptedException {
        ManualClock clock = new ManualClock();
        try (LeaseClient client = LeaseClient.builder()
                .provider(context -> new ScriptedProvider(clock))
                .clock(clock)
                .open()) {
            Duration hour = Duration.ofHours(1);
            Lease kept = client.acquire(Bench.spec("kept").minimumHold(hour));
            Lease refused = client.acquire(Bench.spec("refused").minimumHold(hour));
            client.admin().publishTerm("refused", 2, hour);

            assertThat(logged(kept::close)).isEmpty();
            assertThat(logged(refused::close))
                    .singleElement()
                    .asString()
                    .contains("WARN", "minimum hold of 'refused' is not kept");
        }
    }

    @Test
    void aMissingCapabilityIsAWarningOnlyIfItWasRequired() {
        ManualClock clock = new ManualClock();
        EngineBuilder builder = new EngineBuilder().clock(clock).require(Capability.FAIR_QUEUE);
        StoreLimitsLog limits = new StoreLimitsLog();
        ProviderContext context = new EngineBuilder.Context(builder, builder.newThreads(), limits);
        assertThat(logged(() -> {
                    context.withdrawn(Capability.SURVIVES_RESTART, "no disk");
                    context.withdrawn(Capability.SURVIVES_FAILOVER, "no replica");
                    limits.opened();
                }))
                .singleElement()
                .asString()
                .contains("INFO", "no disk", "no replica")
                .doesNotContain("SURVIVES");
        assertThat(logged(() -> context.withdrawn(Capability.FAIR_QUEUE, "a reason")))
                .singleElement()
                .asString()
                .contains("WARN", "FAIR_QUEUE", "a reason");
        assertThat(logged(() -> context.withdrawn(Capability.PUSH_WATCH, "a reason")))
                .singleElement()
                .asString()
                .contains("INFO");
    }

    @Test
    void theWarningAboutShortLivedKeysSaysWhyTheirRecordsStay() throws Exception {
        ManualClock clock = new ManualClock();
        StoreFeatures features = StoreFeatures.builder()
                .capabilities(Capability.FORGETS_KEYS)
                .without(Capability.FORGETS_KEYS, "forget-keys=off")
                .build();
        Logger logger = LoggerFactory.getLogger("io.leasehold.recordstore.ShortLivedKeys");
        int before = replaceLevel(logger, Level.WARN.toInt());
        try (LeaseClient client = LeaseClient.builder()
                .provider(context -> RecordStoreProvider.over(
                                new InMemoryRecordStore(new InMemoryRecordStore.Table(), clock), context)
                        .features(features)
                        .build())
                .clock(clock)
                .open()) {
            Lease lease = client.acquire(Bench.spec("order/1").shortLived());
            assertThat(logged(lease::close))
                    .singleElement()
                    .asString()
                    .contains("WARN", "short-lived keys stay", "forget-keys=off");
        } finally {
            replaceLevel(logger, before);
        }
    }

    @Test
    void theWarningAlsoComesIfOnlyTheLastSweepFindsThatRecordsStay() throws Exception {
        ManualClock clock = new ManualClock();
        Logger logger = LoggerFactory.getLogger("io.leasehold.recordstore.ShortLivedKeys");
        int before = replaceLevel(logger, Level.WARN.toInt());
        try (LeaseClient client = LeaseClient.builder()
                .provider(context -> new RefusingStore(context).provider())
                .clock(clock)
                .open()) {
            client.acquire(Bench.spec("order/1").shortLived()).close();
            assertThat(logged(client::close))
                    .noneMatch(line -> line.contains("later try"))
                    .filteredOn(line -> line.contains("WARN"))
                    .singleElement()
                    .asString()
                    .contains("short-lived keys stay", "no permission");
        } finally {
            replaceLevel(logger, before);
        }
    }

    @Test
    void anOutageIsOneLineAndItsEndAnother() {
        try (Bench bench = new Bench()) {
            bench.acquire("a");
            List<String> lines = logged(() -> {
                bench.provider.cut(Fault.REFUSE);
                bench.advance(Duration.ofSeconds(6));
                bench.provider.heal();
                bench.advance(Duration.ofSeconds(6));
            });
            assertThat(lines).hasSize(2);
            assertThat(lines.get(0)).contains("WARN", "does not answer", "HEARTBEAT of 'a'");
            assertThat(lines.get(1)).contains("INFO", "answers again");
        }
    }
}
