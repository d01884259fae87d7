package io.leasehold.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.Capability;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderSettings;
import io.leasehold.UnsafeBackendException;
import io.leasehold.spi.DaemonThreads;
import io.leasehold.spi.Deadline;
import io.leasehold.spi.WriteLeaseProvider.LeaseGuard;
import io.leasehold.tck.ServerProcess;
import io.leasehold.testing.ManualClock;
import io.lettuce.core.AclSetuserArgs;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.ClientOptions.DisconnectedBehavior;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.protocol.CommandType;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What a server must have, what it is asked at start, and what is handed in. */
@Tag("servers")
class OpeningTest {

    @TempDir
    private Path directory;

    private RedisServer server;

    private String start(String... options) {
        server = RedisServer.start(directory, List.of(options));
        return "redis://127.0.0.1:" + server.port();
    }

    @AfterEach
    void end() {
        if (server != null) {
            server.close();
        }
    }

    @ParameterizedTest
    @CsvSource({"yes,always,", "yes,everysec,appendfsync is everysec", "no,always,appendonly is no"})
    void r14_2_whatTheSettingsDoNotGiveIsWithdrawnWithTheReason(String log, String fsync, String reason) {
        try (Opened client = Opened.at(start("--appendonly", log, "--appendfsync", fsync))) {
            assertThat(client.withdrawn()).containsKey(Capability.SURVIVES_FAILOVER);
            if (reason == null) {
                assertThat(client.withdrawn()).doesNotContainKey(Capability.SURVIVES_POWER_LOSS);
            } else {
                assertThat(client.withdrawn().get(Capability.SURVIVES_POWER_LOSS))
                        .contains(reason);
            }
            assertThat(client.provider().traits().withdrawn()).containsAllEntriesOf(client.withdrawn());
        }
    }

    @Test
    void ownConnectionsBuildNoApiThatIsNotUsed() throws Exception {
        ManualClock clock = new ManualClock();
        try (Servers servers = new RedisProviderFactory()
                .servers(
                        ProviderSettings.parse(start()),
                        Optional.empty(),
                        ProviderContext.of(clock, clock.newScheduler("test")))) {
            var connection = servers.of("k").connection(new Deadline(Duration.ofSeconds(30), clock));
            assertThat(connection.async().ping().get()).isEqualTo("PONG");
            assertThat(connection.sync()).isNull();
            assertThat(connection.reactive()).isNull();
        }
    }

    @Test
    void closingIsNoReasonForAWarning() throws InterruptedException {
        String uri = start();
        PrintStream before = System.err;
        ByteArrayOutputStream log = new ByteArrayOutputStream();
        System.setErr(new PrintStream(log, true, StandardCharsets.UTF_8));
        try {
            for (int i = 0; i < 5; i++) {
                try (Opened client = Opened.at(uri)) {
                    client.provider().watch("k", () -> {});
                    client.release(client.acquire("k"));
                }
            }
        } finally {
            System.setErr(before);
        }
        assertThat(log.toString(StandardCharsets.UTF_8)).doesNotContain("already closed");
    }

    @Test
    void r11_4_theServersClockIsTold() throws InterruptedException {
        try (LeaseClient client = LeaseClient.open(start("--appendonly", "no"))) {
            Instant before = Instant.now();
            Instant told = client.admin().serverTime(Duration.ofSeconds(5)).orElseThrow();
            assertThat(told).isBetween(before.minusMillis(1), Instant.now().plusMillis(1));
        }
    }

    @Test
    void r14_2_anApplicationThatRequiresWhatIsMissingIsNotOpened() {
        String uri = start("--appendonly", "no");
        assertThatThrownBy(() -> LeaseClient.builder()
                        .uri(uri)
                        .require(Capability.SURVIVES_RESTART)
                        .open())
                .isInstanceOf(UnsafeBackendException.class)
                .hasMessageContaining("appendonly is no");
    }

    @ParameterizedTest
    @ValueSource(strings = {"allkeys-lru", "allkeys-lfu", "allkeys-random"})
    void r13_4_aServerThatEvictsRecordsIsRefused(String policy) {
        String uri = start("--maxmemory-policy", policy);
        assertThatThrownBy(() -> Opened.at(uri))
                .isInstanceOf(UnsafeBackendException.class)
                .hasMessageContaining("maxmemory-policy")
                .hasMessageContaining(policy);
        assertThat(server.connectionsOfLeasehold()).isZero();
    }

    @Test
    void r13_4_aClusterNodeUnderTheWrongSchemeIsRefused() {
        // The default is the port plus 10,000, which any outgoing connection may have.
        String busPort = Integer.toString(ServerProcess.freePort());
        String uri = start("--cluster-enabled", "yes", "--cluster-port", busPort);
        assertThatThrownBy(() -> Opened.at(uri))
                .isInstanceOf(UnsafeBackendException.class)
                .hasMessageContaining("redis-cluster:");
    }

    @Test
    void r13_4_aReplicaIsRefused() {
        String uri = start();
        server.run(0, redis -> redis.replicaof("127.0.0.1", server.port() == 1 ? 2 : 1));
        assertThatThrownBy(() -> Opened.at(uri))
                .isInstanceOf(LeaseUnavailableException.class)
                .hasMessageContaining("replica");
    }

    @Test
    void r12_3_aServerThatIsNotThereIsUnavailable() {
        int nobody = ServerProcess.freePort();
        assertThatThrownBy(() -> Opened.at("redis://user:secret%2Fword@127.0.0.1:" + nobody))
                .isInstanceOf(LeaseUnavailableException.class)
                .hasMessageContaining(Integer.toString(nobody))
                .satisfies(
                        error -> assertThat(error.toString() + error.getCause()).doesNotContain("secret"));
    }

    @ParameterizedTest
    @CsvSource({
        "redis://h:6379/x,database",
        "redis://h:6379/0?namespace=a%20b,namespace",
        "redis://h:70000,70000",
        "'redis://h1,h2',redis-sentinel",
        "'redis-sentinel://h1,h2',mymaster",
        "redis-cluster://h1/2,databases",
        "redis-cluster://h1?replicas=some,replicas",
        "redis://secret@h,user:secret",
        "redis:,host",
        "redis://h?durable=yes,durable"
    })
    void r13_2_aBadSettingIsNamedBeforeAnyTraffic(String uri, String named) {
        assertThatThrownBy(() -> Opened.at(uri))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(named)
                .satisfies(error -> assertThat(error.getMessage()).doesNotContain("secret@"));
    }

    @Test
    void r14_2_aUserWithTheRightsOfTheReadmeLosesOneCapabilityForTheConfigThatIsRefused() throws Exception {
        String uri = start("--appendonly", "yes", "--appendfsync", "always");
        AclSetuserArgs rights = new AclSetuserArgs()
                .on()
                .addPassword("s3cret/@?")
                .keyPattern("prod:lease:*")
                .channelPattern("prod:lease:*")
                .noCommands();
        for (CommandType command : List.of(
                CommandType.EVAL,
                CommandType.EVALSHA,
                CommandType.INFO,
                CommandType.TIME,
                CommandType.GET,
                CommandType.SET,
                CommandType.PUBLISH,
                CommandType.SUBSCRIBE,
                CommandType.UNSUBSCRIBE,
                CommandType.SCAN,
                CommandType.CLIENT,
                CommandType.SELECT,
                CommandType.PING)) {
            rights.addCommand(command);
        }
        server.run(0, redis -> redis.aclSetuser("leases", rights));
        try (Opened client = Opened.at(uri.replace("//", "//leases:s3cret%2F%40%3F@") + "/0?namespace=prod")) {
            client.release(client.acquire("orders"));
            assertThat(client.provider().admin().orElseThrow().list("or", Opened.TIMEOUT))
                    .hasSize(1);
            assertThat(client.withdrawn())
                    .containsOnlyKeys(Capability.SURVIVES_POWER_LOSS, Capability.SURVIVES_FAILOVER);
        }
    }

    @Test
    void r12_1_whatIsHandedInStaysOpen() throws Exception {
        start();
        RedisURI uri = RedisURI.create("127.0.0.1", server.port());
        uri.setTimeout(Duration.ofSeconds(10));
        RedisClient client = RedisClient.create(uri);
        client.setOptions(ClientOptions.builder()
                .disconnectedBehavior(DisconnectedBehavior.REJECT_COMMANDS)
                .build());
        try (StatefulRedisConnection<String, String> mine = client.connect()) {
            LeaseGuard first;
            try (Opened onClient = Opened.with(RedisLeases.using(client, uri).namespace("a"))) {
                first = onClient.acquire("orders");
                onClient.release(first);
            }
            try (Opened onClient = Opened.by(RedisLeases.using(client, uri).namespace("a")::open)) {
                assertThat(onClient.acquire("orders").token().generation())
                        .isEqualTo(first.token().generation() + 1);
            }
            assertThat(mine.sync().ping()).isEqualTo("PONG");
            await("only the application's own connection is left")
                    .until(() -> mine.sync().clientList().lines().count() == 1);
        } finally {
            RedisServer.shutDown(client);
        }
    }

    @Test
    void r10_6_aClientThatQueuesCommandsWhileDisconnectedIsRefused() {
        RedisURI uri = RedisURI.create("127.0.0.1", 1);
        RedisClient client = RedisClient.create(uri);
        try {
            assertThatThrownBy(() -> RedisLeases.using(client, uri))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("REJECT_COMMANDS");
        } finally {
            RedisServer.shutDown(client);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "~* +@all -evalsha, +evalsha",
        "~* +@all -eval, +eval",
        "~* +@all -time, +time",
        "~* +@all -get, +get",
        "~* +@all -set, +set",
        "~* +@all -scan, +scan",
        "~cache:* +@all, ~prod:lease:*",
        "%R~* +@all, ~prod:lease:*"
    })
    void aMissingPermissionIsNamedAsARuleOfTheAcl(String rules, String missing) {
        String uri = start("--user", "app on >secret &* " + rules).replace("//", "//app:secret@");
        try (LeaseClient leases = LeaseClient.open(uri + "?namespace=prod")) {
            assertThatThrownBy(() -> {
                        leases.tryAcquire("orders").orElseThrow().close();
                        leases.admin().list("", Opened.TIMEOUT);
                    })
                    .isInstanceOf(LeaseUnavailableException.class)
                    .hasMessageContaining("permission denied: the ACL of this Redis user needs " + missing + " (");
        }
    }

    @Test
    void aServerWithoutScriptsIsNamed() {
        try (LeaseClient leases = LeaseClient.open(start("--rename-command", "EVAL hidden"))) {
            assertThatThrownBy(() -> leases.tryAcquire("orders"))
                    .isInstanceOf(LeaseUnavailableException.class)
                    .hasMessageContaining("runs no scripts; leases need EVAL and EVALSHA");
        }
    }

    /** twemproxy closes the connection at the first command that it does not know. */
    @ParameterizedTest
    @ValueSource(strings = {"redis", "redis-cluster"})
    void aProxyThatHangsUpIsNamed(String scheme) throws Exception {
        try (ServerSocket proxy = new ServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
            DaemonThreads.start("hangs-up", () -> {
                while (!proxy.isClosed()) {
                    try (Socket client = proxy.accept()) {
                        int unused = client.getInputStream().read(new byte[4096]);
                    } catch (IOException e) {
                        // the test has ended
                    }
                }
            });
            assertThatThrownBy(() -> LeaseClient.open(scheme + "://127.0.0.1:" + proxy.getLocalPort()))
                    .isInstanceOf(LeaseUnavailableException.class)
                    .hasMessageContainingAll("hung up without an answer", "TLS", "twemproxy");
        }
    }
}
