package io.leasehold.client;

import io.leasehold.LeaseRecord;
import io.leasehold.client.ValidityClock.Start;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest.Turn;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult;
import java.time.Duration;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/** One lease id under way. One thread at a time uses it. */
final class Attempt {

    final PendingAcquire caller;
    final AcquireRequest request;

    /** Before the first request was sent that may have brought about the answer. The window counts from here. */
    Start start;

    /** As {@link #start}, of the request that took the place in the queue of the record. */
    final Start joined;

    /** Of its last request. */
    Duration timeout = Duration.ZERO;

    int sends;
    boolean mayHaveHappened;
    boolean isGivenUp;

    /** The answer that a release has brought for it, until its caller takes that instead of sending a request. */
    @Nullable
    AcquireResult piggybackAnswer;

    Attempt(PendingAcquire caller, AcquireRequest request, Start start) {
        this(caller, request, start, start);
    }

    private Attempt(PendingAcquire caller, AcquireRequest request, Start start, Start joined) {
        this.caller = caller;
        this.request = request;
        this.start = start;
        this.joined = joined;
    }

    /** Asks whether its turn has come. That counts from before it joined: the record was written later, and the grant later still. */
    Attempt awaiting() {
        return new Attempt(caller, laterRequest(Turn.AWAIT), joined, joined);
    }

    /** Asks whether its turn has come, and confirms it with a write that counts from now. */
    Attempt confirming(Start now) {
        return new Attempt(caller, laterRequest(Turn.CONFIRM), now, joined);
    }

    private AcquireRequest laterRequest(Turn turn) {
        return new AcquireRequest(
                request.key(),
                request.leaseId(),
                request.seenGeneration(),
                request.holder(),
                request.ttl(),
                request.term(),
                request.reclaim(),
                request.attributes(),
                turn,
                caller.updated(request.patience()));
    }

    /** The attempt has waited for its admission. If nothing that it has sent can bring the grant, that wait does not shorten the lease. */
    void admitted(Start now) {
        if (sends == 0 && request.turn() != Turn.AWAIT) {
            start = now;
        }
    }

    /** Only its first request may. And a caller that waits out a dead holder has to learn that the key has changed hands. */
    boolean takesAnyGeneration() {
        return sends == 0 && !request.turn().isLater() && !caller.waitsOutHolder();
    }

    /** How many are in front of it in the queue of the record; empty if it is not there. */
    OptionalInt placeIn(LeaseRecord record) {
        return record.placeOf(request.leaseId());
    }

    /** The attempt had not seen the current generation, so its higher term was not published; the next has, and is (rule 4.3). */
    boolean termIsUnpublished(LeaseRecord record) {
        return record.term() < request.term() && record.generation() != request.seenGeneration();
    }
}
