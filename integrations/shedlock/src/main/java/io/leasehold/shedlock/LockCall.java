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

    private final LeaseClient client;
    private final Instant calledAt;
    private final String id;
    private final LeaseSpec spec;
    private final AtomicReference<@Nullable Outage> lastOutage;

    private int attempts;

    /** The time in which this call, or the one that has kept its scheduler's thread, could not reach the store. */
    private @Nullable Outage outage;

    /** A call had to repeat between these times, and gave its thread back at the last one. */
    record Outage(Instant began, Instant ended, Instant threadFreeAt) {}

    LockCall(LeaseClient client, LeaseSpec spec, AtomicReference<@Nullable Outage> lastOutage) {
        this.client = client;
        this.calledAt = now();
        this.id = RunNote.newCall(calledAt);
        this.spec = client.isLockService() ? spec : spec.attributes(Map.of(RunNote.CALL, id));
        this.lastOutage = lastOutage;
        Outage last = lastOutage.get();
        this.outage = last != null
                        && Duration.between(last.threadFreeAt(), calledAt).abs().compareTo(MOMENT) < 0
                ? last
                : null;
    }

    private Instant now() {
        return Instant.ofEpochMilli(client.clock().wallMillis());
    }

    Optional<Lease> acquire() throws InterruptedException {
        try {
            return new OutageRepeats(client, Duration.ZERO, Optional.empty()).acquire(this::ask);
        } finally {
            freesThread();
        }
    }

    /** Jobs that have waited for this one's thread begin now. */
    void freesThread() {
        if (attempts > 1 && outage != null) {
            lastOutage.set(new Outage(outage.began(), outage.ended(), now()));
        }
    }

    private Optional<Lease> ask() throws InterruptedException {
        if (++attempts > 1) {
            outage = new Outage(outage == null ? calledAt : outage.began(), now(), now());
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
                        .filter(other -> other.isAfter(earliest) && (attempts > 1 || !other.isAfter(met.ended())))
                        .isPresent();
    }

    private boolean isOwn(LeaseRecord record) {
        return id.equals(record.attributes().get(RunNote.CALL));
    }
}
