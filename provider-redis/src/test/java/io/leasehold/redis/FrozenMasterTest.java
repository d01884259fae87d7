package io.leasehold.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The master freezes while its kernel still accepts connections, and real sentinels replace it. */
@Tag("servers")
@Tag("slow")
class FrozenMasterTest {

    /** Leaves a busy machine time for the failover, and is still shorter than a login that hangs. */
    private static final Duration TTL = Duration.ofSeconds(30);

    /** The heartbeats of such a lease time out soon, so that the client logs in again before the failover. */
    private static final Duration SHORT_TTL = Duration.ofSeconds(3);

    private static final Duration LOGIN = Duration.ofSeconds(60);

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aLeaseOutlastsALoginThatHangsAtTheOldMaster(boolean hasUri, @TempDir Path directory) throws Exception {
        RedisClient lettuce = RedisClient.create();
        lettuce.setOptions(ClientOptions.builder()
                .disconnectedBehavior(ClientOptions.DisconnectedBehavior.REJECT_COMMANDS)
                .build());
        try (SentinelServers servers = SentinelServers.start(directory, Duration.ofSeconds(5));
                LeaseClient holder = open(servers, hasUri, lettuce)) {
            servers.awaitReplication();
            Lease lease = holder.acquire(LeaseSpec.of("orders").ttl(TTL));
            RedisServer old = servers.master();
            Lease unused = holder.acquire(LeaseSpec.of("short").ttl(SHORT_TTL));
            old.process().pause();
            try {
                await().during(TTL).atMost(TTL.multipliedBy(2)).until(lease::isHeld);
                assertThat(servers.master()).isNotSameAs(old);
            } finally {
                old.process().resume();
            }
        } finally {
            RedisServer.shutDown(lettuce);
        }
    }

    private static LeaseClient open(SentinelServers servers, boolean hasUri, RedisClient lettuce) {
        if (hasUri) {
            return LeaseClient.open(servers.uri() + "&connect-timeout=" + LOGIN.toSeconds() + "s");
        }
        RedisURI uri = RedisURI.create(servers.uri().replaceFirst("/(\\w+)\\?.*", "#$1"));
        return LeaseClient.builder().provider(RedisLeases.using(lettuce, uri)).open();
    }
}
