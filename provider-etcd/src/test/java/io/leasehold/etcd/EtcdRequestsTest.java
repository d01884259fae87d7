package io.leasehold.etcd;

import static org.assertj.core.api.Assertions.assertThat;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.api.RangeRequest;
import io.leasehold.HolderId;
import io.leasehold.LeaseId;
import io.leasehold.spi.WriteLeaseProvider;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest.Reclaim;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult;
import io.leasehold.spi.WriteLeaseProvider.Heartbeat;
import io.leasehold.spi.WriteLeaseProvider.HeartbeatResult;
import io.leasehold.spi.WriteLeaseProvider.LeaseGuard;
import io.leasehold.spi.WriteLeaseProvider.ReleaseRequest;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What each call costs in requests to etcd, counted where they leave the driver. */
@Tag("servers")
class EtcdRequestsTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final Duration TTL = Duration.ofSeconds(60);

    @TempDir
    static Path directory;

    private static EtcdNode node;

    private final RequestLog log = new RequestLog();
    private final String prefix = UUID.randomUUID() + "/";
    private Client client;
    private WriteLeaseProvider provider;

    @BeforeAll
    static void start() {
        node = EtcdNode.alone(directory);
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @BeforeEach
    void open() {
        client = log.client(node.address());
        provider = EtcdLeases.using(client).open();
        log.sinceLast();
    }

    @AfterEach
    void close() {
        provider.close();
        client.close();
    }

    private LeaseGuard grant(WriteLeaseProvider provider, String key, long seen) throws InterruptedException {
        AcquireResult result = acquire(provider, key, seen);
        assertThat(result).isInstanceOf(AcquireResult.Granted.class);
        return ((AcquireResult.Granted) result).guard();
    }

    private AcquireResult acquire(WriteLeaseProvider provider, String key, long seen) throws InterruptedException {
        String leased = prefix + key;
        HolderId holder = HolderId.of("test");
        return provider.acquire(
                new AcquireRequest(leased, LeaseId.random(), seen, holder, TTL, 1, Reclaim.NEVER, Map.of()), TIMEOUT);
    }

    private void release(LeaseGuard guard) throws InterruptedException {
        provider.release(new ReleaseRequest(guard.key(), guard.leaseId()), TIMEOUT);
    }

    @Test
    void aNewKeyIsOneConditionalWriteOnceTheClientKnowsTheFloor() throws Exception {
        release(grant(provider, "first", 0));
        log.sinceLast();
        LeaseGuard guard = grant(provider, "fresh", 0);
        assertThat(log.sinceLast()).containsExactly("Txn");
        release(guard);
        log.sinceLast();
        try (WriteLeaseProvider other = EtcdLeases.using(client).open()) {
            log.sinceLast();
            grant(other, "fresh", guard.token().generation());
            assertThat(log.sinceLast()).containsExactly("Range", "Txn");
        }
    }

    /** With any explicit order, etcd reads the whole rest of the range for each page. */
    @Test
    void aListAsksForNoOrderAndIsStillSortedAcrossPages() throws Exception {
        List<String> keys = IntStream.range(0, 1_100)
                .mapToObj(i -> Integer.toString(i * 7 % 1_100))
                .toList();
        for (String key : keys) {
            grant(provider, key, 0);
        }
        List<String> listed = new ArrayList<>();
        provider.admin()
                .orElseThrow()
                .scan(prefix, TIMEOUT, (page, unreadable) -> page.forEach(record -> listed.add(record.key())));
        assertThat(listed)
                .containsExactlyElementsOf(
                        keys.stream().map(prefix::concat).sorted().toList());
        assertThat(log.pages())
                .hasSize(2)
                .allSatisfy(page -> assertThat(page.getSortOrder()).isEqualTo(RangeRequest.SortOrder.NONE));
    }

    @Test
    void acquireOfAReleasedKeySeenBeforeIsOneConditionalWrite() throws Exception {
        LeaseGuard first = grant(provider, "released", 0);
        release(first);
        log.sinceLast();
        grant(provider, "released", first.token().generation());
        assertThat(log.sinceLast()).containsExactly("Txn");
    }

    @Test
    void acquireAfterSomebodyElseWasThereLearnsFromTheRefusal() throws Exception {
        LeaseGuard mine = grant(provider, "moved", 0);
        release(mine);
        try (WriteLeaseProvider other = EtcdLeases.using(client).open()) {
            LeaseGuard theirs = grant(other, "moved", mine.token().generation());
            other.release(new ReleaseRequest(theirs.key(), theirs.leaseId()), TIMEOUT);
        }
        log.sinceLast();
        assertThat(acquire(provider, "moved", mine.token().generation())).isInstanceOf(AcquireResult.Spent.class);
        grant(provider, "moved", mine.token().generation() + 1);
        assertThat(log.sinceLast()).containsExactly("Txn", "Txn");
    }

    @Test
    void aHeartbeatIsOneConditionalWrite() throws Exception {
        LeaseGuard guard = grant(provider, "beat", 0);
        log.sinceLast();
        assertThat(provider.heartbeat(new Heartbeat(guard, 1), TIMEOUT)).isInstanceOf(HeartbeatResult.StillHeld.class);
        assertThat(log.sinceLast()).containsExactly("Txn");
    }

    @Test
    void aReleaseIsOneConditionalWrite() throws Exception {
        LeaseGuard guard = grant(provider, "release", 0);
        log.sinceLast();
        release(guard);
        assertThat(log.sinceLast()).containsExactly("Txn");
    }

    @Test
    void onlyKeysUnderTheNamespaceAreEverTouched() throws Exception {
        ByteSequence foreign = ByteSequence.from("somebody/else", StandardCharsets.UTF_8);
        client.getKVClient().put(foreign, foreign).get(10, TimeUnit.SECONDS);
        LeaseGuard guard = grant(provider, "mine", 0);
        release(guard);
        assertThat(client.getKVClient().get(foreign).get(10, TimeUnit.SECONDS).getKvs())
                .singleElement()
                .satisfies(entry -> assertThat(entry.getVersion()).isEqualTo(1));
        assertThat(client.getKVClient()
                        .get(ByteSequence.from("leasehold/rec/" + guard.key(), StandardCharsets.UTF_8))
                        .get(10, TimeUnit.SECONDS)
                        .getCount())
                .isEqualTo(1);
    }

    @Test
    void keysOfTwoNamespacesAreApartAndListedPageByPage() throws Exception {
        for (int i = 0; i < 3; i++) {
            grant(provider, "listed-" + i, 0);
        }
        try (WriteLeaseProvider other =
                EtcdLeases.using(client).namespace("other/part").open()) {
            grant(other, "listed-0", 0);
            assertThat(other.admin().orElseThrow().list(prefix, TIMEOUT)).hasSize(1);
        }
        assertThat(provider.admin().orElseThrow().list(prefix + "listed", TIMEOUT))
                .hasSize(3);
    }

    @Test
    void theClientOfTheApplicationStaysOpen() throws Exception {
        provider.close();
        provider.close();
        assertThat(client.getKVClient()
                        .get(ByteSequence.from("x", StandardCharsets.UTF_8))
                        .get(10, TimeUnit.SECONDS)
                        .getKvs())
                .isEmpty();
    }
}
