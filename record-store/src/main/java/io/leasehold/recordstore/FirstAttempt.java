package io.leasehold.recordstore;

import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseException;
import io.leasehold.LeaseOutcomeUnknownException;
import io.leasehold.LeaseRecord;
import io.leasehold.recordstore.CasLoop.Found;
import io.leasehold.recordstore.RecordCache.Known;
import io.leasehold.recordstore.RecordStore.Life;
import io.leasehold.recordstore.RecordStore.Stored;
import io.leasehold.recordstore.RecordStore.Version;
import io.leasehold.recordstore.RecordStore.Written;
import io.leasehold.spi.LeaseRules;
import io.leasehold.spi.LeaseRules.Moment;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest;
import io.leasehold.spi.WriteLeaseProvider.AcquireRequest.Turn;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult;
import java.time.Duration;
import java.util.Optional;

/**
 * Saves the read before the grant of a key that another client had last. Used by one thread, once.
 *
 * <p>An attempt that was never sent cannot be late yet, so it may follow any generation. The store counts the generation itself
 * ({@link RecordStore#grantIfIdle}), or tells the version cheaply ({@link RecordStore#peek}). If the key is not simply free, the {@link AcquireCall} goes on.
 */
final class FirstAttempt {

    private final Protocol protocol;
    private final AcquireRequest request;
    private final String key;
    private final AcquireCall call;

    FirstAttempt(Protocol protocol, AcquireRequest request, Duration timeout) {
        this.protocol = protocol;
        this.request = request;
        this.key = request.key();
        this.call = new AcquireCall(protocol, request, timeout);
    }

    AcquireResult run() throws InterruptedException {
        Optional<Known> known = call.recall();
        if (key.equals(LeaseAdmin.CLEANUP) || !mayBeIdle(known)) {
            return call.run();
        }
        Optional<Known> free = known.filter(last -> isFree(last.record()));
        if (!protocol.store.canGrantIfIdle(key)) {
            return free.isPresent() ? call.run() : afterPeek();
        }
        Life life = protocol.store.life(key);
        return free.isEmpty() || isPlain(free.get().record(), life) ? grantIfIdle(free, life) : call.run();
    }

    /** Only a guess, so the wall clock may take part. For a key that is held or new, the other way is cheaper. */
    private boolean mayBeIdle(Optional<Known> known) {
        if (known.isEmpty()) {
            return request.seenGeneration() > 0 || !protocol.expectsNewKeys();
        }
        LeaseRecord last = known.get().record();
        return isFree(last)
                || (request.turn() == Turn.NONE
                        && last.session().isEmpty()
                        && last.expiresAt().isBefore(protocol.wallTime()));
    }

    private static boolean isFree(LeaseRecord record) {
        return LeaseRules.signOfLife(record).isEmpty();
    }

    /** Whether the grant takes nothing from this free record but its generation. The store does not look at a record of the known version. */
    private boolean isPlain(LeaseRecord free, Life life) {
        return free.generation() > 0
                && free.generation() < Long.MAX_VALUE
                && free.term() == request.term()
                && free.revoked().isEmpty()
                && !free.lastReleased().equals(Optional.of(request.leaseId()))
                && life.leastGeneration(free) <= free.generation() + 1
                && !protocol.isOfAnotherLife(free);
    }

    private AcquireResult grantIfIdle(Optional<Known> known, Life life) throws InterruptedException {
        long generation = known.map(last -> last.record().generation()).orElse(1L);
        LeaseRecord blank = new LeaseRecord.Builder(key).generation(generation).build();
        LeaseRecord grant = call.grantAfter(blank, life).toBuilder()
                .generation(generation + 1)
                .build();
        Duration left = call.timeLeft();
        protocol.attempts.attempted(request.leaseId(), protocol.clock.nanoTime(), false);
        protocol.records.forget(key);
        Written answer;
        try {
            answer = protocol.store.grantIfIdle(grant, known.map(Known::version).orElse(Version.ABSENT), left);
        } catch (InterruptedException | LeaseException e) {
            throw e;
        } catch (Exception e) {
            // no read could show that it will never be applied, so the client repeats the attempt or gives it up
            throw new LeaseOutcomeUnknownException(call.what() + ": a write got no answer (" + e + ")", e);
        }
        if (answer.version().isEmpty()) {
            return call.runAfter(answer);
        }
        LeaseRecord granted = answer.current().orElseThrow().record();
        protocol.records.learn(granted, answer.version().get());
        return LeaseRules.acquire(granted, request, new Moment(granted.ttl(), granted.acquiredAt()))
                .result();
    }

    /** The client must see a record of a lower term, because the store may have lost data. */
    private AcquireResult afterPeek() throws InterruptedException {
        Optional<Stored> free = call.peek()
                .filter(old -> isFree(old.record()))
                .filter(old ->
                        old.record().term() == request.term() || old.record().generation() == request.seenGeneration());
        if (free.isEmpty()) {
            return call.run();
        }
        call.adopt(free.get().record());
        return call.runFrom(new Found(free.get().record(), free.get().version()));
    }
}
