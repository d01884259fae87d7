package io.leasehold.spring;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.recipe.LeaseLock;
import io.leasehold.recipe.LeaseLocks;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.locks.Lock;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.springframework.integration.support.locks.LockRegistry;

/**
 * Locks of all instances for Spring Integration: for aggregators, resequencers and the leaders of its own. A lock that a thread has can be locked by it
 * again.
 */
public final class LeaseLockRegistry implements LockRegistry<Lock> {

    private final Function<String, Lock> locks;

    /**
     * Gives each key a lease of its own. Only locks that are held or waited for take memory.
     *
     * @param client acquires the leases
     * @param prefix of the leases' keys, which are followed by the text of the lock's key
     */
    public LeaseLockRegistry(LeaseClient client, String prefix) {
        LeaseSpec unused = hashed(prefix, ""); // refuses a prefix that is too long
        this.locks = LeaseLocks.of(client, name -> specOf(prefix, name))::get;
    }

    /**
     * Lets all keys share a fixed number of leases, which bounds the records in the store. Unrelated keys can then block each other, and nested locks
     * can deadlock.
     *
     * @param client acquires the leases
     * @param prefix of the leases' keys, which are followed by a number
     * @param count of leases, such as 256
     */
    public LeaseLockRegistry(LeaseClient client, String prefix, int count) {
        if (count < 1) {
            throw new IllegalArgumentException("count is " + count + "; the minimum is 1");
        }
        List<LeaseLock> shared = IntStream.range(0, count)
                .mapToObj(i -> LeaseLock.of(client, LeaseSpec.of(prefix + i)))
                .toList();
        this.locks = key -> shared.get(Math.floorMod(key.hashCode(), count));
    }

    private static LeaseSpec specOf(String prefix, String name) {
        try {
            return LeaseSpec.of(prefix + name);
        } catch (IllegalArgumentException e) { // the name comes from a message, and may be any text
            return hashed(prefix, name);
        }
    }

    private static LeaseSpec hashed(String prefix, String name) {
        return LeaseSpec.of(prefix + "#" + UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8)));
    }

    /** Decides by the key's text, which is the same in all instances. */
    @Override
    public Lock obtain(Object lockKey) {
        return locks.apply(lockKey.toString());
    }
}
