package io.leasehold.redis;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaseClock;
import io.leasehold.LeaseScheduler;
import io.leasehold.ProviderContext;
import io.leasehold.Watch;
import io.lettuce.core.ConnectionFuture;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.codec.RedisCodec;
import io.lettuce.core.pubsub.StatefulRedisPubSubConnection;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A subscription outlives the replacement of its connection. */
@Tag("servers")
class SubscriptionsTest {

    private static final String CHANNEL = "mailbox";

    @Test
    void r9_4_aReplacedConnectionThatOpensLastTakesNoSubscription(@TempDir Path directory) {
        List<String> heard = new CopyOnWriteArrayList<>();
        try (RedisServer server = RedisServer.start(directory, List.of());
                LeaseScheduler scheduler = LeaseClock.system().newScheduler("subscriptions");
                SlowClient client = new SlowClient()) {
            RedisURI uri = RedisURI.create("127.0.0.1", server.port());
            try (Servers servers =
                            new Servers(client, uri, ProviderContext.of(LeaseClock.system(), scheduler), () -> {});
                    StatefulRedisConnection<String, String> publisher = client.connect(uri);
                    Watch watch = servers.subscriptions()
                            .listen(CHANNEL, () -> heard.add("start"), text -> heard.add(new String(text, UTF_8)))) {
                servers.subscriptions().renew(servers.of(CHANNEL));
                Opening replaced = client.openings.get(0);
                Opening current = client.openings.get(1);
                current.finish().run();
                await().until(() -> heard.contains("start"));

                replaced.finish().run();

                await().until(() -> !replaced.connection().isOpen());
                current.connection().sync().ping(); // behind an UNSUBSCRIBE, if there is one
                publisher.sync().publish(CHANNEL, "your turn");
                await().untilAsserted(() -> assertThat(heard).contains("your turn"));
            }
        }
    }

    private record Opening(StatefulRedisPubSubConnection<?, ?> connection, Runnable finish) {}

    /** Hands out each connection for subscriptions when the test says so. */
    private static final class SlowClient extends RedisClient {
        private final List<Opening> openings = new CopyOnWriteArrayList<>();

        @Override
        public <K, V> ConnectionFuture<StatefulRedisPubSubConnection<K, V>> connectPubSubAsync(
                RedisCodec<K, V> codec, RedisURI uri) {
            StatefulRedisPubSubConnection<K, V> connection =
                    super.connectPubSubAsync(codec, uri).join();
            CompletableFuture<StatefulRedisPubSubConnection<K, V>> opened = new CompletableFuture<>();
            openings.add(new Opening(connection, () -> opened.complete(connection)));
            return ConnectionFuture.from(new InetSocketAddress(uri.getHost(), uri.getPort()), opened);
        }
    }
}
