package io.leasehold.redis;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaseClock;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseScheduler;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderSettings;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.RecordStore.Stored;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult;
import io.leasehold.spi.WriteLeaseProvider.LeaseGuard;
import io.lettuce.core.AclSetuserArgs;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.ClientOptions.DisconnectedBehavior;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.cluster.ClusterClientOptions;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.protocol.CommandType;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.NettyCustomizer;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The application's client reads one answer twice. From then on it gives each request the answer to the one before, as it can after a full heap. */
@Tag("servers")
class ShiftedAnswersTest {

    private static final Duration TIMEOUT = Opened.TIMEOUT;
    private static final String KEY = "orders";

    /** Not what INFO, CONFIG, PING and the sentinels answer. */
    private static final Pattern OF_SCRIPT_OR_SCAN = Pattern.compile("(?s)(:|\\*[2456]\r\n\\$(?!11\r\nappendfsync)).*");

    private final AtomicBoolean repeatsNext = new AtomicBoolean();
    private final ClientResources resources = ClientResources.builder()
            .nettyCustomizer(new NettyCustomizer() {
                @Override
                public void afterChannelInitialized(Channel channel) {
                    channel.pipeline().addFirst(new Repeater());
                }
            })
            .build();
    private final RedisClient client = RedisClient.create(resources);

    @TempDir
    private Path directory;

    private final class Repeater extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext context, Object message) {
            ByteBuf answer = (ByteBuf) message;
            if (OF_SCRIPT_OR_SCAN.matcher(answer.toString(ISO_8859_1)).matches() && repeatsNext.getAndSet(false)) {
                context.fireChannelRead(answer.copy());
            }
            context.fireChannelRead(answer);
        }
    }

    private interface Request {
        Object send() throws Exception;
    }

    ShiftedAnswersTest() {
        client.setOptions(ClientOptions.builder()
                .disconnectedBehavior(DisconnectedBehavior.REJECT_COMMANDS)
                .build());
    }

    @AfterEach
    void end() {
        RedisServer.shutDown(client);
        resources.shutdown().syncUninterruptibly();
    }

    private static RedisURI uriOf(RedisServer server) {
        return RedisURI.create("127.0.0.1", server.port());
    }

    /** The answer to a release is repeated, and says "written" when the same client tries the key again. */
    private void assertOneHolder(RedisLeases shifted, String uri) throws InterruptedException {
        try (Opened first = Opened.with(shifted);
                Opened second = Opened.at(uri)) {
            first.release(first.acquire(KEY));
            LeaseGuard last = first.acquire(KEY);
            repeatsNext.set(true);
            first.release(last);
            assertThat(repeatsNext).isFalse();
            LeaseGuard rightful = second.acquire(KEY);

            long seen = last.token().generation();
            assertThat(first.provider().acquire(Opened.request(KEY, seen, 1), TIMEOUT))
                    .isInstanceOf(AcquireResult.HeldByOther.class);
            second.release(rightful);
            assertThat(first.acquire(KEY).token()).isGreaterThan(rightful.token());
        }
    }

    @Test
    void r1_2_theAnswerToAnotherRequestIsNoGrant() throws Exception {
        try (RedisServer server = RedisServer.start(directory, List.of())) {
            assertOneHolder(RedisLeases.using(client, uriOf(server)), "redis://127.0.0.1:" + server.port());
        }
    }

    @Test
    @Tag("slow")
    void r1_2_theAnswerToAnotherRequestIsNoGrantInACluster() throws Exception {
        try (ClusterServers servers = ClusterServers.start(directory, Duration.ofSeconds(15))) {
            RedisURI node = uriOf(servers.servers().get(0));
            try (RedisClusterClient cluster = RedisClusterClient.create(resources, node)) {
                cluster.setOptions(ClusterClientOptions.builder()
                        .disconnectedBehavior(DisconnectedBehavior.REJECT_COMMANDS)
                        .build());
                assertOneHolder(
                        RedisLeases.using(cluster, node).namespace("tck").replicas("0"), servers.uri());
            }
        }
    }

    /** The script's answer ends with the number of replicas that can be reached, which must not count as the number that have the grant. */
    @Test
    void r1_2_theAnswerOfAScriptIsNoAnswerToWait() throws Exception {
        try (RedisServer master =
                        RedisServer.start(directory.resolve("master"), List.of("--repl-diskless-sync-delay", "0"));
                RedisServer replica = RedisServer.start(
                        directory.resolve("replica"), List.of("--replicaof", "127.0.0.1 " + master.port()))) {
            await().until(() -> master.info("slave0").contains("state=online"));
            try (Opened leases =
                    Opened.with(RedisLeases.using(client, uriOf(master)).replicas("1"))) {
                LeaseGuard last = leases.acquire(KEY);
                leases.release(last);
                long seen = last.token().generation();
                repeatsNext.set(true);
                replica.process().pause();
                assertThatThrownBy(() -> leases.provider().acquire(Opened.request(KEY, seen, 1), Duration.ofSeconds(1)))
                        .isInstanceOfAny(LeaseOutcomeUnknownException.class, LeaseUnavailableException.class);
                assertThat(repeatsNext).isFalse();
                replica.process().resume();
            }
        }
    }

    @Test
    void r1_2_noRequestTakesTheAnswerToAnother() throws Exception {
        LeaseClock clock = LeaseClock.system();
        try (RedisServer server = RedisServer.start(directory, List.of());
                LeaseScheduler scheduler = clock.newScheduler("test");
                RecordStore store = new RedisRecordStore(
                        new Servers(client, uriOf(server), ProviderContext.of(clock, scheduler), () -> {}),
                        ProviderSettings.parse("redis:"),
                        clock)) {
            Version other = new Version("0/other");
            Map<String, Request> requests = Map.of(
                    "read", () -> store.read(KEY, TIMEOUT),
                    "write", () -> store.compareAndSet(KEY, other, new LeaseRecord.Builder(KEY).build(), TIMEOUT),
                    "delete", () -> store.delete(KEY, other, TIMEOUT),
                    "deleteAll",
                            () -> {
                                store.deleteAll(Map.of(KEY, other), TIMEOUT);
                                return true;
                            },
                    "scan", () -> store.keys("", TIMEOUT).iterator().hasNext(),
                    "time", () -> store.time(TIMEOUT));
            for (Map.Entry<String, Request> request : requests.entrySet()) {
                repeatsNext.set(true);
                assertThat(store.read(KEY, TIMEOUT)).isEmpty();
                assertThatThrownBy(request.getValue()::send, request.getKey())
                        .hasStackTraceContaining("another request");
                assertThat(request.getValue().send()).isNotNull();
            }

            repeatsNext.set(true);
            assertThat(store.read(KEY, TIMEOUT)).isEmpty();
            assertThatReadAllFailsOnce(store);

            // a server that hides its id gets a script for each key
            server.run(0, redis -> redis.aclSetuser("default", AclSetuserArgs.Builder.removeCommand(CommandType.INFO)));
            assertThat(store.read(KEY, TIMEOUT)).isEmpty();
            repeatsNext.set(true); // of the read that precedes the others
            assertThatReadAllFailsOnce(store);
        }
    }

    private static void assertThatReadAllFailsOnce(RecordStore store) throws InterruptedException {
        assertThat(readAll(store))
                .failsWithin(TIMEOUT)
                .withThrowableThat()
                .withCauseInstanceOf(LeaseOutcomeUnknownException.class);
        assertThat(readAll(store)).succeedsWithin(TIMEOUT).isEqualTo(Optional.empty());
    }

    private static CompletableFuture<Optional<Stored>> readAll(RecordStore store) throws InterruptedException {
        CompletableFuture<Optional<Stored>> result = new CompletableFuture<>();
        store.readAll(List.of(KEY), TIMEOUT, new RecordStore.Answers<>() {
            @Override
            public void answered(String key, Optional<Stored> answer) {
                result.complete(answer);
            }

            @Override
            public void failed(String key, Exception cause) {
                result.completeExceptionally(cause);
            }
        });
        return result;
    }
}
