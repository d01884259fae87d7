package io.leasehold.redis;

import io.leasehold.Capability;
import io.leasehold.Durations;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderContext;
import io.leasehold.UnsafeBackendException;
import io.leasehold.internal.text.SharedPhrases;
import io.leasehold.spi.Deadline;
import io.lettuce.core.RedisChannelHandler;
import io.lettuce.core.RedisConnectionStateListener;
import io.lettuce.core.RedisException;
import io.lettuce.core.api.StatefulRedisConnection;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Keeps the provider's capabilities in step with the settings of its servers (rule 14.2). It asks at the opening, after each reconnection, and now and
 * then beside a request. Thread-safe.
 */
final class ServerSettings {

    private static final Duration WHILE_LOADING = Duration.ofMillis(200);
    private static final Duration LAST_ROUND = Duration.ofMillis(500);
    private static final Duration BESIDE_REQUESTS = Duration.ofSeconds(5);

    private final Servers servers;
    private final ProviderContext context;
    private final boolean isOwnClient;
    private final Map<Server, Facts> known = new ConcurrentHashMap<>();
    private final Map<Server, Long> askedNanos = new ConcurrentHashMap<>();

    /** With a client of our own, the opening goes on after a TCP handshake has timed out, and the driver reconnects within half a second. */
    ServerSettings(Servers servers, ProviderContext context, boolean isOwnClient) {
        this.servers = servers;
        this.context = context;
        this.isOwnClient = isOwnClient;
    }

    /** Blocks until each server has told its settings. After a handshake that has timed out, it begins again until the time for opening is over. */
    void requireSafe() throws InterruptedException, Failure {
        Deadline opening = new Deadline(servers.connectTimeout(), LeaseClock.system()); // handshakes take real time
        Failure lastSilence = null;
        while (true) {
            try {
                askAll(lastSilence == null ? opening.timeout() : Durations.max(opening.left(), LAST_ROUND));
                return;
            } catch (Failure | RedisException e) {
                Failure failure = e instanceof Failure own ? own : new Failure(e);
                if (opening.isOver() && lastSilence != null) {
                    throw lastSilence; // the last round was cut short, and so does not name the address
                } else if (opening.isOver() || !needsAnotherHandshake(failure)) {
                    throw e;
                } else if (e instanceof Failure) {
                    servers.lookAgain(); // a cluster may have replaced the silent master
                }
                lastSilence = failure;
            }
        }
    }

    private void askAll(Duration timeout) throws InterruptedException, Failure {
        List<Server> all = servers.all(); // of a cluster, this reads the map of slots
        servers.reportTo(this);
        Deadline deadline = new Deadline(timeout, context.clock());
        for (Server server : all) {
            Facts facts = awaitFacts(server, deadline);
            facts.requireSafe(servers.isCluster());
            learn(server, facts);
        }
        if (!haveReplicas()) { // only now: each failover leaves the new master alone for a moment
            context.withdrawn(Capability.SURVIVES_FAILOVER, "the server " + SharedPhrases.NO_REPLICA);
        }
    }

    /** A connection that failed for an unknown reason gets one more try. */
    private Facts awaitFacts(Server server, Deadline deadline) throws InterruptedException, Failure {
        for (boolean isFirst = true; ; isFirst = false) {
            boolean hasTime = deadline.left().compareTo(WHILE_LOADING.multipliedBy(3)) > 0;
            try {
                Facts facts = Failure.await(deadline, Facts.of(server.connection(deadline), true));
                if (!facts.isLoading()) {
                    return facts;
                }
                if (!hasTime) {
                    throw new LeaseUnavailableException(
                            "Redis is still loading its data after " + Durations.rounded(deadline.timeout()));
                }
            } catch (Failure e) {
                boolean mayRepeat =
                        e.isOfBusyServer() || (isFirst && e.isWorthAnotherTry() && !needsAnotherHandshake(e));
                if (!hasTime || deadline.isOver() || !mayRepeat) {
                    throw e;
                }
            }
            TimeUnit.NANOSECONDS.sleep(WHILE_LOADING.toNanos());
        }
    }

    private boolean needsAnotherHandshake(Failure failure) {
        return isOwnClient && failure.isOfSilentAddress() && !failure.hasRefusedLogin();
    }

    /** A connection for requests was made. Then it is too late to refuse. */
    void connected(Server server, StatefulRedisConnection<String, byte[]> connection) {
        ask(server, connection, true);
        connection.addListener(new RedisConnectionStateListener() {
            @Override
            public void onRedisConnected(RedisChannelHandler<?, ?> handler, SocketAddress address) {
                ask(server, connection, true);
            }

            // The application's client may reconnect late or never, and a restart has to be noticed at once.
            @Override
            public void onRedisDisconnected(RedisChannelHandler<?, ?> handler) {
                if (!isOwnClient && !handler.isClosed()) {
                    servers.origins().suspectNewLife();
                }
            }
        });
    }

    /** A request is about to be sent. A CONFIG that was refused is not repeated, because the server logs each refusal. */
    void using(Server server, StatefulRedisConnection<String, byte[]> connection) {
        Long last = askedNanos.get(server);
        long now = context.clock().nanoTime();
        if (last != null && now - last >= BESIDE_REQUESTS.toNanos() && askedNanos.replace(server, last, now)) {
            Facts before = known.get(server);
            ask(server, connection, before == null || !before.appendfsync().isEmpty());
        }
    }

    /** If the question is cut off, the next reconnection asks again. */
    private void ask(Server server, StatefulRedisConnection<String, byte[]> connection, boolean mayAskConfig) {
        askedNanos.put(server, context.clock().nanoTime());
        var unused = Facts.of(connection, mayAskConfig).thenAccept(facts -> {
            if (facts.isLoading()) {
                context.scheduler().schedule(() -> ask(server, connection, mayAskConfig), WHILE_LOADING);
                return;
            }
            learn(server, facts);
            if (servers.hasSentinels() && !facts.hearsReplica()) { // it may be cut from its peers, and replaced
                server.followAddress();
            }
        });
    }

    private synchronized void learn(Server server, Facts facts) {
        known.put(server, facts);
        servers.origins().learn(server, facts);
        follow(Capability.SURVIVES_RESTART, Facts::lossAtRestart);
        follow(Capability.SURVIVES_POWER_LOSS, Facts::lossWithPower);
        if (haveReplicas()) {
            context.restored(Capability.SURVIVES_FAILOVER);
        }
    }

    private void follow(Capability capability, Function<Facts, Optional<String>> loss) {
        ofMasters()
                .flatMap(facts -> loss.apply(facts).stream())
                .findFirst()
                .ifPresentOrElse(reason -> context.withdrawn(capability, reason), () -> context.restored(capability));
    }

    private boolean haveReplicas() {
        return ofMasters().allMatch(facts -> facts.info().containsKey("slave0"));
    }

    private Stream<Facts> ofMasters() {
        return servers.all().stream().flatMap(server -> Stream.ofNullable(known.get(server)));
    }

    /**
     * What a server says about its settings, as far as it may be asked. What they do not give is withdrawn with the reason (rule 14.2).
     * Settings that break what every provider keeps are refused (rule 13.4).
     *
     * @param info the fields of INFO; empty if it is refused
     * @param appendfsync of CONFIG; empty if it is refused, as managed services do
     */
    record Facts(Map<String, String> info, String appendfsync) {

        static CompletableFuture<Facts> of(StatefulRedisConnection<String, byte[]> connection, boolean mayAskConfig) {
            CompletableFuture<Map<String, String>> fsync = mayAskConfig
                    ? unlessRefused(connection.async().configGet("appendfsync").toCompletableFuture(), Map.of())
                    : CompletableFuture.completedFuture(Map.of());
            return unlessRefused(connection.async().info().toCompletableFuture(), "")
                    .thenCombine(
                            fsync, (text, values) -> new Facts(fields(text), values.getOrDefault("appendfsync", "")));
        }

        static <T> CompletableFuture<T> unlessRefused(CompletableFuture<T> answer, T instead) {
            return answer.exceptionally(error -> {
                if (new Failure(error).isRefusedToUser()) {
                    return instead;
                }
                throw new CompletionException(error);
            });
        }

        private static Map<String, String> fields(String info) {
            return info.lines()
                    .map(line -> line.split(":", 2))
                    .filter(field -> field.length == 2)
                    .collect(Collectors.toMap(field -> field[0], field -> field[1], (one, other) -> one));
        }

        /** Empty if the server does not tell it. */
        String field(String name) {
            return info.getOrDefault(name, "");
        }

        private boolean says(String field, String value) {
            return value.equals(info.get(field));
        }

        private String evictionPolicy() {
            return info.getOrDefault("maxmemory_policy", "");
        }

        private boolean evicts() {
            return evictionPolicy().startsWith("allkeys");
        }

        void requireSafe(boolean isCluster) {
            if (evicts()) {
                throw new UnsafeBackendException(
                        "maxmemory-policy", evictionPolicy(), "noeviction or a volatile- policy: records have no TTL");
            }
            if (!isCluster && says("cluster_enabled", "1")) {
                throw new UnsafeBackendException("cluster_enabled", "1", "0, or the scheme redis-cluster:");
            }
            if (says("role", "slave")) {
                throw new LeaseUnavailableException("the server is a replica; leases need the master");
            }
        }

        /** Until its data are read, a server says that it keeps no append-only file. */
        boolean isLoading() {
            return says("loading", "1");
        }

        boolean hearsReplica() {
            return info.values().stream().anyMatch(value -> value.matches(".*state=online,offset=\\d+,lag=[01](,.*)?"));
        }

        Optional<String> lossAtRestart() {
            if (info.isEmpty()) {
                return Optional.of("INFO is refused, so nothing is known of the server's settings");
            }
            if (evicts()) {
                return Optional.of("maxmemory-policy is " + evictionPolicy() + ": records can be evicted");
            }
            return says("aof_enabled", "1")
                    ? Optional.empty()
                    : Optional.of("appendonly is no: a restart forgets grants");
        }

        Optional<String> lossWithPower() {
            return lossAtRestart().or(() -> switch (appendfsync) {
                case "always" -> Optional.empty();
                case "" -> Optional.of("CONFIG is refused, so appendfsync is not known");
                default -> Optional.of("appendfsync is " + appendfsync + "; it needs always");
            });
        }
    }
}
