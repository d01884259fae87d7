package io.leasehold.spring.boot;

import io.leasehold.ProviderSettings;
import java.net.URL;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Wrapper;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;

/** Finds out how the application reaches its database, so that the leases get connections of their own to it. */
final class ApplicationDatabase {

    private static final String HIDDEN_BY_TOMCAT = "Password not available as DataSource/JMX operation.";

    private static final String URL = "spring.datasource.url";
    private static final int MOST_WRAPPERS = 8;

    private final Optional<DataSource> bean;
    private final Environment properties;

    /** Asks the data source first: a test container or a cloud binding sets no properties. */
    ApplicationDatabase(BeanFactory beans, Environment properties) {
        this.bean = Optional.ofNullable(beans.getBeanProvider(DataSource.class).getIfUnique());
        this.properties = properties;
    }

    static boolean usesR2dbc(ListableBeanFactory beans, Environment properties) {
        String factory = "io.r2dbc.spi.ConnectionFactory";
        return properties.containsProperty("spring.r2dbc.url")
                || (ClassUtils.isPresent(factory, null)
                        && beans.getBeanNamesForType(ClassUtils.resolveClassName(factory, null), true, false).length
                                > 0);
    }

    /** Gives the data source if a test has put it in the place of the configured database, and does not tell how to connect there. */
    Optional<DataSource> replacement() {
        return bean.filter(source -> urlOf(source).isEmpty())
                .filter(source -> layers().anyMatch(ApplicationDatabase::isEmbedded)
                        ? TestRun.isInAnyTest()
                        : TestRun.isStarting() && leadsElsewhere(source));
    }

    private static boolean isEmbedded(Object source) {
        return ClassUtils.getAllInterfacesAsSet(source).stream()
                .anyMatch(
                        type -> type.getName().equals("org.springframework.jdbc.datasource.embedded.EmbeddedDatabase"));
    }

    private boolean leadsElsewhere(DataSource source) {
        Optional<String> told = pool().flatMap(ApplicationDatabase::urlOf);
        if (told.isPresent()) {
            return !isConfigured(told.get());
        }
        try (Connection connection = source.getConnection()) {
            if (connection == null) { // a mock; the test's own database in memory may keep the leases
                return configuredUrl()
                        .filter(url -> url.startsWith("jdbc:h2:mem:"))
                        .isEmpty();
            }
            return !isConfigured(connection.getMetaData().getURL());
        } catch (SQLException | RuntimeException e) {
            // a routing data source has no target outside a request, and has replaced nothing
            return layers().noneMatch(layer ->
                    BeanProperties.read(layer, "resolvedDataSources").isPresent());
        }
    }

    private Optional<String> configuredUrl() {
        return Optional.ofNullable(properties.getProperty(URL));
    }

    private boolean isConfigured(String url) {
        return configuredUrl().map(ApplicationDatabase::address).equals(Optional.of(address(url)));
    }

    private static String address(String url) {
        return url.replaceFirst("(?s)[?;].*", "");
    }

    /** The bean, and what its proxies and wrappers delegate to. */
    Stream<Object> layers() {
        return Stream.iterate(
                        bean.map(Object.class::cast),
                        Optional::isPresent,
                        layer -> layer.flatMap(ApplicationDatabase::below))
                .limit(MOST_WRAPPERS)
                .flatMap(Optional::stream);
    }

    private static Optional<Object> below(Object wrapper) {
        return BeanProperties.read(wrapper, "targetDataSource", "realDataSource", "dataSource")
                .or(() -> Optional.ofNullable(AopProxyUtils.getSingletonTarget(wrapper)))
                .or(() -> unwrapped(wrapper));
    }

    private static Optional<Object> unwrapped(Object wrapper) {
        try {
            Class<?> hikari = ClassUtils.forName("com.zaxxer.hikari.HikariDataSource", null);
            // one with a URL is no wrapper, and H2 writes each failed unwrap to a file in the working directory
            return wrapper instanceof Wrapper source
                            && !hikari.isInstance(source)
                            && urlOf(source).isEmpty()
                    ? Optional.ofNullable(source.unwrap(hikari))
                    : Optional.empty();
        } catch (ClassNotFoundException | SQLException | RuntimeException e) {
            return Optional.empty();
        }
    }

    private Optional<Object> pool() {
        return layers().filter(layer -> urlOf(layer).isPresent()).findFirst();
    }

    private static Optional<String> urlOf(Object pool) {
        return BeanProperties.text(pool, "jdbcUrl", "url", "URL");
    }

    /**
     * Gives what makes the settings with the credentials of the moment. Empty if the application names no database.
     *
     * @param overridden the names that the application sets itself
     */
    Optional<Supplier<ProviderSettings.Builder>> settings(Set<String> overridden) {
        Optional<String> ofBean = bean.flatMap(ApplicationDatabase::urlOf);
        Optional<String> ofPool = pool().flatMap(ApplicationDatabase::urlOf);
        // the property wins over a wrapped pool: running instances have their leases there
        boolean usesProperty = ofBean.isEmpty();
        if (usesProperty && configuredUrl().isEmpty()) {
            return Optional.empty(); // a wrapper may change the login or the schema, so its pool alone does not tell
        }
        boolean isElsewhere = usesProperty
                && (ofPool.filter(url -> !isConfigured(url)).isPresent()
                        || layers().anyMatch(ApplicationDatabase::isEmbedded));
        if (isElsewhere) {
            new ProbableMistakes(properties)
                    .report(
                            "the leases are in the database of " + URL
                                    + ", but the DataSource bean connects to another one",
                            "Set leasehold.uri to the database that all instances use for leases.");
        }
        Optional<Object> outer = bean.map(Object.class::cast);

        // another user may have another default schema, and so other leases
        Optional<Object> ofLogin = usesProperty
                ? pool().filter(pool -> !isElsewhere && user(Optional.of(pool)).equals(user(outer)))
                        .or(() -> outer)
                : pool();
        return (usesProperty ? configuredUrl() : ofPool).map(url -> () -> {
            Map<String, String> ofDriver = new LinkedHashMap<>();
            outer.ifPresent(pool -> addOptions(pool, ofDriver));
            Optional<Object> login = ofLogin.map(ApplicationDatabase::login);
            user(login).ifPresent(user -> ofDriver.put("user", user));
            password(login).ifPresent(password -> ofDriver.put("password", password));
            ofDriver.keySet()
                    .removeIf(name -> overridden.contains(name)
                            || url.contains("?" + name + "=")
                            || url.contains("&" + name + "="));
            ProviderSettings.Builder settings = ProviderSettings.from(url);
            ofDriver.forEach(settings::set);
            return settings;
        });
    }

    private static void addOptions(Object pool, Map<String, String> ofDriver) {
        if (BeanProperties.read(pool, "dataSourceProperties").orElse(null) instanceof Properties given) {
            given.forEach((name, value) -> ofDriver.put(name.toString(), value.toString()));
        }
        BeanProperties.read(pool, "schema").ifPresent(schema -> ofDriver.put("table", schema + ".leasehold"));
    }

    /** What has the user and the password. HikariCP changes both at once in an object of their own, and Tomcat's pool hides its password. */
    private static Object login(Object pool) {
        return Boolean.getBoolean("com.zaxxer.hikari.legacy.supportUserPassDataSourceOverride")
                ? pool
                : BeanProperties.read(pool, "credentialsProvider.credentials", "credentials", "poolProperties")
                        .filter(login -> BeanProperties.text(login, "password").isPresent())
                        .orElse(pool);
    }

    private Optional<String> user(Optional<Object> login) {
        return login.flatMap(known -> BeanProperties.text(known, "username", "user"))
                .or(() -> Optional.ofNullable(properties.getProperty("spring.datasource.username")));
    }

    private Optional<String> password(Optional<Object> login) {
        return login.flatMap(known -> BeanProperties.text(known, "password"))
                .filter(password -> !password.equals(HIDDEN_BY_TOMCAT))
                .or(() -> hasEmptyPassword(login)
                        ? Optional.empty()
                        : Optional.ofNullable(properties.getProperty("spring.datasource.password")));
    }

    /** An embedded database of a test has none, although the configured one has. */
    private static boolean hasEmptyPassword(Optional<Object> login) {
        return login.flatMap(known -> BeanProperties.read(known, "password"))
                .filter(""::equals)
                .isPresent();
    }
}
