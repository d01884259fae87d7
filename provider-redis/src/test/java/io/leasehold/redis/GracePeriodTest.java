package io.leasehold.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.internal.GracePeriods;
import io.leasehold.tck.FaultProxy;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A single server restarts without its data. */
@Tag("servers")
class GracePeriodTest {

    private static final Duration LONG = Duration.ofSeconds(30);

    /** Its next heartbeat comes after the end of each test. */
    private static final LeaseSpec SLOW = LeaseSpec.of("orders").ttl(Duration.ofHours(1));

    private static final String NOTE = "lease:{leasehold/session/life-0}";

    @TempDir
    private Path directory;

    private static String uri(int port) {
        return "redis://127.0.0.1:" + port;
    }

    private RedisServer forgetful() {
        return RedisServer.start(directory, List.of());
    }

    private static void assertWrittenBack(RedisServer server, LeaseClient holder) throws InterruptedException {
        Lease lease = holder.acquire(SLOW.attributes(Map.of("address", "db1")), LONG);
        server.process().killAndRestart();
        await().atMost(LONG).until(() -> server.run(0, redis -> redis.exists("lease:{orders}")) == 1);

        try (LeaseClient rival = LeaseClient.open(uri(server.port()))) {
            LeaseRecord record = rival.inspect("orders").orElseThrow();
            assertThat(record.generation()).isEqualTo(lease.token().generation());
            assertThat(record.attributes()).containsEntry("address", "db1");
            assertThat(rival.tryAcquire("orders")).isEmpty();
            assertThatThrownBy(() -> rival.tryAcquire(LeaseSpec.of("other").ttl(Duration.ofHours(1))))
                    .isInstanceOf(LeaseUnavailableException.class)
                    .hasMessageContaining("grace period");

            assertThat(rival.admin().list("", LONG))
                    .extracting(LeaseRecord::key)
                    .containsExactly("orders");
            rival.admin().forget("", Duration.ZERO, LONG);
            assertThat(server.<Long>run(0, redis -> redis.exists(NOTE))).isOne();
        }
        assertThat(lease.isHeld()).isTrue();
        lease.close();
    }

    @Test
    void aHolderWritesItsGrantBackAtOnce() throws Exception {
        try (RedisServer server = forgetful();
                LeaseClient holder = LeaseClient.open(uri(server.port()))) {
            assertWrittenBack(server, holder);
        }
    }

    @Test
    @Tag("slow")
    void alsoOnValkey() throws Exception {
        try (RedisServer server = RedisServer.start(RedisServer.valkey(), directory, List.of(), Map.of());
                LeaseClient holder = LeaseClient.open(uri(server.port()))) {
            assertWrittenBack(server, holder);
        }
    }

    @Test
    void alsoWithAnApplicationsClientThatNeverReconnects() throws Exception {
        RedisClient own = RedisClient.create();
        own.setOptions(ClientOptions.builder().autoReconnect(false).build());
        try (RedisServer server = forgetful();
                LeaseClient holder = LeaseClient.builder()
                        .provider(RedisLeases.using(own, RedisURI.create(uri(server.port()))))
                        .open()) {
            assertWrittenBack(server, holder);
        } finally {
            RedisServer.shutDown(own);
        }
    }

    @Test
    @Tag("slow")
    @SuppressWarnings("try") // why: the idle client only has to leave the note
    void aNewClientOutwaitsAHolderThatIsCutOff() throws Exception {
        try (RedisServer server = forgetful();
                FaultProxy path = FaultProxy.to(server.address());
                LeaseClient holder = LeaseClient.open(uri(path.address().getPort()));
                LeaseClient idle = LeaseClient.open(uri(server.port()))) {
            Lease lease = holder.acquire("orders", LONG);
            path.cut();
            server.process().killAndRestart();

            try (LeaseClient rival = LeaseClient.open(uri(server.port()));
                    Lease next = rival.tryAcquire(LeaseSpec.of("orders").waitOutDeadHolder())
                            .orElseThrow()) {
                assertThat(lease.isHeld()).isFalse();
                assertThat(next.token()).isGreaterThan(lease.token());
            }
        }
    }

    @Test
    void aServerThatHasRunBesideTheFormerOneCountsFromTheSwitch(@TempDir Path other) throws Exception {
        try (RedisServer next = RedisServer.start(other, List.of());
                RedisServer former = forgetful();
                Opened client = Opened.at(uri(former.port()))) {
            await().atMost(LONG).until(() -> Long.parseLong(next.info("uptime_in_seconds")) >= 5);
            client.acquire("orders");
            former.process().kill();
            next.command("CONFIG", "SET", "port", Integer.toString(former.port()));
            await().atMost(LONG).ignoreExceptions().until(() -> client.generation("orders") == 0);

            assertThatThrownBy(() ->
                            client.provider().acquire(Opened.request("orders", 0, 1, Duration.ofSeconds(4)), LONG))
                    .hasMessageContaining("grace period");
        }
    }

    @Test
    void aFirstStartAFlushAndADurableRestartHaveNone() throws Exception {
        try (RedisServer server = RedisServer.start(directory, RedisServer.DURABLE);
                LeaseClient leases = LeaseClient.open(uri(server.port()))) {
            leases.tryAcquire(SLOW).orElseThrow().close();
            server.run(0, redis -> redis.flushall());
            leases.tryAcquire(SLOW).orElseThrow().close();
            server.process().killAndRestart();
            leases.acquire(SLOW, LONG).close();
            assertThat(GracePeriods.of(leases, LONG)).isEqualTo(GracePeriods.Status.NONE);
        }
    }

    /** YAML turns {@code off} into {@code false}. */
    @Test
    void theSettingTurnsItOff() throws Exception {
        try (RedisServer server = forgetful();
                LeaseClient leases = LeaseClient.open(uri(server.port()) + "?grace-period=false")) {
            leases.acquire(SLOW, LONG).close();
            server.process().killAndRestart();
            leases.acquire(SLOW, LONG).close();
            assertThat(GracePeriods.of(leases, LONG).whyNever()).isEqualTo(Optional.of("grace-period is off"));
        }
    }

    @Test
    void aServerThatRefusesInfoGrantsAtOnceAndSaysWhy() throws Exception {
        try (RedisServer server = RedisServer.start(directory, List.of("--user", "app on >secret ~* &* +@all -info"));
                LeaseClient leases = LeaseClient.open(uri(server.port()).replace("//", "//app:secret@"))) {
            leases.acquire(SLOW, LONG).close();
            server.process().killAndRestart();
            leases.acquire(SLOW, LONG).close();
            assertThat(GracePeriods.of(leases, LONG).whyNever().orElseThrow()).contains("refuses INFO");
        }
    }
}
