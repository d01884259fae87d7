package io.leasehold.mongodb;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import com.mongodb.ConnectionString;
import com.mongodb.MongoClientSettings;
import io.leasehold.ProviderSettings;
import io.leasehold.recordstore.spi.RequestRunner;
import java.net.URLEncoder;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Turns a connection string into the settings of a client that serves only leases. */
final class MongoUri {

    static final String SRV = "mongodb+srv";

    private static final Logger LOG = LoggerFactory.getLogger(MongoProviderFactory.class);

    private static final Set<String> FOR_THE_DRIVER = names("""
            appName authMechanism authMechanismProperties authSource compressors connectTimeoutMS directConnection
            gssapiServiceName heartbeatFrequencyMS loadBalanced localThresholdMS maxConnecting maxIdleTimeMS
            maxLifeTimeMS maxPoolSize proxyHost proxyPassword proxyPort proxyUsername replicaSet serverMonitoringMode
            srvAllowedHostsSuffix srvMaxHosts srvServiceName zlibCompressionLevel""");

    /** They are meant for the application's own data. Each request for a lease has its own consistency and timeout. */
    private static final Set<String> IGNORED = names("""
            enableOverloadRetargeting fsync j journal maxAdaptiveRetries maxStalenessSeconds minPoolSize
            readConcernLevel readPreference readPreferenceTags retryReads retryWrites safe serverSelectionTimeoutMS
            serverSelectionTryOnce slaveOk socketTimeoutMS timeoutMS uuidRepresentation w waitQueueMultiple
            waitQueueTimeoutMS wtimeout wtimeoutMS""");

    private static final int MIN_CONNECTIONS = 4;

    /** When the network turns slow, up to seven heartbeats each need a connection of their own. The driver would open only two at a time. */
    private static final int MAX_CONNECTING = 8;

    private final ProviderSettings settings;
    private final Map<String, String> options = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);

    /** Refuses an unknown option, which the driver would only log. With a misspelt collection, this client would not see the leases of the others. */
    MongoUri(ProviderSettings settings) {
        this.settings = settings;
        if (settings.hosts().isEmpty()) {
            throw new IllegalArgumentException(
                    "'" + settings.scheme() + ":' needs a host, as in mongodb://localhost:27017/shop");
        }
        settings.others(MongoProviderFactory.SETTINGS).forEach((name, value) -> {
            if (!FOR_THE_DRIVER.contains(name) && !IGNORED.contains(name) && !TlsOptions.NAMES.contains(name)) {
                throw new IllegalArgumentException("'" + settings.scheme() + ":' has no setting '"
                        + name.replaceFirst("(?s)[^\\w-].*", "...")
                        + "'; it knows collection, connect-timeout, database,"
                        + " max-connections, poll-interval, those for TLS, and the options of MongoDB's Java driver");
            }
            if (options.put(name, value) != null) {
                throw new IllegalArgumentException("setting '" + name + "' is given twice");
            }
        });
    }

    static Set<String> names(String words) {
        Set<String> names = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
        Collections.addAll(names, words.split("\\s+"));
        return names;
    }

    /** Hosted services hand out strings without a database, or with {@code admin}, which is only where the user logs in. */
    String database() {
        String named = settings.get(MongoProviderFactory.DATABASE);
        if (!named.isEmpty()) {
            return named;
        }
        return Set.of("", "admin", "$external").contains(path()) ? "leasehold" : path();
    }

    private String path() {
        return settings.path().replaceFirst("^/", "");
    }

    /** For {@code mongodb+srv:}, this blocks while it asks the DNS. */
    MongoClientSettings clientSettings() {
        TlsOptions tls = new TlsOptions(settings, options);
        ConnectionString parsed = parse();
        MongoClientSettings.Builder client = MongoClientSettings.builder()
                .applicationName("leasehold")
                .applyToConnectionPoolSettings(connections -> connections
                        .maxConnecting(MAX_CONNECTING)
                        .maxConnectionIdleTime(RequestRunner.MAX_IDLE.toSeconds(), TimeUnit.SECONDS))
                .applyConnectionString(parsed)
                .applyToConnectionPoolSettings(pool -> pool.maxSize(maxConnections(parsed)))
                .applyToSslSettings(tls::applyTo)
                .applyToClusterSettings(cluster -> cluster.serverSelectionTimeout(1, TimeUnit.DAYS))
                .retryWrites(false)
                .retryReads(false);
        DriverTimeouts.limit(client);
        TlsServerNames.applyTo(client);
        return client.build();
    }

    /** To the driver, a {@code maxPoolSize} of 0 is no limit. */
    private int maxConnections(ConnectionString parsed) {
        int maxPoolSize = Objects.requireNonNullElse(parsed.getMaxConnectionPoolSize(), 0);
        int ours = settings.get(MongoProviderFactory.MAX_CONNECTIONS);
        if (ours < MIN_CONNECTIONS) {
            throw new IllegalArgumentException("max-connections is " + ours + "; the minimum is " + MIN_CONNECTIONS
                    + ": one each for a call, a heartbeat, its second try and the change stream");
        }
        boolean isGiven = settings.others(List.of()).containsKey(MongoProviderFactory.MAX_CONNECTIONS.name());
        if (isGiven && options.containsKey("maxPoolSize") && maxPoolSize != ours) {
            LOG.warn("max-connections is {}, but maxPoolSize is {}; the stricter limit holds", ours, maxPoolSize);
        }
        return maxPoolSize <= 0 || (isGiven && ours < maxPoolSize) ? ours : Math.max(MIN_CONNECTIONS, maxPoolSize);
    }

    private ConnectionString parse() {
        String login = settings.userInfo()
                .map(both ->
                        Stream.of(both.split(":", 2)).map(MongoUri::encoded).collect(joining(":", "", "@")))
                .orElse("");
        String query = options.entrySet().stream()
                .filter(option -> FOR_THE_DRIVER.contains(option.getKey()))
                .map(option -> option.getKey() + "=" + encoded(option.getValue()))
                .collect(joining("&"));
        try {
            return new ConnectionString(settings.scheme() + "://" + login + String.join(",", settings.hosts()) + "/"
                    + encoded(path()) + "?" + query);
        } catch (IllegalArgumentException | UnsupportedOperationException e) {
            // Not as the cause, which may quote a secret.
            throw new IllegalArgumentException("the driver refuses the connection string: " + withoutSecrets(e));
        }
    }

    /** A value with '=' has probably swallowed the next option. */
    private String withoutSecrets(RuntimeException error) {
        String message = String.valueOf(error.getMessage());
        for (Map.Entry<String, String> option : options.entrySet()) {
            if (option.getKey().matches("(?i)authMechanismProperties|proxyPassword")
                    || option.getValue().contains("=")) {
                for (String part : option.getValue().split("[,:=]", -1)) {
                    message = part.isBlank() ? message : message.replace(part.strip(), "***");
                }
            }
        }
        return message;
    }

    private static String encoded(String text) {
        return URLEncoder.encode(text, UTF_8).replace("+", "%20");
    }
}
