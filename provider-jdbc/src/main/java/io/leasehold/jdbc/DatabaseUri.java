package io.leasehold.jdbc;

import io.leasehold.ProviderSettings;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/** Turns a URI of a database's own tools, such as {@code postgres://user:secret@host/shop}, into what its JDBC driver takes. */
final class DatabaseUri {

    /** The scheme of the driver for each scheme of a URI. */
    static final Map<String, String> DRIVERS =
            Map.of("postgres", "postgresql", "postgresql", "postgresql", "mysql", "mysql", "mariadb", "mariadb");

    private static final Map<String, String> POSTGRESQL_NAMES = Map.of(
            "application_name", "ApplicationName",
            "channel_binding", "channelBinding",
            "connect_timeout", "connectTimeout",
            "gssencmode", "gssEncMode");

    private static final Map<String, String> MYSQL_NAMES = Map.of("ssl-mode", "sslMode", "sslmode", "sslMode");

    /** Drivers ignore what they do not know. With these settings, that would mean another database or less protection. */
    private static final Set<String> PLACES =
            Set.of("host", "hostaddr", "port", "dbname", "service", "socket", "schema");

    private static final String TLS_OF_OTHER_TOOLS = "tls|tls-.*|ssl[-_].*|sslaccept|requiressl";

    private DatabaseUri() {}

    /**
     * Opens nothing.
     *
     * @param others the settings that are meant for the driver
     */
    static DriverUrl.UrlVariant variant(ProviderSettings uri, Map<String, String> others) {
        String driver = DRIVERS.getOrDefault(uri.scheme(), uri.scheme());
        boolean isPostgreSql = driver.equals("postgresql");
        String database = uri.path().replaceFirst("^/", "");
        if (uri.hosts().isEmpty() || (!isPostgreSql && database.contains("?"))) {
            throw new IllegalArgumentException(
                    "'" + uri + "' needs the form " + uri.scheme() + "://user:secret@host:port/database");
        }
        Map<String, String> properties = new HashMap<>();
        others.forEach((given, value) -> {
            String name = (isPostgreSql ? POSTGRESQL_NAMES : MYSQL_NAMES).getOrDefault(given, given);
            if (PLACES.contains(name) || name.matches(TLS_OF_OTHER_TOOLS) || (!isPostgreSql && name.equals("ssl"))) {
                throw new IllegalArgumentException("the JDBC driver does not take the setting '" + name
                        + "'; needed: host and database before the '?', and the properties of jdbc:" + driver
                        + ": behind it, such as " + (isPostgreSql ? "sslmode" : "sslMode"));
            }
            put(properties, name, value);
        });
        uri.userInfo().ifPresent(login -> {
            String[] parts = login.split(":", 2);
            if (!parts[0].isEmpty()) {
                put(properties, "user", parts[0]);
            }
            if (parts.length == 2) {
                put(properties, "password", parts[1]);
            }
        });
        // of the drivers, only PostgreSQL's decodes the name
        String name = isPostgreSql ? URLEncoder.encode(database, StandardCharsets.UTF_8) : database;
        return new DriverUrl.UrlVariant(
                "jdbc:" + driver + "://" + String.join(",", uri.hosts()) + "/" + name, properties);
    }

    private static void put(Map<String, String> properties, String name, String value) {
        if (properties.putIfAbsent(name, value) != null) {
            throw new IllegalArgumentException("setting '" + name + "' is given twice");
        }
    }
}
