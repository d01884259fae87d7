package io.leasehold.shedlock;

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
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/**
 * Asks for one lock, also through an outage. The record notes the time of the call, because {@code lockAtLeastFor} may be over when the store is back.
 * Used by one thread, once.
 */
@NullMarked
final class LockCall {

    private final LeaseClient client;
    private final Instant calledAt;
    private final String id;
    private final LeaseSpec spec;
    private boolean isRepeat;

    LockCall(LeaseClient client, LeaseSpec spec) {
        this.client = client;
        this.calledAt = Instant.ofEpochMilli(client.clock().wallMillis());
        this.id = RunNote.newCall(calledAt);
        this.spec = client.isLockService() ? spec : spec.attributes(Map.of(RunNote.CALL, id));
    }

    Optional<Lease> acquire() throws InterruptedException {
        return new OutageRepeats(client, Duration.ZERO, Optional.empty(), new CompletableFuture<>()).acquire(this::ask);
    }

    private Optional<Lease> ask() throws InterruptedException {
        if (!isRepeat || client.isLockService()) {
            isRepeat = true;
            return client.tryAcquire(spec);
        }
        if (client.inspect(spec.key()).filter(this::isOfSameRunElsewhere).isPresent()) {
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
    private boolean isOfSameRunElsewhere(LeaseRecord record) {
        return !isOwn(record)
                && RunNote.beginIn(record.attributes())
                        .filter(other -> !other.plus(spec.minimumHold()).isBefore(calledAt))
                        .isPresent();
    }

    private boolean isOwn(LeaseRecord record) {
        return id.equals(record.attributes().get(RunNote.CALL));
    }
}
