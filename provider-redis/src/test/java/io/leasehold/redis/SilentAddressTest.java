package io.leasehold.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderSettings;
import io.leasehold.recordstore.InMemoryRecordStore;
import io.leasehold.recordstore.RecordStoreProvider;
import io.leasehold.servers.FullListener;
import io.leasehold.tck.Certificates;
import io.leasehold.tck.FaultProxy;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The address of a master that is gone drops packets, as that of a deleted pod does. */
@Tag("slow")
class SilentAddressTest {

    private static final Duration TTL = Duration.ofSeconds(12);

    @TempDir
    private Path directory;

    @Test
    void aLeaseOutlivesTheMasterOfSentinels() throws Exception {
        try (SentinelServers servers = SentinelServers.start(directory, SentinelServers.SOON)) {
            requireLeaseOutlives(servers.master(), servers.uri());
        }
    }

    @Test
    void aLeaseOutlivesItsMasterInACluster() throws Exception {
        try (ClusterServers servers = ClusterServers.start(directory, ClusterServers.SOON)) {
            requireLeaseOutlives(servers.masterOf("tck:lease:{orders}"), servers.uri());
        }
    }

    private static void requireLeaseOutlives(RedisServer master, String uri) throws Exception {
        try (LeaseClient client = LeaseClient.open(uri);
                Lease lease = client.acquire(LeaseSpec.of("orders").ttl(TTL))) {
            master.process().kill();
            try (FullListener silent = new FullListener("127.0.0.1", master.port())) {
                // this call connects to the former master, and the heartbeats share its attempt
                CompletableFuture<Lease> waiter = client.acquireAsync(LeaseSpec.of("orders"), Duration.ZERO);
                await().during(TTL).atMost(TTL.multipliedBy(2)).until(lease::isHeld);
                assertThat(waiter).isCompletedExceptionally();
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"'', 1500", "?connect-timeout=3s, 3000"})
    void aHandshakeGetsTheTimeoutThatTheUserHasSet(String query, int millis) throws Exception {
        AtomicReference<ProviderContext> context = new AtomicReference<>();
        try (FullListener silent = new FullListener("127.0.0.1", 0);
                Opened inMemory = Opened.by(given -> {
                    context.set(given);
                    return RecordStoreProvider.over(
                                    new InMemoryRecordStore(new InMemoryRecordStore.Table(), given.clock()), given)
                            .build();
                });
                Servers servers = new RedisProviderFactory()
                        .servers(
                                ProviderSettings.parse("redis://127.0.0.1:" + silent.port() + query),
                                Optional.empty(),
                                context.get())) {
            Server server = servers.of("orders");
            assertThatThrownBy(servers.connect(server, server.address())::join)
                    .hasStackTraceContaining("timed out after " + millis + " ms");
        }
    }

    @Test
    void aDistantClusterOpensWithTls() throws Exception {
        Certificates certificates = Certificates.in(directory.resolve("certificates"));
        Path own = certificates.issue("client");
        List<String> options = new ArrayList<>(RedisServer.withTls(certificates));
        options.addAll(List.of("--tls-cluster", "yes"));
        Duration oneWay = Duration.ofMillis(300);
        try (ClusterServers servers = ClusterServers.start(directory, ClusterServers.SOON, options);
                FaultProxy proxy = FaultProxy.to(new InetSocketAddress(
                        "127.0.0.1", servers.servers().get(0).announced()))) {
            proxy.delay(FaultProxy.Direction.TO_SERVER, oneWay, oneWay);
            proxy.delay(FaultProxy.Direction.TO_CLIENT, oneWay, oneWay);
            try (LeaseClient client = LeaseClient.open(
                    "redis-cluster://127.0.0.1:" + proxy.address().getPort() + "?tls=on&tls-ca="
                            + certificates.authority() + "&tls-cert=" + own + "&tls-key=" + own)) {
                assertThat(client.tryAcquire("orders")).isPresent();
            }
        }
    }
}
