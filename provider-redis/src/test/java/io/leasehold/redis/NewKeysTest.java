package io.leasehold.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.FencingToken;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.tck.ServerProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One key per order: what the server is asked, and what it keeps. */
@Tag("servers")
class NewKeysTest {

    private static final Duration LONG = Duration.ofSeconds(60);

    @TempDir
    private Path directory;

    @AutoClose
    private RedisServer server;

    private LeaseClient open() {
        return LeaseClient.open("redis://127.0.0.1:" + server.port());
    }

    private static FencingToken use(LeaseClient client, int order) throws InterruptedException {
        try (Lease lease = client.acquire(LeaseSpec.of("order/" + order).shortLived(), LONG)) {
            return lease.token();
        }
    }

    private List<String> keys() {
        return server.run(0, redis -> redis.keys("*"));
    }

    @Test
    void aNewKeyCostsTwoScriptsAndLeavesNothing() throws Exception {
        server = RedisServer.start(directory, List.of());
        try (LeaseClient client = open()) {
            use(client, 0);
            server.run(0, redis -> redis.configResetstat());
            for (int order = 1; order <= 150; order++) {
                use(client, order);
            }
            String calls = server.run(0, redis -> redis.info("commandstats"));
            // a slow machine may have reached the first sweep
            assertThat(calls).containsPattern("cmdstat_evalsha:calls=30\\d,");
        }
        assertThat(keys()).containsExactly("lease:{leasehold/cleanup}");
    }

    @Test
    void r3_7_aTokenGrowsAlthoughTheRememberedFloorWasFlushed() throws Exception {
        server = RedisServer.start(directory, List.of());
        try (LeaseClient client = open();
                LeaseClient other = open()) {
            use(client, 0);
            FencingToken last = use(other, 1);
            server.run(0, redis -> redis.flushall());
            assertThat(use(client, 1)).isGreaterThan(last);
        }
    }

    /** As a service whose one address stands for several shards. */
    @Test
    void aServerThatRefusesKeysOfTwoSlotsServesNewKeysToo() throws Exception {
        server = RedisServer.start(
                directory,
                List.of(
                        "--user",
                        "default on nopass ~* &* +@all -info",
                        "--cluster-enabled",
                        "yes",
                        "--cluster-port",
                        "" + ServerProcess.freePort()));
        server.run(0, redis -> redis.clusterAddSlots(IntStream.range(0, 16_384).toArray()));
        await().atMost(LONG)
                .until(() -> server.run(0, redis -> redis.clusterInfo()).contains("cluster_state:ok"));
        FencingToken last;
        try (LeaseClient client = open()) {
            use(client, 1);
            last = use(client, 2);
        }
        assertThat(keys()).containsExactly("lease:{leasehold/cleanup}");
        try (LeaseClient client = open()) {
            assertThat(use(client, 2)).isGreaterThan(last);
        }
    }
}
