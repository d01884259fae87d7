package io.leasehold.recipe.internal.membership;

import io.leasehold.Durations;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.internal.ConclusiveRead;
import io.leasehold.internal.SeatKeys;
import io.leasehold.recipe.RecipeKey;
import io.leasehold.recipe.RecipeKey.Part;
import io.leasehold.recipe.internal.Waits;
import io.leasehold.recipe.internal.slots.BatchReader;
import io.leasehold.recipe.internal.slots.DerivedKeys;
import io.leasehold.recipe.internal.slots.SlotAllocator;
import io.leasehold.recipe.internal.slots.SlotSearch;
import io.leasehold.spi.Deadline;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Numbered keys, each held by one participant, which others can find without a listing. Whoever reads the seats of the open {@link SeatBlocks} finds
 * everybody who sat during the whole call. During a grace period, each read throws. Thread-safe.
 */
public final class Seats {

    public static final int MOST = 1_024;

    /** For so long at most, a first call closes seats before it returns. */
    private static final Duration MAX_SHRINKING = Duration.ofSeconds(1);

    private final LeaseClient client;
    private final DerivedKeys keys;
    private final SlotAllocator slots;
    private final SeatBlocks blocks;
    private final SeatShrinker shrinker;

    /** When it is over, the next seat is sought from the front. Else a process would return to its seat of the last burst for ever. */
    private volatile Deadline affinity;

    private volatile boolean hasGrown;
    private volatile boolean hasRead;

    public Seats(LeaseClient client, DerivedKeys keys) {
        this.client = client;
        this.keys = keys;
        this.slots = new SlotAllocator(client, keys, Part.SEAT);
        this.blocks = new SeatBlocks(client, keys);
        this.shrinker = new SeatShrinker(client, keys, blocks, slots);
        this.affinity = Deadline.ofWait(keys.spec().ttl(), client.clock());
    }

    /**
     * Takes a seat without waiting for one. Others find it from the moment that this returns.
     *
     * @throws LeaseUnavailableException also if all seats are taken
     */
    public Lease take(Map<String, String> attributes) throws InterruptedException {
        if (affinity.isOver()) {
            affinity = Deadline.ofWait(keys.spec().ttl(), client.clock());
            slots.forgetFrom(SeatBlocks.FIRST_SEATS);
        }
        Optional<Lease> taken = slots.takeLast(claim(attributes));
        if (taken.isEmpty()) {
            SlotSearch search = new SlotSearch(slots, IntStream.range(0, MOST), SeatBlocks.FIRST_SEATS, SeatBlocks::of);
            taken = search.take(claim(attributes));
            if (taken.isEmpty()) {
                throw full(search);
            }
        }
        return publish(taken.get());
    }

    private LeaseUnavailableException full(SlotSearch search) throws InterruptedException {
        Optional<LeaseRecord> seen = search.held().stream().findFirst();
        LeaseRecord any = (seen.isPresent() ? seen : client.inspect(slots.key(0)))
                .orElseGet(() -> LeaseRecord.neverUsed(slots.key(0)));
        return new LeaseUnavailableException(
                "all " + MOST + " seats of '" + keys.spec().key() + "' are taken; that is the limit",
                slots.detector.see(any).refusal(client.clock()));
    }

    /** For a lock, whose callers must not take full seats for an outage. */
    public static Lease refusingIfFull(Waits.Step<Lease> call) throws InterruptedException {
        try {
            return call.run();
        } catch (LeaseUnavailableException e) {
            throw e.getCause() instanceof LeaseHeldByOtherException held ? held : e;
        }
    }

    /** Takes back the seat that this process had before its restart, if the store grants it. */
    public Optional<Lease> reclaim(LeaseRecord former, Map<String, String> attributes) throws InterruptedException {
        Optional<Lease> taken = slots.take(SlotAllocator.numberOf(former.key()), claim(attributes));
        return taken.isPresent() ? Optional.of(publish(taken.get())) : taken;
    }

    private SlotAllocator.Claim claim(Map<String, String> attributes) {
        return number ->
                client.tryAcquire(keys.forWork(Part.SEAT, number, attributes).latestTerm());
    }

    private Lease publish(Lease seat) throws InterruptedException {
        try {
            blocks.open(
                    SeatBlocks.of(SlotAllocator.numberOf(seat.key())),
                    seat.token().term());
            return seat;
        } catch (InterruptedException | RuntimeException e) {
            seat.close();
            throw e;
        }
    }

    /** The records of all seats on which somebody works, or did until it died. */
    public List<LeaseRecord> taken() throws InterruptedException {
        return read(() -> Duration.ZERO);
    }

    /**
     * As {@link #taken()}, for a process that may end after this call. Background work would end with it, so its first call closes unused seats itself. That
     * takes at most half of the time that is left.
     */
    public List<LeaseRecord> taken(Deadline wait) throws InterruptedException {
        boolean isFirst = !hasRead;
        hasRead = true;
        return isFirst
                ? read(() -> wait.timeout().isZero()
                        ? MAX_SHRINKING
                        : Durations.min(MAX_SHRINKING, wait.left().dividedBy(2)))
                : taken();
    }

    private List<LeaseRecord> read(Supplier<Duration> timeToShrink) throws InterruptedException {
        ConclusiveRead read = new ConclusiveRead(client, keys.spec());
        int lastRead = hasGrown ? SeatBlocks.LAST : 1;
        List<String> front = SeatBlocks.seats(0).mapToObj(slots::key).toList();
        Map<String, LeaseRecord> found = new HashMap<>(client.inspectAll(
                Stream.concat(front.stream(), sizeKeys(1, lastRead).stream()).toList()));
        boolean isGrown = found.containsKey(blocks.key(1));
        hasGrown = isGrown;
        if (isGrown && lastRead < SeatBlocks.LAST) {
            found.putAll(client.inspectAll(sizeKeys(lastRead + 1, SeatBlocks.LAST)));
        }
        List<LeaseRecord> open = recordsOf(sizeKeys(1, SeatBlocks.LAST), found)
                .filter(SeatKeys::isOpen)
                .toList();
        List<LeaseRecord> seats = new ArrayList<>(recordsOf(front, found).toList());
        BatchReader back = new BatchReader(
                client,
                slots::key,
                open.stream().flatMapToInt(size -> SeatBlocks.seats(SlotAllocator.numberOf(size.key()))));
        if (back.hasNext()) {
            seats.addAll(back.readAll().values());
        }
        read.check(Stream.of(
                        front.stream(),
                        sizeKeys(1, isGrown ? SeatBlocks.LAST : 1).stream(),
                        seats.stream().map(LeaseRecord::key))
                .flatMap(part -> part)
                .toList());
        shrinker.consider(open, seats, timeToShrink.get());
        return seats.stream().filter(RecipeKey::isAtWork).toList();
    }

    private List<String> sizeKeys(int first, int last) {
        return IntStream.rangeClosed(first, last).mapToObj(blocks::key).toList();
    }

    private static Stream<LeaseRecord> recordsOf(List<String> keys, Map<String, LeaseRecord> found) {
        return keys.stream().flatMap(key -> Stream.ofNullable(found.get(key)));
    }

    /** Reads the seats again, and returns the records that still name the same leases. */
    public List<LeaseRecord> stillTaken(List<LeaseRecord> seats) throws InterruptedException {
        ConclusiveRead read = new ConclusiveRead(client, keys.spec());
        Map<Integer, LeaseRecord> now = new BatchReader(
                        client, slots::key, seats.stream().mapToInt(seat -> SlotAllocator.numberOf(seat.key())))
                .readAll();
        read.check(seats.stream().map(LeaseRecord::key).toList());
        return seats.stream()
                .filter(seat -> now.getOrDefault(SlotAllocator.numberOf(seat.key()), seat)
                        .leaseId()
                        .equals(seat.leaseId()))
                .toList();
    }

    /** Leaves out the seats whose ttl has provably passed, and frees them. */
    public List<LeaseRecord> alive(List<LeaseRecord> seats) throws InterruptedException {
        return slots.alive(seats);
    }

    /** The spec with which to wait until the holder of a seat is gone. */
    public LeaseSpec passing(LeaseRecord seat) {
        return slots.passing(SlotAllocator.numberOf(seat.key()));
    }
}
