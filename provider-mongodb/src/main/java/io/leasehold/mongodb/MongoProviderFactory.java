package io.leasehold.mongodb;

import com.mongodb.MongoNamespace;
import io.leasehold.Capability;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderSettings;
import io.leasehold.ProviderSettings.Setting;
import io.leasehold.Tls;
import io.leasehold.internal.Internal;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.StoreFeatures;
import io.leasehold.recordstore.spi.ReadCosts;
import io.leasehold.recordstore.spi.RecordStoreFactory;
import java.time.Duration;
import java.util.List;
import java.util.Set;

/**
 * Leases in a collection of MongoDB. The URI is a connection string: {@code mongodb://h1,h2,h3/database} or {@code mongodb+srv://cluster/database}.
 *
 * @hidden
 */
@Internal
public final class MongoProviderFactory extends RecordStoreFactory {

    static final Setting<String> DATABASE = Setting.text(
            "database",
            "",
            "The database of the leases; if not given, that of the connection string, or else leasehold.");
    static final Setting<String> COLLECTION = Setting.text(
            "collection",
            "leasehold",
            "The collection of the leases; clients of different collections share no lease.");
    static final Setting<Duration> CONNECT_TIMEOUT = connectTimeout(Duration.ofSeconds(15));

    /** Hosted services limit the connections of all clients together. */
    static final Setting<Integer> MAX_CONNECTIONS = maxConnections(40);

    static final Setting<String> TLS = Setting.text(
            "tls",
            "",
            "Whether to connect with TLS: true or on, false or off. It is on for mongodb+srv, and if a file for TLS is named.");
    static final List<Setting<?>> SETTINGS = List.of(
            DATABASE,
            COLLECTION,
            CONNECT_TIMEOUT,
            MAX_CONNECTIONS,
            ReadCosts.POLL_INTERVAL,
            TLS,
            Tls.CA,
            Tls.CERT,
            Tls.KEY,
            Tls.VERIFY,
            Setting.others("Any option of a connection string, such as replicaSet and authSource."));

    private static final StoreFeatures FEATURES = StoreFeatures.builder()
            .capabilities(
                    Capability.SURVIVES_RESTART,
                    Capability.SURVIVES_POWER_LOSS,
                    Capability.SURVIVES_FAILOVER,
                    Capability.PUSH_WATCH,
                    Capability.FORGETS_KEYS)
            .build();

    /** For {@link java.util.ServiceLoader}. */
    public MongoProviderFactory() {
        super("mongodb", FEATURES);
    }

    @Override
    public RecordStore connect(ProviderSettings settings, ProviderContext context) throws InterruptedException {
        MongoUri uri = new MongoUri(settings);
        MongoNamespace namespace = Namespaces.of(uri.database(), settings.get(COLLECTION));
        return MongoRecordStore.open(
                new OwnClients(uri.clientSettings(), namespace).requests,
                settings.get(CONNECT_TIMEOUT),
                settings.get(ReadCosts.POLL_INTERVAL),
                context);
    }

    @Override
    public Set<String> aliases() {
        return Set.of(MongoUri.SRV);
    }

    @Override
    public String description() {
        return "A collection in MongoDB: a replica set, a sharded cluster or a single server.";
    }

    @Override
    public List<Setting<?>> settings() {
        return SETTINGS;
    }
}
