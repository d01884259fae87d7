package io.leasehold.recipe;

import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.recipe.RecipeKey.Kind;
import io.leasehold.recipe.RecipeKey.Part;
import io.leasehold.recipe.internal.Waits;
import io.leasehold.recipe.internal.permits.BackgroundAcquire;
import io.leasehold.recipe.internal.permits.LocalWaiters;
import io.leasehold.recipe.internal.permits.PermitCall;
import io.leasehold.recipe.internal.permits.PermitCount;
import io.leasehold.recipe.internal.permits.PermitCountCheck;
import io.leasehold.recipe.internal.slots.BatchReader;
import io.leasehold.recipe.internal.slots.DerivedKeys;
import io.leasehold.recipe.internal.slots.SlotAllocator;
import io.leasehold.spi.Deadline;
import java.time.Duration;
import java.util.Collection;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/**
 * A semaphore whose permits survive a crash: at most so many hold one at a time.
 *
 * <pre>{@code
 * Permits exports = Permits.of(leases, LeaseSpec.of("exports"), 3);
 * try (Lease permit = exports.acquire(maxWait)) {
 *     export(permit.fence());
 * }
 * }</pre>
 *
 * <p>Each permit is an ordinary lease with a fence of its own. So a gate limits how many write, and does not order them.
 *
 * <p>Callers that wait queue for one more key, whose holder takes the next permit that is free. Others leave two free permits for the queue, and take any
 * further one directly. So the queue always moves, and permits are not idle because of it. If the first waiter dies, those two are idle for its ttl.
 *
 * <p>Thread-safe. Keep one object for each name: it remembers which permits were free.
 */
public final class Permits {

    /** The most permits of one name. The first caller that waits reads each of them. */
    public static final int MAX_PERMITS = 1_024;

    private final LeaseClient client;
    private final DerivedKeys keys;
    private final PermitCount count;
    private final SlotAllocator slots;
    private final LocalWaiters waiters;

    private Permits(SlotAllocator slots, LocalWaiters waiters, LeaseSpec spec, PermitCount count) {
        this.client = slots.client;
        this.keys = new DerivedKeys(
                spec, Kind.PERMITS, count.larger() > PermitCountCheck.ALWAYS_READ ? Set.of(Part.QUEUE) : Set.of());
        this.count = count;
        this.slots = slots;
        this.waiters = waiters;
    }

    /**
     * Names a number of permits. Sends nothing.
     *
     * @param spec its key is the name. All else holds for each permit
     * @param count from 1 to {@value #MAX_PERMITS}; the same in all processes. It can change while nobody holds a permit, or with {@link #changingFrom}
     * @throws IllegalArgumentException naming the value and the limit
     */
    public static Permits of(LeaseClient client, LeaseSpec spec, int count) {
        PermitCount same = new PermitCount(count, count);
        return new Permits(slotsOf(client, spec), new LocalWaiters(), spec, same);
    }

    private static SlotAllocator slotsOf(LeaseClient client, LeaseSpec spec) {
        return new SlotAllocator(client, new DerivedKeys(spec, Kind.PERMITS), Part.PERMIT);
    }

    /**
     * The same number of permits, for a rolling deployment in which other processes still count on a former one. While both run, no more than the larger
     * number hold a permit. The next deployment can drop this call. Sends nothing.
     *
     * <pre>{@code
     * Permits exports = Permits.of(leases, spec, 5).changingFrom(3);
     * }</pre>
     *
     * @param formerCount from 1 to {@value #MAX_PERMITS}
     * @return a new object; this one is unchanged
     * @throws IllegalArgumentException naming the value and the limit
     */
    public Permits changingFrom(int formerCount) {
        return new Permits(slots, waiters, keys.spec(), new PermitCount(count.own(), formerCount));
    }

    /**
     * The same permits with another spec, for example with the attributes of one call. Both objects share what they remember. Sends nothing.
     *
     * @throws IllegalArgumentException if the spec has another key
     */
    public Permits withSpec(LeaseSpec spec) {
        if (!spec.key().equals(keys.spec().key())) {
            throw new IllegalArgumentException("the spec names '" + spec.key() + "', but these are the permits of '"
                    + keys.spec().key() + "'");
        }
        return new Permits(slots, waiters, spec, count);
    }

    /** As {@link #acquire(Duration)} with a timeout of zero. Empty if all permits are taken, or left for those who wait. */
    public Optional<Lease> tryAcquire() throws InterruptedException {
        try {
            return Optional.of(acquire(Duration.ZERO));
        } catch (LeaseHeldByOtherException e) {
            return Optional.empty();
        }
    }

    /** {@link #acquire(Duration)} without a timeout. */
    public Lease acquire() throws InterruptedException {
        return acquire(Waits.FOREVER);
    }

    /**
     * Waits for a permit. Fails as {@link LeaseClient#acquire(LeaseSpec, Duration)} does.
     *
     * @param timeout limits the wait for a permit. One whole try is made in any case, with as many requests as that takes
     * @throws LeaseHeldByOtherException if all permits are still taken, or left for those who wait in front
     * @throws CountMismatchException if somebody holds a permit who counts on another number. The call first waits for a heartbeat of that holder, as far as
     *     the timeout allows, and goes on if it is dead
     */
    public Lease acquire(Duration timeout) throws InterruptedException {
        return call(Deadline.ofWait(timeout, client.clock())).await();
    }

    /**
     * Does the same as {@link #acquire(Duration)} without a waiting thread. The requests of all such calls share 16 threads of the client. If the future
     * ends earlier, for example by {@code cancel}, the caller leaves the queue, and a permit that comes too late is released. If you close the permit in a later
     * stage, return a copy of that stage, as {@link LeaseClient#acquireAsync(LeaseSpec, Duration)} explains.
     */
    public CompletableFuture<Lease> acquireAsync(Duration timeout) {
        Deadline wait = Deadline.ofWait(timeout, client.clock());
        return BackgroundAcquire.start(client, wait, call(wait));
    }

    private PermitCall call(Deadline wait) {
        return new PermitCall(keys, count, slots, waiters, wait);
    }

    /**
     * The number of a permit, from 0 to one below the count. No two holders have the same one at a time, so it can choose a connection or a directory.
     *
     * @throws IllegalArgumentException if the lease is no permit
     */
    public static int numberOf(Lease permit) {
        return RecipeKey.parse(permit.key())
                .filter(key -> key.part() == Part.PERMIT)
                .orElseThrow(() -> new IllegalArgumentException("'" + permit.key() + "' is no permit"))
                .number();
    }

    /**
     * How many permits are held, by all processes. It reads each of them, and the result is no snapshot: show it, but decide nothing by it. The permit of a
     * dead holder counts until its ttl has provably passed.
     *
     * @throws LeaseUnavailableException if no answer came
     */
    public int inUse() throws InterruptedException {
        Collection<LeaseRecord> all = new BatchReader(client, slots::key, IntStream.range(0, count.larger()))
                .readAll()
                .values();
        return slots.alive(all.stream().filter(RecipeKey::isAtWork).toList()).size();
    }
}
