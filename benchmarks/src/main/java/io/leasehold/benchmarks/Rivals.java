package io.leasehold.benchmarks;

import com.amazonaws.services.dynamodbv2.AcquireLockOptions;
import com.amazonaws.services.dynamodbv2.AmazonDynamoDBLockClient;
import com.amazonaws.services.dynamodbv2.AmazonDynamoDBLockClientOptions;
import com.amazonaws.services.dynamodbv2.LockItem;
import com.amazonaws.services.dynamodbv2.model.LockCurrentlyUnavailableException;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.zaxxer.hikari.HikariDataSource;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.support.Observers;
import io.leasehold.benchmarks.Contender.Opener;
import io.leasehold.benchmarks.LockClient.Held;
import java.io.Closeable;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.provider.jdbctemplate.JdbcTemplateLockProvider;
import net.javacrumbs.shedlock.provider.mongo.MongoLockProvider;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.redisson.Redisson;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;
import org.springframework.integration.jdbc.lock.DefaultLockRepository;
import org.springframework.integration.jdbc.lock.JdbcLockRegistry;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import software.amazon.awssdk.services.dynamodb.DynamoDbClient;

/** The lock libraries that a user could take instead of Leasehold. Each one is used as its documentation shows. */
final class Rivals {

    private Rivals() {}

    static Contender redisson(String uri) {
        return Contender.rival("Redisson", Redisson.class, "RLock", uri, redisson(uri, RedissonClient::getLock));
    }

    static Contender redissonFenced(String uri) {
        return Contender.rival(
                "Redisson", Redisson.class, "RFencedLock", uri, redisson(uri, RedissonClient::getFencedLock));
    }

    /** Sets no lease time, so Redisson's watchdog keeps the lock alive. */
    private static Opener redisson(String uri, BiFunction<RedissonClient, String, RLock> kind) {
        return ttl -> {
            RedissonClient client = redissonClient(uri, ttl);
            return new LockClient(
                    key -> {
                        RLock lock = kind.apply(client, key);
                        lock.lock();
                        long thread = Thread.currentThread().getId();
                        return Held.of(lock::unlock, () -> lock.isHeldByThread(thread));
                    },
                    key -> kind.apply(client, key).tryLock(),
                    client::shutdown);
        };
    }

    static RedissonClient redissonClient(String uri, Duration ttl) {
        Config config = new Config();
        config.useSingleServer().setAddress(uri);
        config.setLockWatchdogTimeout(ttl.toMillis());
        return Redisson.create(config);
    }

    /** Releases each lock before its lease ends. These are the fewest requests that jetcd allows. */
    static Contender jetcd(String uri) {
        return Contender.rival("jetcd", Client.class, "lease + lock", uri, jetcd(uri, (client, lease) -> {}));
    }

    static Contender jetcdKeptAlive(String uri) {
        return Contender.rival("jetcd", Client.class, "lease + keepAlive + lock", uri, jetcd(uri, (client, lease) -> {
            AutoCloseable unused = client.getLeaseClient().keepAlive(lease, Observers.observer(answer -> {}));
        }));
    }

    private static Opener jetcd(String uri, BiConsumer<Client, Long> keepAlive) {
        return ttl -> {
            Client client = BareDrivers.etcdClient(uri);
            return new LockClient(
                    key -> {
                        long lease = client.getLeaseClient()
                                .grant(ttl.toSeconds())
                                .get()
                                .getID();
                        keepAlive.accept(client, lease);
                        ByteSequence lock = client.getLockClient()
                                .lock(BareDrivers.bytes(key), lease)
                                .get()
                                .getKey();
                        return Held.of(
                                () -> {
                                    client.getLockClient().unlock(lock).get();
                                    client.getLeaseClient().revoke(lease).get();
                                },
                                () -> client.getKVClient().get(lock).get().getCount() == 1);
                    },
                    client::close);
        };
    }

    /** One session keeps all keys of a client. Its timeout is the ttl. */
    static Contender curator(String uri) {
        return Contender.rival("Curator", InterProcessMutex.class, "InterProcessMutex", uri, ttl -> {
            CuratorFramework client = BareDrivers.zooKeeperClient(uri, ttl);
            return new LockClient(
                    key -> {
                        InterProcessMutex mutex = new InterProcessMutex(client, "/" + key);
                        mutex.acquire();
                        return Held.of(
                                mutex::release,
                                () -> mutex.isAcquiredInThisProcess()
                                        && client.getZookeeperClient().isConnected());
                    },
                    key -> new InterProcessMutex(client, "/" + key).acquire(0, TimeUnit.MILLISECONDS),
                    client);
        });
    }

    /** Sends five heartbeats in a ttl, as Leasehold does. A client that waits asks once a second, which is the default. */
    static Contender amazonLockClient(String uri) {
        return Contender.rival("dynamodb-lock-client", AmazonDynamoDBLockClient.class, "", uri, ttl -> {
            DynamoDbClient client = BareDrivers.dynamoDbClient(uri);
            AmazonDynamoDBLockClient locks = new AmazonDynamoDBLockClient(
                    AmazonDynamoDBLockClientOptions.builder(client, BareDrivers.dynamoDbTable(uri))
                            .withPartitionKeyName("pk")
                            .withTimeUnit(TimeUnit.MILLISECONDS)
                            .withLeaseDuration(ttl.toMillis())
                            .withHeartbeatPeriod(ttl.toMillis() / 5)
                            .withCreateHeartbeatBackgroundThread(true)
                            .build());
            return new LockClient(
                    key -> {
                        LockItem lock = locks.acquireLock(AcquireLockOptions.builder(key)
                                .withTimeUnit(TimeUnit.SECONDS)
                                .withRefreshPeriod(1L)
                                .withAdditionalTimeToWaitForLock(600L)
                                .build());
                        return Held.of(() -> locks.releaseLock(lock), () -> !lock.isExpired());
                    },
                    key -> {
                        try {
                            return locks.tryAcquireLock(AcquireLockOptions.builder(key)
                                            .withShouldSkipBlockingWait(true)
                                            .build())
                                    .isPresent();
                        } catch (LockCurrentlyUnavailableException e) {
                            return false;
                        }
                    },
                    () -> {
                        locks.close();
                        client.close();
                    });
        });
    }

    /** Uses the time of the database. A client does not wait for a lock. */
    static Contender shedLock(String uri) {
        Contender waiting = Contender.rival("ShedLock", SimpleLock.class, "", uri, ttl -> {
            HikariDataSource pool = BareDrivers.sqlPool(
                    uri,
                    "shedlock (name varchar(200) primary key, lock_until timestamp(6) not null,"
                            + " locked_at timestamp(6) not null, locked_by varchar(255) not null)");
            JdbcTemplateLockProvider locks =
                    new JdbcTemplateLockProvider(JdbcTemplateLockProvider.Configuration.builder()
                            .withJdbcTemplate(new JdbcTemplate(pool))
                            .usingDbTime()
                            .build());
            return shedLockClient(locks, ttl, pool);
        });
        return new Contender(waiting.name(), waiting.role(), uri, false, waiting.opener());
    }

    /** Writes as durably as Leasehold does. */
    static Contender shedLockOnMongo(String uri) {
        Contender waiting = Contender.rival("ShedLock", SimpleLock.class, "", uri, ttl -> {
            MongoClient client = MongoClients.create(uri + "?w=majority&journal=true");
            return shedLockClient(
                    new MongoLockProvider(client.getDatabase("bench").getCollection("shedLock")), ttl, client);
        });
        return new Contender(waiting.name(), waiting.role(), uri, false, waiting.opener());
    }

    private static LockClient shedLockClient(LockProvider locks, Duration ttl, Closeable driver) {
        return new LockClient(
                key -> locks.lock(new LockConfiguration(Instant.now(), key, ttl, Duration.ZERO))
                        .orElseThrow()::unlock,
                key -> locks.lock(new LockConfiguration(Instant.now(), key, ttl, Duration.ZERO))
                        .isPresent(),
                driver);
    }

    /** A client that waits asks ten times a second, which is the default. */
    static Contender springIntegration(String uri) {
        return Contender.rival("Spring Integration", JdbcLockRegistry.class, "", uri, ttl -> {
            HikariDataSource pool = BareDrivers.sqlPool(
                    uri,
                    "INT_LOCK (LOCK_KEY char(36) not null, REGION varchar(100) not null, CLIENT_ID char(36),"
                            + " CREATED_DATE timestamp(6) not null, primary key (LOCK_KEY, REGION))");
            DefaultLockRepository table = new DefaultLockRepository(pool);
            table.setTimeToLive(Math.toIntExact(ttl.toMillis()));
            table.setTransactionManager(new JdbcTransactionManager(pool));
            table.afterPropertiesSet();
            table.afterSingletonsInstantiated();
            JdbcLockRegistry locks = new JdbcLockRegistry(table);
            return new LockClient(
                    key -> {
                        Lock lock = locks.obtain(key);
                        lock.lock();
                        return lock::unlock;
                    },
                    key -> locks.obtain(key).tryLock(),
                    pool);
        });
    }
}
