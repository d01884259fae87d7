package io.leasehold.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.leasehold.Durations;
import io.leasehold.LeaseClock;
import io.leasehold.spi.Deadline;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Limits how many calls use the store at a time, so that they queue here and not in its driver (rule 10.11). Heartbeats do not pass here, and so find a
 * quarter of the store's capacity free. Thread-safe.
 *
 * <p>A call keeps its place for all its requests. Releases go first, and the others in the order of their arrival. Each key can get one place. All further
 * calls for keys that have one share a third of the places, so a key that hangs cannot take them all. Releases that nobody waits for get another third at
 * most, because they pile up when many keys hang.
 *
 * <p>If calls can share a request, there are that many times as many places. The share of further calls stays as it is, because each may need a request of its own.
 */
final class Admission {

    static final String CLOSED = "this lease client is closed, or its JVM shuts down"
            + " (only a client with keepLeasesAtShutdown() waits for keys during a shutdown)";

    private static final int SMOOTHING = 8;

    private final int places;
    private final int mostShared;
    private final LeaseClock clock;
    private final Blocking blocking;

    @GuardedBy("this")
    private final Deque<Place> releases = new ArrayDeque<>();

    @GuardedBy("this")
    private final Deque<Place> background = new ArrayDeque<>();

    @GuardedBy("this")
    private final Deque<Place> others = new ArrayDeque<>();

    @GuardedBy("this")
    private final Map<String, Key> keys = new HashMap<>();

    @GuardedBy("this")
    private int taken;

    @GuardedBy("this")
    private int shared;

    @GuardedBy("this")
    private int takenInBackground;

    @GuardedBy("this")
    private int waiting;

    @GuardedBy("this")
    private boolean isClosing;

    /** The moving average of how long an acquire or a read keeps its place. */
    @GuardedBy("this")
    private long usualNanos;

    /** How a thread waits. The simulation waits in virtual time. */
    interface Blocking {

        Blocking REAL = (signal, longest) -> {
            try {
                signal.get(longest.toNanos(), TimeUnit.NANOSECONDS);
            } catch (ExecutionException | TimeoutException e) {
                // The caller finds that it has no place.
            }
        };

        void until(CompletableFuture<Void> signal, Duration longest) throws InterruptedException;
    }

    /** In the order in which they are admitted. */
    enum Kind {
        RELEASE,
        BACKGROUND_RELEASE,
        OTHER
    }

    private enum State {
        WAITING,
        ADMITTED,
        GONE
    }

    /** The calls for one key. */
    private static final class Key {
        private int calls;
        private boolean isReleasedInBackground;
        private int taken;

        /** Calls that have reached the head of the queue, and now wait for another call of this key to end. */
        private final Deque<Place> deferred = new ArrayDeque<>(0);
    }

    /**
     * Admits every call at once if the store declares no limit.
     *
     * @param callsPerRequest see {@link io.leasehold.ProviderTraits#callsPerRequest}
     */
    Admission(OptionalInt maxConcurrentRequests, int callsPerRequest, LeaseClock clock, Blocking blocking) {
        int requests = maxConcurrentRequests.orElse(0);
        long ofCalls = requests <= 0 ? 0 : Math.max(1, requests * 3L / 4);
        this.places = Math.clamp(ofCalls * callsPerRequest, 0, Integer.MAX_VALUE);
        this.mostShared = (int) (ofCalls / 3);
        this.clock = clock;
        this.blocking = blocking;
    }

    /**
     * Blocks until the call has a place, for at most three quarters of its timeout. The caller closes the place.
     *
     * @param timeout of the call's requests
     * @param limit for the wait and the requests together; at least the timeout
     * @return null if no place came in time
     * @throws IllegalStateException if the client closes during the wait, unless the call is a release
     */
    @Nullable
    Place enter(String key, Kind kind, Duration timeout, Duration limit) throws InterruptedException {
        Place place = new Place(key, kind, timeout);
        if (places == 0) {
            return place;
        }
        boolean isUsable = false;
        try {
            isUsable = enqueue(place) || await(place, new Deadline(limit, clock));
            if (isUsable) {
                place.sentNanos = OptionalLong.of(clock.nanoTime());
            }
            return isUsable ? place : null;
        } finally {
            if (!isUsable) {
                place.close();
            }
        }
    }

    /** Returns whether the call was admitted at once. */
    private synchronized boolean enqueue(Place place) {
        keys.computeIfAbsent(place.key, any -> new Key()).calls++;
        place.state = State.WAITING;
        waiting++;
        queueOf(place).addLast(place);
        admitNext();
        return place.state == State.ADMITTED;
    }

    /** A call that would time out gives its place to the next one. Otherwise a long queue would let nothing succeed. */
    private boolean await(Place place, Deadline limit) throws InterruptedException {
        Duration longestWait = Duration.ofNanos(place.timeout.toNanos() / 4 * 3);
        blocking.until(place.signal, longestWait);
        place.hasWaited = true;
        place.timeout = Durations.min(place.timeout, limit.left());
        synchronized (this) {
            if (isClosing && place.kind == Kind.OTHER) {
                throw new IllegalStateException(CLOSED);
            }
            long needed = place.kind != Kind.OTHER ? 0 : Math.min(2 * usualNanos, longestWait.toNanos());
            return place.state == State.ADMITTED && place.timeout.toNanos() > needed;
        }
    }

    @GuardedBy("this")
    private Deque<Place> queueOf(Place place) {
        return place.kind == Kind.RELEASE ? releases : place.kind == Kind.OTHER ? others : background;
    }

    @GuardedBy("this")
    private void admitNext() {
        while (taken < places) {
            boolean isBackgroundDue = !background.isEmpty() && takenInBackground < Math.max(1, places / 3);
            Place next = (!releases.isEmpty() ? releases : isBackgroundDue ? background : others).pollFirst();
            if (next == null) {
                return;
            }
            if (next.state == State.WAITING) {
                admitOrDefer(next, Objects.requireNonNull(keys.get(next.key)));
            }
        }
    }

    @GuardedBy("this")
    private void admitOrDefer(Place next, Key key) {
        boolean isBackground = next.kind == Kind.BACKGROUND_RELEASE;
        if ((key.taken == 0 || shared < mostShared) && !(isBackground && key.isReleasedInBackground)) {
            key.isReleasedInBackground |= isBackground;
            takenInBackground += isBackground ? 1 : 0;
            shared += key.taken++ > 0 ? 1 : 0;
            taken++;
            waiting--;
            next.state = State.ADMITTED;
            next.signal.complete(null);
        } else if (next.kind == Kind.RELEASE) {
            key.deferred.addFirst(next);
        } else {
            key.deferred.addLast(next);
        }
    }

    private synchronized void leave(Place place) {
        if (place.state == State.GONE) {
            return;
        }
        Key key = Objects.requireNonNull(keys.get(place.key));
        if (place.state == State.WAITING) {
            waiting--;
        } else {
            taken--;
            if (place.kind == Kind.BACKGROUND_RELEASE) {
                takenInBackground--;
                key.isReleasedInBackground = false;
            }
            shared -= --key.taken > 0 ? 1 : 0;
        }
        place.state = State.GONE;
        if (--key.calls == 0) {
            keys.remove(place.key);
        }
        if (place.sentNanos.isPresent() && place.kind == Kind.OTHER) {
            usualNanos += (clock.nanoTime() - place.sentNanos.getAsLong() - usualNanos) / SMOOTHING;
        }
        if (key.taken == 0 || shared < mostShared) {
            resumeOneOf(key.deferred);
        }
        admitNext();
    }

    private void resumeOneOf(Deque<Place> deferred) {
        synchronized (Admission.this) {
            for (Place next = deferred.pollFirst(); next != null; next = deferred.pollFirst()) {
                if (next.state == State.WAITING) {
                    queueOf(next).addFirst(next);
                    if (next.kind
                            != Kind.BACKGROUND_RELEASE) { // which may have to wait on, and must not hold up the key
                        return;
                    }
                }
            }
        }
    }

    /** 0 if every call is admitted at once. */
    int places() {
        return places;
    }

    synchronized int waiting() {
        return waiting;
    }

    /** Ends the waits of all calls but releases. */
    synchronized void beginClose() {
        isClosing = true;
        Stream.concat(others.stream(), keys.values().stream().flatMap(key -> key.deferred.stream()))
                .filter(place -> place.kind == Kind.OTHER)
                .forEach(place -> place.signal.complete(null));
    }

    @Override
    public synchronized String toString() {
        return places == 0 ? "its threads are busy" : taken + " of " + places + " slots for calls are taken";
    }

    /** One call's right to send requests. Used by that call's thread. */
    final class Place implements AutoCloseable {
        private final String key;
        private final Kind kind;
        private final CompletableFuture<Void> signal = new CompletableFuture<>();
        private State state = State.GONE;
        private Duration timeout;
        private OptionalLong sentNanos = OptionalLong.empty();
        private boolean hasWaited;

        private Place(String key, Kind kind, Duration timeout) {
            this.key = key;
            this.kind = kind;
            this.timeout = timeout;
        }

        /** How long the call's requests may take. */
        Duration timeout() {
            return timeout;
        }

        boolean hasWaited() {
            return hasWaited;
        }

        @Override
        public void close() {
            if (places > 0) {
                leave(this);
            }
        }
    }
}
