package io.leasehold.redis;

import io.leasehold.ProviderContext;
import io.leasehold.spi.WriteLeaseProvider;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.cluster.RedisClusterClient;

/**
 * The former name of the entry point.
 *
 * @deprecated use {@link RedisLeases}
 */
@Deprecated
public final class RedisProviderBuilder {

    private final RedisLeases leases;

    private RedisProviderBuilder(RedisLeases leases) {
        this.leases = leases;
    }

    /** As {@link RedisLeases#using(RedisClient, RedisURI)}. */
    public static RedisProviderBuilder on(RedisClient client, RedisURI uri) {
        return new RedisProviderBuilder(RedisLeases.using(client, uri));
    }

    /** As {@link RedisLeases#using(RedisClusterClient, RedisURI)}. */
    public static RedisProviderBuilder on(RedisClusterClient client, RedisURI uri) {
        return new RedisProviderBuilder(RedisLeases.using(client, uri));
    }

    /** As {@link RedisLeases#namespace(String)}. */
    public RedisProviderBuilder namespace(String namespace) {
        leases.namespace(namespace);
        return this;
    }

    /** As {@link RedisLeases#replicas(String)}. */
    public RedisProviderBuilder replicas(String replicas) {
        leases.replicas(replicas);
        return this;
    }

    /** As {@link RedisLeases#ignoreServerClock()}. */
    public RedisProviderBuilder ignoreServerClock() {
        leases.ignoreServerClock();
        return this;
    }

    /** As {@link RedisLeases#open(ProviderContext)}. */
    public WriteLeaseProvider open(ProviderContext context) {
        return leases.open(context);
    }
}
