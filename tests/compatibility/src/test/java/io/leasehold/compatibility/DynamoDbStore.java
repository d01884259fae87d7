package io.leasehold.compatibility;

import static java.util.stream.Collectors.toMap;

import io.leasehold.servers.DynamoDbLauncher;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.services.dynamodb.model.AttributeDefinition;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;
import software.amazon.awssdk.services.dynamodb.model.BillingMode;
import software.amazon.awssdk.services.dynamodb.model.KeySchemaElement;
import software.amazon.awssdk.services.dynamodb.model.KeyType;
import software.amazon.awssdk.services.dynamodb.model.ScalarAttributeType;

/** DynamoDB Local, which the build of the provider fetches. */
final class DynamoDbStore extends EntryStore {

    private static final String TABLE = "leases";
    private static final String KEY = "pk";

    private final String endpoint = "http://127.0.0.1:" + port;

    DynamoDbStore(Path work) {
        super(work);
    }

    @Override
    public String start() {
        run(new DynamoDbLauncher(work).options("-inMemory", "-sharedDb"));
        try (DynamoDbClient client = client()) {
            client.createTable(table -> table.tableName(TABLE)
                    .billingMode(BillingMode.PAY_PER_REQUEST)
                    .attributeDefinitions(AttributeDefinition.builder()
                            .attributeName(KEY)
                            .attributeType(ScalarAttributeType.S)
                            .build())
                    .keySchema(KeySchemaElement.builder()
                            .attributeName(KEY)
                            .keyType(KeyType.HASH)
                            .build()));
        }
        return "dynamodb:" + TABLE + "?endpoint=" + endpoint;
    }

    private DynamoDbClient client() {
        return DynamoDbClient.builder().endpointOverride(URI.create(endpoint)).build();
    }

    @Override
    List<Entry> read() {
        try (DynamoDbClient client = client()) {
            return client.scanPaginator(scan -> scan.tableName(TABLE)).items().stream()
                    .map(item -> Entry.of(
                            item.get(KEY).s(),
                            item.entrySet().stream()
                                    .collect(toMap(Map.Entry::getKey, field -> text(field.getValue())))))
                    .toList();
        }
    }

    private static String text(AttributeValue value) {
        if (value.s() == null) {
            throw new IllegalStateException("only strings can be saved, but an item has " + value);
        }
        return value.s();
    }

    @Override
    void clear() {
        try (DynamoDbClient client = client()) {
            for (Entry entry : read()) {
                client.deleteItem(
                        delete -> delete.tableName(TABLE).key(Map.of(KEY, AttributeValue.fromS(entry.name()))));
            }
        }
    }

    @Override
    void write(List<Entry> entries) {
        try (DynamoDbClient client = client()) {
            for (Entry entry : entries) {
                Map<String, AttributeValue> item = entry.fields().entrySet().stream()
                        .collect(toMap(Map.Entry::getKey, field -> AttributeValue.fromS(field.getValue())));
                client.putItem(put -> put.tableName(TABLE).item(item));
            }
        }
    }
}
