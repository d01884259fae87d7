package io.leasehold.redis;

import io.leasehold.Capability;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderSettings;
import io.leasehold.UnsafeBackendException;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.spi.GraceSetting;
import io.leasehold.spi.LinkageErrors;
import io.leasehold.spi.ProviderBuilder;
import io.leasehold.spi.WriteLeaseProvider;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.ClientOptions.DisconnectedBehavior;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisException;
import io.lettuce.core.RedisURI;
import io.lettuce.core.cluster.RedisClusterClient;
import java.util.function.Function;

/**
 * Opens a provider on a Lettuce client that the application has already. What is handed in is never closed here and must
 * outlive the provider.
 *
 * <pre>{@code
 * LeaseClient leases = LeaseClient.builder().provider(RedisLeases.using(redisClient, redisUri)).open();
 * }</pre>
 *
 * <p>Its client options must not queue commands while disconnected, or send commands again after it
 * ({@code disconnectedBehavior(REJECT_COMMANDS)}, or no auto-reconnect): a request from before would arrive at any later time.
 * Not thread-safe.
 */
public final class RedisLeases implements ProviderBuilder {

    private final Function<ProviderContext, Servers> servers;
    private final ProviderSettings.Builder settings = ProviderSettings.of("redis");

    private RedisLeases(Function<ProviderContext, Servers> servers) {
        this.servers = servers;
    }

    /**
     * On one server, or on the master that the URI's sentinels name.
     *
     * @param client not closed by the provider
     * @param uri with credentials, database and the time that a connection may take
     * @throws IllegalArgumentException if the client's options queue commands while disconnected
     */
    public static RedisLeases using(RedisClient client, RedisURI uri) {
        requireRejecting(client.getOptions());
        return new RedisLeases(context -> new Servers(client, uri, context, () -> {}));
    }

    /**
     * On a cluster.
     *
     * @param client not closed by the provider, which has connections of its own to the nodes, with the client's options and resources
     * @param uri of any node, with credentials and the time that a connection may take
     * @throws IllegalArgumentException if the client's options queue commands while disconnected
     */
    public static RedisLeases using(RedisClusterClient client, RedisURI uri) {
        requireRejecting(client.getOptions());
        return new RedisLeases(context -> new Servers(client, uri, context, () -> {}));
    }

    /** Refuses a client of the application that would send a request at a later time (rule 13.4). */
    private static void requireRejecting(ClientOptions options) {
        DisconnectedBehavior behavior = options.getDisconnectedBehavior();
        boolean rejects = behavior == DisconnectedBehavior.REJECT_COMMANDS
                || (!options.isAutoReconnect() && behavior == DisconnectedBehavior.DEFAULT);
        if (!rejects) {
            throw new IllegalArgumentException("the client's option disconnectedBehavior is " + behavior
                    + "; needed: REJECT_COMMANDS, so that no request of a lease is queued while disconnected and sent"
                    + " at a later time");
        }
    }

    /** Sets the beginning of the names of all records: up to 64 letters, digits, '.', '_' and '-'. {@link #open} checks it. */
    public RedisLeases namespace(String namespace) {
        settings.set(RedisProviderFactory.NAMESPACE.name(), namespace);
        return this;
    }

    /** Sets how many replicas must have a grant before it counts: {@code reachable} (unless set), or a number. {@link #open} checks it. */
    public RedisLeases replicas(String replicas) {
        settings.set(RedisProviderFactory.REPLICAS.name(), replicas);
        return this;
    }

    /**
     * Lets a new contender wait one ttl instead of asking the server how old a lease is. Then no step of the server's clock can end a lease
     * early ({@link Capability#CLOCK_FREE_EXPIRY}).
     */
    public RedisLeases ignoreServerClock() {
        settings.set(RedisProviderFactory.SERVER_CLOCK.name(), "ignored");
        return this;
    }

    /**
     * Grants keys at once after a failover or a restart that may have lost grants, where new locks would otherwise wait for one ttl. A key can then have two
     * holders, so use this only for locks that merely save work.
     */
    public RedisLeases withoutGracePeriod() {
        settings.set(GraceSetting.SETTING.name(), "off");
        return this;
    }

    /**
     * Opens the provider.
     *
     * @param context the clock and the scheduler to use, and where to report
     * @return a provider that the caller closes; what was handed in stays open
     * @throws IllegalArgumentException if a setting has another form
     * @throws UnsafeBackendException if the servers' settings break what every provider must keep
     * @throws LeaseUnavailableException if no server can be reached
     */
    @Override
    public WriteLeaseProvider open(ProviderContext context) {
        return LinkageErrors.whileOpening(() -> new RedisProviderFactory()
                .open(own -> connect(servers.apply(own), settings.build(), own, /* isOwnClient= */ false), context));
    }

    /**
     * The servers are closed with the provider, or at once if it cannot be opened.
     *
     * @param isOwnClient if true, the opening tries again after a TCP handshake has timed out, because our client gives a handshake only a part of the
     *     time for opening. The application's client has chosen its own limit, and gets one try
     */
    static RecordStore connect(
            Servers servers, ProviderSettings settings, ProviderContext context, boolean isOwnClient) {
        try {
            RecordStore store = new RedisRecordStore(servers, settings, context.clock());
            new ServerSettings(servers, context, isOwnClient).requireSafe();
            if (GraceSetting.isOn(settings)) {
                servers.origins().awaitRunningClients();
            }
            return store;
        } catch (InterruptedException | Failure | RuntimeException e) {
            servers.close();
            throw unusable(e);
        } catch (Error e) {
            servers.close();
            throw e;
        }
    }

    private static RuntimeException unusable(Exception e) {
        if (e instanceof InterruptedException) {
            Thread.currentThread().interrupt();
            return new LeaseUnavailableException("interrupted while connecting to Redis", e);
        }
        if (e instanceof Failure || e instanceof RedisException) {
            Failure failure = e instanceof Failure known ? known : new Failure(e);
            String hint = failure.isHangUp()
                    ? ". The server hung up without an answer: it expects TLS or a client certificate, or it is a proxy that"
                            + " has no server or lacks commands that leases need, such as twemproxy"
                    : "";
            return new LeaseUnavailableException("Redis cannot be used: " + failure.story() + hint, failure.reason());
        }
        return (RuntimeException) e;
    }
}
