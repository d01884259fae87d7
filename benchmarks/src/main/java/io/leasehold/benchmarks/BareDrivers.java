package io.leasehold.benchmarks;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.kv.TxnResponse;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.PutOption;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.benchmarks.Figure.Role;
import io.lettuce.core.RedisClient;
import io.lettuce.core.ScriptOutputType;
import io.lettuce.core.api.StatefulRedisConnection;
import java.io.Closeable;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryOneTime;
import software.amazon.awssdk.core.SdkBytes;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;

/**
 * The limits: each driver sends the fewest requests that could do the job. That is one conditional write to acquire a key, and one to
 * release it. Also connects the rivals that use the same driver.
 */
final class BareDrivers {

    /** As many connections as Leasehold uses. */
    static final int SQL_POOL = 16;

    /** Leasehold's records are about as long. */
    private static final String RECORD = "r".repeat(400);

    private BareDrivers() {}

    /** Writes a key. The count is 1 for the first write of that key. */
    interface Write {
        void write(String key, int count) throws Exception;
    }

    /** Writes once to acquire, and once more to release. */
    static LockClient writingTwice(Write write, Closeable connection) {
        Map<String, Integer> counts = new ConcurrentHashMap<>();
        return new LockClient(
                key -> {
                    write.write(key, counts.merge(key, 1, Integer::sum));
                    return () -> write.write(key, counts.merge(key, 1, Integer::sum));
                },
                connection);
    }

    /** A script that writes a hash. */
    static Contender redis(String uri) {
        return Contender.limit("bare EVALSHA, Lettuce", RedisClient.class, uri, ttl -> {
            RedisClient client = RedisClient.create(uri);
            StatefulRedisConnection<String, String> connection = client.connect();
            String script = connection
                    .sync()
                    .scriptLoad(
                            "return redis.call('hset', KEYS[1], 'id', ARGV[1], 'token', ARGV[2], 'holder', ARGV[3])");
            return writingTwice(
                    (key, count) -> {
                        String[] keys = {key};
                        Long unused = connection
                                .sync()
                                .evalsha(script, ScriptOutputType.INTEGER, keys, "9f1c0a52e3b84d7c", "1-7", "bench");
                    },
                    client::shutdown);
        });
    }

    static Contender etcd(String uri) {
        return Contender.limit("bare Txn, jetcd", Client.class, uri, ttl -> {
            Client client = etcdClient(uri);
            return writingTwice(
                    (key, count) -> {
                        ByteSequence name = bytes(key);
                        TxnResponse unused = client.getKVClient()
                                .txn()
                                .If(new Cmp(name, Cmp.Op.EQUAL, CmpTarget.version(count - 1)))
                                .Then(Op.put(name, bytes(RECORD), PutOption.DEFAULT))
                                .commit()
                                .get();
                    },
                    client::close);
        });
    }

    static Client etcdClient(String uri) {
        return Client.builder()
                .endpoints(uri.replace("etcd://", "http://")
                        .replace(",", ",http://")
                        .split(",", -1))
                .build();
    }

    static ByteSequence bytes(String text) {
        return ByteSequence.from(text, StandardCharsets.UTF_8);
    }

    static Contender zooKeeper(String uri) {
        return Contender.limit("bare setData, Curator", CuratorFramework.class, uri, ttl -> {
            CuratorFramework client = zooKeeperClient(uri, ttl);
            byte[] record = RECORD.getBytes(StandardCharsets.UTF_8);
            return writingTwice(
                    (key, count) -> {
                        String path = "/" + key;
                        if (count == 1) {
                            String unused = client.create().forPath(path, record);
                        } else {
                            var unused = client.setData().withVersion(count - 2).forPath(path, record);
                        }
                    },
                    client);
        });
    }

    static CuratorFramework zooKeeperClient(String uri, Duration session) throws InterruptedException {
        CuratorFramework client = CuratorFrameworkFactory.builder()
                .connectString(uri.substring("zookeeper://".length()))
                .sessionTimeoutMs((int) session.toMillis())
                .retryPolicy(new RetryOneTime(100))
                .build();
        client.start();
        if (!client.blockUntilConnected(30, TimeUnit.SECONDS)) {
            throw new IllegalStateException("no connection to " + uri + " within 30 s");
        }
        return client;
    }

    static Contender dynamoDb(String uri) {
        return Contender.limit("bare UpdateItem, AWS SDK", DynamoDbClient.class, uri, ttl -> {
            DynamoDbClient client = dynamoDbClient(uri);
            AttributeValue record = AttributeValue.fromB(SdkBytes.fromUtf8String(RECORD));
            return writingTwice(
                    (key, count) -> {
                        Map<String, AttributeValue> values = Map.of(
                                ":before", AttributeValue.fromN("" + (count - 1)),
                                ":after", AttributeValue.fromN("" + count),
                                ":record", record);
                        var unused = client.updateItem(request -> request.tableName(dynamoDbTable(uri))
                                .key(Map.of("pk", AttributeValue.fromS(key)))
                                .updateExpression("SET v = :after, r = :record")
                                .conditionExpression("attribute_not_exists(v) OR v = :before")
                                .expressionAttributeValues(values));
                    },
                    client::close);
        });
    }

    /** The table of a URI such as {@code dynamodb:leases?region=eu-west-1}. All contenders use the one that Leasehold creates. */
    static String dynamoDbTable(String uri) {
        return uri.replaceFirst("dynamodb:(//)?", "").replaceFirst("\\?.*", "");
    }

    static DynamoDbClient dynamoDbClient(String uri) {
        var builder = DynamoDbClient.builder();
        setting(uri, "region").ifPresent(region -> builder.region(Region.of(region)));
        setting(uri, "endpoint").ifPresent(endpoint -> builder.endpointOverride(URI.create(endpoint)));
        return builder.build();
    }

    private static Optional<String> setting(String uri, String name) {
        return uri.contains(name + "=")
                ? Optional.of(uri.replaceFirst(".*[?&]" + name + "=([^&]*).*", "$1"))
                : Optional.empty();
    }

    static Contender sql(String uri) {
        return Contender.limit("bare UPDATE, HikariCP", HikariDataSource.class, uri, ttl -> {
            HikariDataSource pool = sqlPool(
                    uri,
                    SQL_POOL,
                    "bare (name varchar(200) primary key, version bigint not null, record varchar(8192) not null)");
            return writingTwice((key, count) -> writeRow(pool, key, count), pool);
        });
    }

    private static void writeRow(HikariDataSource pool, String key, int version) throws SQLException {
        // The texts must not change, or the driver and the server cannot keep the prepared statements.
        String sql = version == 1
                ? "insert into bare (version, record, name) values (?, ?, ?)"
                : "update bare set version = ?, record = ? where name = ? and version = ?";
        try (Connection connection = pool.getConnection();
                PreparedStatement statement = connection.prepareStatement(sql)) {
            statement.setLong(1, version);
            statement.setString(2, RECORD);
            statement.setString(3, key);
            if (version > 1) {
                statement.setLong(4, version - 1);
            }
            if (statement.executeUpdate() != 1) {
                throw new SQLException("the row " + key + " does not have the version " + (version - 1));
            }
        }
    }

    /** Opens a pool with as many connections as Leasehold uses. */
    static HikariDataSource sqlPool(String uri) {
        return sqlPool(uri, SQL_POOL);
    }

    /** A larger pool than the usual one fills itself in the background, because HikariCP needs seconds for that. */
    private static HikariDataSource sqlPool(String uri, int size) {
        // By default, each round would begin with a ping, because the pool is idle during the rounds of the others.
        System.setProperty("com.zaxxer.hikari.aliveBypassWindowMs", "60000");
        HikariConfig config = new HikariConfig();
        config.setJdbcUrl(uri);
        config.setMaximumPoolSize(size);
        config.setMinimumIdle(size > SQL_POOL ? size : 1);
        return new HikariDataSource(config);
    }

    /** Also creates a table, unless it exists. */
    static HikariDataSource sqlPool(String uri, int size, String table) throws SQLException {
        HikariDataSource pool = sqlPool(uri, size);
        try (Connection connection = pool.getConnection();
                Statement statement = connection.createStatement()) {
            statement.execute("create table if not exists " + table);
        }
        return pool;
    }

    /** Two reads that go through the log of Leasehold's own members, because the members have no other client. */
    static Contender raft(String uri) {
        return new Contender("two reads through the log", Role.LIMIT, uri, false, ttl -> {
            LeaseClient client = LeaseClient.open(uri);
            return writingTwice(
                    (key, count) -> {
                        Optional<LeaseRecord> unused = client.inspect(key);
                    },
                    client::close);
        });
    }
}
