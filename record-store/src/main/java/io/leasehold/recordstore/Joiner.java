package io.leasehold.recordstore;

import io.leasehold.Durations;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseRecord.Waiter;
import io.leasehold.spi.LeaseRules;
import io.leasehold.spi.LeaseRules.Moment;
import io.leasehold.spi.LeaseRules.Transition;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest.Turn;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult;
import io.leasehold.spi.WriteLeaseProvider.Join;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/** An attempt that joins the queue in the write of a release. It sends nothing itself. */
final class Joiner {

    private static final Duration LEAST = Duration.ofMillis(1);

    private final Protocol protocol;
    private final AcquireRequest request;
    private final boolean overtakes;

    Joiner(Protocol protocol, Join join) {
        this.protocol = protocol;
        this.request = join.request();
        this.overtakes = join.overtakes();
    }

    /** The record of the lease that is being released, with this attempt in its queue; the same record if it gets no place. */
    LeaseRecord addTo(LeaseRecord held) {
        LeaseRecord joined = LeaseRules.acquire(held, request, new Moment(held.ttl(), protocol.wallTime()))
                .next()
                .orElse(held);
        // a higher term would empty the queue, which only the attempt's own request may do
        if (request.term() != held.term() || joined.placeOf(request.leaseId()).isEmpty()) {
            return held;
        }
        List<Waiter> queue = new ArrayList<>(protocol.withLastWaiterSigned(joined.queue()));
        boolean unused = protocol.attempts.begins(request);
        if (overtakes && queue.size() > 1) {
            Collections.rotate(queue, 1);
            protocol.attempts.overtakes(request.leaseId());
        } else {
            protocol.attempts.waits(request.leaseId(), protocol.clock.nanoTime());
        }
        return joined.toBuilder().queue(queue).build();
    }

    boolean hasTurn(LeaseRecord record) {
        return record.leaseId().equals(Optional.of(request.leaseId()));
    }

    /** The answer to the attempt, from the record that the release has written or read last. */
    AcquireResult answerFrom(LeaseRecord record) {
        int inFront = record.placeOf(request.leaseId()).orElse(-1);
        if (inFront < 0 && !hasTurn(record)) {
            protocol.attempts.ended(request.leaseId());
        }
        Duration remaining = inFront < 0
                ? record.ttl()
                : Durations.max(LEAST, protocol.expiry.remaining(record, Optional.empty(), inFront));
        Transition<AcquireResult> awaited =
                LeaseRules.acquire(record, request.withTurn(Turn.AWAIT), new Moment(remaining, protocol.wallTime()));
        if (awaited.next().isPresent()) { // the key is reserved for it, and its own write has to take it
            return new AcquireResult.HeldByOther(record, LEAST);
        }
        return awaited.result() instanceof AcquireResult.Granted turn
                        && protocol.store.showsUnconfirmedWrites(request.key())
                ? new AcquireResult.Granted(turn.guard(), Duration.ZERO)
                : awaited.result();
    }
}
