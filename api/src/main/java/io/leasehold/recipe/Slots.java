package io.leasehold.recipe;

import io.leasehold.Lease;
import java.lang.ref.WeakReference;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;

/** Finds a free one among numbered keys with few requests. It asks for none that another thread here holds or is asking for. Thread-safe. */
final class Slots {

    /** Weak, so that the client notices a lease which the application has dropped. */
    private final Map<Integer, WeakReference<Lease>> lastLeases = new HashMap<>();

    /** The numbers of {@link #lastLeases}, the newest first. */
    private final Deque<Integer> recent = new ArrayDeque<>();

    private final Set<Integer> asked = new HashSet<>();

    /** Tries one key once. */
    interface Claim {
        Optional<Lease> tryAcquire(int number) throws InterruptedException;
    }

    /** Tries the key that was held here last and is free again, if there is one. The client still knows its record, which saves a read. */
    Optional<Lease> takeLast(Claim claim) throws InterruptedException {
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

    /**
     * Tries the keys of a range until one is granted.
     *
     * @param seed chooses the first, so that processes do not all ask in one order
     */
    Optional<Lease> take(int from, int to, long seed, Claim claim) throws InterruptedException {
        int first = new SplittableRandom(seed).nextInt(to - from);
        for (int step = 0; step < to - from; step++) {
            int number = from + (first + step) % (to - from);
            Optional<Lease> taken = reserve(number) ? ask(number, claim) : Optional.empty();
            if (taken.isPresent()) {
                return taken;
            }
        }
        return Optional.empty();
    }

    private synchronized boolean reserve(int number) {
        WeakReference<Lease> known = lastLeases.get(number);
        Lease last = known == null ? null : known.get();
        return (last == null || !last.isHeld()) && asked.add(number);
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
}
