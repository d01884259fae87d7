package io.leasehold.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.spi.WriteLeaseProvider;
import io.leasehold.tck.FaultProxy;
import io.leasehold.tck.ServerProcess;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.imps.CuratorFrameworkState;
import org.apache.curator.retry.RetryForever;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.ZooKeeper.States;
import org.junit.jupiter.api.Test;

/** Sessions mean nothing to leases, and clients that were handed in stay as they are. */
class SessionTest {

    private static final TestServer SERVER = Opened.sharedServer();
    private static final Duration TTL = Duration.ofSeconds(15);

    private final String namespace = Opened.namespace();

    private CuratorFramework curator() throws InterruptedException {
        CuratorFramework curator =
                CuratorFrameworkFactory.newClient("127.0.0.1:" + SERVER.port(), 4_000, 4_000, new RetryForever(10));
        curator.start();
        curator.blockUntilConnected();
        return curator;
    }

    private static ZooKeeper zooKeeperOf(CuratorFramework curator) throws Exception {
        return curator.getZookeeperClient().getZooKeeper();
    }

    /** Its password keeps the leases on its own session. */
    private CuratorFramework curatorWithPassword() throws InterruptedException {
        CuratorFramework curator = CuratorFrameworkFactory.builder()
                .connectString("127.0.0.1:" + SERVER.port())
                .sessionTimeoutMs(4_000)
                .connectionTimeoutMs(4_000)
                .retryPolicy(new RetryForever(10))
                .authorization("digest", "app:secret".getBytes(StandardCharsets.UTF_8))
                .build();
        curator.start();
        curator.blockUntilConnected();
        return curator;
    }

    @Test
    void leasesDoNotDependOnTheSessionOfAFramework() throws Exception {
        try (FaultProxy path = FaultProxy.to(SERVER.address());
                CuratorFramework curator = CuratorFrameworkFactory.newClient(
                        "127.0.0.1:" + path.address().getPort(), new RetryForever(10))) {
            curator.start();
            try (LeaseClient leases = LeaseClient.builder()
                    .provider(ZooKeeperLeases.using(curator).namespace(namespace))
                    .open()) {
                zooKeeperOf(curator).close();
                leases.tryAcquire("k").orElseThrow().release();
            }
            await().atMost(Opened.SOON).until(() -> path.openConnections() == 0);
        }
    }

    @Test
    void aFrameworkWithAPasswordKeepsItsLogin() throws Exception {
        try (CuratorFramework curator = curatorWithPassword()) {
            curator.create().withACL(Ids.OPEN_ACL_UNSAFE).forPath("/" + namespace, new byte[0]);
            try (LeaseClient leases = LeaseClient.builder()
                    .provider(
                            ZooKeeperLeases.using(curator).namespace(namespace).acl(Ids.CREATOR_ALL_ACL))
                    .open()) {
                leases.tryAcquire("k").orElseThrow().release();
            }
            assertThat(curator.getChildren().forPath("/" + namespace)).noneMatch(name -> name.startsWith("login"));
        }
    }

    @Test
    void aFrameworkIsUsedItselfIfNoOtherSessionConnects() throws Exception {
        try (CuratorFramework curator = CuratorFrameworkFactory.builder()
                .connectString("127.0.0.1:" + ServerProcess.freePort())
                .zookeeperFactory((servers, millis, watcher, readOnly) ->
                        new ZooKeeper("127.0.0.1:" + SERVER.port(), millis, watcher))
                .retryPolicy(new RetryForever(10))
                .build()) {
            curator.start();
            try (LeaseClient leases = LeaseClient.builder()
                    .provider(
                            ZooKeeperLeases.using(curator).namespace(namespace).connectTimeout(Duration.ofSeconds(4)))
                    .open()) {
                leases.tryAcquire("k").orElseThrow().release();
            }
        }
    }

    @Test
    void aChrootThatTheConnectStringDoesNotShowStillCounts() throws Exception {
        String server = "127.0.0.1:" + SERVER.port();
        String chroot = "/app-" + namespace;
        try (CuratorFramework atRoot = curator();
                CuratorFramework curator = CuratorFrameworkFactory.builder()
                        .connectString(server)
                        .zookeeperFactory(
                                (servers, millis, watcher, readOnly) -> new ZooKeeper(server + chroot, millis, watcher))
                        .retryPolicy(new RetryForever(10))
                        .build()) {
            atRoot.create().forPath(chroot, new byte[0]);
            curator.start();
            try (LeaseClient outside = LeaseClient.builder()
                            .provider(ZooKeeperLeases.using(atRoot).namespace(namespace))
                            .open();
                    LeaseClient inside = LeaseClient.builder()
                            .provider(ZooKeeperLeases.using(curator).namespace(namespace))
                            .open()) {
                inside.tryAcquire("k").orElseThrow().release();
                assertThat(outside.inspect("k")).isEmpty();
            }
        }
    }

    @Test
    void aLeaseOutlivesTheSessionItWasGrantedIn() throws Exception {
        try (CuratorFramework curator = curatorWithPassword();
                WriteLeaseProvider provider =
                        ZooKeeperLeases.using(curator).namespace(namespace).open(Opened.context());
                LeaseClient leases = LeaseClient.builder().provider(provider).open();
                Lease lease = leases.tryAcquire(LeaseSpec.of("k").ttl(TTL)).orElseThrow()) {
            long session = zooKeeperOf(curator).getSessionId();
            Opened.expire(SERVER, zooKeeperOf(curator));
            await().atMost(Opened.SOON).until(() -> {
                ZooKeeper now = zooKeeperOf(curator);
                return now.getState() == States.CONNECTED && now.getSessionId() != session && now.getSessionId() != 0;
            });
            long beats = leases.inspect("k").orElseThrow().beat();
            await().atMost(TTL.multipliedBy(4))
                    .until(() -> leases.inspect("k").orElseThrow().beat() >= beats + 2);
            assertThat(lease.isHeld()).isTrue();
            assertThat(leases.inspect("k").orElseThrow().leaseId())
                    .isEqualTo(Optional.of(lease.fence().leaseId()));
        }
    }

    @Test
    void aFrameworkThatWasHandedInIsNotClosedAndKeepsNoWatchOfOurs() throws Exception {
        try (CuratorFramework curator = curator()) {
            WriteLeaseProvider provider =
                    ZooKeeperLeases.using(curator).namespace(namespace).open(Opened.context());
            try (LeaseClient leases = LeaseClient.builder().provider(provider).open();
                    Lease lease = leases.acquire("k")) {
                leases.watch(lease.key(), record -> {});
            }
            provider.close();
            assertThat(curator.getState()).isEqualTo(CuratorFrameworkState.STARTED);
            assertThat(curator.checkExists().forPath("/" + namespace)).isNotNull();
            await().atMost(Opened.SOON).until(() -> !SERVER.ask("wchp").contains(namespace));
        }
    }

    @Test
    void theNamespaceOfAFrameworkIsTheParentOfOurs() throws Exception {
        try (CuratorFramework curator = curator();
                WriteLeaseProvider provider = ZooKeeperLeases.using(curator.usingNamespace("app-" + namespace))
                        .namespace("leases")
                        .open(Opened.context())) {
            assertThat(provider.traits().capabilities()).isNotEmpty();
            assertThat(curator.checkExists().forPath("/app-" + namespace + "/leases"))
                    .isNotNull();
        }
    }

    @Test
    void aFrameworkThatIsNotStartedIsRefused() {
        CuratorFramework idle = CuratorFrameworkFactory.newClient("127.0.0.1:1", new RetryForever(10));
        assertThatThrownBy(() -> ZooKeeperLeases.using(idle))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("LATENT");
    }

    @Test
    void aPlainClientIsNotClosedAndItsEndIsNamed() throws Exception {
        ZooKeeper zk = Opened.admin(SERVER);
        WriteLeaseProvider provider =
                ZooKeeperLeases.using(zk).namespace(namespace).open(Opened.context());
        try (LeaseClient leases = LeaseClient.builder().provider(provider).open()) {
            leases.acquire("k").close();
        }
        provider.close();
        assertThat(zk.getState()).isEqualTo(States.CONNECTED);
        try (WriteLeaseProvider next =
                        ZooKeeperLeases.using(zk).namespace(namespace).open(Opened.context());
                LeaseClient leases = LeaseClient.builder().provider(next).open()) {
            zk.close();
            assertThatThrownBy(() -> leases.tryAcquire("k"))
                    .isInstanceOf(LeaseUnavailableException.class)
                    .hasMessageContaining("handed in has ended");
        }
    }
}
