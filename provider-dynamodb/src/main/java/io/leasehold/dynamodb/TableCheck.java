package io.leasehold.dynamodb;

import io.leasehold.LeaseClock;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.UnsafeBackendException;
import io.leasehold.recordstore.spi.RequestRunner;
import io.leasehold.recordstore.spi.Retries;
import io.leasehold.spi.Deadline;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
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

/**
 * Refuses a table that cannot keep leases, before the first lease (rules 13.4, 14.2). The table needs the partition key that the settings
 * name, of type S, and no sort key. If the table is replicated among regions, it needs strong consistency, because otherwise the last of two
 * writers wins.
 *
 * <p>A time to live needs no check: it acts only on numbers, and a record has only strings. Amazon allows only ten requests a second that ask for it.
 *
 * <p>Used by one thread, once.
 */
final class TableCheck {

    /** The time that is added to the caller's if the table is being created. */
    private static final Duration CREATION = Duration.ofMinutes(1);

    private final RequestRunner<Sdk> requests;
    private final String table;
    private final String key;
    private Deadline deadline;

    /**
     * Starts to count the timeout.
     *
     * @param key the name of the partition key
     */
    TableCheck(RequestRunner<Sdk> requests, String table, String key, Duration timeout) {
        this.requests = requests;
        this.table = table;
        this.key = key;
        this.deadline = new Deadline(timeout, LeaseClock.system());
    }

    /**
     * What the service says about a table that is safe.
     *
     * @param id another table of the same name has another one; empty if the caller may not ask
     * @param unknown what the caller may not ask; empty if everything is known
     * @param replica present if the table is a global one
     */
    record Safe(String id, String unknown, Optional<Replica> replica) {}

    Safe require(boolean createIfMissing) {
        Optional<TableDescription> description = usableIfPermitted(createIfMissing);
        description.ifPresent(this::requireSafe);
        String unknown = description.isPresent()
                ? ""
                : "dynamodb:DescribeTable of table " + table + " is denied, so nobody knows whether it is replicated"
                        + " among regions with eventual consistency";
        return new Safe(
                description.map(TableDescription::tableId).orElse(""), unknown, description.flatMap(Replica::of));
    }

    /** Returns empty if the caller may not ask. */
    private Optional<TableDescription> usableIfPermitted(boolean createIfMissing) {
        try {
            return Optional.of(usable(createIfMissing));
        } catch (RuntimeException e) {
            if (DynamoDbErrors.isAccessDenied(e)) {
                return Optional.empty();
            }
            throw DynamoDbErrors.ofRead("describing table " + table, e);
        }
    }

    /** Waits while the table is being created. */
    private TableDescription usable(boolean createIfMissing) {
        Optional<TableDescription> found = describeOrCreate(createIfMissing);
        if (found.isPresent() && found.get().tableStatus() != TableStatus.CREATING) {
            return requireActive(found.get());
        }
        deadline = new Deadline(deadline.left().plus(CREATION), LeaseClock.system());
        return onceActive();
    }

    /** Returns empty if somebody else has just created the table. */
    private Optional<TableDescription> describeOrCreate(boolean createIfMissing) {
        try {
            return Optional.of(describe());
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

    /** Both requests may be repeated: a second creation finds the table there, and changes nothing. */
    private <A> A send(String step, Function<DynamoDbClient, A> request) {
        try {
            return requests.send(
                    deadline.left(),
                    DynamoDbErrors::isPassingAtOpening,
                    (sdk, left) -> request.apply(sdk.within(left)));
        } catch (RuntimeException e) {
            throw e;
        } catch (Exception e) {
            if (e instanceof InterruptedException) {
                Thread.currentThread().interrupt();
            }
            throw DynamoDbErrors.ofRead(step + " table " + table, e);
        }
    }

    private TableDescription describe() {
        return send("describing", client -> client.describeTable(request -> request.tableName(table)))
                .table();
    }

    private Optional<TableDescription> create() {
        try {
            return Optional.of(send(
                            "creating",
                            client -> client.createTable(request -> request.tableName(table)
                                    .billingMode(BillingMode.PAY_PER_REQUEST)
                                    .deletionProtectionEnabled(true)
                                    .attributeDefinitions(AttributeDefinition.builder()
                                            .attributeName(key)
                                            .attributeType(ScalarAttributeType.S)
                                            .build())
                                    .keySchema(KeySchemaElement.builder()
                                            .attributeName(key)
                                            .keyType(KeyType.HASH)
                                            .build())))
                    .tableDescription());
        } catch (ResourceInUseException e) {
            return Optional.empty();
        } catch (RuntimeException e) {
            throw DynamoDbErrors.ofRead("creating table " + table, e);
        }
    }

    private TableDescription requireActive(TableDescription description) {
        TableStatus status = description.tableStatus();
        if (status == TableStatus.ACTIVE || status == TableStatus.UPDATING) {
            return description;
        }
        String message = "table " + table + " is " + description.tableStatusAsString() + ", not ACTIVE";
        throw status == TableStatus.CREATING
                ? ResourceInUseException.builder().message(message).build()
                : new LeaseUnavailableException(message);
    }

    /** Asks again while a new table is not ready. Descriptions are eventually consistent, so the service may not even know of it. */
    private TableDescription onceActive() {
        try {
            return Retries.within(
                    deadline.left(),
                    error -> error instanceof ResourceNotFoundException || error instanceof ResourceInUseException,
                    left -> requireActive(describe()));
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
}
