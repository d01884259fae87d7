package io.leasehold.examples.wallet;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.examples.wallet.Audit.Fault;
import io.leasehold.servers.PostgresLauncher;
import io.leasehold.servers.RedisLauncher;
import io.leasehold.servers.RunningServer;
import io.lettuce.core.RedisClient;
import io.lettuce.core.api.StatefulRedisConnection;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Drills all features of the wallet together. Its data have a PostgreSQL of their own, which stays up. */
@Tag("servers")
@Timeout(900)
class WalletDrillTest {

    private static final String SHORT_TTL = "--leasehold.ttl=3s";
    private static final String NO_GATE = "--leasehold.fenced-transactions=false";
    private static final String NO_GATE_TO_PRUNE = "--leasehold.gate-prune-prefixes=";
    private static final int REQUESTS = 300;

    /** The client and the wallet cache something for each new account, up to their limits. */
    private static final long SPARE_HEAP_BYTES = 2 << 20;

    /** The keys of permits and their queue come and go. */
    private static final int SPARE_RECORDS = 4;

    @TempDir
    Path ofStore;

    @AutoClose
    private RunningServer data;

    @BeforeEach
    void startTheWalletsDatabase(@TempDir Path ofData) {
        data = new PostgresLauncher(ofData).start();
    }

    @Test
    void aPauseAndAKillLoseAndRepeatNothing() throws Exception {
        try (RunningServer store = new PostgresLauncher(ofStore).start();
                WalletDrill drill = new WalletDrill(data, _ -> List.of(uriOf(store), SHORT_TTL))) {
            drill.start();
            List<Integer> lateAnswers = drill.pause(WalletDrill.leaderIn(store));
            drill.killTheFeeJob();

            assertThat(drill.finish().faults()).isEmpty();
            assertThat(lateAnswers).containsExactly(503, 503);
            assertThat(drill.statuses().keySet()).isSubsetOf(200, 409, 503, Customers.NO_ANSWER);
            assertThatNoStartWarned(drill);
        }
    }

    @Test
    @Tag("slow")
    void allFaultsWithLeasesOnPostgresql() throws Exception {
        try (RunningServer store = new PostgresLauncher(ofStore).start()) {
            JdbcClient leases = JdbcClient.create(new DriverManagerDataSource(store.uri()));
            playAllFaults(
                    store,
                    /* forgetsKeys= */ false,
                    () -> leases.sql("SELECT count(*) FROM leasehold")
                            .query(Long.class)
                            .single());
        }
    }

    @Test
    @Tag("slow")
    void allFaultsWithLeasesOnRedis() throws Exception {
        try (RunningServer store = new RedisLauncher(ofStore).start();
                RedisClient leases = RedisClient.create(store.uri())) {
            playAllFaults(
                    store,
                    /* forgetsKeys= */ true,
                    () -> {
                        try (StatefulRedisConnection<String, String> connection = leases.connect()) {
                            return connection.sync().dbsize();
                        }
                    });
        }
    }

    /** A control. Each instance has a store of its own, so its leases exclude no other instance. */
    @Test
    @Tag("slow")
    void withoutSharedLeasesTheAuditFindsTheDamage() throws Exception {
        try (WalletDrill drill = new WalletDrill(
                data,
                number -> List.of(
                        "--leasehold.uri=" + ofStore.resolve("leases-" + number).toUri(), NO_GATE, NO_GATE_TO_PRUNE))) {
            drill.start();
            drill.burst();

            assertThat(drill.finish().faults()).containsKeys(Fault.WRONG_BALANCE, Fault.LIMIT_EXCEEDED);
        }
    }

    /** A control. */
    @Test
    @Tag("slow")
    void withoutTheFenceTheAuditFindsTheLateWrite() throws Exception {
        try (RunningServer store = new PostgresLauncher(ofStore).start();
                WalletDrill drill =
                        new WalletDrill(data, _ -> List.of(uriOf(store), SHORT_TTL, NO_GATE, NO_GATE_TO_PRUNE))) {
            drill.start();
            drill.pause(WalletDrill.leaderIn(store));

            assertThat(drill.finish().faults()).containsKeys(Fault.NOT_BOOKED_ONCE, Fault.WRONG_BALANCE);
        }
    }

    /** With the default TTL. */
    private void playAllFaults(RunningServer store, boolean forgetsKeys, LongSupplier records) throws Exception {
        try (WalletDrill drill = new WalletDrill(data, _ -> List.of(uriOf(store)))) {
            drill.start();
            drill.deployEachInstance();
            drill.fleet().start(drill.killTheFeeJob());
            long earlyRecords = records.getAsLong();
            int earlyThreads = Footprint.ofEach(drill.fleet()).stream()
                    .mapToInt(Footprint::threads)
                    .max()
                    .orElseThrow();
            drill.burst();
            List<Integer> lateAnswers = drill.pause(WalletDrill.leaderIn(store));
            drill.restart(store, forgetsKeys);

            drill.bookOnNewAccounts(REQUESTS);
            awaitRecords(records, earlyRecords);
            List<Footprint> warm =
                    Footprint.ofEach(drill.fleet()); // only now, because Tomcat keeps the burst's buffers
            drill.bookOnNewAccounts(10 * REQUESTS);
            drill.endLoad();
            awaitRecords(records, earlyRecords);
            awaitFootprints(drill.fleet(), warm, earlyThreads);

            assertThat(drill.finish().faults()).isEmpty();
            assertThat(lateAnswers).containsExactly(503, 503);
            // A Tomcat that begins to stop after a request's first line skips the headers, and refuses it with 400.
            assertThat(drill.statuses().keySet()).isSubsetOf(200, 400, 409, 503, Customers.NO_ANSWER);
            assertThatNoStartWarned(drill);
        }
    }

    private static void awaitRecords(LongSupplier records, long early) {
        await().atMost(WalletDrill.PATIENCE)
                .pollInterval(Duration.ofSeconds(1))
                .untilAsserted(() -> assertThat(records.getAsLong())
                        .as("the store's records")
                        .isLessThanOrEqualTo(early + SPARE_RECORDS));
        WalletDrill.log("counts " + records.getAsLong() + " records in the store, after " + early);
    }

    /** Pools of threads shrink only when they are idle. */
    private static void awaitFootprints(Fleet fleet, List<Footprint> warm, int earlyThreads) {
        await().atMost(WalletDrill.PATIENCE).pollInterval(Duration.ofSeconds(5)).untilAsserted(() -> {
            List<Footprint> late = Footprint.ofEach(fleet);
            WalletDrill.log("measures " + late + ", after " + warm + " and " + earlyThreads + " threads");
            for (int i = 0; i < Fleet.SIZE; i++) {
                assertThat(late.get(i).heapBytes())
                        .isLessThanOrEqualTo(warm.get(i).heapBytes() + SPARE_HEAP_BYTES);
                assertThat(late.get(i).threads()).isLessThanOrEqualTo(earlyThreads);
            }
        });
    }

    private static void assertThatNoStartWarned(WalletDrill drill) {
        assertThat(drill.fleet().linesOfStarts().filter(line -> line.contains("WARN") || line.contains("ERROR")))
                .isEmpty();
    }

    private static String uriOf(RunningServer store) {
        return "--leasehold.uri=" + store.uri();
    }
}
