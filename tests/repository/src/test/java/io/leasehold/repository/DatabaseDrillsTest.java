package io.leasehold.repository;

import static org.awaitility.Awaitility.await;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoDatabase;
import io.leasehold.servers.DynamoDbLauncher;
import io.leasehold.servers.MongoLauncher;
import io.leasehold.servers.RunningServer;
import java.net.URI;
import java.nio.file.Path;
import java.util.Map;
import org.bson.Document;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.data.mongodb.autoconfigure.DataMongoAutoConfiguration;
import org.springframework.boot.mongodb.autoconfigure.MongoAutoConfiguration;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.services.dynamodb.model.AttributeDefinition;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;
import software.amazon.awssdk.services.dynamodb.model.KeySchemaElement;

/** Drills the how-tos on MongoDB and DynamoDB, with the data on a real server. */
@Tag("slow")
@Tag("documents")
class DatabaseDrillsTest {

    private static final String ON_MONGO = """
            import com.mongodb.client.*;
            import com.mongodb.client.model.*;
            import io.leasehold.mongodb.*;
            import org.bson.Document;
            final MongoClient mongo = given(MongoClient.class);
            """;
    private static final String ON_DYNAMO_DB = """
            import io.leasehold.dynamodb.*;
            import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
            import software.amazon.awssdk.services.dynamodb.model.*;
            final DynamoDbClient dynamoDb = given(DynamoDbClient.class);
            long balance(String table, String id) {
                var item = dynamoDb.getItem(get -> get.tableName(table).key(Map.of("id", AttributeValue.fromS(id))).consistentRead(true)).item();
                return Long.parseLong(item.get("balance").n());
            }
            """;

    @AutoClose
    private static RunningServer mongoServer;

    @AutoClose
    private static RunningServer dynamoDbServer;

    @AutoClose
    private static MongoClient mongo;

    @AutoClose
    private static DynamoDbClient dynamoDb;

    @TempDir
    Path directory;

    @BeforeAll
    static void startServers(@TempDir Path ofMongo, @TempDir Path ofDynamoDb) {
        mongoServer = new MongoLauncher(ofMongo)
                .options("--replSet=shop", "--oplogSize=50")
                .start();
        mongo = MongoClients.create(mongoUri());
        MongoDatabase admin = mongo.getDatabase("admin");
        admin.runCommand(Document.parse("{replSetInitiate: {}}"));
        await().forever()
                .until(() -> admin.runCommand(Document.parse("{hello: 1}")).getBoolean("isWritablePrimary"));

        dynamoDbServer = new DynamoDbLauncher(ofDynamoDb).options("-inMemory").start();
        dynamoDb = DynamoDbClient.builder()
                .region(Region.US_EAST_1)
                .credentialsProvider(() -> AwsBasicCredentials.create("local", "local"))
                .endpointOverride(URI.create("http://127.0.0.1:" + dynamoDbServer.port()))
                .build();
    }

    private static String mongoUri() {
        return mongoServer.uri() + "?directConnection=true";
    }

    private void drill(PageCode code) throws Exception {
        new Drill(code.with(FencingDrillsTest.UNDER_A_LEASE), directory, mongo, dynamoDb).runFencedWrites();
    }

    @Test
    void aDocumentInMongo() throws Exception {
        drill(PageCode.of("fence-mongodb", "addPoints").with(ON_MONGO).with("""
                final MongoCollection<Document> customers = mongo.getDatabase("shop").getCollection("customers");
                void write(Lease lease) { addPoints(customers, lease); }
                public Object read() { return customers.find().first().getLong("points") / 10; }
                """));
    }

    @Test
    void aTransactionInMongo() throws Exception {
        drill(PageCode.of("fence-mongodb", "transferAll").with(ON_MONGO).with("""
                final MongoCollection<Document> accounts = mongo.getDatabase("bank").getCollection("accounts");
                void write(Lease lease) {
                    accounts.updateOne(Filters.eq("ann"), Updates.set("balance", 1L), new UpdateOptions().upsert(true));
                    transferAll(mongo, lease);
                }
                public Object read() { return accounts.find(Filters.eq("bob")).first().getLong("balance"); }
                """));
    }

    @Test
    void springDataMongoAlone() throws Exception {
        drillSpringData(
                "alone",
                AutoConfigurations.of(TransactionAutoConfiguration.class),
                "public void start() { startSpring(); }");
    }

    @Test
    void springDataMongoBesideSql() throws Exception {
        drillSpringData("beside", FencingDrillsTest.bootsSql(), """
                import static org.assertj.core.api.Assertions.*;
                import org.springframework.jdbc.core.JdbcTemplate;
                @Service
                class Bank {
                    @Transactional
                    public void transfer(JdbcTemplate sql) {
                        sql.update("UPDATE account SET balance = balance - 40");
                        throw new ArithmeticException("the credit fails");
                    }
                }
                public void start() {
                    startSpring();
                    JdbcTemplate sql = bean(JdbcTemplate.class);
                    sql.execute("CREATE TABLE account AS SELECT 100 AS balance");
                    assertThatThrownBy(() -> bean(Bank.class).transfer(sql)).isInstanceOf(ArithmeticException.class);
                    assertThat(sql.queryForObject("SELECT balance FROM account", Integer.class)).as("after a failed SQL transaction").isEqualTo(100);
                }
                """);
    }

    private void drillSpringData(String database, AutoConfigurations others, String start) throws Exception {
        mongo.getDatabase(database).createCollection("shipments");
        PageCode code = PageCode.of("fence-mongodb", "FencedMongoTransactions")
                .with("""
                import org.springframework.data.mongodb.core.MongoTemplate;
                @Service
                class Shipping {
                    @Leased(value = "order/#{#order}", waitFor = "5s", shortLived = true)
                    %s
                    public void ship(long order, MongoTemplate mongo) {
                        work.beginIgnoringInterrupt();
                        mongo.insert(new org.bson.Document("order", order), "shipments");
                    }
                }
                public void serve(long order) { bean(Shipping.class).ship(order, bean(MongoTemplate.class)); work.finish(order); }
                public Object read() { return bean(MongoTemplate.class).getCollection("shipments").countDocuments(); }
                """.formatted(PageCode.inline("fence-mongodb", "@Transactional")))
                .with(start);
        var properties = Map.of("spring.mongodb.uri", mongoUri(), "spring.mongodb.database", database);
        var boot = AutoConfigurations.of(MongoAutoConfiguration.class, DataMongoAutoConfiguration.class);
        new Drill(code, directory, properties, boot, others).runFencedWrites();
    }

    @Test
    void anItemInDynamoDb() throws Exception {
        createTableWithItem("orders", "4711");
        drill(PageCode.of("fence-dynamodb", "void ship")
                .replacing("order.put.*", "$0 addOne(order);")
                .with(ON_DYNAMO_DB)
                .with("""
                static void addOne(Map<String, AttributeValue> order) {
                    order.put("balance", AttributeValue.fromN("" + (Long.parseLong(order.get("balance").n()) + 1)));
                }
                void write(Lease lease) { ship(dynamoDb, lease); }
                public Object read() { return balance("orders", "4711"); }
                """));
    }

    @Test
    void aTransactionInDynamoDb() throws Exception {
        createTableWithItem("accounts", "ann");
        drill(PageCode.of("fence-dynamodb", "void payIn").with(ON_DYNAMO_DB).with("""
                void write(Lease lease) throws Exception { payIn(dynamoDb, lease); }
                public Object read() { return balance("accounts", "ann") / 10; }
                """));
    }

    private static void createTableWithItem(String table, String id) {
        dynamoDb.createTable(create -> create.tableName(table)
                .billingMode("PAY_PER_REQUEST")
                .keySchema(KeySchemaElement.builder()
                        .attributeName("id")
                        .keyType("HASH")
                        .build())
                .attributeDefinitions(AttributeDefinition.builder()
                        .attributeName("id")
                        .attributeType("S")
                        .build()));
        dynamoDb.putItem(put -> put.tableName(table)
                .item(Map.of("id", AttributeValue.fromS(id), "balance", AttributeValue.fromN("0"))));
    }
}
