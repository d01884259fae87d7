package io.leasehold.spring.boot;

import io.leasehold.ProviderSettings;
import io.leasehold.spring.LeaseSetupException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;

/**
 * Finds out how the application reaches its Redis, so that the leases get connections of their own to it. It asks Spring Boot's connection details,
 * which are the same for Lettuce and Jedis, and which a {@code @ServiceConnection} replaces.
 */
final class ApplicationRedis {

    /** In Spring Boot 3 and 4. */
    static final List<String> DETAILS = List.of(
            "org.springframework.boot.autoconfigure.data.redis.RedisConnectionDetails",
            "org.springframework.boot.data.redis.autoconfigure.DataRedisConnectionDetails");

    private static final Logger LOG = LoggerFactory.getLogger(LeaseholdAutoConfiguration.class);
    private static final String FACTORY = "org.springframework.data.redis.connection.RedisConnectionFactory";

    private final ConfigurableListableBeanFactory beans;
    private final Environment properties;
    private final Object details;

    ApplicationRedis(ConfigurableListableBeanFactory beans, Environment properties) {
        this.beans = beans;
        this.properties = properties;
        this.details = DETAILS.stream()
                .flatMap(name -> type(name).stream())
                .flatMap(type ->
                        Stream.<Object>ofNullable(beans.getBeanProvider(type).getIfAvailable()))
                .findFirst()
                .orElseThrow(() -> new LeaseSetupException(
                        "leasehold.use-spring-redis is true, but Spring Boot has not configured Redis",
                        "Add spring-boot-starter-data-redis, or set leasehold.uri=redis://HOST:PORT instead."));
        warnOfOtherConnections();
    }

    private Optional<Class<?>> type(String name) {
        ClassLoader loader = beans.getBeanClassLoader();
        return ClassUtils.isPresent(name, loader)
                ? Optional.of(ClassUtils.resolveClassName(name, loader))
                : Optional.empty();
    }

    private void warnOfOtherConnections() {
        boolean hasOwnFactory = type(FACTORY).stream()
                .flatMap(type -> Stream.of(beans.getBeanNamesForType(type, true, false)))
                .filter(beans::containsBeanDefinition)
                .map(name -> beans.getBeanDefinition(name).getFactoryBeanName())
                .anyMatch(owner -> owner != null && !owner.startsWith("org.springframework.boot."));
        boolean isDefault = isFromProperties()
                && Stream.of("url", "host", "port")
                        .noneMatch(name -> properties.containsProperty("spring.data.redis." + name))
                && BeanProperties.read(details, "sentinel", "cluster").isEmpty();
        if (hasOwnFactory && isDefault) {
            new ProbableMistakes(properties)
                    .report(
                            "the leases use Spring Boot's default, localhost:6379, and not the application's own RedisConnectionFactory",
                            "Set spring.data.redis.host, or replace leasehold.use-spring-redis by leasehold.uri.");
        }
        if (!hasOwnFactory
                && type("redis.clients.jedis.Jedis").isPresent()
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
        if (BeanProperties.text(details, "username", "password").isPresent()) {
            settings.userInfo(BeanProperties.text(details, "username").orElse("") + ":"
                    + BeanProperties.text(details, "password").orElse(""));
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
        if (BeanProperties.read(details, "sentinel").isPresent()) {
            values.put("database", required(details, "sentinel.database"));
            BeanProperties.text(details, "sentinel.password").ifPresent(password -> {
                values.put("sentinel-password", password);
                BeanProperties.text(details, "sentinel.username").ifPresent(user -> values.put("sentinel-user", user));
            });
            return ProviderSettings.of("redis-sentinel")
                    .hosts(nodes("sentinel.nodes"))
                    .path("/" + required(details, "sentinel.master"));
        } else if (BeanProperties.read(details, "cluster").isPresent()) {
            return ProviderSettings.of("redis-cluster").hosts(nodes("cluster.nodes"));
        } else if (BeanProperties.read(details, "masterReplica").isPresent()) {
            throw new LeaseSetupException(
                    "leases cannot use a static list of a Redis master and its replicas",
                    "Replace leasehold.use-spring-redis by leasehold.uri=redis://MASTER:PORT.");
        }
        return ProviderSettings.of("redis")
                .hosts(address(details, "standalone."))
                .path("/" + required(details, "standalone.database"));
    }

    private String[] nodes(String path) {
        List<?> nodes = (List<?>) BeanProperties.read(details, path).orElseThrow(() -> missing(path));
        return nodes.stream().map(node -> address(node, "")).toArray(String[]::new);
    }

    private static String address(Object owner, String prefix) {
        String host = required(owner, prefix + "host");
        return (host.contains(":") && !host.startsWith("[") ? "[" + host + "]" : host) + ":"
                + required(owner, prefix + "port");
    }

    private static String required(Object owner, String path) {
        return BeanProperties.text(owner, path).orElseThrow(() -> missing(path));
    }

    private static LeaseSetupException missing(String path) {
        return new LeaseSetupException(
                "Spring Boot's settings for Redis have no valid " + path,
                "Correct the properties spring.data.redis.*.");
    }

    /** Spring Boot 3 has a bundle for each kind of server, and Spring Boot 4 one for all. */
    Optional<SslBundle> sslBundle() {
        Optional<SslBundle> bundle = BeanProperties.read(details, "sslBundle")
                .or(() -> BeanProperties.read(details, "sentinel", "cluster", "standalone")
                        .flatMap(servers -> BeanProperties.read(servers, "sslBundle")))
                .map(SslBundle.class::cast);
        boolean isNamed =
                !properties.getProperty("spring.data.redis.ssl.bundle", "").isEmpty()
                        && properties.getProperty("spring.data.redis.ssl.enabled", Boolean.class, true);
        if (bundle.isEmpty() && isNamed && isFromProperties()) { // or the password would be sent in plain text
            throw missing("ssl.bundle");
        }
        return bundle;
    }
}
