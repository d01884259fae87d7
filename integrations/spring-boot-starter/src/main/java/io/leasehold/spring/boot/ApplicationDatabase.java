package io.leasehold.spring.boot;

import io.leasehold.ProviderSettings;
import io.leasehold.spi.WriteLeaseProviderFactory;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.springframework.beans.BeanWrapper;
import org.springframework.beans.BeanWrapperImpl;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.env.Environment;

/** Finds out how the application reaches its database, so that the leases get connections of their own to it. */
final class ApplicationDatabase {

    private static final String HIDDEN_BY_TOMCAT = "Password not available as DataSource/JMX operation.";

    private final Optional<BeanWrapper> pool;
    private final Environment properties;

    /** Asks the data source first: a test container or a cloud binding sets no properties. */
    ApplicationDatabase(BeanFactory beans, Environment properties) {
        this.pool = Optional.ofNullable(beans.getBeanProvider(DataSource.class).getIfUnique())
                .map(BeanWrapperImpl::new);
        this.properties = properties;
    }

    static boolean hasProvider() {
        return WriteLeaseProviderFactory.installed().stream()
                .anyMatch(factory -> factory.scheme().equals("jdbc"));
    }

    /** Whether a URI names a SQL database. */
    static boolean isDatabase(String uri) {
        String scheme = ProviderSettings.parse(uri).scheme();
        return WriteLeaseProviderFactory.installed().stream()
                .filter(factory -> factory.scheme().equals("jdbc"))
                .anyMatch(factory -> scheme.equals("jdbc") || factory.aliases().contains(scheme));
    }

    /** Empty if the application names no database. */
    Optional<ProviderSettings.Builder> settings() {
        return text("url", "jdbcUrl", "url", "URL").map(url -> {
            ProviderSettings.Builder settings = ProviderSettings.from(url);
            Map<String, String> ofDriver = new LinkedHashMap<>();
            if (ofPool("dataSourceProperties").orElse(null) instanceof Properties given) {
                given.forEach((name, value) -> ofDriver.put(name.toString(), value.toString()));
            }
            text("username", "username", "user").ifPresent(user -> ofDriver.put("user", user));
            text("password", "password").ifPresent(password -> ofDriver.put("password", password));
            ofPool("schema").ifPresent(schema -> ofDriver.put("table", schema + ".leasehold"));
            ofDriver.keySet().removeIf(name -> url.contains("?" + name + "=") || url.contains("&" + name + "="));
            ofDriver.forEach(settings::set);
            return settings;
        });
    }

    private Optional<String> text(String property, String... namesInPools) {
        return Stream.of(namesInPools)
                .flatMap(name -> ofPool(name).stream())
                .map(Object::toString)
                .filter(value -> !value.isEmpty() && !value.equals(HIDDEN_BY_TOMCAT))
                .findFirst()
                .or(() -> Optional.ofNullable(properties.getProperty("spring.datasource." + property)));
    }

    private Optional<Object> ofPool(String name) {
        try {
            return pool.filter(bean -> bean.isReadableProperty(name)).map(bean -> bean.getPropertyValue(name));
        } catch (RuntimeException e) {
            return Optional.empty(); // some pools refuse to tell the password
        }
    }
}
