package io.leasehold.zookeeper;

import io.leasehold.Capability;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderSettings;
import io.leasehold.ProviderSettings.Setting;
import io.leasehold.ProviderTraits.WaitBound;
import io.leasehold.TextFile;
import io.leasehold.Tls;
import io.leasehold.internal.Internal;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.StoreFeatures;
import io.leasehold.recordstore.spi.RecordStoreFactory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import javax.security.auth.login.Configuration;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.zookeeper.ZooDefs.Ids;
import org.apache.zookeeper.client.ZKClientConfig;

/**
 * Leases in ZooKeeper: {@code zookeeper://host1:2181,host2:2181/path?namespace=prod}. One persistent znode per key holds
 * the record; sessions and ephemeral znodes decide nothing. An application that has a client of its own uses
 * {@link ZooKeeperLeases}.
 *
 * @hidden
 */
@Internal
public final class ZooKeeperProviderFactory extends RecordStoreFactory {

    static final String DEFAULT_NAMESPACE = "leasehold";
    static final Duration DEFAULT_CONNECT_TIMEOUT = Duration.ofSeconds(10);

    private static final Setting<String> NAMESPACE = Setting.text(
            "namespace",
            DEFAULT_NAMESPACE,
            "The znode below the path that all records are under; made if it is missing.");
    private static final Setting<Duration> CONNECT_TIMEOUT = connectTimeout(DEFAULT_CONNECT_TIMEOUT);
    static final Duration DEFAULT_SESSION_TIMEOUT = Duration.ofSeconds(6);
    private static final Setting<Duration> SESSION_TIMEOUT = Setting.duration(
            "session-timeout",
            DEFAULT_SESSION_TIMEOUT,
            "A server that is silent for two thirds of it is left for another. Leases do not depend on it.");
    private static final Setting<Acl> ACL_OF_NEW = Setting.choice(
            "acl",
            Acl.AUTO,
            "Who may use new znodes: anybody, or who has the creator's credentials. Auto copies the ACL of a protected"
                    + " namespace; else it is creator with a user or SASL.");
    private static final Setting<String> SASL = Setting.text(
            "sasl", "", "The section of the JAAS configuration to authenticate with; empty for none of ours.");
    private static final Setting<Forgetting> FORGET_KEYS = Setting.choice(
            "forget-keys", Forgetting.ON, "Off keeps this client from deleting the records of unused keys.");

    static final List<Setting<?>> ALL = List.of(
            NAMESPACE,
            CONNECT_TIMEOUT,
            SESSION_TIMEOUT,
            ACL_OF_NEW,
            SASL,
            FORGET_KEYS,
            Tls.MODE,
            Tls.CA,
            Tls.CERT,
            Tls.KEY);

    private static final WaitBound SECOND = WaitBound.of(Duration.ofSeconds(1));

    /** The first waiter reads the record after each of the five heartbeats, because a watch does not bring it, and once between two of them. */
    private static final int READS_PER_TTL = 11;

    private static final StoreFeatures FEATURES = StoreFeatures.builder()
            .capabilities(
                    Capability.SURVIVES_RESTART,
                    Capability.SURVIVES_POWER_LOSS,
                    Capability.SURVIVES_FAILOVER,
                    Capability.PUSH_WATCH,
                    Capability.FORGETS_KEYS)
            .waiting(SECOND, SECOND, READS_PER_TTL)
            .maxConcurrentRequests(512)
            .repeatAfter(
                    LeaseOutcomeUnknownException.class
                            ::isInstance) // the store repeats all else, in the next session too
            .build();

    /** Who may use new znodes. */
    enum Acl {
        AUTO,
        OPEN,
        CREATOR
    }

    /** Whether the client deletes records. */
    enum Forgetting {
        OFF,
        ON
    }

    /** For {@link java.util.ServiceLoader}. */
    public ZooKeeperProviderFactory() {
        super("zookeeper", FEATURES);
    }

    @Override
    public Set<String> aliases() {
        return Set.of("zk");
    }

    @Override
    public String description() {
        return "ZooKeeper, standalone or an ensemble: survives failover, waiters are woken by watches.";
    }

    @Override
    public List<Setting<?>> settings() {
        return ALL;
    }

    @Override
    public RecordStore connect(ProviderSettings settings, ProviderContext context) {
        Layout layout = layout(settings);
        return ZooKeeperLeases.connect(
                connection(settings),
                layout,
                acl(settings),
                wantsToForget(settings),
                settings.get(CONNECT_TIMEOUT),
                context);
    }

    /** Whoever sets the session timeout gets one session with that timeout. */
    private static Connection connection(ProviderSettings given) {
        Connection usual = Connection.owned(client(given));
        int longMillis = Math.toIntExact(HeartbeatConnection.SESSION_TIMEOUT.toMillis());
        return given.others(List.of()).containsKey(SESSION_TIMEOUT.name())
                ? usual
                : usual.withHeartbeatsOver(() -> Connection.owned(client(given).sessionTimeoutMs(longMillis)));
    }

    static boolean wantsToForget(ProviderSettings given) {
        return given.get(FORGET_KEYS) == Forgetting.ON;
    }

    /** Checks the settings against each other, before any traffic. */
    static Layout layout(ProviderSettings given) {
        given.requireOnly(ALL);
        if (given.hosts().isEmpty()) {
            throw new IllegalArgumentException(
                    "'" + given + "' names no server; it needs the form zookeeper://host1:2181,host2:2181/path");
        }
        return new Layout((given.path().equals("/") ? "" : given.path()) + "/" + given.get(NAMESPACE));
    }

    /** A certificate is usually that of one host, so it is no sign of an identity that all clients share. */
    private static NewZnodes acl(ProviderSettings given) {
        boolean hasLogin = given.userInfo().isPresent() || !given.get(SASL).isEmpty();
        return switch (given.get(ACL_OF_NEW)) {
            case OPEN -> NewZnodes.with(Ids.OPEN_ACL_UNSAFE);
            case CREATOR -> NewZnodes.with(Ids.CREATOR_ALL_ACL);
            case AUTO -> new NewZnodes(hasLogin ? Ids.CREATOR_ALL_ACL : Ids.OPEN_ACL_UNSAFE, true);
        };
    }

    static CuratorFrameworkFactory.Builder client(ProviderSettings given) {
        CuratorFrameworkFactory.Builder client = client(given.get(SESSION_TIMEOUT), clientConfiguration(given))
                .connectString(String.join(",", given.hosts()));
        given.userInfo().ifPresent(user -> client.authorization("digest", user.getBytes(StandardCharsets.UTF_8)));
        return client;
    }

    /** The settings of a client that connects, and does nothing else: no retries, no tracking of the ensemble's own addresses. */
    static CuratorFrameworkFactory.Builder client(Duration sessionTimeout, ZKClientConfig configuration) {
        int sessionMillis = Math.toIntExact(sessionTimeout.toMillis());
        return CuratorFrameworkFactory.builder()
                .sessionTimeoutMs(sessionMillis)
                .connectionTimeoutMs(sessionMillis)
                .retryPolicy((count, elapsed, sleeper) -> false)
                .ensembleTracker(false)
                .zkClientConfig(configuration);
    }

    private static ZKClientConfig clientConfiguration(ProviderSettings given) {
        ZKClientConfig configuration = new ClientConfiguration();
        String section = given.get(SASL);
        if (!section.isEmpty()) {
            requireSection(section);
            configuration.setProperty(ZKClientConfig.ENABLE_CLIENT_SASL_KEY, "true");
            configuration.setProperty(ZKClientConfig.LOGIN_CONTEXT_NAME_KEY, section);
        }
        if (Tls.of(given).isPresent()) {
            encrypt(given, configuration);
        }
        return configuration;
    }

    /** Without it ZooKeeper's client would go on unauthenticated. */
    private static void requireSection(String section) {
        try {
            if (Configuration.getConfiguration().getAppConfigurationEntry(section) != null) {
                return;
            }
        } catch (SecurityException e) {
            throw new IllegalArgumentException(
                    "setting 'sasl' is '" + section + "', but the JVM's JAAS configuration cannot be read", e);
        }
        throw new IllegalArgumentException("setting 'sasl' is '" + section
                + "', but the JVM's JAAS configuration (java.security.auth.login.config) has no such section");
    }

    /** ZooKeeper's client takes nothing but file names. It reads the files again at each connection. */
    private static void encrypt(ProviderSettings given, ZKClientConfig configuration) {
        if (given.sslContext().isPresent()) {
            throw new IllegalArgumentException(
                    "ZooKeeper's client takes no SSLContext; needed: 'tls-ca', 'tls-cert' and 'tls-key'");
        }
        if (!given.get(Tls.CERT).equals(given.get(Tls.KEY))) {
            throw new IllegalArgumentException("'tls-cert' is '" + given.get(Tls.CERT) + "' and 'tls-key' is '"
                    + given.get(Tls.KEY) + "'; ZooKeeper's client needs one file with certificate and key for both");
        }
        requireReadableByClient(Tls.CA, given.get(Tls.CA), "CERTIFICATE");
        requireReadableByClient(Tls.KEY, given.get(Tls.KEY), "PRIVATE KEY");
        configuration.setProperty(ZKClientConfig.SECURE_CLIENT, "true");
        configuration.setProperty(
                ZKClientConfig.ZOOKEEPER_CLIENT_CNXN_SOCKET, "org.apache.zookeeper.ClientCnxnSocketNetty");
        setPem(configuration, "zookeeper.ssl.trustStore", given.get(Tls.CA));
        setPem(configuration, "zookeeper.ssl.keyStore", given.get(Tls.CERT));
    }

    /** The client reads fewer forms than {@link Tls}, and would only log why it never connects. */
    private static void requireReadableByClient(Setting<String> setting, String file, String label) {
        String problem = "setting '" + setting.name() + "' is '" + file + "', which ZooKeeper's client cannot read";
        try {
            if (!file.isEmpty()
                    && !Files.readString(Path.of(file), StandardCharsets.ISO_8859_1)
                            .contains("BEGIN " + label)) {
                throw new IllegalArgumentException(problem + "; needed: an ASCII file with 'BEGIN " + label
                        + "'. 'openssl pkey' converts a key to that form");
            }
        } catch (IOException e) {
            throw new IllegalArgumentException(problem + ": " + TextFile.reason(e), e);
        }
    }

    private static void setPem(ZKClientConfig configuration, String store, String file) {
        if (!file.isEmpty()) {
            configuration.setProperty(store + ".location", file);
            configuration.setProperty(store + ".type", "PEM");
        }
    }
}
