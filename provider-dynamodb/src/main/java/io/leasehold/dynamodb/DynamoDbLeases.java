package io.leasehold.dynamodb;

import io.leasehold.Capability;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderContext;
import io.leasehold.ProviderTraits;
import io.leasehold.ProviderTraits.WaitBound;
import io.leasehold.UnsafeBackendException;
import io.leasehold.dynamodb.DynamoDbRecordStore.Address;
import io.leasehold.recordstore.RecordStoreProvider;
import io.leasehold.recordstore.spi.ReadCosts;
import io.leasehold.spi.WriteLeaseProvider;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.enhanced.dynamodb.DynamoDbEnhancedAsyncClient;
import software.amazon.awssdk.enhanced.dynamodb.DynamoDbEnhancedClient;
import software.amazon.awssdk.services.dynamodb.DynamoDbAsyncClient;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.services.dynamodb.model.AttributeDefinition;
import software.amazon.awssdk.services.dynamodb.model.BillingMode;
import software.amazon.awssdk.services.dynamodb.model.KeySchemaElement;
import software.amazon.awssdk.services.dynamodb.model.KeyType;
import software.amazon.awssdk.services.dynamodb.model.MultiRegionConsistency;
import software.amazon.awssdk.services.dynamodb.model.ResourceInUseException;
import software.amazon.awssdk.services.dynamodb.model.ResourceNotFoundException;
import software.amazon.awssdk.services.dynamodb.model.ScalarAttributeType;
import software.amazon.awssdk.services.dynamodb.model.TableDescription;
import software.amazon.awssdk.services.dynamodb.model.TableStatus;
import software.amazon.awssdk.services.dynamodb.model.TimeToLiveDescription;
import software.amazon.awssdk.services.dynamodb.model.TimeToLiveStatus;

/**
 * Sets up a provider over a DynamoDB table in code, where the URI {@code dynamodb:table} does not do: with an existing client of the
 * SDK, or with credentials of one's own.
 *
 * <pre>{@code
 * try (WriteLeaseProvider provider = DynamoDbLeases.in("leases").client(dynamoDb).open();
 *         LeaseClient leases = LeaseClient.builder().provider(provider).open()) { ... }
 * }</pre>
 *
 * <p>A client that is handed in is never closed, and none of its requests for leases is repeated by the SDK, whatever its own
 * settings say; its other requests are not affected. It needs room for 100 requests at a time. Not thread-safe.
 */
public final class DynamoDbLeases {

    static final String KEY = "pk";
    static final String NAMESPACE = "leases";

    /** The next waiter reads the record eight times per ttl, and the others half as often. */
    private static final WaitBound BOUND = new WaitBound(Duration.ofSeconds(1), 0.6);

    static final ProviderTraits TRAITS = ProviderTraits.of(
                    Duration.ofSeconds(1),
                    Capability.SURVIVES_RESTART,
                    Capability.SURVIVES_POWER_LOSS,
                    Capability.SURVIVES_FAILOVER,
                    Capability.FAIR_QUEUE,
                    Capability.FORGETS_KEYS,
                    Capability.CLOCK_FREE_EXPIRY,
                    Capability.BATCHED_HEARTBEATS)
            .withWaiting(BOUND, BOUND, 9);

    private final String table;
    private String keyAttribute = KEY;
    private String namespace = NAMESPACE;
    private String region = "";
    private String endpoint = "";
    private Optional<AwsCredentialsProvider> credentials = Optional.empty();
    private Optional<Function<LeaseClock, Connection>> client = Optional.empty();
    private boolean createIfMissing;
    private Duration pollInterval = ReadCosts.POLL_INTERVAL.defaultValue();
    private int maxChecksPerSecond = ReadCosts.MAX_CHECKS_PER_SECOND.defaultValue();

    private DynamoDbLeases(String table) {
        this.table = table;
    }

    /** Starts with a table, given by its name or its ARN, and the defaults. */
    public static DynamoDbLeases in(String table) {
        return new DynamoDbLeases(table);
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
        client = Optional.of(clock -> Connection.borrowed(existing, clock));
        return this;
    }

    /** Sends requests through an existing client. */
    public DynamoDbLeases asyncClient(DynamoDbAsyncClient existing) {
        client = Optional.of(clock -> Connection.borrowed(existing, clock));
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
     * Opens a provider on the machine's clock, for {@code LeaseClient.builder().provider(...)}. Blocks until the table is checked.
     *
     * @return a provider that the caller closes, after the clients that use it
     * @throws IllegalArgumentException naming a setting, its value and what is needed
     * @throws UnsafeBackendException if the table cannot keep leases, with the reason
     * @throws LeaseUnavailableException if the service does not answer or refuses the caller
     */
    public WriteLeaseProvider open() {
        LeaseClock clock = LeaseClock.system();
        return open(ProviderContext.of(
                clock, clock.newScheduler("leasehold-dynamodb-unused"))); // has no thread before a task
    }

    /** Opens a provider on the clock of a context; otherwise as {@link #open()}. */
    public WriteLeaseProvider open(ProviderContext context) {
        Address address = new Address(table, keyAttribute, namespace);
        Connection connection = connect(context.clock());
        try {
            TableCheck.Safe safe = new TableCheck(connection, table, keyAttribute).require(createIfMissing);
            RecordStoreProvider provider = RecordStoreProvider.over(
                            new DynamoDbRecordStore(connection, address), context)
                    .traits(TRAITS.withPollInterval(pollInterval))
                    .maxChecksPerSecond(maxChecksPerSecond)
                    .createFirst()
                    .incarnation(safe.id())
                    .build();
            if (!safe.unknown().isEmpty()) {
                provider.withdraw(Capability.SURVIVES_FAILOVER, safe.unknown());
            }
            return provider;
        } catch (RuntimeException e) {
            connection.close();
            throw e;
        }
    }

    private Connection connect(LeaseClock clock) {
        boolean ownSettings = !region.isEmpty() || !endpoint.isEmpty() || credentials.isPresent();
        if (client.isPresent() && ownSettings) {
            throw new IllegalArgumentException(
                    "region, endpoint and credentials are those of the client handed in; set none of them");
        }
        return client.map(existing -> existing.apply(clock))
                .orElseGet(() -> Connection.open(region, endpoint, credentials, clock));
    }

    /**
     * Refuses a table that cannot keep leases, before the first lease (rules 13.4, 14.2). The table needs the partition key that the settings
     * name, of type S, and no sort key. No time to live may delete records. If the table is replicated among regions, it needs strong
     * consistency, because otherwise the last of two writers wins.
     *
     * @param key the name of the partition key
     */
    private record TableCheck(Connection connection, String table, String key) {

        private static final Duration TIMEOUT = Duration.ofSeconds(10);
        private static final Duration CREATION = Duration.ofMinutes(1);
        private static final Duration LOOK = Duration.ofMillis(250);

        /**
         * What the service says about a table that is safe.
         *
         * @param id another table of the same name has another one; empty if the caller may not ask
         * @param unknown what the caller may not ask; empty if everything is known
         */
        record Safe(String id, String unknown) {}

        Safe require(boolean createIfMissing) {
            Optional<TableDescription> description = ask("describing", () -> usable(describeOrCreate(createIfMissing)));
            description.ifPresent(this::requireSafe);
            Optional<TimeToLiveDescription> timeToLive = ask(
                    "asking for the time to live of",
                    () -> client().describeTimeToLive(request -> request.tableName(table))
                            .timeToLiveDescription());
            timeToLive.ifPresent(this::requireNoTimeToLive);
            String unknown = "";
            if (description.isEmpty()) {
                unknown = "dynamodb:DescribeTable of table " + table
                        + " is denied, so nobody knows whether it is replicated"
                        + " among regions with eventual consistency";
            } else if (timeToLive.isEmpty()) {
                unknown = "dynamodb:DescribeTimeToLive of table " + table
                        + " is denied, so nobody knows whether a time to live deletes records";
            }
            return new Safe(description.map(TableDescription::tableId).orElse(""), unknown);
        }

        /** Returns empty if the caller may not ask. */
        private <T> Optional<T> ask(String doing, Supplier<T> question) {
            try {
                return Optional.of(question.get());
            } catch (RuntimeException e) {
                if (DynamoDbErrors.isAccessDenied(e)) {
                    return Optional.empty();
                }
                throw DynamoDbErrors.ofRead(doing + " table " + table, e);
            }
        }

        private TableDescription describeOrCreate(boolean createIfMissing) {
            try {
                return describe();
            } catch (ResourceNotFoundException e) {
                if (createIfMissing) {
                    return create();
                }
                throw new UnsafeBackendException(
                        "table " + table,
                        "none of that name in this region and account",
                        "a table with partition key '" + key + "' of type S, or the setting create=true");
            }
        }

        private DynamoDbClient client() {
            return connection.within(TIMEOUT);
        }

        private TableDescription describe() {
            return client().describeTable(request -> request.tableName(table)).table();
        }

        private TableDescription create() {
            try {
                return client().createTable(request -> request.tableName(table)
                                .billingMode(BillingMode.PAY_PER_REQUEST)
                                .deletionProtectionEnabled(true)
                                .attributeDefinitions(AttributeDefinition.builder()
                                        .attributeName(key)
                                        .attributeType(ScalarAttributeType.S)
                                        .build())
                                .keySchema(KeySchemaElement.builder()
                                        .attributeName(key)
                                        .keyType(KeyType.HASH)
                                        .build()))
                        .tableDescription();
            } catch (ResourceInUseException e) { // somebody else has just created it
                return describe();
            } catch (RuntimeException e) {
                throw DynamoDbErrors.ofRead("creating table " + table, e);
            }
        }

        /** Waits while the table is being created. */
        private TableDescription usable(TableDescription first) {
            TableDescription now = first;
            for (Duration waited = Duration.ZERO;
                    now.tableStatus() == TableStatus.CREATING && waited.compareTo(CREATION) < 0;
                    waited = waited.plus(LOOK)) {
                sleep();
                now = describe();
            }
            if (now.tableStatus() != TableStatus.ACTIVE && now.tableStatus() != TableStatus.UPDATING) {
                throw new LeaseUnavailableException(
                        "table " + table + " is " + now.tableStatusAsString() + ", not ACTIVE");
            }
            return now;
        }

        private void sleep() {
            try {
                Thread.sleep(LOOK.toMillis());
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new LeaseUnavailableException("opening table " + table + " was interrupted", e);
            }
        }

        private void requireSafe(TableDescription description) {
            String schema = description.keySchema().stream()
                    .map(part -> part.keyTypeAsString() + " '" + part.attributeName() + "' of type "
                            + typeOf(part.attributeName(), description.attributeDefinitions()))
                    .collect(Collectors.joining(", "));
            if (!schema.equals("HASH '" + key + "' of type S")) {
                throw new UnsafeBackendException(
                        "the key schema of table " + table,
                        schema,
                        "the partition key '" + key + "' of type S alone; the setting key names it");
            }
            boolean replicated = !description.replicas().isEmpty() || description.globalTableVersion() != null;
            if (replicated && description.multiRegionConsistency() != MultiRegionConsistency.STRONG) {
                throw new UnsafeBackendException(
                        "table " + table,
                        "a global table with eventual consistency, in which the last of two writers wins",
                        "a table of one region, or multi-Region strong consistency");
            }
        }

        private static String typeOf(String attribute, List<AttributeDefinition> definitions) {
            return definitions.stream()
                    .filter(definition -> definition.attributeName().equals(attribute))
                    .map(AttributeDefinition::attributeTypeAsString)
                    .findFirst()
                    .orElse("unknown");
        }

        private void requireNoTimeToLive(TimeToLiveDescription timeToLive) {
            boolean on =
                    Set.of(TimeToLiveStatus.ENABLED, TimeToLiveStatus.ENABLING).contains(timeToLive.timeToLiveStatus());
            String attribute = String.valueOf(timeToLive.attributeName());
            if (on
                    && Set.of(key, DynamoDbRecordStore.VERSION, DynamoDbRecordStore.RECORD)
                            .contains(attribute)) {
                throw new UnsafeBackendException(
                        "the time to live of table " + table,
                        "on attribute '" + attribute + "', which records use",
                        "none, or another attribute: a record must never be deleted");
            }
        }
    }
}
