package io.leasehold.recordstore;

import io.leasehold.Durations;
import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.Watch;
import io.leasehold.internal.Caches;
import io.leasehold.internal.GracePeriods;
import io.leasehold.internal.InGracePeriod;
import io.leasehold.recordstore.RecordStore.Life;
import io.leasehold.recordstore.RecordStore.Origin;
import io.leasehold.spi.Deadline;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Collection;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a server that may have lost grants from making new ones, until its epoch is as old as the caller's ttl. By then each holder has written its grant
 * back, or its lease is over. The store tells how its epoch began, and an {@link EpochNote} adds what other clients know. Thread-safe.
 */
@NullMarked
final class GracePeriod implements GracePeriods {

    private static final Logger LOG = LoggerFactory.getLogger(GracePeriod.class);
    private static final int MAX_EPOCHS = 1_000;
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(5);

    /** What is left if the caller only has to ask again. */
    private static final Duration MOMENT = Duration.ofMillis(1);

    private final RecordStore store;
    private final LeaseClock clock;
    private final IdempotentRetries retries;
    private final Map<Epoch, Known> epochs = Caches.bounded(MAX_EPOCHS);

    /** Epochs whose note this client could not write, as with a login that may only read. That is enough for a read, but not for a grant. */
    private final Map<Epoch, Known> unnoted = Caches.bounded(MAX_EPOCHS);

    private final Set<Epoch> logged = ConcurrentHashMap.newKeySet();
    private final Set<Runnable> listeners = new CopyOnWriteArraySet<>();
    private final AtomicReference<Duration> longestTtl = new AtomicReference<>(LeaseSpec.DEFAULT_TTL);

    /** A server that takes over a second time without a restart has the same name, and is seen anew. */
    private record Epoch(String name, long seenNanos) {
        static Epoch of(Life life) {
            return new Epoch(life.name(), life.seenNanos());
        }
    }

    /**
     * What this client knows of an epoch.
     *
     * @param toldNanos when the origin had arrived
     * @param lostUntil no grant that the server lacks was made or extended after this time of its clock
     */
    private record Known(Origin origin, long toldNanos, long lostUntil) {}

    GracePeriod(RecordStore store, LeaseClock clock, IdempotentRetries retries) {
        this.store = store;
        this.clock = clock;
        this.retries = retries;
        store.onNewLife(() -> listeners.forEach(Runnable::run));
    }

    /**
     * How long the key may still have a holder with this ttl whom the server does not know. Sends requests only the first time in an epoch. The cleanup
     * has no grace period, because two of them at once do no harm.
     */
    Duration left(LeaseRecord record, Life life, Duration ttl, Duration timeout) throws InterruptedException {
        if (life.hasGranted(record) || record.key().equals(LeaseAdmin.CLEANUP)) {
            return Duration.ZERO;
        }
        Duration left = learn(record.key(), life, ttl, timeout)
                .map(known -> left(known, ttl))
                .orElse(MOMENT); // the epoch is over: a holder writes back, and a caller asks the next one
        if (!left.isZero()) {
            longestTtl.accumulateAndGet(ttl, Durations::max);
        }
        return left;
    }

    @Override
    public void requireNone(Collection<String> keys, Duration ttl, Supplier<Duration> lately)
            throws InterruptedException {
        Set<String> servers = new HashSet<>();
        for (String key : keys) {
            Life life = store.life(key);
            if (life.id().isEmpty() || servers.contains(life.id())) {
                continue;
            }
            Optional<Known> known = learnForRead(key, life, ttl);
            servers.add(store.life(key).id());
            Optional<Duration> age = known.flatMap(this::age);
            if (known.isEmpty()
                    || (age.isPresent() && age.get().minus(lately.get()).compareTo(ttl) < 0)) {
                Duration left = known.map(epoch -> left(epoch, ttl)).orElse(Duration.ZERO);
                throw InGracePeriod.refusal(LeaseRecord.neverUsed(key), Durations.max(MOMENT, left));
            }
        }
    }

    private Duration left(Known known, Duration ttl) {
        return age(known)
                .map(age -> Durations.max(Duration.ZERO, ttl.minus(age)))
                .orElse(Duration.ZERO);
    }

    /** How long ago the server may last have lost a grant. Empty if it has lost none. */
    private Optional<Duration> age(Known known) {
        if (known.lostUntil() == EpochNote.NOTHING_LOST) {
            return Optional.empty();
        }
        return Optional.of(Duration.of(Math.max(0, known.origin().now() - known.lostUntil()), ChronoUnit.MICROS)
                .plusNanos(clock.nanoTime() - known.toldNanos()));
    }

    private Optional<Known> learnForRead(String key, Life life, Duration ttl) throws InterruptedException {
        Known withoutNote = unnoted.get(Epoch.of(life));
        if (withoutNote != null) {
            return Optional.of(withoutNote);
        }
        try {
            Optional<Known> known = learn(key, life, ttl, READ_TIMEOUT);
            return known.isPresent() ? known : learnPresent(key, ttl, READ_TIMEOUT);
        } catch (LeaseException e) {
            return Optional.of(
                    Optional.ofNullable(unnoted.get(Epoch.of(store.life(key)))).orElseThrow(() -> e));
        }
    }

    /** As {@link #learn}, for the epoch that answers now. */
    private Optional<Known> learnPresent(String key, Duration ttl, Duration timeout) throws InterruptedException {
        Deadline deadline = new Deadline(timeout, clock);
        return learn(key, presentLife(key, timeout), ttl, deadline.left());
    }

    private Life presentLife(String key, Duration timeout) throws InterruptedException {
        var unused = RecordScan.answerOf(
                "could not ask the server for its epoch", () -> retries.send(timeout, left -> store.read(key, left)));
        return store.life(key);
    }

    /** Empty if the epoch is over. */
    private Optional<Known> learn(String key, Life life, Duration ttl, Duration timeout) throws InterruptedException {
        Epoch epoch = Epoch.of(life);
        Known before = epochs.get(epoch);
        if (before != null) {
            return Optional.of(before);
        }
        Optional<Known> learnt = RecordScan.answerOf(
                "could not learn whether the server has lost grants",
                () -> ask(key, life, new Deadline(timeout, clock)));
        learnt.ifPresent(known -> remember(epoch, known, ttl));
        return learnt;
    }

    /** Reads the note however old the server is, because it may have run for long before it replaced another. */
    private Optional<Known> ask(String key, Life life, Deadline deadline) throws Exception {
        Optional<Origin> told = retries.send(deadline.timeout(), left -> store.origin(key, life, left));
        long toldNanos = clock.nanoTime();
        if (told.isEmpty() || told.get().began() == EpochNote.NOTHING_LOST) {
            return told.map(origin -> new Known(origin, toldNanos, EpochNote.NOTHING_LOST));
        }
        Origin origin = told.get();
        EpochNote note = new EpochNote(store, retries, life, deadline);
        try {
            return note.lostUntil(origin).map(until -> new Known(origin, toldNanos, until));
        } catch (Exception e) {
            if (note.isDue()) {
                unnoted.putIfAbsent(Epoch.of(life), new Known(origin, toldNanos, origin.began()));
            }
            throw e;
        }
    }

    private void remember(Epoch epoch, Known known, Duration ttl) {
        epochs.putIfAbsent(epoch, known);
        if (!left(known, ttl).isZero() && logged.add(epoch)) {
            LOG.warn(
                    "the server has restarted or taken over, and may have lost grants. A grace period has begun, which is no outage:"
                            + " held leases go on, and new ones with a ttl of {} wait for {}",
                    Durations.text(ttl),
                    Durations.rounded(left(known, ttl)));
        }
    }

    /** Of a cluster, this asks one master, and adds what it has learnt of the others. */
    @Override
    public Status gracePeriod(Duration timeout) throws InterruptedException {
        String key = LeaseAdmin.CLEANUP;
        if (store.life(key).equals(Life.ENDLESS)) {
            return Status.NONE;
        }
        Duration ttl = Objects.requireNonNull(longestTtl.get());
        Optional<String> whyNever = learnPresent(key, ttl, timeout)
                .map(known -> known.origin().whyNoGracePeriod())
                .filter(why -> !why.isEmpty());
        Duration left = epochs.values().stream().map(known -> left(known, ttl)).reduce(Duration.ZERO, Durations::max);
        return new Status(left, whyNever);
    }

    /** Asks the servers that {@link #gracePeriod} asks. It tries only once in an epoch to write the note, and then waits for that of another client. */
    @Override
    public Optional<Duration> sinceLoss() throws InterruptedException {
        String key = LeaseAdmin.CLEANUP;
        if (store.life(key).equals(Life.ENDLESS)) {
            return Optional.empty();
        }
        Life life = presentLife(key, READ_TIMEOUT);
        if (unnoted.containsKey(Epoch.of(life)) && isNoted(life)) {
            unnoted.remove(Epoch.of(life));
        }
        Optional<Known> unused = learnForRead(key, life, LeaseSpec.DEFAULT_TTL);
        return Stream.concat(epochs.values().stream(), unnoted.values().stream())
                .flatMap(known -> age(known).stream())
                .min(Duration::compareTo);
    }

    private boolean isNoted(Life life) throws InterruptedException {
        EpochNote note = new EpochNote(store, retries, life, new Deadline(READ_TIMEOUT, clock));
        return RecordScan.answerOf("could not learn whether the server has lost grants", note::isWritten);
    }

    @Override
    public Watch watchEpoch(Runnable mayBeNew) {
        listeners.add(mayBeNew);
        return () -> listeners.remove(mayBeNew);
    }
}
