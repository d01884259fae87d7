package io.leasehold.recipe.internal.slots;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.leasehold.Capability;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.internal.FailureDetector;
import io.leasehold.internal.Stay;
import io.leasehold.internal.SuspectedDeadHolder;
import io.leasehold.internal.lockservice.NotOffered;
import io.leasehold.recipe.RecipeKey;
import io.leasehold.recipe.RecipeKey.Part;
import java.lang.ref.WeakReference;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * The numbered keys of one part of a recipe, and what this process knows of them. It asks for none that another thread here holds or is asking for.
 * Thread-safe.
 */
public final class SlotAllocator {

    public final LeaseClient client;
    public final FailureDetector detector;
    private final DerivedKeys keys;
    private final Part part;

    /** Weak, so that the client notices a lease which the application has dropped. */
    @GuardedBy("this")
    private final Map<Integer, WeakReference<Lease>> lastLeases = new HashMap<>();

    /** The numbers that were held here, the newest first. */
    @GuardedBy("this")
    private final Deque<Integer> recent = new ArrayDeque<>();

    @GuardedBy("this")
    private final Set<Integer> asked = new HashSet<>();

    @GuardedBy("this")
    private long draws;

    /** Tries one key once. */
    public interface Claim {
        Optional<Lease> tryAcquire(int number) throws InterruptedException;
    }

    public SlotAllocator(LeaseClient client, DerivedKeys keys, Part part) {
        NotOffered.requireRecords(client, "permits, read-write leases, groups or partitions");
        this.client = client;
        this.keys = keys;
        this.part = part;
        this.detector = new FailureDetector(client.clock());
    }

    public static int numberOf(String key) {
        return RecipeKey.parse(key).orElseThrow().number();
    }

    public String key(int number) {
        return keys.key(part, number);
    }

    /** The spec with which to wait until the holder of a key is gone. */
    public LeaseSpec passing(int number) {
        return keys.forPassing(part, number, Map.of());
    }

    /** Tries the key that was held here last and is free again, if there is one. The client still knows its record, which saves a read. */
    public Optional<Lease> takeLast(Claim claim) throws InterruptedException {
        Optional<Integer> last = reserveLast();
        return last.isPresent() ? ask(last.get(), claim) : Optional.empty();
    }

    private synchronized Optional<Integer> reserveLast() {
        for (int number : recent) {
            if (reserve(number)) {
                return Optional.of(number);
            }
        }
        return Optional.empty();
    }

    /** Lets {@link #takeLast} pass over the numbers from this one on, until they are held again. */
    public synchronized void forgetFrom(int first) {
        recent.removeIf(number -> number >= first);
    }

    /** Tries one key. Sends nothing if it {@link #isTakenHere}. */
    public Optional<Lease> take(int number, Claim claim) throws InterruptedException {
        return reserve(number) ? ask(number, claim) : Optional.empty();
    }

    public synchronized boolean isTakenHere(int number) {
        WeakReference<Lease> known = lastLeases.get(number);
        Lease last = known == null ? null : known.get();
        return (last != null && last.isHeld()) || asked.contains(number);
    }

    private synchronized boolean reserve(int number) {
        return !isTakenHere(number) && asked.add(number);
    }

    private Optional<Lease> ask(int number, Claim claim) throws InterruptedException {
        Optional<Lease> taken = Optional.empty();
        try {
            taken = claim.tryAcquire(number);
            return taken;
        } finally {
            answered(number, taken);
        }
    }

    private synchronized void answered(int number, Optional<Lease> taken) {
        asked.remove(number);
        lastLeases.remove(number);
        recent.remove(number);
        taken.ifPresent(lease -> {
            lastLeases.put(number, new WeakReference<>(lease));
            recent.addFirst(number);
        });
    }

    /** All numbers below the count: those that were held here, and then the others. */
    public synchronized IntStream recentFirst(int count) {
        return IntStream.concat(List.copyOf(recent).stream().mapToInt(Integer::intValue), inAnyOrder(count))
                .filter(number -> number < count)
                .distinct();
    }

    /** All numbers below the count, from a random one on. */
    public IntStream inAnyOrder(int count) {
        int first = random(count);
        return IntStream.range(0, count).map(step -> (first + step) % count);
    }

    /** So that processes do not all ask in one order. It follows from the clock, which makes a run in virtual time repeatable. */
    synchronized int random(int bound) {
        return new SplittableRandom(client.clock().nanoTime() + draws++).nextInt(bound);
    }

    /** Whether a try could be granted although the record names a lease. */
    public boolean mayBeTakenOver(LeaseRecord held) {
        return detector.isSilent(held)
                || keys.reclaims(held)
                || client.traits().capabilities().contains(Capability.INSTANT_TAKEOVER);
    }

    /** Whether the spec lets a call stay beyond its timeout for the holder of this record. */
    public boolean staysFor(LeaseRecord held) {
        return SuspectedDeadHolder.of(held, keys.spec(), client.clock()).isPresent();
    }

    /** Whether the record is a minimum hold that should have ended, and the spec lets a call stay for that. */
    public boolean staysForHold(LeaseRecord held) {
        return Stay.of(keys.spec()).awaitsFinishedHold()
                && FailureDetector.isFinishedHold(
                        held, Instant.ofEpochMilli(client.clock().wallMillis()));
    }

    /** False if the ttl of the record's lease has provably passed. Its key is then freed. */
    boolean isAlive(LeaseRecord held) throws InterruptedException {
        if (!detector.isSilent(held)) {
            return true;
        }
        Optional<Lease> freed = client.tryAcquire(passing(numberOf(held.key())));
        freed.ifPresent(Lease::close);
        return freed.isEmpty();
    }

    /** Those of the records for which {@link #isAlive} is true. */
    public List<LeaseRecord> alive(Collection<LeaseRecord> held) throws InterruptedException {
        List<LeaseRecord> alive = new ArrayList<>();
        for (LeaseRecord record : held) {
            if (isAlive(record)) {
                alive.add(record);
            }
        }
        return alive;
    }
}
