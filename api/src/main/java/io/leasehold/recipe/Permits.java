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
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * A semaphore whose permits survive a crash: at most so many hold one at a time, and those who wait are served in order.
 *
 * <pre>{@code
 * Permits exports = Permits.of(leases, LeaseSpec.of("exports"), 3);
 * try (Lease permit = exports.acquire(maxWait)) {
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

    /** Where a try finds out that a holder's process is gone, that is worth more tries. */
    private static final Duration POLL_FOR_GONE_HOLDER = Duration.ofMillis(250);

    /** While enough permits are free, those in the queue only pass through it. A caller waits so long for them, even if its timeout is shorter. */
    private static final Duration PASSAGE = Duration.ofSeconds(2);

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
     * @param timeout zero tries once. If a permit is left for it, the call waits up to two seconds in any case for those who came just before it
     * @throws LeaseHeldByOtherException if all permits are still taken, or others still wait in front
     * @throws CountMismatchException if somebody holds a permit, or waits for one, who counts on another number
     */
    public Lease acquire(Duration timeout) throws InterruptedException {
        return acquire(new Wait(client, timeout));
    }

    /**
     * Does the same as {@link #acquire(Duration)} without a waiting thread. The requests of all such calls share 16 threads of the client. If the future
     * ends earlier, for example by {@code cancel}, the caller leaves the queue, and a permit that comes too late is released.
     */
    public CompletableFuture<Lease> acquireAsync(Duration timeout) {
        Wait wait = new Wait(client, timeout);
        return BackgroundAcquire.start(
                client, wait, background -> new BackgroundCall(wait, background).run(), keys::begin);
    }

    private Lease acquire(Wait wait) throws InterruptedException {
        return wait.retrying(() -> keys.begin(run(new Call(wait))));
    }

    private Lease run(Call call) throws InterruptedException {
        Optional<Lease> free = call.tryWithoutQueue();
        if (free.isPresent()) {
            return free.get();
        } else if (call.isRefused) {
            return client.acquire(call.lastTry(), Duration.ZERO);
        }
        Lease first = client.acquire(call.inQueue(), call.patienceInQueue());
        try {
            return awaitFreePermit(call);
        } finally {
            call.leave(first);
        }
    }

    private Lease awaitFreePermit(Call call) throws InterruptedException {
        while (true) {
            Optional<Lease> permit = call.tryAsFirst();
            if (permit.isPresent()) {
                return permit.get();
            } else if (call.isRefused) {
                return client.acquire(call.lastTry(), Duration.ZERO);
            }
            Wait.await(call.pause);
        }
    }

    /** Takes the same steps as {@link Permits#run}, and holds no thread between them. */
    private final class BackgroundCall {
        private final Call call;
        private final BackgroundAcquire background;

        BackgroundCall(Wait wait, BackgroundAcquire background) {
            this.call = new Call(wait);
            this.background = background;
        }

        CompletableFuture<Lease> run() {
            return background.run(call::tryWithoutQueue).thenCompose(free -> {
                if (free.isPresent()) {
                    return CompletableFuture.completedFuture(free.get());
                } else if (call.isRefused) {
                    return acquire(call.lastTry(), Duration.ZERO);
                }
                return acquire(call.inQueue(), call.patienceInQueue()).thenCompose(first -> {
                    CompletableFuture<Optional<Lease>> permit = new CompletableFuture<>();
                    poll(permit);
                    return background.withCleanup(permit.thenCompose(this::orLastTry), () -> call.leave(first));
                });
            });
        }

        /** Empty when the time is over. One future for all polls, because a chain of them would grow for as long as the call waits. */
        private void poll(CompletableFuture<Optional<Lease>> permit) {
            CompletableFuture<Void> unused = background
                    .run(call::tryAsFirst)
                    .thenCompose(taken -> {
                        if (taken.isPresent() || call.isRefused) {
                            permit.complete(taken);
                            return CompletableFuture.<Void>completedFuture(null);
                        }
                        return background.await(call.pause).thenRun(() -> poll(permit));
                    })
                    .exceptionally(error -> {
                        permit.completeExceptionally(error);
                        return null;
                    });
        }

        private CompletableFuture<Lease> orLastTry(Optional<Lease> permit) {
            return permit.map(CompletableFuture::completedFuture)
                    .orElseGet(() -> acquire(call.lastTry(), Duration.ZERO));
        }

        private CompletableFuture<Lease> acquire(LeaseSpec spec, Duration timeout) {
            return background.await(client.acquireAsync(spec, timeout));
        }
    }

    /** The steps of one caller's way to a permit. They follow each other, and none waits for a permit. */
    private final class Call {
        private final Wait wait;

        /** Who had each permit when it was refused last. */
        private final Map<Integer, LeaseRecord> holders = new ConcurrentSkipListMap<>();

        private final Queue<Integer> seenFree = new ConcurrentLinkedQueue<>();
        private final List<Watch> watches = new ArrayList<>();
        private Optional<Wait> asFirst = Optional.empty();
        private Duration leastPatience = Duration.ZERO;

        /** Whether the time is over, so that only {@link #lastTry} is left. */
        private boolean isRefused;

        /** Completes when {@link #tryAsFirst} is due again. */
        private volatile CompletableFuture<Void> pause = new CompletableFuture<>();

        Call(Wait wait) {
            this.wait = wait;
        }

        Optional<Lease> tryWithoutQueue() throws InterruptedException {
            LeaseRecord queue = client.inspect(keys.key(Part.QUEUE, 0)).orElseGet(() -> LeaseRecord.neverUsed("none"));
            if (RecipeKey.countIn(queue).orElse(0) != count) {
                requireNoHolderWithOtherCount(
                        Math.min(MAX_PERMITS, RecipeKey.countIn(queue).orElse(0)));
            } else if (!queue.namesLease()) {
                Optional<Lease> free = tryEach();
                isRefused = wait.left().isZero() && holders.size() == count;
                if (free.isPresent() || isRefused) {
                    return free;
                }
            }
            if (wait.left().compareTo(PASSAGE) < 0 && hasSparePermit(queue)) {
                leastPatience = PASSAGE;
            }
            return Optional.empty();
        }

        /** Whether more permits are free than those in the queue need. One that was granted after the queue's key has gone to one of them. */
        private boolean hasSparePermit(LeaseRecord queue) throws InterruptedException {
            int inFront = queue.namesLease() ? 1 + queue.queue().size() : 0;
            int free = 0;
            for (int number = 0; number < count && free <= inFront; number++) {
                Optional<LeaseRecord> held =
                        client.inspect(keys.key(Part.PERMIT, number)).filter(LeaseRecord::namesLease);
                if (held.isEmpty()) {
                    free++;
                } else {
                    holders.put(number, held.get());
                    if (inFront > 0 && held.get().acquiredAt().isAfter(queue.acquiredAt())) {
                        inFront--;
                    }
                }
            }
            return free > inFront;
        }

        /** Its grant also records the count for those who come later. */
        LeaseSpec inQueue() {
            return keys.waiting(keys.forPassing(Part.QUEUE, 0, counted).onHeldByOther(this::requireSameCount));
        }

        Duration patienceInQueue() {
            return Durations.max(wait.left(), leastPatience);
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

        /** For the holder of the queue's key. If it gets no permit and has time left, its next {@link #pause} has begun. */
        Optional<Lease> tryAsFirst() throws InterruptedException {
            Wait first = asFirst.orElseGet(() -> new Wait(client, Duration.ZERO));
            asFirst = Optional.of(first);
            Optional<Lease> permit = tryNext();
            if (permit.isEmpty()) {
                if (client.isClosed()) {
                    throw new IllegalStateException("the client is closed");
                }
                isRefused = wait.left().isZero();
                if (!isRefused) {
                    holders.values().stream().findFirst().ifPresent(keys.spec().onHeldByOther());
                    beginPause(first.passed());
                }
            }
            return permit;
        }

        private Optional<Lease> tryNext() throws InterruptedException {
            Integer free = seenFree.poll();
            Optional<Lease> taken = free == null ? Optional.empty() : slots.take(free, free + 1, 0, this::tryPermit);
            return taken.isPresent() ? taken : tryEach();
        }

        /** Polls as well, because nothing tells of a holder that has died. */
        private void beginPause(Duration waited) {
            Set<Capability> capabilities = client.traits().capabilities();
            boolean isNotified = capabilities.contains(Capability.PUSH_WATCH);
            Duration ofTtl = keys.spec().ttl().dividedBy(POLLS_PER_TTL);
            Duration longest = capabilities.contains(Capability.INSTANT_TAKEOVER)
                    ? Durations.min(ofTtl, POLL_FOR_GONE_HOLDER)
                    : ofTtl;
            Duration poll = isNotified ? longest : Durations.max(client.traits().pollInterval(), waited.dividedBy(2));
            pause = wait.timer(Durations.min(Durations.min(poll, longest), wait.left()));
            while (isNotified && watches.size() < count) {
                watches.add(watch(watches.size()));
            }
            if (!seenFree.isEmpty()) {
                pause.complete(null);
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

        /** Asks once more for the permit that should end first. The client stays for it if the spec says so, and otherwise throws who holds it. */
        LeaseSpec lastTry() {
            int number = firstToEnd().map(Map.Entry::getKey).orElse(0);
            return keys.waiting(keys.forWork(Part.PERMIT, number, counted));
        }

        private Optional<Map.Entry<Integer, LeaseRecord>> firstToEnd() {
            return holders.entrySet().stream()
                    .min(Comparator.<Map.Entry<Integer, LeaseRecord>, Instant>comparing(
                            holder -> holder.getValue().expiresAt()));
        }

        /** Lets the next one be the first. */
        void leave(Lease first) {
            try (first) {
                watches.forEach(Watch::close);
            }
        }
    }
}
