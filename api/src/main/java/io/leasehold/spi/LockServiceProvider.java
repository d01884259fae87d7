package io.leasehold.spi;

import io.leasehold.Capability;
import io.leasehold.FencingToken;
import io.leasehold.LeaseClock;
import io.leasehold.LeaseId;
import io.leasehold.LeaseRecord;
import io.leasehold.LossReason;
import io.leasehold.ProviderTraits;
import io.leasehold.ProviderTraits.WaitBound;
import io.leasehold.UnsafeBackendException;
import io.leasehold.internal.lockservice.NotOffered;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;

/**
 * A provider over a server's own locks. A subclass implements three methods, and a {@link LockServiceFactory} gives it a scheme.
 *
 * <pre>{@code
 * class MyLocks extends LockServiceProvider {
 *     protected OptionalLong acquire(String key, LeaseId id, Duration ttl) throws Exception {
 *         return server.tryLock(key, id.toString(), ttl);   // the lock's number, or empty if another id has it
 *     }
 *
 *     protected boolean heartbeat(String key, LeaseId id, Duration ttl) throws Exception {
 *         return server.extendIfOwner(key, id.toString(), ttl);
 *     }
 *
 *     protected void release(String key, LeaseId id) throws Exception {
 *         server.unlockIfOwner(key, id.toString());
 *     }
 * }
 * }</pre>
 *
 * <p>The subclass has five duties, which the TCK proves:
 *
 * <ol>
 *   <li><b>One holder.</b> While a lease id has a key, all others are refused.
 *   <li><b>Growing tokens.</b> Each grant of a key has a higher number than all before it, also after a release or an expiry.
 *   <li><b>Expiry.</b> A lock ends by itself, but not before its ttl has passed since the grant or the last heartbeat.
 *   <li><b>The same token for a repeated acquire</b> of the lease id that has the key.
 *   <li><b>A check of the owner</b> in heartbeat and release.
 * </ol>
 *
 * <p>The three methods run on threads of this class, many at once. They may block, and throw what the driver throws. At the caller's timeout, this class
 * interrupts the method and reports an unknown outcome. A grant that comes too late for its caller may block its key for one ttl.
 *
 * <p>Locks, waiting, fences and elections work on such a provider. Waiters poll, and have no order among clients. What needs a stored record is refused,
 * see {@link io.leasehold.LeaseClient#isLockService()}. If your server can compare and set, a {@code RecordStore} gives you all
 * features.
 */
public abstract class LockServiceProvider implements WriteLeaseProvider {

    private static final Duration MINIMUM_TTL = Duration.ofMillis(500);
    private static final Duration MAX_EXPIRY_DELAY = Duration.ofSeconds(2);
    private static final int MAX_CONCURRENT_REQUESTS = 64;

    /** A waiter begins with this pause, and slows down to an eighth of the ttl. */
    private static final Duration FIRST_POLL = Duration.ofMillis(25);

    private static final int POLLS_PER_TTL = 9;
    private static final WaitBound UNTIL_NEXT_POLL = new WaitBound(Duration.ofSeconds(1), 0.25);

    /** The server does not tell when a lock ends, so a caller is advised to come back after this part of its own ttl. */
    private static final int RETRY_PART_OF_TTL = 4;

    private final Capability[] capabilities;
    private final LockServiceCalls calls = new LockServiceCalls();

    /**
     * For subclasses.
     *
     * @param capabilities what the server keeps beyond the five duties, such as {@link Capability#SURVIVES_RESTART} if its numbers go on growing then
     */
    protected LockServiceProvider(Capability... capabilities) {
        this.capabilities = capabilities.clone();
    }

    /**
     * Tries once to lock the key for this lease id, and does not wait for another holder. If the answer is lost, the client calls this again with the same
     * id.
     *
     * @param key any text of up to 512 bytes in UTF-8. Keys that differ in any way are different locks
     * @param ttl how long the lock must last at least; round it up, and never down
     * @return the number of the grant, at least 1, also if this id had the key already. Empty if another id has it
     * @throws Exception if there is no answer. Throw {@link io.leasehold.LeaseUnavailableException} only if surely nothing has changed
     */
    protected abstract OptionalLong acquire(String key, LeaseId id, Duration ttl) throws Exception;

    @Override
    public final AcquireResult acquire(AcquireRequest request, Duration timeout) throws InterruptedException {
        requireNoTerm(request.term());
        if (request.reclaim() != AcquireRequest.Reclaim.NEVER) {
            throw NotOffered.error("minimum holds and reclaiming");
        }
        String key = request.key();
        Duration ttl = request.ttl();
        OptionalLong number = calls.run("acquire", key, timeout, () -> acquire(key, request.leaseId(), ttl));
        if (number.isEmpty()) {
            return new AcquireResult.HeldByOther(NotOffered.unknownHolder(key, ttl), ttl.dividedBy(RETRY_PART_OF_TTL));
        }
        if (number.getAsLong() < 1) {
            throw new UnsafeBackendException(
                    "the number that " + getClass().getName() + " has granted for '" + key + "'",
                    Long.toString(number.getAsLong()),
                    "at least 1");
        }
        FencingToken token = new FencingToken(1, number.getAsLong());
        return new AcquireResult.Granted(
                new LeaseGuard(key, request.leaseId(), request.holder(), token, ttl, endOf(ttl)));
    }

    /**
     * Lets the lock last for the ttl from now on, if this lease id has it. It never takes a free key.
     *
     * @param ttl that of the acquire
     * @return false if the server says that this id does not have the key. The holder then loses its lease at once
     * @throws Exception if there is no answer; the client tries again
     */
    protected abstract boolean heartbeat(String key, LeaseId id, Duration ttl) throws Exception;

    @Override
    public final HeartbeatResult heartbeat(Heartbeat beat, Duration timeout) throws InterruptedException {
        requireNoTerm(beat.currentTerm());
        LeaseGuard held = beat.guard();
        String key = held.key();
        Duration ttl = held.ttl();
        return calls.run("heartbeat", key, timeout, () -> heartbeat(key, held.leaseId(), ttl))
                ? new HeartbeatResult.StillHeld(
                        new LeaseGuard(key, held.leaseId(), held.holder(), held.token(), ttl, endOf(ttl)))
                : new HeartbeatResult.Lost(LossReason.MISSING, Optional.empty());
    }

    /**
     * Frees the key if this lease id has it, and otherwise does nothing. The client may call this twice, and also for an acquire that got no answer.
     *
     * @throws Exception if there is no answer; the client tries again
     */
    protected abstract void release(String key, LeaseId id) throws Exception;

    /** Answers {@link ReleaseResult.Released} also if the lease id held nothing, because a lock service remembers no former holders. */
    @Override
    public final ReleaseResult release(ReleaseRequest request, Duration timeout) throws InterruptedException {
        if (request.successor().isPresent()) {
            throw NotOffered.error("hand-over");
        }
        return calls.run("release", request.key(), timeout, () -> {
            release(request.key(), request.leaseId());
            return new ReleaseResult.Released();
        });
    }

    private static void requireNoTerm(long term) {
        if (term != 1) {
            throw NotOffered.error("terms");
        }
    }

    /** For people to read; it decides nothing. */
    private static Instant endOf(Duration ttl) {
        return Instant.ofEpochMilli(LeaseClock.system().wallMillis()).plus(ttl);
    }

    /** Closes the driver. Called once; the default does nothing. */
    protected void disconnect() {}

    /** {@return the shortest ttl that the client accepts; 500 ms unless overridden} Does not block. */
    protected Duration minimumTtl() {
        return MINIMUM_TTL;
    }

    /** {@return how long the lock of a dead holder may outlast twice its ttl; 2 seconds unless overridden} The TCK waits so long. Does not block. */
    protected Duration maxExpiryDelay() {
        return MAX_EXPIRY_DELAY;
    }

    /** Returns 64 unless overridden. If the driver has a smaller pool, name its size, so that heartbeats find a connection. */
    @Override
    public OptionalInt maxConcurrentRequests() {
        return OptionalInt.of(MAX_CONCURRENT_REQUESTS);
    }

    @Override
    public final ProviderTraits traits() {
        return ProviderTraits.of(minimumTtl(), capabilities)
                .withPollInterval(FIRST_POLL)
                .withWaiting(UNTIL_NEXT_POLL, new WaitBound(maxExpiryDelay(), 1), POLLS_PER_TTL);
    }

    @Override
    public final boolean isLockService() {
        return true;
    }

    /**
     * Is not offered.
     *
     * @throws UnsupportedOperationException always
     */
    @Override
    public final Optional<LeaseRecord> inspect(String key, Duration timeout) {
        throw NotOffered.error("reading who holds a key");
    }

    /** Interrupts the calls that are under way, and calls {@link #disconnect()}. */
    @Override
    public final void close() {
        if (calls.close()) {
            disconnect();
        }
    }
}
