package io.leasehold.spring.boot;

import static org.springframework.util.StringUtils.hasLength;

import io.leasehold.ProviderSettings;
import io.leasehold.spring.LeaseSetupException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.data.redis.autoconfigure.DataRedisConnectionDetails;
import org.springframework.boot.data.redis.autoconfigure.DataRedisConnectionDetails.Cluster;
import org.springframework.boot.data.redis.autoconfigure.DataRedisConnectionDetails.Node;
import org.springframework.boot.data.redis.autoconfigure.DataRedisConnectionDetails.Sentinel;
import org.springframework.boot.data.redis.autoconfigure.DataRedisConnectionDetails.Standalone;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.core.env.Environment;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.util.ClassUtils;

/**
 * Finds out how the application reaches its Redis, so that the leases get connections of their own to it. It asks Spring Boot's connection details,
 * which are the same for Lettuce and Jedis, and which a {@code @ServiceConnection} replaces.
 */
final class ApplicationRedis {

    private static final Logger LOG = LoggerFactory.getLogger(LeaseholdAutoConfiguration.class);

    private final ConfigurableListableBeanFactory beans;
    private final Environment properties;
    private final DataRedisConnectionDetails details;

    private ApplicationRedis(
            ConfigurableListableBeanFactory beans, Environment properties, DataRedisConnectionDetails details) {
        this.beans = beans;
        this.properties = properties;
        this.details = details;
        warnOfOtherConnections();
    }

    /** Empty if Spring Boot has not configured Redis. */
    static Optional<ApplicationRedis> find(ConfigurableListableBeanFactory beans, Environment properties) {
        return Optional.ofNullable(
                        beans.getBeanProvider(DataRedisConnectionDetails.class).getIfAvailable())
                .map(details -> new ApplicationRedis(beans, properties, details));
    }

    private void warnOfOtherConnections() {
        boolean hasOwnFactory = Stream.of(beans.getBeanNamesForType(RedisConnectionFactory.class, true, false))
                .filter(beans::containsBeanDefinition)
                .map(name -> beans.getBeanDefinition(name).getFactoryBeanName())
                .anyMatch(owner -> owner != null && !owner.startsWith("org.springframework.boot."));
        boolean isDefault = isFromProperties()
                && Stream.of("url", "host", "port")
                        .noneMatch(name -> properties.containsProperty("spring.data.redis." + name))
                && details.getSentinel() == null
                && details.getCluster() == null;
        if (hasOwnFactory && isDefault) {
            new ProbableMistakes(properties)
                    .report(
                            "the leases use Spring Boot's default, localhost:6379, and not the application's own RedisConnectionFactory",
                            "Set spring.data.redis.host, or replace leasehold.use-spring-redis by leasehold.uri.");
        }
        if (!hasOwnFactory
                && ClassUtils.isPresent("redis.clients.jedis.Jedis", beans.getBeanClassLoader())
                && !properties.containsProperty("spring.data.redis.client-type")) {
            LOG.warn(
                    "leasehold-provider-redis brings Lettuce, which Spring Boot prefers to Jedis. Set spring.data.redis.client-type=jedis to keep Jedis for the application's own commands");
        }
    }

    private boolean isFromProperties() {
        return details.getClass().getSimpleName().startsWith("Properties");
    }

    /**
     * Makes the settings with the credentials of the moment.
     *
     * @param overridden the names that the application sets itself
     */
    ProviderSettings.Builder settings(Set<String> overridden) {
        Map<String, String> values = new LinkedHashMap<>();
        ProviderSettings.Builder settings = servers(values);
        String user = Objects.toString(details.getUsername(), "");
        String password = Objects.toString(details.getPassword(), "");
        if (!user.isEmpty() || !password.isEmpty()) {
            settings.userInfo(user + ":" + password);
        }
        if (isFromProperties()
                && properties.getProperty("spring.data.redis.url", "").startsWith("rediss:")) {
            values.put("tls", "on");
        }
        values.keySet().removeAll(overridden);
        values.forEach(settings::set);
        return settings;
    }

    /** Tries the kinds in the order of Spring Boot. */
    private ProviderSettings.Builder servers(Map<String, String> values) {
        Sentinel sentinel = details.getSentinel();
        if (sentinel != null) {
            values.put("database", String.valueOf(sentinel.getDatabase()));
            if (hasLength(sentinel.getPassword())) {
                values.put("sentinel-password", sentinel.getPassword());
                if (hasLength(sentinel.getUsername())) {
                    values.put("sentinel-user", sentinel.getUsername());
                }
            }
            return ProviderSettings.of("redis-sentinel")
                    .hosts(addresses(sentinel.getNodes()))
                    .path("/" + sentinel.getMaster());
        }
        Cluster cluster = details.getCluster();
        if (cluster != null) {
            return ProviderSettings.of("redis-cluster").hosts(addresses(cluster.getNodes()));
        }
        if (details.getMasterReplica() != null) {
            throw new LeaseSetupException(
                    "leases cannot use a static list of a Redis master and its replicas",
                    "Replace leasehold.use-spring-redis by leasehold.uri=redis://MASTER:PORT.");
        }
        Standalone server = details.getStandalone();
        if (server != null) {
            return ProviderSettings.of("redis")
                    .hosts(address(server.getHost(), server.getPort()))
                    .path("/" + server.getDatabase());
        }
        throw new LeaseSetupException(
                "Spring Boot's settings for Redis name no server", "Correct the properties spring.data.redis.*.");
    }

    private static String[] addresses(List<Node> nodes) {
        return nodes.stream().map(node -> address(node.host(), node.port())).toArray(String[]::new);
    }

    private static String address(String host, int port) {
        return (host.contains(":") && !host.startsWith("[") ? "[" + host + "]" : host) + ":" + port;
    }

    /** Spring Boot throws if the properties name a bundle that does not exist, so no password is sent in plain text then. */
    Optional<SslBundle> sslBundle() {
        return Optional.ofNullable(details.getSslBundle());
    }
}
