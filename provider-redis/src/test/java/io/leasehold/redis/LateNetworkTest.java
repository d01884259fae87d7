package io.leasehold.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.servers.FullListener;
import io.leasehold.servers.RedisLauncher;
import io.leasehold.servers.RunningServer;
import io.leasehold.tck.ServerProcess;
import io.leasehold.testing.ManualClock;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.ClientOptions.DisconnectedBehavior;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.SocketOptions;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A client opens while its packets are dropped, as in a new pod whose network policy is late. */
@Tag("slow")
@Timeout(60)
class LateNetworkTest {

    /** Longer than two handshakes. */
    private static final Duration SILENCE = Duration.ofSeconds(5);

    private static final List<String> SHORT_BACKLOG = List.of("--tcp-backlog", "1");

    @TempDir
    private Path directory;

    @Test
    void aServerOpens() throws Exception {
        try (RedisServer server = RedisServer.start(directory, SHORT_BACKLOG)) {
            requireOpensLate("redis://127.0.0.1:" + server.port(), server.process(), server.port());
        }
    }

    @Test
    void sentinelsOpenAlthoughAnotherOneRefusesAtOnce() throws Exception {
        try (RedisServer master = RedisServer.start(directory.resolve("master"), List.of());
                RunningServer sentinel = RedisLauncher.sentinel(directory.resolve("sentinel"))
                        .options(SHORT_BACKLOG)
                        .options("--sentinel", "monitor main 127.0.0.1 " + master.port() + " 1")
                        .start()) {
            requireOpensLate(
                    "redis-sentinel://" + refusing() + ",127.0.0.1:" + sentinel.port() + "/main",
                    sentinel.process(),
                    sentinel.port());
        }
    }

    @Test
    void aClusterOpensAlthoughOtherNodesRefuseAtOnce() throws Exception {
        try (ClusterServers cluster = ClusterServers.start(directory, Duration.ofMinutes(1), SHORT_BACKLOG)) {
            RedisServer node = cluster.servers().get(0);
            requireOpensLate(
                    "redis-cluster://" + refusing() + ",127.0.0.1:" + node.port() + "," + refusing(),
                    node.process(),
                    node.port());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"redis://%s", "redis-sentinel://%s/main", "redis-cluster://%s"})
    void theOpeningEndsIfTheAddressStaysSilent(String uri) throws Exception {
        try (FullListener silent = new FullListener("127.0.0.1", 0)) {
            // this clock stands still, while handshakes time out in real time
            LeaseClient.Builder builder = LeaseClient.builder()
                    .uri(uri.formatted("127.0.0.1:" + silent.port()))
                    .clock(new ManualClock());
            assertThatThrownBy(builder::open).isInstanceOf(LeaseUnavailableException.class);
        }
    }

    @Test
    void theErrorNamesTheSilentAddress() throws Exception {
        try (FullListener silent = new FullListener("127.0.0.1", 0)) {
            assertThatThrownBy(() -> LeaseClient.open("redis://127.0.0.1:" + silent.port()))
                    .hasMessageContaining("127.0.0.1:" + silent.port());
        }
    }

    @Test
    void aRefusedLoginIsNotRepeatedForTheSakeOfASilentSeed() throws Exception {
        try (FullListener silent = new FullListener("127.0.0.1", 0);
                RedisServer node = RedisServer.start(directory, List.of())) {
            node.command("ACL", "SETUSER", "app", "on", ">right");
            assertThatThrownBy(() -> LeaseClient.open(
                            "redis-cluster://app:wrong@127.0.0.1:" + node.port() + ",127.0.0.1:" + silent.port()))
                    .isInstanceOf(LeaseUnavailableException.class);
            assertThat(node.info("errorstat_WRONGPASS")).isEqualTo("count=1");
        }
    }

    @Test
    void aClusterOpensThatReplacesASilentMasterMeanwhile() throws Exception {
        try (ClusterServers cluster = ClusterServers.start(directory, Duration.ofSeconds(2), SHORT_BACKLOG)) {
            String uri = "redis-cluster://127.0.0.1:" + cluster.masters().get(0).port();
            RedisServer silent = cluster.masters().get(1);
            LeaseClient.open(uri).close(); // loads the classes
            silent.process().pause();
            List<Socket> backlog = fillBacklog(silent.port());
            try (LeaseClient client = LeaseClient.open(uri)) {
                client.ping();
            } finally {
                silent.process().resume();
                for (Socket socket : backlog) {
                    socket.close();
                }
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"redis://%s", "redis-sentinel://%s/main", "redis-cluster://%s"})
    void aRefusalDoesNotWaitForTheTimeout(String uri) {
        assertThatThrownBy(() -> LeaseClient.open(uri.formatted(refusing()) + "?connect-timeout=1h"))
                .isInstanceOf(LeaseUnavailableException.class);
    }

    @Test
    void theApplicationsClientKeepsItsOwnLimitForAHandshake() throws Exception {
        RedisClient client = RedisClient.create();
        client.setOptions(ClientOptions.builder()
                .disconnectedBehavior(DisconnectedBehavior.REJECT_COMMANDS)
                .socketOptions(SocketOptions.builder()
                        .connectTimeout(Duration.ofMillis(100))
                        .build())
                .build());
        try (FullListener silent = new FullListener("127.0.0.1", 0)) {
            RedisURI uri = RedisURI.create("127.0.0.1", silent.port());
            uri.setTimeout(Duration.ofHours(1));
            assertThatThrownBy(() -> Opened.with(RedisLeases.using(client, uri)))
                    .isInstanceOf(LeaseUnavailableException.class)
                    .hasMessageContaining("timed out after 100 ms");
        } finally {
            RedisServer.shutDown(client);
        }
    }

    private static String refusing() {
        return "127.0.0.1:" + ServerProcess.freePort();
    }

    /** Linux drops each attempt to connect to a paused server whose backlog is full. */
    private static void requireOpensLate(String uri, ServerProcess server, int port) throws Exception {
        LeaseClient.open(uri).close(); // loads the classes
        server.pause();
        List<Socket> backlog = fillBacklog(port);
        CompletableFuture<LeaseClient> opening = CompletableFuture.supplyAsync(() -> LeaseClient.open(uri));
        try {
            assertThatThrownBy(() -> opening.get(SILENCE.toMillis(), TimeUnit.MILLISECONDS))
                    .isInstanceOf(TimeoutException.class);
        } finally {
            server.resume();
            for (Socket socket : backlog) {
                socket.close();
            }
        }
        try (LeaseClient client = opening.get()) {
            assertThat(client.inspect("orders")).isEmpty();
        }
    }

    private static List<Socket> fillBacklog(int port) throws IOException {
        List<Socket> sockets = new ArrayList<>();
        while (true) {
            Socket socket = new Socket();
            sockets.add(socket);
            try {
                socket.connect(new InetSocketAddress("127.0.0.1", port), 300);
            } catch (SocketTimeoutException full) {
                return sockets;
            }
        }
    }
}
