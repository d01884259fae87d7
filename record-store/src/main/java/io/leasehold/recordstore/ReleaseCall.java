package io.leasehold.recordstore;

import io.leasehold.LeaseId;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.recordstore.RecordCache.Known;
import io.leasehold.recordstore.RecordStore.Life;
import io.leasehold.spi.LeaseRules;
import io.leasehold.spi.LeaseRules.Transition;
import io.leasehold.spi.WriteLeaseProvider.ReleaseRequest;
import io.leasehold.spi.WriteLeaseProvider.ReleaseResult;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/** Frees the key, or grants it to the first waiter. If the lease id does not hold it, a delayed acquire with that id is refused from now on (rules 7.1, 7.2, 10.6). */
final class ReleaseCall extends CasLoop<ReleaseResult> {

    /** A waiter that has joined within this part of its ttl has shown that it is alive, as a new holder does. */
    private static final int RECENT_PART_OF_TTL = 20;

    private final ReleaseRequest request;
    private final Optional<Joiner> joiner;

    ReleaseCall(Protocol protocol, ReleaseRequest request, Optional<Joiner> joiner, Duration timeout) {
        super(protocol, "release", request.key(), timeout);
        this.request = request;
        this.joiner = joiner;
    }

    LeaseId leaseId() {
        return request.leaseId();
    }

    @Override
    Optional<Known> remembered() {
        return records.recall(key);
    }

    @Override
    Transition<ReleaseResult> decide(Found found) throws InterruptedException {
        LeaseRecord record = found.record();
        Life life = store.life(key);
        LeaseRecord joined = joiner.filter(any -> names(record))
                .map(next -> next.addTo(record))
                .orElse(record);
        LeaseRecord grantable = names(record) ? grantable(joined, life) : record;
        Transition<ReleaseResult> transition =
                LeaseRules.release(grantable, request, moment(Duration.ZERO, record, life));
        return new Transition<>(
                transition.next().map(next -> protocol.inThisLife(record, withWholeTurn(record, marked(next)), life)),
                transition.result());
    }

    /** No grant has said yet that the key is short-lived, so the record of an attempt that was given up would stay. */
    private LeaseRecord marked(LeaseRecord next) {
        return next.generation() == 0 && attempts.isShortLived(request.leaseId())
                ? next.toBuilder().attributes(Map.of(LeaseSpec.SHORT_LIVED, "")).build()
                : next;
    }

    /**
     * Lets a claim last for the whole ttl if its waiter has only just joined. Then the waiter need not confirm it, which saves a write for each turn of
     * a busy key. But where a write can be seen before it is durable, the short claim tells each waiter that it has to confirm.
     */
    private LeaseRecord withWholeTurn(LeaseRecord released, LeaseRecord next) {
        if (next.generation() <= released.generation() || store.showsUnconfirmedWrites(key)) {
            return next;
        }
        boolean isOfJoiner = joiner.filter(own -> own.hasTurn(next)).isPresent();
        if (!isOfJoiner && !attempts.hasQueueFormedWithin(released, next.ttl().dividedBy(RECENT_PART_OF_TTL))) {
            return next;
        }
        return next.toBuilder()
                .claim(next.ttl())
                .expiresAt(next.acquiredAt().plus(next.ttl()))
                .mailbox(isOfJoiner ? "" : next.mailbox()) // the answer tells the joiner
                .build();
    }

    @Override
    boolean isOfHolder(LeaseRecord record) {
        return attempts.issued(request.leaseId()) || !names(record);
    }

    @Override
    void applied(LeaseRecord before, LeaseRecord next, long sentNanos) {
        if (attempts.followedOther(request.leaseId()) && !next.namesLease()) {
            records.forget(key); // probably another will have it again, and a read costs less than a refused write
        }
    }

    private boolean names(LeaseRecord record) {
        return record.leaseId().equals(Optional.of(request.leaseId()));
    }
}
