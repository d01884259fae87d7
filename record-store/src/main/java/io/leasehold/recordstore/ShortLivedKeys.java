package io.leasehold.recordstore;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.leasehold.Capability;
import io.leasehold.FencingToken;
import io.leasehold.LeaseException;
import io.leasehold.LeaseRecord;
import io.leasehold.ProviderTraits;
import io.leasehold.recordstore.RecordCache.Known;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.spi.Deadline;
import io.leasehold.spi.LeaseRules;
import io.leasehold.spi.Sweeper;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The free records of short-lived keys that this provider has written last, oldest first, until it deletes them (rule 3.7).
 *
 * <p>A sweep first makes sure that the record of the cleanup has at least their generation, and then deletes them by their versions. Each write of
 * that record costs every other client a request. So a sweep raises it above all keys that wait, and the next sweeps need not write it.
 */
final class ShortLivedKeys implements Sweeper {

    private static final Logger LOG = LoggerFactory.getLogger(ShortLivedKeys.class);

    /** When the oldest record has waited so long, all are due that have waited half as long. */
    private static final Duration LONGEST_WAIT = Duration.ofSeconds(10);

    /** Beyond so many records, the oldest are due at once. */
    private static final int SWEEP_THRESHOLD = 4_000;

    /** Beyond so many, each release deletes one itself. That slows the application down to the pace of the sweeps. */
    private static final int BACKPRESSURE_THRESHOLD = 8_000;

    /** Only reached while the store grants keys and refuses to delete them. */
    private static final int MAX_PENDING = 10_000;

    private final Protocol protocol;
    private final Supplier<ProviderTraits> traits;
    private final AtomicBoolean hasWarned = new AtomicBoolean();

    @GuardedBy("this")
    private final Map<String, Freed> waiting = new LinkedHashMap<>();

    @GuardedBy("this")
    private long dueUpToNanos;

    @GuardedBy("this")
    private long highestGeneration;

    private record Freed(String key, Version version, long term, long generation, long nanos) {}

    ShortLivedKeys(Protocol protocol, Supplier<ProviderTraits> traits) {
        this.protocol = protocol;
        this.traits = traits;
        this.dueUpToNanos = protocol.clock.nanoTime() - 1;
    }

    /** Takes note of what a release has left, if that is a free record of a short-lived key. */
    void freed(Known last) {
        LeaseRecord record = last.record();
        if (!LeaseRules.isShortLived(record)
                || LeaseRules.signOfLife(record).isPresent()
                || !LeaseRules.mayForget(record, record.term()) // the sweep reads the lowest term
                || protocol.isOfAnotherLife(record)) {
            return;
        }
        if (forgetsKeys()) {
            add(new Freed(record.key(), last.version(), record.term(), record.generation(), 0));
        } else {
            warnThatRecordsStay();
        }
    }

    private void warnThatRecordsStay() {
        warnOnce("the records of short-lived keys stay, because the provider lacks FORGETS_KEYS"
                + protocol.obstacleToForgetting().map(reason -> ": " + reason).orElse(""));
    }

    private boolean forgetsKeys() {
        return traits.get().capabilities().contains(Capability.FORGETS_KEYS);
    }

    private synchronized void add(Freed freed) {
        waiting.remove(freed.key());
        if (waiting.size() >= MAX_PENDING) {
            warnOnce("more than " + MAX_PENDING
                    + " records of short-lived keys wait for their deletion; the others are left to the daily cleanup");
            return;
        }
        waiting.put(
                freed.key(),
                new Freed(freed.key(), freed.version(), freed.term(), freed.generation(), protocol.clock.nanoTime()));
        highestGeneration = Math.max(highestGeneration, freed.generation());
    }

    private void warnOnce(String text) {
        if (!hasWarned.getAndSet(true)) {
            LOG.warn("{}", text);
        }
    }

    /** Deletes one record if the sweeps fall behind. The caller's own request has succeeded, so a failure is not thrown. */
    void helpIfBehind(Deadline deadline) {
        if (size() <= BACKPRESSURE_THRESHOLD) {
            return;
        }
        try {
            delete(take(1, true), deadline);
        } catch (LeaseException e) {
            LOG.debug("the record of a short-lived key was not deleted", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private synchronized int size() {
        return waiting.size();
    }

    @Override
    public synchronized Optional<Duration> dueIn() {
        if (waiting.isEmpty()) {
            return Optional.empty();
        }
        Freed oldest = waiting.values().iterator().next();
        long now = protocol.clock.nanoTime();
        long left = LONGEST_WAIT.toNanos() - (now - oldest.nanos());
        if (left <= 0) {
            dueUpToNanos = now - LONGEST_WAIT.toNanos() / 2;
        }
        return Optional.of(waiting.size() > SWEEP_THRESHOLD || isDue(oldest) ? Duration.ZERO : Duration.ofNanos(left));
    }

    @GuardedBy("this")
    private boolean isDue(Freed freed) {
        return freed.nanos() - dueUpToNanos <= 0;
    }

    @Override
    public boolean sweep(boolean isClosing, Duration timeout) throws InterruptedException {
        List<Freed> batch = take(RecordStore.MAX_DELETES, isClosing);
        delete(batch, new Deadline(timeout, protocol.clock));
        return !batch.isEmpty();
    }

    private synchronized List<Freed> take(int most, boolean isUrgent) {
        List<Freed> batch = new ArrayList<>();
        if (!isUrgent && !dueIn().equals(Optional.of(Duration.ZERO))) {
            return batch;
        }
        boolean takesAny = isUrgent || waiting.size() > SWEEP_THRESHOLD;
        for (Iterator<Freed> all = waiting.values().iterator(); all.hasNext() && batch.size() < most; ) {
            Freed next = all.next();
            if (!takesAny && !isDue(next)) {
                break;
            }
            batch.add(next);
            all.remove();
        }
        return batch;
    }

    private void delete(List<Freed> batch, Deadline deadline) throws InterruptedException {
        if (batch.isEmpty() || !forgetsKeys()) {
            return;
        }
        boolean isDone = false;
        try {
            Map<String, Version> expected = belowFloor(batch, deadline);
            if (!expected.isEmpty()) {
                expected.keySet().forEach(protocol.records::forget);
                Duration left = deadline.required("deleting the records of short-lived keys");
                boolean unused = RecordScan.answerOf("the records of short-lived keys could not be deleted", () -> {
                    protocol.store.deleteAll(expected, left);
                    return true;
                });
            }
            isDone = true;
        } catch (LeaseException e) {
            if (forgetsKeys()) {
                throw e;
            }
            isDone = true; // the store has withdrawn the capability, so there is no later try
            warnThatRecordsStay();
        } finally {
            if (!isDone) {
                putBack(batch);
            }
        }
    }

    /** Raises the floor where that is needed. A record with a term above the lowest one stays. */
    private Map<String, Version> belowFloor(List<Freed> batch, Deadline deadline) throws InterruptedException {
        List<FencingToken> tokens = batch.stream()
                .map(freed -> new FencingToken(freed.term(), Math.max(1, freed.generation())))
                .toList();
        // until now, such a record has stopped the first grant of an attempt that was given up
        boolean hasUngranted = batch.stream().anyMatch(freed -> freed.generation() == 0);
        LeaseRecord cleanup = new FloorCall(protocol, tokens, highestGeneration(), hasUngranted, deadline.left()).run();
        Map<String, Version> expected = new LinkedHashMap<>();
        for (Freed freed : batch) {
            if (freed.term() <= cleanup.term()) {
                expected.put(freed.key(), freed.version());
            }
        }
        return expected;
    }

    private synchronized long highestGeneration() {
        return highestGeneration;
    }

    private synchronized void putBack(List<Freed> batch) {
        for (Freed freed : batch) {
            if (!waiting.containsKey(freed.key())) {
                add(freed);
            }
        }
    }
}
