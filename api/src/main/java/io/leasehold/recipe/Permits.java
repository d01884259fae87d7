package io.leasehold.recipe;

import io.leasehold.Capability;
import io.leasehold.Durations;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.Watch;
import io.leasehold.recipe.RecipeKey.Kind;
import io.leasehold.recipe.RecipeKey.Part;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * A semaphore whose permits survive a crash: at most so many hold one at a time, and those who wait are served in order.
 *
 * <pre>{@code
 * Permits exports = Permits.of(leases, LeaseSpec.of("exports"), 3);
 * try (Lease permit = exports.acquire(timeout)) {
 *     export();
 * }
 * }</pre>
 *
 * <p>Each permit is an ordinary lease with a fence of its own. So a gate limits how many write, and does not order them. Callers that wait queue for one
 * more key, whose holder takes the next permit that is free. If that holder dies, the others wait for its ttl.
 *
 * <p>Thread-safe. Keep one object for each name: it remembers which permits were free.
 */
public final class Permits {

    /** The most permits of one name. A caller that waits reads each of them. */
    public static final int MAX_PERMITS = 64;

    private static final int POLLS_PER_TTL = 8;

    private final LeaseClient client;
    private final DerivedKeys keys;
    private final int count;
    private final Map<String, String> counted;
    private final Slots slots = new Slots();

    private Permits(LeaseClient client, LeaseSpec spec, int count) {
        if (count < 1 || count > MAX_PERMITS) {
            throw new IllegalArgumentException(count + " permits; there must be 1 to " + MAX_PERMITS);
        }
        this.client = client;
        this.keys = new DerivedKeys(spec, Kind.PERMITS);
        this.count = count;
        this.counted = Map.of(RecipeKey.COUNT, Integer.toString(count));
    }

    /**
     * Names a number of permits. Sends nothing.
     *
     * @param spec its key is the name. All else holds for each permit
     * @param count from 1 to {@value #MAX_PERMITS}; the same in all processes. It can change while nobody holds a permit
     * @throws IllegalArgumentException naming the value and the limit
     */
    public static Permits of(LeaseClient client, LeaseSpec spec, int count) {
        return new Permits(client, spec, count);
    }

    /** As {@link #acquire(Duration)} with a timeout of zero. Empty if all permits are taken, or others wait for one. */
    public Optional<Lease> tryAcquire() throws InterruptedException {
        try {
            return Optional.of(acquire(Duration.ZERO));
        } catch (LeaseHeldByOtherException e) {
            return Optional.empty();
        }
    }

    /** {@link #acquire(Duration)} without a timeout. */
    public Lease acquire() throws InterruptedException {
        return acquire(Wait.FOREVER);
    }

    /**
     * Waits for a permit. Fails as {@link LeaseClient#acquire(LeaseSpec, Duration)} does.
     *
     * @param timeout zero tries once
     * @throws LeaseHeldByOtherException if all permits are still taken, or others still wait in front
     * @throws CountMismatchException if somebody holds a permit, or waits for one, who counts on another number
     */
    public Lease acquire(Duration timeout) throws InterruptedException {
        return acquire(new Wait(client, timeout));
    }

    /**
     * Does the same as {@link #acquire(Duration)} on a thread of the client, which it occupies while it waits. If the future ends earlier, for example
     * by {@code cancel}, the caller leaves the queue, and a permit that comes too late is released.
     */
    public CompletableFuture<Lease> acquireAsync(Duration timeout) {
        Wait wait = new Wait(client, timeout);
        return BackgroundAcquire.start(client, () -> acquire(wait));
    }

    private Lease acquire(Wait wait) throws InterruptedException {
        return wait.retrying(() -> keys.begin(new Call(wait).run()));
    }

    /** One caller's way to a permit. */
    private final class Call {
        private final Wait wait;

        /** Who had each permit when it was refused last. */
        private final Map<Integer, LeaseRecord> holders = new ConcurrentSkipListMap<>();

        private final Queue<Integer> seenFree = new ConcurrentLinkedQueue<>();
        private volatile CompletableFuture<Void> pause = new CompletableFuture<>();

        Call(Wait wait) {
            this.wait = wait;
        }

        Lease run() throws InterruptedException {
            LeaseRecord queue = client.inspect(keys.key(Part.QUEUE, 0)).orElseGet(() -> LeaseRecord.neverUsed("none"));
            if (RecipeKey.countIn(queue).orElse(0) != count) {
                requireNoHolderWithOtherCount(
                        Math.min(MAX_PERMITS, RecipeKey.countIn(queue).orElse(0)));
            } else if (!queue.namesLease()) {
                Optional<Lease> free = tryEach();
                if (free.isPresent()) {
                    return free.get();
                }
                if (wait.left().isZero() && holders.size() == count) {
                    return afterTimeout();
                }
            }
            // its grant also records the count for those who come later
            LeaseSpec inQueue =
                    keys.waiting(keys.forPassing(Part.QUEUE, 0, counted).onHeldByOther(this::requireSameCount));
            Lease first = client.acquire(inQueue, wait.left());
            try {
                return awaitFreePermit();
            } finally {
                first.close();
            }
        }

        /** A holder with another count does not matter any more if its permit can be taken. */
        private void requireNoHolderWithOtherCount(int otherCount) throws InterruptedException {
            for (int number = 0; number < Math.max(count, otherCount); number++) {
                Optional<LeaseRecord> permit =
                        client.inspect(keys.key(Part.PERMIT, number)).filter(this::hasOtherCount);
                if (permit.isPresent()) {
                    client.tryAcquire(keys.waiting(keys.forPassing(Part.PERMIT, number, Map.of())))
                            .orElseThrow(() -> mismatch(permit.get()))
                            .close();
                }
            }
        }

        private boolean hasOtherCount(LeaseRecord record) {
            return record.namesLease() && RecipeKey.countIn(record).orElse(count) != count;
        }

        private void requireSameCount(LeaseRecord record) {
            if (hasOtherCount(record)) {
                throw mismatch(record);
            }
        }

        private CountMismatchException mismatch(LeaseRecord other) {
            return new CountMismatchException(keys.spec().key(), "permits", count, other);
        }

        private Optional<Lease> tryEach() throws InterruptedException {
            Optional<Lease> last = slots.takeLast(this::tryPermit);
            return last.isPresent() ? last : slots.take(0, count, client.clock().nanoTime(), this::tryPermit);
        }

        private Optional<Lease> tryPermit(int number) throws InterruptedException {
            return client.tryAcquire(keys.forWork(Part.PERMIT, number, counted).onHeldByOther(record -> {
                holders.put(number, record);
                requireSameCount(record);
            }));
        }

        /** Polls as well, because nothing tells of a holder that has died. */
        private Lease awaitFreePermit() throws InterruptedException {
            boolean isNotified = client.traits().capabilities().contains(Capability.PUSH_WATCH);
            Duration longest = keys.spec().ttl().dividedBy(POLLS_PER_TTL);
            Wait first = new Wait(client, Duration.ZERO);
            List<Watch> watches = new ArrayList<>();
            try {
                for (Optional<Lease> permit = tryEach(); ; permit = tryNext()) {
                    if (permit.isPresent()) {
                        return permit.get();
                    } else if (client.isClosed()) {
                        throw new IllegalStateException("the client is closed");
                    } else if (wait.left().isZero()) {
                        return afterTimeout();
                    }
                    holders.values().stream().findFirst().ifPresent(keys.spec().onHeldByOther());
                    Duration poll = isNotified
                            ? longest
                            : Durations.max(
                                    client.traits().pollInterval(),
                                    first.passed().dividedBy(2));
                    pause = wait.timer(Durations.min(Durations.min(poll, longest), wait.left()));
                    while (isNotified && watches.size() < count) {
                        watches.add(watch(watches.size()));
                    }
                    if (seenFree.isEmpty()) {
                        Wait.await(pause);
                    }
                    pause.cancel(false);
                }
            } finally {
                watches.forEach(Watch::close);
            }
        }

        private Watch watch(int number) {
            return client.watch(keys.key(Part.PERMIT, number), record -> {
                if (!record.namesLease()) {
                    seenFree.add(number);
                    pause.complete(null);
                }
            });
        }

        private Optional<Lease> tryNext() throws InterruptedException {
            Integer free = seenFree.poll();
            Optional<Lease> taken = free == null ? Optional.empty() : slots.take(free, free + 1, 0, this::tryPermit);
            return taken.isPresent() ? taken : tryEach();
        }

        /** Asks once more for the permit that should end first. The client stays for it if the spec says so, and otherwise throws who holds it. */
        private Lease afterTimeout() throws InterruptedException {
            int number = holders.entrySet().stream()
                    .min(Comparator.<Map.Entry<Integer, LeaseRecord>, Instant>comparing(
                            holder -> holder.getValue().expiresAt()))
                    .map(Map.Entry::getKey)
                    .orElse(0);
            return client.acquire(keys.waiting(keys.forWork(Part.PERMIT, number, counted)), Duration.ZERO);
        }
    }
}
