package io.leasehold.benchmarks;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.benchmarks.Figure.Role;
import io.leasehold.benchmarks.LockClient.Held;
import io.leasehold.recipe.Permits;
import io.leasehold.recipe.ReadWriteLeases;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.function.Function;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.recipes.locks.InterProcessReadWriteLock;
import org.apache.curator.framework.recipes.locks.InterProcessSemaphoreV2;
import org.redisson.Redisson;
import org.redisson.api.RPermitExpirableSemaphore;
import org.redisson.api.RReadWriteLock;
import org.redisson.api.RedissonClient;

/** The permits and read-write locks of Leasehold and of other libraries. Each client keeps one object for each name, and sets it up only once. */
final class RecipeContenders {

    static final int PERMITS = 3;

    private RecipeContenders() {}

    /** Clients whose {@code acquire} takes one of so many permits, Leasehold first. Empty if no other library has permits on that server. */
    static List<Contender> permits(String uri, int count) {
        return switch (Contender.scheme(uri)) {
            case "redis" -> List.of(ourPermits(uri, count), redissonPermits(uri, count));
            case "zookeeper" -> List.of(ourPermits(uri, count), curatorPermits(uri, count));
            default -> List.of();
        };
    }

    /** Clients whose {@code acquire} takes the write lock, Leasehold first. Empty if no other library has read-write locks on that server. */
    static List<Contender> readWrite(String uri) {
        return switch (Contender.scheme(uri)) {
            case "redis" -> List.of(ourReadWrite(uri), redissonReadWrite(uri));
            case "zookeeper" -> List.of(ourReadWrite(uri), curatorReadWrite(uri));
            default -> List.of();
        };
    }

    private static Contender ourPermits(String uri, int count) {
        return new Contender("leasehold", Role.OURS, uri, true, ttl -> {
            LeaseClient client = LeaseClient.open(uri);
            Function<String, Permits> permits =
                    oncePerName(name -> Permits.of(client, LeaseSpec.of(name).ttl(ttl), count));
            return new LockClient(name -> permits.apply(name).acquire()::release, client::close);
        });
    }

    /** A permit ends after the ttl. Redisson does not keep it alive. */
    private static Contender redissonPermits(String uri, int count) {
        return Contender.rival("Redisson", Redisson.class, "RPermitExpirableSemaphore", uri, ttl -> {
            RedissonClient client = Rivals.redissonClient(uri, ttl);
            Function<String, RPermitExpirableSemaphore> semaphores = oncePerName(name -> {
                RPermitExpirableSemaphore semaphore = client.getPermitExpirableSemaphore(name);
                boolean unused = semaphore.trySetPermits(count);
                return semaphore;
            });
            return new LockClient(
                    name -> {
                        RPermitExpirableSemaphore semaphore = semaphores.apply(name);
                        String permit = semaphore.acquire(ttl.toMillis(), TimeUnit.MILLISECONDS);
                        return () -> semaphore.release(permit);
                    },
                    client::shutdown);
        });
    }

    private static Contender curatorPermits(String uri, int count) {
        return Contender.rival("Curator", InterProcessSemaphoreV2.class, "InterProcessSemaphoreV2", uri, ttl -> {
            CuratorFramework client = BareDrivers.zooKeeperClient(uri, ttl);
            Function<String, InterProcessSemaphoreV2> semaphores =
                    oncePerName(name -> new InterProcessSemaphoreV2(client, "/" + name, count));
            return new LockClient(name -> semaphores.apply(name).acquire()::close, client);
        });
    }

    private static Contender ourReadWrite(String uri) {
        return new Contender("leasehold", Role.OURS, uri, true, ttl -> {
            LeaseClient client = LeaseClient.open(uri);
            Function<String, ReadWriteLeases> leases = oncePerName(
                    name -> ReadWriteLeases.of(client, LeaseSpec.of(name).ttl(ttl)));
            return LockClient.readWrite(
                    name -> leases.apply(name).acquireRead()::release,
                    name -> leases.apply(name).acquireWrite()::release,
                    client::close);
        });
    }

    private static Contender redissonReadWrite(String uri) {
        return Contender.rival("Redisson", Redisson.class, "RReadWriteLock", uri, ttl -> {
            RedissonClient client = Rivals.redissonClient(uri, ttl);
            Function<String, RReadWriteLock> locks = oncePerName(client::getReadWriteLock);
            return LockClient.readWrite(
                    name -> hold(locks.apply(name).readLock()),
                    name -> hold(locks.apply(name).writeLock()),
                    client::shutdown);
        });
    }

    private static Held hold(Lock lock) throws InterruptedException {
        lock.lockInterruptibly();
        return lock::unlock;
    }

    private static Contender curatorReadWrite(String uri) {
        return Contender.rival("Curator", InterProcessReadWriteLock.class, "InterProcessReadWriteLock", uri, ttl -> {
            CuratorFramework client = BareDrivers.zooKeeperClient(uri, ttl);
            Function<String, InterProcessReadWriteLock> locks =
                    oncePerName(name -> new InterProcessReadWriteLock(client, "/" + name));
            return LockClient.readWrite(
                    name -> hold(locks.apply(name).readLock()),
                    name -> hold(locks.apply(name).writeLock()),
                    client);
        });
    }

    private static Held hold(InterProcessMutex mutex) throws Exception {
        mutex.acquire();
        return mutex::release;
    }

    private static <T> Function<String, T> oncePerName(Function<String, T> create) {
        Map<String, T> created = new ConcurrentHashMap<>();
        return name -> created.computeIfAbsent(name, create);
    }
}
