package io.leasehold.redis;

import static org.awaitility.Awaitility.await;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.lettuce.core.ClientOptions.DisconnectedBehavior;
import io.lettuce.core.RedisURI;
import io.lettuce.core.cluster.ClusterClientOptions;
import io.lettuce.core.cluster.RedisClusterClient;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The host of a cluster's master still accepts connections, but the master answers nothing. */
@Tag("servers")
@Tag("slow")
class FrozenClusterMasterTest {

    private static final Duration LONG = Duration.ofSeconds(60);

    @Test
    void leasesStayWithAUriAndWithTheApplicationsClient(@TempDir Path directory) throws Exception {
        try (ClusterServers servers = ClusterServers.start(directory, ClusterServers.SOON)) {
            RedisServer master = servers.masterOf("tck:lease:{orders}");
            RedisURI node = RedisURI.create("127.0.0.1", master.port());
            RedisClusterClient own = RedisClusterClient.create(node);
            own.setOptions(ClusterClientOptions.builder()
                    .disconnectedBehavior(DisconnectedBehavior.REJECT_COMMANDS)
                    .build());
            try (LeaseClient byUri = LeaseClient.open(servers.uri());
                    LeaseClient borrowed = LeaseClient.builder()
                            .provider(RedisLeases.using(own, node))
                            .open();
                    Lease one = byUri.acquire("orders", LONG);
                    Lease other = borrowed.acquire("orders", LONG)) {
                master.process().pause();
                try {
                    await().during(Duration.ofSeconds(20)).atMost(LONG).until(() -> one.isHeld() && other.isHeld());
                } finally {
                    master.process().resume();
                }
            } finally {
                RedisServer.shutDown(own);
            }
        }
    }
}
