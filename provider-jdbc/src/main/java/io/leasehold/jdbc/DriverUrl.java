package io.leasehold.jdbc;

import io.leasehold.ProviderSettings;
import io.leasehold.Secrets;
import java.io.IOException;
import java.sql.Connection;
import java.sql.Driver;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.ServiceConfigurationError;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.regex.Pattern;
import org.slf4j.LoggerFactory;

/**
 * Connects to a JDBC URL. The driver gets the URL as it was written, without the provider's own settings.
 *
 * <p>URLs with percent escapes work too where the driver does not decode them, as in a password for MariaDB. If the server refuses one variant of
 * the URL, the other one is tried. Both always name the same database.
 */
final class DriverUrl implements ConnectionSource {

    /** Without credentials. */
    private final String shown;

    private final String base;
    private final PrimaryFinder primary;
    private volatile List<UrlVariant> variants;

    /** What a driver is given. */
    record UrlVariant(String url, Map<String, String> properties) {

        Connection connect() throws SQLException {
            int furtherAddresses = AnyAddressSocketFactory.furtherAddresses(url);
            Properties all = new Properties();
            defaults().forEach((name, value) -> {
                if (!isInUrl(name)) { // MySQL's driver lets properties win
                    all.put(name, value);
                }
            });
            if (furtherAddresses > 0 && !sets("socketFactory") && AnyAddressSocketFactory.suits(url)) {
                all.put("socketFactory", AnyAddressSocketFactory.class.getName());
            }
            all.putAll(properties);
            for (int left = furtherAddresses; ; left--) {
                long failedConnects = AnyAddressSocketFactory.failedConnects();
                try {
                    return DriverManager.getConnection(url, all);
                } catch (SQLException e) {
                    if (left == 0 || failedConnects == AnyAddressSocketFactory.failedConnects()) {
                        throw e;
                    }
                }
            }
        }

        UrlVariant with(String name, String value) {
            Map<String, String> all = new HashMap<>(properties);
            all.put(name, value);
            return new UrlVariant(url, all);
        }

        /** Also takes them out of the URL, where they would win. */
        UrlVariant replacing(Map<String, String> values) {
            String rest = url;
            for (String name : values.keySet()) {
                rest = rest.replaceAll("(?<=[?&])" + Pattern.quote(name) + "=[^&]*&?", "");
            }
            Map<String, String> all = new HashMap<>(properties);
            all.putAll(values);
            return new UrlVariant(rest.replaceFirst("[?&]$", ""), all);
        }

        boolean sets(String name) {
            return properties.containsKey(name) || isInUrl(name);
        }

        private boolean isInUrl(String name) {
            return url.matches("(?s).*[?&]" + name + "=.*");
        }

        private Map<String, String> defaults() {
            if (url.startsWith("jdbc:postgresql:")) {
                return Map.of("connectTimeout", "10", "socketTimeout", "10");
            }
            if (url.startsWith(
                    "jdbc:mysql:")) { // or the driver asks before each write whether the session is read-only
                return Map.of("connectTimeout", "10000", "socketTimeout", "10000", "useLocalSessionState", "true");
            }
            return url.startsWith("jdbc:mariadb:")
                    ? Map.of("connectTimeout", "10000", "socketTimeout", "10000")
                    : Map.of();
        }

        @Override
        public String toString() {
            return "a URL with credentials";
        }
    }

    private DriverUrl(String shown, String base, List<UrlVariant> variants) {
        this(shown, base, variants, new PrimaryFinder());
    }

    private DriverUrl(String shown, String base, List<UrlVariant> variants, PrimaryFinder primary) {
        this.primary = primary;
        this.shown = shown;
        this.base = base;
        this.variants = variants;
    }

    /**
     * Opens nothing yet, but requires a driver for the URL.
     *
     * @param own the names of the settings that the driver does not get
     * @param others all other settings, decoded
     */
    static DriverUrl of(ProviderSettings settings, Set<String> own, Map<String, String> others) {
        if (DatabaseUri.DRIVERS.containsKey(settings.scheme())) {
            UrlVariant translated = DatabaseUri.variant(settings, others);
            return new DriverUrl(Secrets.maskValue(translated.url()), translated.url(), List.of(translated))
                    .requireDriver();
        }
        UrlVariant decoded = new UrlVariant("jdbc:" + settings.path(), others);
        if (decoded.url()
                .matches("(?s)jdbc:(postgresql|mariadb):.*//[^/]*@.*")) { // these drivers would log the password
            throw new IllegalArgumentException(
                    "the URL has credentials before its host; needed: ?user=...&password=...");
        }
        Optional<String> url = settings.jdbcUrl();
        List<UrlVariant> variants = url.isEmpty() ? List.of(decoded) : variants(url.get(), own, decoded);
        return new DriverUrl(settings.toString(), variants.get(0).url().replaceFirst("(?s)\\?.*", ""), variants)
                .requireDriver();
    }

    private static List<UrlVariant> variants(String url, Set<String> own, UrlVariant decoded) {
        UrlVariant written = asWritten(url, own, decoded.properties());
        boolean hasEscapedName = url.matches("(?s)[^?;]*%.*");
        if (url.startsWith("jdbc:h2:")) { // its URLs have no query
            return hasEscapedName || written.url().contains("?") || !url.contains("%")
                    ? List.of(decoded)
                    : List.of(written, decoded);
        }
        if (url.startsWith("jdbc:mariadb:") && hasEscapedName) {
            return List.of(decoded);
        }
        return url.contains("%") || url.contains("+") ? List.of(written, decoded) : List.of(written);
    }

    /** What the application has set beside the URL becomes properties. */
    private static UrlVariant asWritten(String url, Set<String> own, Map<String, String> others) {
        String[] parts = url.split("\\?", 2);
        if (parts.length == 1) {
            return new UrlVariant(url, others);
        }
        Map<String, String> beside = new HashMap<>(others);
        List<String> kept = new ArrayList<>();
        List<String> taken = new ArrayList<>();
        for (String setting : parts[1].split("&", -1)) {
            String name = setting.split("=", 2)[0];
            beside.remove(name);
            if (!own.contains(name)) {
                kept.add(setting);
            } else if (taken.contains(name)) {
                throw new IllegalArgumentException("setting '" + name + "' is given twice");
            } else {
                taken.add(name);
            }
        }
        return new UrlVariant(kept.isEmpty() ? parts[0] : parts[0] + "?" + String.join("&", kept), beside);
    }

    /** The same database with other credentials. */
    DriverUrl with(Map<String, String> credentials) {
        return new DriverUrl(
                shown,
                base,
                variants.stream()
                        .map(variant -> variant.replacing(credentials))
                        .distinct()
                        .toList(),
                primary);
    }

    @Override
    public Connection getConnection() throws SQLException {
        List<UrlVariant> known = variants;
        try {
            return connect(known.get(0));
        } catch (SQLException first) {
            if (known.size() == 1 || SqlErrors.isOfNetwork(first)) {
                throw first;
            }
            try {
                Connection connection = connect(known.get(1));
                variants = List.of(known.get(1), known.get(0));
                return connection;
            } catch (SQLException second) {
                first.addSuppressed(second);
                throw first;
            }
        }
    }

    private Connection connect(UrlVariant variant) throws SQLException {
        try {
            if (base.startsWith("jdbc:postgresql:") && !variant.sets(PrimaryFinder.SETTING)) {
                return primary.connect(variant);
            }
            if (!base.startsWith("jdbc:mysql:") || hasDriver(variant.url())) {
                return variant.connect();
            }
            return MySqlByMariaDbDriver.connect(variant);
        } catch (SQLException e) {
            throw withoutSecrets(e, variant);
        }
    }

    /** Drivers quote the URL, and servers quote a name or a value that has swallowed the password behind it. */
    private SQLException withoutSecrets(SQLException e, UrlVariant variant) {
        String rest = variant.url().replaceFirst("jdbc:\\w+:", "");
        String message = String.valueOf(e.getMessage());
        String masked = Secrets.maskMessage(
                shown.endsWith(rest) ? message : message.replace(rest, shown.replaceFirst("jdbc:\\w+:", "")));
        // without its cause, which may quote the password as well
        return masked.equals(message) ? e : new SQLException(masked, e.getSQLState(), e.getErrorCode());
    }

    private static boolean hasDriver(String url) {
        try {
            return DriverManager.getDriver(url) != null;
        } catch (SQLException e) {
            return false;
        }
    }

    private DriverUrl requireDriver() {
        List<String> urls = base.startsWith("jdbc:mysql:")
                ? List.of("jdbc:mysql://localhost", "jdbc:mariadb://localhost")
                : List.of(base);
        if (urls.stream().noneMatch(DriverUrl::hasDriver) && urls.stream().noneMatch(DriverUrl::loadDriver)) {
            throw new IllegalArgumentException("No suitable driver found for " + shown
                    + "; add the database's driver, or correct the URL. A shaded jar has to merge META-INF/services");
        }
        return this;
    }

    /**
     * Loads the drivers of our class loader until one serves the URL. {@link DriverManager} searches only once, which in an application server is before
     * the application is there.
     */
    private static boolean loadDriver(String url) {
        Iterator<Driver> drivers = ServiceLoader.load(Driver.class, DriverUrl.class.getClassLoader())
                .iterator();
        while (!hasDriver(url)) {
            try {
                if (!drivers.hasNext()) {
                    return false;
                }
                Driver unused = drivers.next(); // it registers itself
            } catch (ServiceConfigurationError | LinkageError e) {
                LoggerFactory.getLogger(JdbcLeases.class).warn("a JDBC driver cannot be loaded: {}", e.toString());
                if (e.getCause() instanceof IOException) { // the iterator would throw it for ever
                    return false;
                }
            }
        }
        return true;
    }
}
