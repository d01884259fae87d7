package io.leasehold.recipe;

import io.leasehold.LeaseClient;
import io.leasehold.LeaseSpec;
import io.leasehold.recipe.internal.locks.LockTable;
import java.util.Objects;
import java.util.function.Function;

/**
 * Gives a re-entrant lock for each key, as Redisson's {@code getLock} does. Keep one object, and share it between threads.
 *
 * <pre>{@code
 * LeaseLocks locks =
 *         LeaseLocks.of(leases, id -> LeaseSpec.of("order/" + id).shortLived());
 *
 * locks.get(orderId).lock();
 * try {
 *     ship(orderId, locks.get(orderId).fence());
 * } finally {
 *     locks.get(orderId).unlock();
 * }
 * }</pre>
 *
 * <p>Only locks that a thread holds or waits for take memory.
 */
public final class LeaseLocks {

    private final LockTable table;
    private final LeaseClient client;
    private final Function<String, LeaseSpec> specs;

    private LeaseLocks(LeaseClient client, Function<String, LeaseSpec> specs) {
        this.client = Objects.requireNonNull(client, "client is null");
        this.specs = Objects.requireNonNull(specs, "specs is null");
        this.table = new LockTable(client);
    }

    /** Locks whose leases have the default settings. Sends nothing, and never closes the client. */
    public static LeaseLocks of(LeaseClient client) {
        return of(client, LeaseSpec::of);
    }

    /**
     * Locks whose leases have settings or keys of your choice. Sends nothing, and never closes the client.
     *
     * @param specs is called by each {@link #get}. It must give the same key for the same argument
     */
    public static LeaseLocks of(LeaseClient client, Function<String, LeaseSpec> specs) {
        return new LeaseLocks(client, specs);
    }

    /**
     * Returns the lock of a key. All results for one key are the same lock. Sends nothing.
     *
     * @throws IllegalArgumentException as {@link LeaseSpec#of}
     */
    public LeaseLock get(String key) {
        return new LeaseLock(table, client, specs.apply(Objects.requireNonNull(key, "key is null")));
    }
}
