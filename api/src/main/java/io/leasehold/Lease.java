package io.leasehold;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The live handle of a grant: an object, not a property of a thread. It is kept alive in the background until it is released,
 * closed, lost, or no longer reachable.
 *
 * <p>The holder computes its validity itself: by default, 80 % of the ttl from the moment before it sent the last request that
 * was confirmed. A thread that was paused after asking {@link #isHeld()} may be wrong when it goes on, which is why each write
 * carries the {@link #fence()} to a resource that checks it.
 *
 * <p>Thread-safe. {@code LOST} and {@code RELEASED} are final.
 */
public interface Lease extends AutoCloseable {

    /** What is leased. */
    String key();

    /** The grant's place in the order of grants; never changes. */
    FencingToken token();

    /** What to pass to the resource with each write. */
    Fence fence();

    /** The texts published with the lease, by name. */
    Map<String, String> attributes();

    /**
     * Whether the lease is held now. Computed from the clock at each call: no lock, no I/O, no allocation unless the
     * machine was suspended or a clock stepped. False from the end of the window on, whatever threads or timers do, and
     * never true again after that.
     */
    boolean isHeld();

    /** How the lease stands now. */
    LeaseState state();

    /** How long the lease is held if no further heartbeat is confirmed; zero if it is not held. */
    Duration remaining();

    /**
     * Checks that the lease is held for that long. Call this before each side effect that takes time.
     *
     * @throws LeaseLostException if less remains, or the lease is over; it may still be held for a shorter time
     */
    void requireHeld(Duration minRemaining);

    /**
     * Replaces {@link LeaseSpec#atMostFor} for a job that knows that it needs longer. Sends nothing.
     *
     * @param fromNow positive
     * @throws LeaseLostException if the lease is over
     */
    void holdAtMostFor(Duration fromNow);

    /**
     * Replaces {@link LeaseSpec#minimumHold}. Sends nothing.
     *
     * @param fromNow from zero to the provider's largest ttl
     * @throws LeaseLostException if the lease is over
     */
    void holdAtLeastFor(Duration fromNow);

    /**
     * Completes once with the reason when the lease ends, on a thread of the client, which may be blocked. Before that,
     * {@link #isHeld()} is false. The reason is RESIGNED if this process gave the lease up. The client keeps the lease
     * alive for the caller of this method, even if this handle is garbage-collected.
     *
     * <p>An action may take its time, close a recipe or call {@code System.exit}. It holds up neither the recipe that stops the work, nor the actions
     * on the results of other calls of this method. From the 64th call on, all calls for one lease share a result.
     */
    CompletionStage<LossReason> ended();

    /**
     * Gives the lease up. {@link #isHeld()} is false before the request is sent, and no heartbeat follows.
     * May be repeated, also after an exception: then it asks again. A lease that was lost is not an error: release
     * it when its work has ended, or others wait for its ttl. Ends
     * within five seconds, whatever the ttl.
     *
     * @throws InterruptedException if the thread is interrupted; the lease is over here and the release goes on in the background
     * @throws LeaseUnavailableException if the back end could not be asked; the key frees when the ttl has passed
     * @throws LeaseOutcomeUnknownException if no answer came; the key is free or frees when the ttl has passed
     */
    void release() throws InterruptedException;

    /**
     * Does the same as {@link #release()} without blocking, for event loops and reactive code. {@link #isHeld()} is false when this method returns.
     * {@link LeaseClient#close()} waits for the release.
     *
     * @return completes on a thread of the client when the key is free, and fails with what {@link #release()} would throw. Cancelling it does not
     *     stop the release
     */
    CompletableFuture<Void> releaseAsync();

    /**
     * Gives the lease up in favour of a named holder: the key stays reserved for it for one ttl, and is then open to all.
     *
     * @param successor the holder id that the successor's client was given
     * @throws InterruptedException as {@link #release()}
     * @throws LeaseLostException if the lease was over before: there was nothing to hand over
     */
    void handOver(HolderId successor) throws InterruptedException;

    /**
     * As {@link #release()}, but never throws, logs what went wrong, and keeps the thread's interrupt flag.
     *
     * <p>With {@code leasehold-spring}, a lease that is closed inside a Spring transaction ends at once, but its key stays taken until that transaction has
     * ended, for five seconds at most. The same thread can acquire it again meanwhile. Permits and read-write leases do not wait.
     */
    @Override
    void close();

    /** How a lease stands, as far as this process can know. */
    enum LeaseState {
        /** Held, and the last heartbeat was confirmed in time. */
        SAFE,
        /** Held, but a heartbeat was missed: finish or save what must not be interrupted. */
        AT_RISK,
        /** Not held any more; final. */
        LOST,
        /** Given up by this process; final. */
        RELEASED
    }
}
