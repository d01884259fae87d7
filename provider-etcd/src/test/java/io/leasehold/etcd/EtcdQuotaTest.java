package io.leasehold.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.maintenance.AlarmMember;
import io.etcd.jetcd.options.CompactOption;
import io.leasehold.HolderId;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseException;
import io.leasehold.LeaseId;
import io.leasehold.ProviderSettings;
import io.leasehold.etcd.EtcdProviderFactory.Settings;
import io.leasehold.spi.WriteLeaseProvider;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest.Reclaim;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult;
import io.leasehold.spi.WriteLeaseProvider.Heartbeat;
import io.leasehold.spi.WriteLeaseProvider.HeartbeatResult;
import io.leasehold.spi.WriteLeaseProvider.LeaseGuard;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What operators are told about an etcd whose history nobody compacts, on a real one with a small quota. */
@Tag("servers")
class EtcdQuotaTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final Duration TTL = Duration.ofSeconds(15);

    private static final int LEASES = 7;
    private static final int QUOTA = 4 << 20;

    @TempDir
    private Path directory;

    private EtcdNode node;
    private Client client;
    private WriteLeaseProvider provider;

    @BeforeEach
    void open() {
        // by default etcd commits every 100 ms, and then the speed of the machine decides how full its pages are
        node = EtcdNode.alone(
                directory, "--quota-backend-bytes=" + QUOTA, "--backend-batch-interval=1h", "--backend-batch-limit=50");
        client = EtcdData.client(node.address());
        provider = EtcdLeases.using(client).open();
    }

    @AfterEach
    void close() {
        provider.close();
        client.close();
        node.close();
    }

    private List<String> advice() throws InterruptedException {
        return provider.admin().orElseThrow().advice(TIMEOUT);
    }

    private List<String> warnings() {
        Settings settings = new Settings(ProviderSettings.parse(node.uri()));
        try (EtcdConnection connection = EtcdConnection.to(settings, LeaseClock.system())) {
            return new EtcdServer(connection, settings.namespace(), TIMEOUT)
                    .inspect(settings.targets(), settings.tls())
                    .faults()
                    .warnings();
        }
    }

    private LeaseGuard grant(String key) throws InterruptedException {
        AcquireResult result = provider.acquire(
                new AcquireRequest(
                        key,
                        LeaseId.random(),
                        0,
                        HolderId.of("host-17-4711-5e0c91aa"),
                        TTL,
                        1,
                        Reclaim.NEVER,
                        Map.of()),
                TIMEOUT);
        assertThat(result).isInstanceOf(AcquireResult.Granted.class);
        return ((AcquireResult.Granted) result).guard();
    }

    @Test
    void aNewClusterIsWarnedAboutUntilItsHistoryIsCompacted() throws Exception {
        assertThat(warnings()).singleElement().asString().contains("--auto-compaction-retention=1h");
        assertThat(advice())
                .containsExactly("etcd has not compacted its history yet, and each heartbeat adds to it."
                        + " Set --auto-compaction-retention=1h.");
        grant("held");
        long revision = client.getKVClient()
                .get(new Namespace("leasehold").path("held"))
                .get(10, TimeUnit.SECONDS)
                .getHeader()
                .getRevision();
        client.getKVClient().compact(revision).get(10, TimeUnit.SECONDS);
        assertThat(warnings()).isEmpty();
        assertThat(advice()).isEmpty();
    }

    @Test
    void aDatabaseThatFillsUpAfterACompactionIsWarnedOfAndTheCureWorks() throws Exception {
        grant("first");
        compact();
        while (databaseSize() < 0.8 * QUOTA) {
            assertThat(advice()).isEmpty();
            writeHistory();
        }
        assertThat(advice())
                .singleElement()
                .asString()
                .containsPattern("takes [89]\\d % of its quota of 4 MB.*etcdctl defrag");

        while (takesWrites()) {
            writeHistory();
        }
        assertThatThrownBy(() -> grant("late")).hasMessageContainingAll("database space exceeded", "leasehold doctor");
        compact();
        String member = EtcdNode.http(node.address().getPort());
        client.getMaintenanceClient().defragmentMember(member).get(30, TimeUnit.SECONDS);
        assertThat(advice())
                .as("the alarm outlasts its cause")
                .singleElement()
                .asString()
                .containsSubsequence("NOSPACE", "etcdctl compact", "etcdctl defrag", "etcdctl alarm disarm");

        for (AlarmMember alarm : client.getMaintenanceClient()
                .listAlarms()
                .get(30, TimeUnit.SECONDS)
                .getAlarms()) {
            client.getMaintenanceClient().alarmDisarm(alarm).get(30, TimeUnit.SECONDS);
        }
        assertThat(advice()).isEmpty();
        grant("late");
    }

    private void compact() throws Exception {
        ByteSequence any = new Namespace("leasehold").path("any");
        long revision = client.getKVClient()
                .get(any)
                .get(30, TimeUnit.SECONDS)
                .getHeader()
                .getRevision();
        client.getKVClient()
                .compact(
                        revision,
                        CompactOption.builder().withCompactPhysical(true).build())
                .get(30, TimeUnit.SECONDS);
    }

    private long databaseSize() throws Exception {
        return client.getMaintenanceClient()
                .statusMember(EtcdNode.http(node.address().getPort()))
                .get(30, TimeUnit.SECONDS)
                .getDbSize();
    }

    /** About 4 % of the quota, unless etcd refuses it. The size shows it afterwards, because etcd commits after 50 writes. */
    private void writeHistory() throws Exception {
        ByteSequence key = ByteSequence.from("other", StandardCharsets.UTF_8);
        try {
            for (int i = 0; i < 50; i++) {
                client.getKVClient()
                        .put(key, ByteSequence.from(new byte[3_000]))
                        .get(30, TimeUnit.SECONDS);
            }
        } catch (ExecutionException e) {
            assertThat(e).hasMessageContaining("database space exceeded");
        }
    }

    @Test
    void aNewClusterThatWillCompactNeedsNoChange(@TempDir Path other) throws Exception {
        try (EtcdNode compacting = EtcdNode.alone(other, "--auto-compaction-retention=1h");
                LeaseClient leases = LeaseClient.open(compacting.uri())) {
            assertThat(leases.admin().advice(TIMEOUT)).isEmpty();
        }
    }

    @Test
    void aQuotaThatIsOffOrEvidentlyRaisedIsNoLimit() {
        assertThat(Quota.quotaIn("", 1L << 30)).isEqualTo(2L << 30);
        assertThat(Quota.quotaIn("", 3L << 30)).isEqualTo(Long.MAX_VALUE);
        assertThat(Quota.quotaIn("etcd_server_quota_backend_bytes -1", 0)).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void aMemberThatIsDownDoesNotMatter() throws Exception {
        Settings settings = new Settings(ProviderSettings.parse(node.uri()));
        List<String> targets = List.of("ip:///127.0.0.1:1", settings.targets().get(0));
        try (EtcdConnection connection = EtcdConnection.to(settings, LeaseClock.system())) {
            Quota.Usage usage =
                    new Quota(connection, settings.namespace().path(""), targets, Optional.empty()).usage(TIMEOUT);
            assertThat(usage.forecast(10)).matches("At this rate the quota of 4 MB is reached in 4 days\\. ");
            assertThat(usage.forecast(0)).isEmpty();
        }
    }

    /** The heartbeats of the forecast are sent at once, until etcd refuses them. */
    @Test
    @Tag("slow")
    void theQuotaIsReachedWhenTheForecastSays() throws Exception {
        List<LeaseGuard> guards = new ArrayList<>();
        for (int i = 0; i < LEASES; i++) {
            guards.add(grant("orders-" + i));
        }
        Matcher forecast = Pattern.compile(".*At this rate the quota of 4 MB is reached in (\\d+) minutes\\..*")
                .matcher(advice().get(0));
        assertThat(forecast.matches()).as(advice().get(0)).isTrue();
        List<Heartbeat> heartbeats =
                guards.stream().map(guard -> new Heartbeat(guard, 1)).toList();
        int rounds = 0;
        for (; rounds % 20 > 0 || takesWrites(); rounds++) { // each question is a write, too
            assertThat(rounds).as("heartbeats of each lease below the quota").isLessThan(10_000);
            beat(heartbeats);
        }
        double minutes = rounds * TTL.toSeconds() / 60.0 / 5;
        assertThat(Double.parseDouble(forecast.group(1))).isCloseTo(minutes, within(minutes / 4));
    }

    private void beat(List<Heartbeat> heartbeats) throws InterruptedException {
        try {
            for (Heartbeat heartbeat : heartbeats) {
                assertThat(provider.heartbeat(heartbeat, TIMEOUT)).isInstanceOf(HeartbeatResult.StillHeld.class);
            }
        } catch (LeaseException e) {
            assertThat(e).hasMessageContaining("database space exceeded");
        }
    }

    private boolean takesWrites() throws InterruptedException, TimeoutException {
        ByteSequence other = ByteSequence.from("other", StandardCharsets.UTF_8);
        try {
            client.getKVClient().put(other, other).get(10, TimeUnit.SECONDS);
            return true;
        } catch (ExecutionException e) {
            assertThat(e).hasMessageContaining("database space exceeded");
            return false;
        }
    }
}
