package io.leasehold.client;

import io.leasehold.Durations;
import io.leasehold.FencingToken;
import io.leasehold.LeaseEvent;
import io.leasehold.LeaseEvent.Refused.Outcome;
import io.leasehold.LeaseException;
import io.leasehold.LeaseId;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.UnsafeBackendException;
import io.leasehold.client.ValidityClock.Start;
import io.leasehold.client.ValidityClock.ValidityWindow;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest.Patience;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest.Reclaim;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest.Turn;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult.HeldByOther;
import io.leasehold.spi.WriteLeaseProvider.LeaseGuard;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Acquires keys for the callers of this client.
 *
 * <ol>
 *   <li>The calling thread sends an attempt with a new lease id. The client notes the time before it sends the request.
 *   <li>If the answer is lost, it sends the same attempt again (rule 10.5). If no answer comes, it gives the attempt up, so that nothing of it remains
 *       (rule 10.6). If a later attempt finds its grant before that has succeeded, it takes the key back.
 *   <li>A grant becomes a lease if its window is still open, and if its token is above all that were seen before.
 *   <li>If somebody else has the key, {@link Waiters} puts the caller into the {@link WaitQueue} of the key. Only the first caller there sends requests, and has a place in the
 *       queue of the record. So clients take turns however many threads they have (rules 9.1 to 9.5).
 *   <li>If this client has the key itself, that caller piggybacks on its release: one write frees the key and joins the queue ({@link Piggyback}).
 * </ol>
 */
final class Acquirer {

    /** How often an attempt is sent before it is given up: once, and twice more if its answer was lost at once. */
    private static final int SENDS = 3;

    /** How many new attempts follow each other while the key changes hands between them. */
    private static final int ATTEMPTS = 16;

    /** A turn may have used up this part of its ttl before the application gets it. */
    private static final int SOON_PART_OF_TTL = 10;

    private final ProviderConnection provider;
    private final ClientThreads threads;
    private final ValidityClock clock;
    private final OpenCalls calls;
    private final Supplier<LeaseId> leaseIds;
    private final HeldLeases leases;
    private final Releaser releaser;
    private final KeyCache keys = new KeyCache();
    private final Terms terms;

    Acquirer(
            ProviderConnection provider,
            ClientThreads threads,
            ValidityClock clock,
            OpenCalls calls,
            Supplier<LeaseId> leaseIds,
            HeldLeases leases,
            Releaser releaser) {
        this.provider = provider;
        this.threads = threads;
        this.clock = clock;
        this.calls = calls;
        this.leaseIds = leaseIds;
        this.leases = leases;
        this.releaser = releaser;
        this.terms = new Terms(provider, threads);
    }

    /** Tries once for a caller that does not wait. Null if somebody else has the key. */
    @Nullable
    HeldLease tryNow(PendingAcquire caller) throws InterruptedException {
        return calls.run(() -> tryFor(caller, false, null));
    }

    /**
     * Replaces a lease that the caller's thread has closed in its open transaction. After a release, a waiter would get the key before the commit. Null if
     * that is not possible; then the old lease is released, and the caller asks as any other.
     */
    @Nullable
    HeldLease tryInPlaceOf(UncommittedKeys.Kept own, PendingAcquire caller) throws InterruptedException {
        HeldLease closed = own.lease;
        HeldLease next = null;
        if (!provider.isLockService() && !closed.isFreed && !closed.holdLeft().isPositive()) {
            try {
                next = calls.run(
                        () -> tryFor(caller, false, closed.guard.token().generation()));
            } catch (LeaseUnavailableException | LeaseOutcomeUnknownException e) {
                if (caller.timeLeft() <= 0) {
                    throw e;
                }
            }
        }
        if (next == null) {
            own.free();
        } else {
            own.replacedBy(next);
        }
        return next;
    }

    private @Nullable HeldLease tryFor(PendingAcquire caller, boolean waits, @Nullable Long ownGeneration)
            throws InterruptedException {
        calls.requireNotClosed(); // again, now that close() waits for this call
        String key = caller.spec.key();
        Long toReclaim = ownGeneration;
        LeaseRecord changed = null;
        for (int tries = 0; tries < ATTEMPTS && (tries == 0 || !caller.isOverdue()); tries++) {
            Attempt attempt = next(caller, toReclaim, waits && toReclaim == null);
            toReclaim = null; // each answer is judged anew: the next holder may be another caller of this client
            boolean keepsPlace = false;
            try {
                AcquireResult result = sendToOpenStore(attempt);
                if (result instanceof AcquireResult.Granted turn && isUnconfirmed(turn)) {
                    attempt = attempt.confirming(clock.start());
                    result = send(attempt);
                }
                switch (result) {
                    case AcquireResult.Granted granted -> {
                        return accept(attempt, granted);
                    }
                    case AcquireResult.Fenced fenced -> {
                        refused(attempt, Outcome.FENCED, "term " + fenced.attempted() + " behind " + fenced.current());
                        terms.adopt(caller.spec, fenced, caller.requestTimeout());
                    }
                    case AcquireResult.Spent spent -> {
                        changed = spent.record();
                        refused(attempt, Outcome.SPENT, "generation " + changed.generation());
                        keys.see(changed);
                        if (caller.meetsLivingHolder(changed)
                                && !releaser.givenUp.hasLastGrant(changed, caller.holder)) {
                            caller.refused(new HeldByOther(changed, Duration.ZERO));
                            return null;
                        }
                    }
                    case HeldByOther held -> {
                        changed = held.record();
                        keys.see(changed);
                        keepsPlace = attempt.placeIn(changed).isPresent();
                        if (attempt.termIsUnpublished(changed)) {
                            continue;
                        }
                        if (attempt.request.reclaim() == Reclaim.OWN_HOLDER || !mayReclaim(attempt, changed)) {
                            refuse(attempt, held, keepsPlace);
                            return null;
                        }
                        toReclaim = changed.generation();
                    }
                }
            } catch (LeaseUnavailableException e) {
                keepsPlace = attempt.request.turn().isLater() && !attempt.isGivenUp; // surely nothing changed
                throw e;
            } finally {
                if (keepsPlace) {
                    caller.place.set(attempt);
                } else {
                    keys.attemptEnded(attempt.request.leaseId());
                }
            }
        }
        if (changed == null) {
            throw new LeaseUnavailableException("'" + key + "' changed hands during each try; none was granted");
        }
        if (releaser.givenUp.hasLastGrant(changed, caller.holder)) {
            throw new LeaseUnavailableException(
                    "'" + key + "' had a grant that this client has given up, and no time was left to replace it");
        }
        // others were granted the key during each try, so it is theirs as much as if one of them had kept it
        caller.refused(new HeldByOther(changed, Duration.ZERO));
        return null;
    }

    private void refuse(Attempt attempt, HeldByOther held, boolean keepsPlace) {
        if (!keepsPlace) {
            refused(
                    attempt,
                    Outcome.HELD_BY_OTHER,
                    String.valueOf(held.record().holder().orElse(null)));
        }
        attempt.caller.spec.onHeldByOther().accept(held.record());
        attempt.caller.refused(held);
    }

    /** A claim lasts a quarter of the ttl, so the client confirms it before the application gets it. */
    private static boolean isUnconfirmed(AcquireResult.Granted granted) {
        return granted.lasts().compareTo(granted.guard().ttl()) < 0;
    }

    private boolean mayReclaim(Attempt attempt, LeaseRecord record) {
        return isOfPredecessor(attempt.caller, record)
                || (releaser.givenUp.blocksOnly(attempt, record) && !provider.isLockService());
    }

    /** Never a lease that this JVM issued, and only before this client held the key itself. */
    private boolean isOfPredecessor(PendingAcquire caller, LeaseRecord record) {
        return caller.spec.reclaims()
                && !keys.seen(record.key()).grantedHere()
                && record.holder().filter(caller.holder::equals).isPresent()
                && !keys.isOurs(record);
    }

    /**
     * The attempt to send now: the one that has a place in the queue of the record, or a new one.
     *
     * @param toReclaim the attempt may replace the lease of this generation, and no later one
     * @param queues whether the caller waits, so that the attempt may take a place
     */
    private Attempt next(PendingAcquire caller, @Nullable Long toReclaim, boolean queues) {
        LeaseSpec spec = caller.spec;
        long term = terms.termOf(spec); // the application's code: if it fails, the caller keeps its place
        Attempt inQueue = queues ? caller.place.getAndSet(null) : null;
        // all copies of a snapshot know the lease id of an attempt from before it, so none may use that id
        if (inQueue != null && inQueue.request.term() == term && !clock.isBeforeCheckpoint(inQueue.joined)) {
            return inQueue.piggybackAnswer == null ? askAgain(inQueue) : inQueue;
        }
        if (inQueue != null) {
            leaveQueue(inQueue);
        }
        Start start = clock.start(); // must precede the new id, or a checkpoint between them would go unseen
        AcquireRequest request = new AcquireRequest(
                spec.key(),
                leaseIds.get(),
                toReclaim == null ? keys.seen(spec.key()).generation() : toReclaim,
                caller.holder,
                caller.timing.publishedTtl(),
                term,
                toReclaim == null ? Reclaim.NEVER : Reclaim.OWN_HOLDER,
                RecordAttributes.of(spec),
                queues && !caller.waitsOutHolder() ? Turn.JOIN : Turn.NONE,
                queues ? caller.patience() : caller.updated(Patience.ENDLESS));
        caller.offeredTurns = request.patience().turns();
        keys.attemptBegins(request.leaseId());
        threads.emit(() -> new LeaseEvent.AttemptSent(
                request.key(), request.leaseId(), request.term(), start.nano(), spec.isShortLived()));
        return new Attempt(caller, request, start);
    }

    /** A turn that comes soon needs no write. A later one would have too little of its window left. */
    private Attempt askAgain(Attempt inQueue) {
        Timing timing = inQueue.caller.timing;
        ValidityWindow window = ValidityWindow.of(inQueue.joined, timing, timing.publishedTtl());
        long used = window.length() - clock.remaining(window);
        boolean isSoon = used < timing.ttl().toNanos() / SOON_PART_OF_TTL;
        return isSoon ? inQueue.awaiting() : inQueue.confirming(clock.start());
    }

    private AcquireResult sendToOpenStore(Attempt attempt) throws InterruptedException {
        PendingAcquire caller = attempt.caller;
        boolean isInRecord =
                attempt.piggybackAnswer != null || attempt.request.turn().isLater();
        if (provider.isSilent()) {
            terms.metOutage();
        }
        try {
            provider.requireOffered(caller.spec); // again, because the client may have connected only since the call
            terms.requireOpen(caller.spec, attempt.request.term(), caller.requestTimeout());
        } catch (InterruptedException | RuntimeException e) {
            abandon(attempt, isInRecord, e);
            throw e;
        }
        AcquireResult brought = attempt.piggybackAnswer;
        attempt.piggybackAnswer = null;
        AcquireResult result = brought != null ? brought : send(attempt);
        try {
            provider.requireOffered(caller.spec);
            terms.answered(caller.spec, result, caller.requestTimeout());
        } catch (InterruptedException | RuntimeException e) {
            abandon(attempt, true, e);
            throw e;
        }
        return result;
    }

    private void abandon(Attempt attempt, boolean isInRecord, Exception why) {
        refused(
                attempt,
                why instanceof UnsafeBackendException ? Outcome.FENCED : Outcome.UNAVAILABLE,
                String.valueOf(why.getMessage()));
        if (isInRecord) {
            giveUp(attempt);
        }
    }

    private AcquireResult send(Attempt attempt) throws InterruptedException {

        while (true) {
            long sentAt = clock.nanoTime();
            boolean isSent = false;
            try (Admission.Place place = admit(attempt.caller)) {
                if (place.hasWaited()) {
                    attempt.admitted(clock.start());
                    sentAt = clock.nanoTime();
                }
                isSent = true;
                attempt.timeout = place.timeout();
                AcquireResult result = provider.acquire(attempt.request, attempt.takesAnyGeneration(), place);
                boolean waits = result instanceof HeldByOther held
                        && attempt.placeIn(held.record()).isPresent();
                if (waits && attempt.request.turn() == Turn.JOIN) {
                    attempt.caller.turns.joinedAfter(clock.nanoTime() - sentAt);
                }
                if (attempt.mayHaveHappened && !waits && !(result instanceof AcquireResult.Granted)) {
                    giveUp(attempt);
                }
                return result;
            } catch (LeaseUnavailableException e) {
                attempt.caller.requestFailedAfter(isSent ? clock.nanoTime() - sentAt : 0);
                refused(attempt, Outcome.UNAVAILABLE, String.valueOf(e.getMessage()));
                if (!attempt.mayHaveHappened) {
                    throw e;
                }
                noAnswer(attempt, sentAt, e);
            } catch (LeaseOutcomeUnknownException e) {
                attempt.caller.requestFailedAfter(clock.nanoTime() - sentAt);
                refused(attempt, Outcome.UNKNOWN, String.valueOf(e.getMessage()));
                attempt.mayHaveHappened = true;
                noAnswer(attempt, sentAt, e);
            } catch (InterruptedException | RuntimeException e) {
                if (isSent || attempt.mayHaveHappened || attempt.request.turn().isLater()) {
                    giveUp(attempt);
                } else {
                    refused(attempt, Outcome.UNAVAILABLE, e.toString());
                }
                throw e;
            }
        }
    }

    private Admission.Place admit(PendingAcquire caller) throws InterruptedException {
        return provider.admit(caller.spec.key(), caller.requestTimeout(), Duration.ofNanos(caller.timeLeft()));
    }

    /** Returns if the same attempt is to be sent again. Else gives the attempt up, and throws what the caller is told. */
    private void noAnswer(Attempt attempt, long sentAt, LeaseException cause) throws InterruptedException {
        attempt.sends++;
        Timing timing = attempt.caller.timing;
        ValidityWindow window = ValidityWindow.of(attempt.start, timing, timing.publishedTtl());
        long left = attempt.caller.timeLeft();
        boolean isSlow = timing.isSlow(clock.nanoTime() - sentAt);
        // a driver may need seconds to notice a dead connection, and a caller that tries once has no other chance
        boolean hasBrokenOff = attempt.sends == 1 && clock.nanoTime() - sentAt < attempt.timeout.toNanos() / 10 * 9;
        if ((!isSlow || hasBrokenOff)
                && attempt.sends < SENDS
                && attempt.caller.timeForRequests().toNanos() > 0
                && clock.covers(window)) {
            return;
        }
        String what = "acquire of '" + attempt.request.key() + "' got no answer and ";
        // each error of a lock service's driver ends here, even a wrong password
        String why = provider.isLockService() ? "; the last error: " + cause.getMessage() : "";
        String otherwise = "; if it was granted, it expires within " + Durations.rounded(attempt.request.ttl()) + why;
        if (isSlow || left < Releaser.longestRelease(timing).toNanos()) {
            giveUp(attempt);
            throw new LeaseOutcomeUnknownException(what + "is given up in the background" + otherwise, cause);
        }
        attempt.isGivenUp = true;
        try {
            releaser.giveUpNow(attempt.request.key(), attempt.request.leaseId(), timing);
        } catch (LeaseUnavailableException | LeaseOutcomeUnknownException e) {
            e.addSuppressed(cause);
            throw new LeaseOutcomeUnknownException(what + "could not be given up" + otherwise, e);
        }
        throw new LeaseUnavailableException(what + "was given up; nothing of it remains" + why, cause);
    }

    private void giveUp(Attempt attempt) {
        attempt.isGivenUp = true;
        releaser.giveUp(attempt.request.key(), attempt.request.leaseId(), attempt.caller.timing);
    }

    private HeldLease accept(Attempt attempt, AcquireResult.Granted granted) {
        LeaseGuard guard = granted.guard();
        ValidityWindow window = ValidityWindow.of(attempt.start, attempt.caller.timing, granted.lasts());
        if (!clock.covers(window) || clock.isBeforeCheckpoint(attempt.joined)) {
            refused(attempt, Outcome.TOO_LATE, guard.token().toString());
            giveUp(attempt);
            throw new LeaseUnavailableException(
                    "'%s' was granted, but the answer came after the window of %s and was given back"
                            .formatted(guard.key(), Durations.text(Duration.ofNanos(window.length()))));
        }
        if (!keys.admit(guard.key(), guard.token())) {
            FencingToken highest = keys.seen(guard.key()).highest();
            refused(attempt, Outcome.TOKEN_REPEATED, guard.token() + " after " + highest);
            giveUp(attempt);
            throw new UnsafeBackendException(
                    "the token granted for '" + guard.key() + "'",
                    guard.token() + ", so the store lost its memory",
                    "one above " + highest + ", which was seen before: "
                            + (provider.isLockService()
                                    ? "raise the counter of the lock service"
                                    : "raise the term. To do so, "
                                            + Terms.cure(Objects.requireNonNull(highest)
                                                    .term())));
        }
        return leases.granted(attempt.caller, guard, window);
    }

    private void refused(Attempt attempt, Outcome outcome, String detail) {
        threads.emit(() -> new LeaseEvent.Refused(
                attempt.request.key(), attempt.request.leaseId(), outcome, detail, clock.nanoTime()));
    }

    /** As {@link #tryNow}, for a caller that waits: takes a place in the queue of the record, and later the turn that comes to it. */
    @Nullable
    HeldLease tryInQueue(PendingAcquire caller) throws InterruptedException {
        return calls.run(() -> {
            try {
                return tryFor(caller, true, null);
            } finally {
                if (caller.result.isDone()) {
                    giveUpPlace(caller); // the caller went away during the request
                }
            }
        });
    }

    /** The first attempt of a caller without a place, for a release to send. */
    Attempt joining(PendingAcquire caller) {
        return next(caller, null, true);
    }

    /** The caller's next try takes the answer. If there is no such try, the attempt is given up as any other that has a place. */
    void joined(Attempt attempt, AcquireResult answer) {
        attempt.piggybackAnswer = answer;
        attempt.caller.place.set(attempt);
        if (attempt.caller.result.isDone()) {
            giveUpPlace(attempt.caller);
        }
    }

    /** The release that carried the attempt has failed. Returns what its caller is told if its timeout ends now. */
    LeaseException notJoined(Attempt attempt, Throwable cause) {
        if (cause instanceof LeaseUnavailableException nothingChanged) {
            refused(attempt, Outcome.UNAVAILABLE, String.valueOf(cause.getMessage()));
            keys.attemptEnded(attempt.request.leaseId());
            return nothingChanged;
        }
        refused(attempt, Outcome.UNKNOWN, String.valueOf(cause.getMessage()));
        leaveQueue(attempt);
        return new LeaseOutcomeUnknownException(
                "acquire of '" + attempt.request.key() + "' got no answer and is given up in the background", cause);
    }

    /** Callers are about to give up their places. A client that closes waits until the result was run. */
    Runnable beginToLeave() {
        return calls.begin();
    }

    /** The caller waits no longer. If its turn has come meanwhile, the key goes to the next. */
    void giveUpPlace(PendingAcquire caller) {
        Attempt inQueue = caller.place.getAndSet(null);
        if (inQueue != null) {
            leaveQueue(inQueue);
        }
    }

    private void leaveQueue(Attempt inQueue) {
        keys.attemptEnded(inQueue.request.leaseId());
        giveUp(inQueue);
    }
}
