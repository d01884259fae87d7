package io.leasehold.redis;

import io.leasehold.LeaseScheduler;
import io.leasehold.Watch;
import io.lettuce.core.RedisChannelHandler;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisConnectionStateListener;
import io.lettuce.core.RedisFuture;
import io.lettuce.core.pubsub.RedisPubSubAdapter;
import io.lettuce.core.pubsub.StatefulRedisPubSubConnection;
import io.lettuce.core.pubsub.api.async.RedisPubSubAsyncCommands;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Listens to channels, with one subscription for each, whoever listens. The driver subscribes again after a reconnection. A message that is lost is lost
 * (rule 9.4). Thread-safe.
 */
@SuppressWarnings("ReferenceEquality") // why: it asks for the same object
final class Subscriptions extends RedisPubSubAdapter<String, byte[]> {

    private static final Logger LOG = LoggerFactory.getLogger(Subscriptions.class);
    private static final Duration AGAIN = Duration.ofSeconds(1);

    private final Servers servers;
    private final RedisClient client;
    private final LeaseScheduler scheduler;
    private final AtomicBoolean hasWarned = new AtomicBoolean();
    private final Map<String, Channel> channels = new ConcurrentHashMap<>();
    private final Map<Server, CompletableFuture<StatefulRedisPubSubConnection<String, byte[]>>> connections =
            new ConcurrentHashMap<>();

    private record Listener(Runnable onStart, Consumer<byte[]> onMessage) {}

    private static final class Channel {
        private final List<Listener> listeners = new CopyOnWriteArrayList<>();
        private volatile @Nullable StatefulRedisPubSubConnection<String, byte[]> connection;
        private volatile boolean isLive;
    }

    Subscriptions(Servers servers, RedisClient client, LeaseScheduler scheduler) {
        this.servers = servers;
        this.client = client;
        this.scheduler = scheduler;
    }

    /**
     * Hears one channel.
     *
     * @param onStart the subscription has begun, perhaps again: messages before it are lost
     * @param onMessage a message
     */
    Watch listen(String name, Runnable onStart, Consumer<byte[]> onMessage) {
        Listener listener = new Listener(onStart, onMessage);
        boolean isLive;
        synchronized (this) {
            Channel channel = channels.computeIfAbsent(name, unknown -> new Channel());
            channel.listeners.add(listener);
            isLive = channel.isLive;
        }
        if (isLive) {
            onStart.run();
        } else {
            subscribe(name);
        }
        return () -> leave(name, listener);
    }

    private synchronized void leave(String name, Listener listener) {
        Channel channel = channels.get(name);
        if (channel != null && channel.listeners.remove(listener) && channel.listeners.isEmpty()) {
            channels.remove(name);
            unsubscribe(name, channel);
        }
    }

    /** Some channels may have another server than before. */
    void follow() {
        channels.keySet().forEach(this::subscribe);
    }

    /** The connection to a server may lead nowhere. */
    void renew(Server server) {
        var unused = end(server);
        follow();
    }

    CompletableFuture<Void> end(Server server) {
        return Servers.closed(connections.remove(server));
    }

    private void subscribe(String name) {
        CompletableFuture<StatefulRedisPubSubConnection<String, byte[]>> connecting = connectionFor(name);
        var unused = connecting.whenComplete((connection, error) -> {
            boolean isDone = error == null && subscribeIfCurrent(name, connecting);
            if (!isDone && channels.containsKey(name)) {
                LOG.debug("no connection to subscribe to '{}'", name, error);
                scheduler.schedule(() -> subscribe(name), AGAIN);
            }
        });
    }

    private CompletableFuture<StatefulRedisPubSubConnection<String, byte[]>> connectionFor(String name) {
        try {
            return connections.compute(
                    servers.of(name),
                    (server, made) -> made == null || made.isCompletedExceptionally() ? connect(server) : made);
        } catch (RuntimeException e) { // a cluster may have no server for the channel at the moment
            return CompletableFuture.failedFuture(e);
        }
    }

    private CompletableFuture<StatefulRedisPubSubConnection<String, byte[]>> connect(Server server) {
        return server.address()
                .thenCompose(uri -> client.connectPubSubAsync(Servers.CODEC, uri))
                .thenApply(connection -> {
                    connection.addListener(this);
                    connection.addListener(new RedisConnectionStateListener() {
                        @Override
                        public void onRedisConnected(RedisChannelHandler<?, ?> handler, SocketAddress address) {
                            subscribeAgain(connection);
                        }
                    });
                    return connection;
                });
    }

    /** The driver subscribes again to all channels in one command, which a cluster refuses if they have different slots. */
    private void subscribeAgain(StatefulRedisPubSubConnection<String, byte[]> connection) {
        channels.forEach((name, channel) -> {
            if (isSharded(name) && connection.equals(channel.connection)) {
                logged(name, connection.async().ssubscribe(name));
            }
        });
    }

    /** A connection that was replaced while it opened may still be open, but its subscriptions would end with it. */
    private synchronized boolean subscribeIfCurrent(
            String name, CompletableFuture<StatefulRedisPubSubConnection<String, byte[]>> opened) {
        StatefulRedisPubSubConnection<String, byte[]> connection = opened.join();
        if (!connection.isOpen() || connections.values().stream().noneMatch(current -> current == opened)) {
            return false;
        }
        subscribe(name, connection);
        return true;
    }

    private synchronized void subscribe(String name, StatefulRedisPubSubConnection<String, byte[]> connection) {
        Channel channel = channels.get(name);
        if (channel == null || connection.equals(channel.connection)) {
            return;
        }
        unsubscribe(name, channel);
        channel.connection = connection;
        RedisPubSubAsyncCommands<String, byte[]> redis = connection.async();
        logged(name, isSharded(name) ? redis.ssubscribe(name) : redis.subscribe(name));
    }

    private void unsubscribe(String name, Channel channel) {
        StatefulRedisPubSubConnection<String, byte[]> last = channel.connection;
        channel.connection = null;
        channel.isLive = false;
        if (last != null && last.isOpen()) {
            RedisPubSubAsyncCommands<String, byte[]> redis = last.async();
            logged(name, isSharded(name) ? redis.sunsubscribe(name) : redis.unsubscribe(name));
        }
    }

    /** In a cluster, changes of a record are published on its server alone. What is for one client is heard everywhere. */
    private boolean isSharded(String name) {
        return servers.isCluster() && name.endsWith("}");
    }

    private void logged(String name, RedisFuture<Void> answer) {
        var unused = answer.exceptionally(error -> {
            Failure failure = new Failure(error);
            if (failure.isRefusedToUser() && !hasWarned.getAndSet(true)) {
                LOG.warn(
                        "waiters poll, because the server refuses the subscription of '{}': {}", name, failure.story());
            }
            LOG.debug("the subscription of '{}' could not be changed", name, error);
            return null;
        });
    }

    @Override
    public void message(String name, byte[] message) {
        Channel channel = channels.get(name);
        if (channel != null) {
            channel.listeners.forEach(listener -> listener.onMessage().accept(message));
        }
    }

    @Override
    public void smessage(String name, byte[] message) {
        message(name, message);
    }

    @Override
    public void subscribed(String name, long count) {
        Channel channel = channels.get(name);
        if (channel != null) {
            channel.isLive = true;
            channel.listeners.forEach(listener -> listener.onStart().run());
        }
    }

    @Override
    public void ssubscribed(String name, long count) {
        subscribed(name, count);
    }

    /** A slot has moved to another server. */
    @Override
    public void sunsubscribed(String name, long count) {
        if (channels.containsKey(name)) {
            servers.lookAgain();
        }
    }
}
