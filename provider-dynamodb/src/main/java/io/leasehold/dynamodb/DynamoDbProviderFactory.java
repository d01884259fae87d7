package io.leasehold.dynamodb;

import io.leasehold.Capability;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderSettings;
import io.leasehold.ProviderSettings.Setting;
import io.leasehold.ProviderTraits.WaitBound;
import io.leasehold.internal.Internal;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.StoreFeatures;
import io.leasehold.recordstore.spi.ReadCosts;
import io.leasehold.recordstore.spi.RecordStoreFactory;
import java.time.Duration;
import java.util.List;

/**
 * Leases in a DynamoDB table: {@code dynamodb:table?region=eu-west-1}; {@code dynamodb://table} is read as the same. Region and
 * credentials are found by the SDK's own chains (environment, web identity, profile, SSO, container, instance) unless the region is given; a URI never
 * carries credentials.
 *
 * <p>One item per key, of about half a kilobyte, until the key is forgotten.
 *
 * @hidden
 */
@Internal
public final class DynamoDbProviderFactory extends RecordStoreFactory {

    private static final Setting<String> REGION =
            Setting.text("region", "", "The AWS region, such as eu-west-1; empty for the one of the SDK's own chain.");
    private static final Setting<String> ENDPOINT = Setting.text(
            "endpoint",
            "",
            "Another endpoint than the region's, such as http://localhost:8000; empty for the region's.");
    private static final Setting<String> KEY =
            Setting.text("key", DynamoDbLeases.KEY, "The name of the table's partition key, of type S.");
    private static final Setting<String> NAMESPACE = Setting.text(
            "namespace",
            DynamoDbLeases.NAMESPACE,
            "Each key is stored as namespace/key; other items are never touched.");
    private static final Setting<Creation> CREATE = Setting.choice(
            "create",
            Creation.FALSE,
            "Whether a missing table is created, with on-demand billing and deletion protection.");
    private static final Setting<Duration> CONNECT_TIMEOUT = connectTimeout(DynamoDbLeases.CONNECT_TIMEOUT);
    private static final Setting<Integer> MAX_CONNECTIONS = maxConnections(SdkClients.MAX_CONNECTIONS);

    /** Each waiter reads the record eight times per ttl. */
    private static final WaitBound BOUND = new WaitBound(Duration.ofSeconds(1), 0.6);

    static final StoreFeatures FEATURES = StoreFeatures.builder()
            .capabilities(
                    Capability.SURVIVES_RESTART,
                    Capability.SURVIVES_POWER_LOSS,
                    Capability.SURVIVES_FAILOVER,
                    Capability.FORGETS_KEYS)
            .minimumTtl(Duration.ofSeconds(1))
            .waiting(BOUND, BOUND, 9)
            .createFirst()
            .repeatAfter(DynamoDbErrors::hasPassingCause)
            .build();

    private static final String FORM = "it needs the form dynamodb:table?region=eu-west-1, and for another endpoint"
            + " dynamodb:table?region=eu-west-1&endpoint=http://localhost:8000";

    /** Whether a missing table is created. */
    enum Creation {
        FALSE,
        TRUE
    }

    /** For {@link java.util.ServiceLoader}. */
    public DynamoDbProviderFactory() {
        super("dynamodb", FEATURES);
    }

    @Override
    public String description() {
        return "A DynamoDB table; nothing to run, waiters poll.";
    }

    @Override
    public List<Setting<?>> settings() {
        return List.of(
                REGION,
                ENDPOINT,
                KEY,
                NAMESPACE,
                CREATE,
                CONNECT_TIMEOUT,
                MAX_CONNECTIONS,
                ReadCosts.POLL_INTERVAL,
                ReadCosts.MAX_CHECKS_PER_SECOND);
    }

    @Override
    public RecordStore connect(ProviderSettings settings, ProviderContext context) {
        DynamoDbLeases leases = DynamoDbLeases.using(table(settings))
                .region(settings.get(REGION))
                .endpoint(settings.get(ENDPOINT))
                .key(settings.get(KEY))
                .namespace(settings.get(NAMESPACE))
                .connectTimeout(settings.get(CONNECT_TIMEOUT))
                .maxConnections(settings.get(MAX_CONNECTIONS))
                .pollInterval(settings.get(ReadCosts.POLL_INTERVAL))
                .maxChecksPerSecond(settings.get(ReadCosts.MAX_CHECKS_PER_SECOND));
        return (settings.get(CREATE) == Creation.TRUE ? leases.create() : leases).connect(context);
    }

    private static String table(ProviderSettings settings) {
        if (settings.userInfo().isPresent()) {
            throw new IllegalArgumentException(
                    "'" + settings + "' has credentials; DynamoDB's are found by the SDK's own"
                            + " chain: environment, profile, container, instance");
        }
        boolean host = settings.hosts().size() == 1 && settings.path().matches("/?");
        boolean path = settings.hosts().isEmpty() && !settings.path().isEmpty();
        if (!host && !path) {
            throw new IllegalArgumentException("'" + settings + "' does not name one table; " + FORM);
        }
        String table = host ? settings.hosts().get(0) : settings.path().replaceFirst("^/", "");
        if (table.matches("[^:]*:[0-9]+")) {
            throw new IllegalArgumentException("'" + settings + "' names an endpoint where the table belongs; " + FORM);
        }
        return table;
    }
}
