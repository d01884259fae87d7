package io.leasehold.dynamodb;

import io.leasehold.Capability;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderContext;
import io.leasehold.UnsafeBackendException;
import io.leasehold.dynamodb.DynamoDbRecordStore.Address;
import io.leasehold.recordstore.RecordStore;
import io.leasehold.recordstore.spi.ReadCosts;
import io.leasehold.recordstore.spi.RequestRunner;
import io.leasehold.spi.LinkageErrors;
import io.leasehold.spi.ProviderBuilder;
import io.leasehold.spi.WriteLeaseProvider;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.core.SdkClient;
import software.amazon.awssdk.enhanced.dynamodb.DynamoDbEnhancedAsyncClient;
import software.amazon.awssdk.enhanced.dynamodb.DynamoDbEnhancedClient;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;

/**
 * Sets up a provider over a DynamoDB table in code, where the URI {@code dynamodb:table} does not do: with an existing client of the
 * SDK, or with credentials of one's own.
 *
 * <pre>{@code
 * LeaseClient leases = LeaseClient.builder().provider(DynamoDbLeases.using(dynamoDb, "leases")).open();
 * }</pre>
 *
 * <p>A client that is handed in is never closed, and none of its requests for leases is repeated by the SDK, whatever its own
 * settings say; its other requests are not affected. It needs room for 32 requests at a time. Not thread-safe.
 */
public final class DynamoDbLeases implements ProviderBuilder {

    static final String KEY = "pk";
    static final String NAMESPACE = "leases";
    static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(15);

    private final String table;
    private String keyAttribute = KEY;
    private String namespace = NAMESPACE;
    private String region = "";
    private String endpoint = "";
    private Optional<AwsCredentialsProvider> credentials = Optional.empty();
    private Optional<SdkClient> client = Optional.empty();
    private OptionalInt maxConnections = OptionalInt.empty();
    private boolean createIfMissing;
    private Duration connectTimeout = CONNECT_TIMEOUT;
    private Duration pollInterval = ReadCosts.POLL_INTERVAL.defaultValue();
    private int maxChecksPerSecond = ReadCosts.MAX_CHECKS_PER_SECOND.defaultValue();

    private DynamoDbLeases(String table) {
        this.table = table;
    }

    /** Starts with a table, given by its name or its ARN. The provider makes a client of its own unless one is passed later. */
    public static DynamoDbLeases using(String table) {
        return new DynamoDbLeases(table);
    }

    /** Starts with the application's client, and a table given by its name or its ARN. */
    public static DynamoDbLeases using(DynamoDbClient client, String table) {
        return using(table).client(client);
    }

    /** Starts with the application's client, and a table given by its name or its ARN. */
    public static DynamoDbLeases using(DynamoDbAsyncClient client, String table) {
        return using(table).asyncClient(client);
    }

    /** Names the partition key of the table, which is of type S; {@code pk} if not set. */
    public DynamoDbLeases key(String keyAttribute) {
        this.keyAttribute = keyAttribute;
        return this;
    }

    /**
     * Names the part of the table that is ours: each key is stored as {@code namespace/key}; {@code leases} if not set.
     *
     * @param namespace 1 to 64 letters, digits, underscores, dots, hyphens
     */
    public DynamoDbLeases namespace(String namespace) {
        this.namespace = namespace;
        return this;
    }

    /** Names the region, such as {@code eu-west-1}; found by the SDK's own chain if not set. Not with a client handed in. */
    public DynamoDbLeases region(String region) {
        this.region = region;
        return this;
    }

    /** Names another endpoint than the region's, such as {@code http://localhost:8000}. Not with a client handed in. */
    public DynamoDbLeases endpoint(String endpoint) {
        this.endpoint = endpoint;
        return this;
    }

    /** Brings credentials, never closed here; found by the SDK's own chain if not set. Not with a client handed in. */
    public DynamoDbLeases credentials(AwsCredentialsProvider credentials) {
        this.credentials = Optional.of(credentials);
        return this;
    }

    /** Sets how long {@link #open} may take; 15 s if not set. A table that is being created gets a minute more. */
    public DynamoDbLeases connectTimeout(Duration connectTimeout) {
        this.connectTimeout = connectTimeout;
        return this;
    }

    /**
     * Sets the most connections of the provider; 64 if not set. Of a client that you pass, it uses at most so many at a time; 32 if not set.
     *
     * @param maxConnections at least 3. Calls get three quarters of them
     */
    public DynamoDbLeases maxConnections(int maxConnections) {
        this.maxConnections = OptionalInt.of(maxConnections);
        return this;
    }

    /** Sets the shortest time between two reads of a waiter; 20 ms if not set. It reads less often the longer a turn lasts. */
    public DynamoDbLeases pollInterval(Duration pollInterval) {
        this.pollInterval = pollInterval;
        return this;
    }

    /** Limits the reads with which a client checks that the records of its leases are still there; 1,000 if not set. */
    public DynamoDbLeases maxChecksPerSecond(int maxChecksPerSecond) {
        this.maxChecksPerSecond = maxChecksPerSecond;
        return this;
    }

    /** Creates the table if it is missing: on-demand billing, deletion protection on. */
    public DynamoDbLeases create() {
        this.createIfMissing = true;
        return this;
    }

    /** Sends requests through an existing client, on threads of the provider. */
    public DynamoDbLeases client(DynamoDbClient existing) {
        client = Optional.of(existing);
        return this;
    }

    /** Sends requests through an existing client. */
    public DynamoDbLeases asyncClient(DynamoDbAsyncClient existing) {
        client = Optional.of(existing);
        return this;
    }

    /** Sends requests through the client of an existing enhanced client, without its extensions. */
    public DynamoDbLeases enhancedClient(DynamoDbEnhancedClient existing) {
        return client(existing.dynamoDbClient());
    }

    /** Sends requests through the client of an existing enhanced client, without its extensions. */
    public DynamoDbLeases enhancedAsyncClient(DynamoDbEnhancedAsyncClient existing) {
        return asyncClient(existing.dynamoDbAsyncClient());
    }

    /**
     * Opens the provider. Blocks until the table is checked.
     *
     * @return a provider that the caller closes, after the clients that use it
     * @throws IllegalArgumentException naming a setting, its value and what is needed
     * @throws UnsafeBackendException if the table cannot keep leases, with the reason
     * @throws LeaseUnavailableException if the service does not answer or refuses the caller
     */
    @Override
    public WriteLeaseProvider open(ProviderContext context) {
        return LinkageErrors.whileOpening(() -> new DynamoDbProviderFactory().open(this::connect, context));
    }

    RecordStore connect(ProviderContext context) {
        Address address = new Address(table, keyAttribute, namespace);
        RequestRunner<Sdk> requests = requests();
        try {
            TableCheck.Safe safe =
                    new TableCheck(requests, table, keyAttribute, connectTimeout).require(createIfMissing);
            if (!safe.unknown().isEmpty()) {
                context.withdrawn(Capability.SURVIVES_FAILOVER, safe.unknown());
            }
            return new DynamoDbRecordStore(
                    requests,
                    address,
                    safe.replica(),
                    features -> features.pollInterval(pollInterval)
                            .maxChecksPerSecond(maxChecksPerSecond)
                            .serverEpoch(safe.id()));
        } catch (RuntimeException | Error e) {
            requests.close();
            throw e;
        }
    }

    private RequestRunner<Sdk> requests() {
        boolean ownSettings = !region.isEmpty() || !endpoint.isEmpty() || credentials.isPresent();
        if (client.isPresent() && ownSettings) {
            throw new IllegalArgumentException(
                    "region, endpoint and credentials are those of the client handed in; set none of them");
        }
        return client.map(existing ->
                        SdkClients.borrowed(existing, maxConnections.orElse(SdkClients.MAX_BORROWED_CONNECTIONS)))
                .orElseGet(() -> SdkClients.own(
                        region, endpoint, credentials, maxConnections.orElse(SdkClients.MAX_CONNECTIONS)));
    }
}
