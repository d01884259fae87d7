package io.leasehold.shedlock;

import io.leasehold.Durations;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseHeldByOtherException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.recipe.internal.jobs.OutageRepeats;
import io.leasehold.recipe.internal.jobs.RunNote;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Asks for one lock, also through an outage. The record notes the time of the call, because {@code lockAtLeastFor} may be over when the store is back.
 * Used by one thread, once.
 */
@NullMarked
final class LockCall {

    /** Calls that are closer than this count as simultaneous. */
    private static final Duration MOMENT = Duration.ofSeconds(1);

    /** An application may make up a name for each call. */
    private static final int MAX_DELAYED_JOBS = 1_000;

    private final LeaseClient client;
    private final Instant calledAt;
    private final String id;
    private final LeaseSpec spec;
    private final AtomicReference<@Nullable Outage> lastOutage;

    private int attempts;

    /** The time in which this call, or the one that has kept its scheduler's thread, could not get an answer from the store. */
    private @Nullable Outage outage;

    /**
     * A call had to repeat or to stay between these times. The jobs that were due meanwhile follow it on its thread, one after the other.
     *
     * @param threadFreeAt when the last of them gave the thread back
     * @param jobs those that have been called since. Their next calls are on time
     */
    record Outage(Instant began, Instant ended, Instant threadFreeAt, Set<String> jobs) {

        /** Notes the call, and tells whether it seems to have waited for the thread. */
        boolean hasDelayed(String job, Instant calledAt) {
            return Duration.between(threadFreeAt, calledAt).abs().compareTo(MOMENT) < 0
                    && jobs.size() < MAX_DELAYED_JOBS
                    && jobs.add(job);
        }
    }

    LockCall(LeaseClient client, LeaseSpec spec, AtomicReference<@Nullable Outage> lastOutage) {
        this.client = client;
        this.calledAt = now();
        this.lastOutage = lastOutage;
        Outage last = lastOutage.get();
        this.outage = last != null && last.hasDelayed(spec.key(), calledAt) ? last : null;
        // the other instances have the same job in their queues, and must know this call for the one that was due
        this.id = RunNote.newCall(outage == null ? calledAt : outage.ended());
        this.spec = client.isLockService() ? spec : spec.attributes(Map.of(RunNote.CALL, id));
    }

    private Instant now() {
        return Instant.ofEpochMilli(client.clock().wallMillis());
    }

    Optional<Lease> acquire() throws InterruptedException {
        try {
            return new OutageRepeats(client, Duration.ZERO, Optional.empty()).acquire(this::ask);
        } finally {
            if (attempts > 1 || Duration.between(calledAt, now()).compareTo(MOMENT) > 0) {
                noteOutageUntilNow(); // a single attempt takes so long if it stays for a grace period or a dead holder
            }
            freesThread();
        }
    }

    /** Jobs that have waited for this one's thread begin now. */
    void freesThread() {
        if (outage != null) {
            lastOutage.set(new Outage(outage.began(), outage.ended(), now(), outage.jobs()));
        }
    }

    private void noteOutageUntilNow() {
        Set<String> jobs = outage == null ? ConcurrentHashMap.newKeySet() : outage.jobs();
        jobs.add(spec.key());
        outage = new Outage(outage == null ? calledAt : outage.began(), now(), now(), jobs);
    }

    private Optional<Lease> ask() throws InterruptedException {
        if (++attempts > 1) {
            noteOutageUntilNow();
        }
        if (outage == null || client.isLockService()) {
            return client.tryAcquire(spec);
        }
        Outage met = outage;
        if (client.inspect(spec.key())
                .filter(last -> isOfSameRunElsewhere(last, met))
                .isPresent()) {
            return Optional.empty();
        }
        try {
            return Optional.of(client.acquire(spec, Duration.ZERO));
        } catch (LeaseHeldByOtherException e) {
            // waits for the release of a grant whose answer was lost: the other instances take that for the run
            return isOwn(e.record()) ? client.tryAcquire(spec, spec.ttl()) : Optional.empty();
        }
    }

    /** Whether another call has had the lock so recently that this one would have been refused without the outage. */
    private boolean isOfSameRunElsewhere(LeaseRecord record, Outage met) {
        Instant earliest = met.began().minus(Durations.max(spec.minimumHold(), MOMENT));
        return !isOwn(record)
                && RunNote.beginIn(record.attributes())
                        .filter(other -> other.isAfter(earliest)
                                && (attempts > 1 || other.isBefore(met.ended().plus(MOMENT))))
                        .isPresent();
    }

    private boolean isOwn(LeaseRecord record) {
        return id.equals(record.attributes().get(RunNote.CALL));
    }
}
