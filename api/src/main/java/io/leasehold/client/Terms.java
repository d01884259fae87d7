package io.leasehold.client;

import io.leasehold.LeaseAdmin;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseException;
import io.leasehold.LeaseFencedException;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.UnsafeBackendException;
import io.leasehold.internal.CachedLowestTerm;
import io.leasehold.internal.Caches;
import io.leasehold.internal.move.MoveRecord;
import io.leasehold.internal.move.MoveTerm;
import io.leasehold.spi.WriteLeaseProvider.AcquireResult;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses the term of each attempt. A spec names its term, follows the lowest term of the store, or follows the latest one of its key. Thread-safe.
 *
 * <p>The client writes the lowest term back if the store has lost it. It uses no term with which it would get into a store that a move has closed or reserved.
 *
 * <p>The client keeps what it learns, and not the spec: one spec may serve clients of several stores, and must not carry the term of one into another.
 */
final class Terms {

    private static final Logger LOG = LoggerFactory.getLogger(LeaseClient.class);

    private static final Duration PAGE_TIMEOUT = Duration.ofSeconds(30);

    /** No move closes a store with this term or a lower one. */
    private static final long BELOW_ALL_MOVES = MoveRecord.TERM_STEP - 2;

    private final ProviderConnection provider;
    private final ClientThreads threads;
    private final AtomicLong known = new AtomicLong(1);

    /** Of the keys whose term is above the lowest one. Forgetting one costs a refusal. */
    private final Map<String, Long> latest = Caches.bounded(KeyCache.MOST_KEYS);

    /** The store had this term while it was open. A later move raises all keys above it, so up to here the store itself refuses. */
    private final AtomicLong admitted = new AtomicLong(BELOW_ALL_MOVES);

    /** The store's last move when the term was learnt. If that move had closed the store, the term has opened it again. */
    private volatile Optional<MoveRecord> learntAfter = Optional.empty();

    /** Whether the store has failed to answer since its term was read. */
    private final AtomicBoolean isInDoubt = new AtomicBoolean();

    /** Whether the term is written back, but some keys may lack it. */
    private final AtomicBoolean keysLackIt = new AtomicBoolean();

    Terms(ProviderConnection provider, ClientThreads threads) {
        this.provider = provider;
        this.threads = threads;
    }

    /** What an operator does about a lost term that no client knows. */
    static String cure(long seen) {
        return "run 'leasehold export FILE', and 'leasehold import FILE --term TERM' with a term above " + seen;
    }

    /** The term of the next attempt. Calls the application's supplier, if the spec has one. */
    long termOf(LeaseSpec spec) {
        long own = spec.term().getAsLong();
        if (spec.followsLatestTerm()) {
            return Math.max(Math.max(own, known.get()), latest.getOrDefault(spec.key(), 1L));
        }
        return spec.followsLowestTerm() ? known.get() : own;
    }

    /**
     * Follows a refusal for the term, and returns if the next attempt has the term that the key demands.
     *
     * @throws LeaseFencedException if the spec does not follow that term
     */
    void adopt(LeaseSpec spec, AcquireResult.Fenced fenced, Duration timeout) throws InterruptedException {
        if ((spec.followsLowestTerm() || spec.followsLatestTerm()) && hasReached(fenced.current(), timeout)) {
            return;
        }
        if (!spec.followsLatestTerm()) {
            throw new LeaseFencedException(
                    spec.key(),
                    fenced.attempted(),
                    fenced.current(),
                    spec.followsLowestTerm() ? "if the store has lost its lowest term, " + cure(fenced.current()) : "");
        }
        latest.put(spec.key(), fenced.current());
    }

    /**
     * Precedes each attempt. Sends a request only for a term that is higher than all before.
     *
     * @throws UnsafeBackendException if a move keeps this client out
     */
    void requireOpen(LeaseSpec spec, long term, Duration timeout) throws InterruptedException {
        if (term > admitted.get() && !(spec.term() instanceof MoveTerm)) {
            Optional<MoveRecord> move = move(timeout);
            if (move.isPresent() && !move.get().isOpen(1)) {
                move.get().requireOpen(stored(timeout));
            }
        }
    }

    /**
     * After a refusal: whether the whole store has reached the term that the key demands. If only the key has, the refusal stands.
     *
     * @throws UnsafeBackendException if a move has raised the term to keep this client out
     */
    private boolean hasReached(long demanded, Duration timeout) throws InterruptedException {
        if (known.get() < demanded) {
            long stored = stored(timeout);
            if (known.get() < stored) {
                Optional<MoveRecord> move = move(timeout);
                move.ifPresent(last -> last.requireOpen(stored));
                learntAfter = move;
                admitted.accumulateAndGet(stored, Math::max);
            }
            if (known.getAndAccumulate(stored, Math::max) < stored) {
                LOG.info("the lowest term of the store is {}; leases that name no term use it from now on", stored);
            }
        }
        return known.get() >= demanded;
    }

    /** The store may come back without its last writes. */
    void metOutage() {
        isInDoubt.set(true);
    }

    /**
     * Follows each answer to an attempt. Sends requests only if the store seems to have lost the term.
     *
     * @throws UnsafeBackendException if it has, and a move has closed the store since
     */
    void answered(LeaseSpec spec, AcquireResult result, Duration timeout) throws InterruptedException {
        if (spec.term() instanceof MoveTerm ofMove) {
            known.accumulateAndGet(ofMove.lowest(), Math::max);
            return;
        }
        switch (result) {
            case AcquireResult.Granted granted ->
                admitted.accumulateAndGet(granted.guard().token().term(), Math::max);
            case AcquireResult.HeldByOther held ->
                admitted.accumulateAndGet(held.record().term(), Math::max);
            case AcquireResult.Fenced _, AcquireResult.Spent _ -> {}
        }
        long term = known.get();
        if (term == 1) {
            return;
        }
        try {
            Optional<LeaseAdmin> admin = provider.admin();
            if (admin.isPresent() && (isInDoubt.getAndSet(false) || seemsLost(term, admin.get(), result))) {
                restore(term, admin.get(), timeout);
            }
        } catch (UnsafeBackendException e) {
            throw e;
        } catch (LeaseException e) {
            LOG.debug("the lowest term is checked again with the next acquire", e);
            metOutage();
        }
    }

    private static boolean seemsLost(long term, LeaseAdmin admin, AcquireResult result) {
        Optional<Long> cached = admin instanceof CachedLowestTerm cache ? cache.cachedLowestTerm() : Optional.empty();
        LeaseRecord record = switch (result) {
            case AcquireResult.Spent spent -> spent.record();
            case AcquireResult.HeldByOther held -> held.record();
            case AcquireResult.Granted _, AcquireResult.Fenced _ -> null;
        };
        // a key without a record may just be forgotten, and its first grant brings the cache up to date
        return cached.orElse(term) < term
                || (record != null && record.term() < term && (record.generation() > 0 || cached.isEmpty()));
    }

    private void restore(long term, LeaseAdmin admin, Duration timeout) throws InterruptedException {
        long stored = stored(timeout);
        if (stored < term) {
            Optional<MoveRecord> move = move(timeout);
            if (move.isPresent() && !move.equals(learntAfter) && !move.get().isOpen(stored)) {
                admitted.set(BELOW_ALL_MOVES);
                move.get().requireOpen(stored); // the higher term would open it
            }
            LOG.warn(
                    "the store has lost its lowest term {}, and this client writes it back. Tokens of the meantime may have been too low",
                    term);
            keysLackIt.set(true);
            LeaseRecord unused = admin.publishTerm(LeaseAdmin.CLEANUP, term, timeout);
        }
        if (keysLackIt.getAndSet(false)) {
            threads.request(() -> raiseKeys(term, admin));
        }
    }

    /** This reads all records, so no caller waits for it. */
    private void raiseKeys(long term, LeaseAdmin admin) {
        try {
            long unused = admin.raiseLowestTerm(term, PAGE_TIMEOUT, damage -> LOG.warn("{}", damage.getMessage()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (LeaseException e) {
            keysLackIt.set(true);
            metOutage();
        } catch (UnsupportedOperationException | IllegalStateException e) {
            LOG.warn("some keys may lack the lowest term; {}: {}", cure(term), e.toString());
        }
    }

    private long stored(Duration timeout) throws InterruptedException {
        return provider.inspect(LeaseAdmin.CLEANUP, timeout)
                .map(LeaseRecord::term)
                .orElse(1L);
    }

    private Optional<MoveRecord> move(Duration timeout) throws InterruptedException {
        return provider.inspect(MoveRecord.KEY, timeout).flatMap(MoveRecord::in);
    }
}
