package io.leasehold.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A release grants the key to a waiter while the only replica is paused. */
@Tag("servers")
class RedisTurnTest {

    @Test
    void r2_2_theTurnIsNeitherUsedNorTakenBackUntilTheReplicaHasIt(@TempDir Path directory) throws Exception {
        try (RedisServer master =
                        RedisServer.start(directory.resolve("master"), List.of("--repl-diskless-sync-delay", "0"));
                RedisServer replica = RedisServer.start(directory.resolve("replica"), List.of())) {
            replica.command("REPLICAOF", "127.0.0.1", Integer.toString(master.port()));
            Awaitility.await()
                    .atMost(Duration.ofSeconds(30))
                    .until(() -> replica.info("master_link_status").equals("up"));
            String uri = "redis://127.0.0.1:" + master.port() + "?replicas=1";
            LeaseSpec spec = LeaseSpec.of("k").ttl(Duration.ofMinutes(2));
            try (LeaseClient first = LeaseClient.open(uri);
                    LeaseClient second = LeaseClient.open(uri);
                    LeaseClient third = LeaseClient.open(uri)) {
                Lease held = first.acquire(spec, Duration.ofSeconds(30));
                CompletableFuture<Lease> turn = second.acquireAsync(spec, Duration.ofMinutes(1));
                Awaitility.await()
                        .until(() -> !first.inspect("k").orElseThrow().queue().isEmpty());
                replica.process().pause();
                try {
                    held.release();
                    assertThatThrownBy(() -> turn.get(2, TimeUnit.SECONDS)).isInstanceOf(TimeoutException.class);
                    assertThat(third.tryAcquire(spec)).isEmpty();
                } finally {
                    replica.process().resume();
                }
                assertThat(turn.get(30, TimeUnit.SECONDS).isHeld()).isTrue();
                assertThat(third.tryAcquire(spec)).isEmpty();
            }
        }
    }
}
