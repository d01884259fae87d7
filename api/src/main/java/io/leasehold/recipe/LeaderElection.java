package io.leasehold.recipe;

import io.leasehold.FencingToken;
import io.leasehold.HolderId;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseSpec;
import io.leasehold.LossReason;
import io.leasehold.Watch;
import io.leasehold.internal.lockservice.NotOffered;
import io.leasehold.recipe.internal.election.Candidate;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/**
 * A candidate for the leadership of a key. One candidate leads at a time. When it gives up or dies, another one is elected.
 *
 * <p>The election calls its listener on one thread, {@code leasehold-election-KEY}: {@link Listener#onElected}, then
 * {@link Listener#onDeposed}, then the next {@code onElected}. Two calls never overlap. The thread is a daemon, starts with the
 * election and has ended when {@link #close()} returns, so being elected needs no new thread.
 *
 * <p>Only {@link #close()} of the election or of the client ends the election. After any error, the candidate logs it and asks again
 * one second later: when the server cannot be reached, when the term is behind, when the term supplier throws.
 *
 * <p>All methods may be called from any thread, also from the listener.
 */
public final class LeaderElection implements AutoCloseable {

    static final WorkGuard UNGUARDED = (lease, stop) -> Watch.NONE;

    private final LeaseClient client;
    private final String key;
    final Candidate candidate;

    LeaderElection(LeaseClient client, LeaseSpec spec, WorkGuard guard, Listener listener) {
        this.client = client;
        this.key = spec.key();
        this.candidate = new Candidate(client, spec, guard, listener);
    }

    private LeaderElection(LeaseClient client, LeaseSpec spec, WorkGuard guard, Callback onStart, Callback onStop) {
        this.client = client;
        this.key = spec.key();
        this.candidate = new Candidate(client, spec, guard, lease -> leadBetween(onStart, onStop, lease));
    }

    /** Starts or stops work that has threads of its own. */
    @FunctionalInterface
    public interface Callback {

        /**
         * Runs on the election's thread.
         *
         * @param lease the leadership; pass its fence with every write
         * @throws Exception is logged
         */
        void run(Lease lease) throws Exception;
    }

    /** What a candidate does with its leadership. */
    @FunctionalInterface
    public interface Listener {

        /**
         * Leads. This method may block for as long as it leads. It resigns by returning or by throwing an exception. The election
         * interrupts the thread when the leadership ends for another reason, and campaigns again only after this method has returned.
         * Code that an interrupt cannot stop, such as a blocking read of a socket, can be stopped from {@link Lease#ended()}.
         *
         * <p>An exception is logged, and the candidate asks for the key again one second later. A candidate whose method returns within a second logs a
         * warning once, and pauses for the rest of that second.
         *
         * @param lease the leadership; pass its fence with every write
         * @throws Exception resigns; {@link InterruptedException} is the usual way to end
         */
        void onElected(Lease lease) throws Exception;

        /**
         * The leadership is over. The election calls this once after each {@link #onElected}, when that has returned. If this process
         * gave the leadership up, it still holds the key, and frees it after this method.
         *
         * @param token the token of the lease that was elected
         * @param reason RESIGNED if this process gave the leadership up
         */
        default void onDeposed(FencingToken token, LossReason reason) {}
    }

    /**
     * Starts a candidate. This call does not wait for the server. It throws what the spec's term supplier throws.
     *
     * @param client not closed by the election
     * @param spec what to lead; its attributes are published for the observers
     * @param listener what to do with the leadership
     * @return a candidate to be closed
     * @throws IllegalArgumentException naming the value and the limit; nothing was sent
     * @throws IllegalStateException if the client is closed
     */
    public static LeaderElection start(LeaseClient client, LeaseSpec spec, Listener listener) {
        return startGuarded(client, spec, UNGUARDED, listener);
    }

    /**
     * Starts a candidate whose work has threads of its own, as with Curator's {@code LeaderLatch}. The process goes on leading after {@code onStart} has
     * returned. Otherwise this is {@link #start(LeaseClient, LeaseSpec, Listener)}.
     *
     * <pre>{@code
     * LeaderElection election = LeaderElection.start(
     *         leases, LeaseSpec.of("importer"), lease -> importer.start(lease.fence()), lease -> importer.stop());
     * try (election) {
     *     shutdown.await(); // your application runs
     * }
     * }</pre>
     *
     * @param onStart starts the work and returns. It is interrupted if the leadership ends meanwhile. An exception gives the leadership up
     * @param onStop stops the work, and returns when it has ended. It follows each {@code onStart} exactly once, also one that threw, and is not interrupted.
     *     Unless the lease was lost, or expires because the client was closed, nobody else is elected before it returns
     */
    public static LeaderElection start(LeaseClient client, LeaseSpec spec, Callback onStart, Callback onStop) {
        return startGuarded(client, spec, UNGUARDED, onStart, onStop);
    }

    /**
     * As {@link #start(LeaseClient, LeaseSpec, Listener)}, with a guard such as the watchdog.
     *
     * @param guard watches over each leadership, from before {@link Listener#onElected} until {@link Listener#onDeposed} has returned
     */
    public static LeaderElection startGuarded(LeaseClient client, LeaseSpec spec, WorkGuard guard, Listener listener) {
        return new LeaderElection(client, spec, guard, listener).begin();
    }

    /**
     * As {@link #start(LeaseClient, LeaseSpec, Callback, Callback)}, with a guard such as the watchdog.
     *
     * @param guard watches over each leadership, from before {@code onStart} until {@code onStop} has returned
     */
    public static LeaderElection startGuarded(
            LeaseClient client, LeaseSpec spec, WorkGuard guard, Callback onStart, Callback onStop) {
        Objects.requireNonNull(onStart, "onStart is null");
        Objects.requireNonNull(onStop, "onStop is null");
        return new LeaderElection(client, spec, guard, onStart, onStop).begin();
    }

    private void leadBetween(Callback onStart, Callback onStop, Lease lease) throws Exception {
        candidate.leadBetween(onStart, onStop, lease);
    }

    LeaderElection begin() {
        candidate.handle = this;
        candidate.begin();
        return this;
    }

    /** What is led. */
    public String key() {
        return key;
    }

    /**
     * Whether this process leads now, by its own clock.
     *
     * @return false as soon as the lease is not valid any more
     */
    public boolean isLeader() {
        return candidate.isLeader();
    }

    /**
     * Blocks until this process leads. This is for tests and one-off programs. A leader's work belongs in its callbacks, because only they are
     * stopped when the leadership ends.
     *
     * <p><b>This does not wait for the callbacks.</b> If you close the election right after it, they are interrupted or never run. To wait for their
     * work, let them complete a future. After {@link #resign()} or {@link #handOver}, first wait for that result: until then, this process still leads.
     *
     * <p>False means that this process is a standby, which is no error: it stays a candidate, and can be elected at any time until you close the
     * election. So do not let a service wait here before it reports that it is ready.
     *
     * <p>The wait counts on the client's clock, and sends no request. A call from the election's listener, {@code onStart} or {@code onStop} does
     * not wait, because the next leadership follows that callback.
     *
     * @param maxWait zero does not wait
     * @return true as soon as {@link #isLeader()} is; false when the time is over, or when the election or its client is closed
     * @throws IllegalArgumentException if the time is negative
     * @throws InterruptedException if the thread is interrupted while it has to wait; the election goes on
     */
    public boolean awaitLeadership(Duration maxWait) throws InterruptedException {
        return candidate.await(candidate::isLeader, maxWait, true);
    }

    /**
     * Who leads, with holder, token and attributes, as last seen. No I/O. A leader that died is named until another is elected.
     *
     * @return empty if nobody was seen to lead
     * @throws UnsupportedOperationException on a {@linkplain LeaseClient#isLockService lock service}
     */
    public Optional<LeaseRecord> leader() {
        return candidate.leader();
    }

    /**
     * Follows who leads. Processes that do not campaign use {@link LeaseClient#watch} with the same key.
     *
     * @param observer gets each different state seen, on the client's callback executor; nobody leads if it names no lease
     * @return to end it; otherwise it ends with the client
     */
    public Watch observe(Consumer<LeaseRecord> observer) {
        return client.watch(key, observer);
    }

    /**
     * Gives the leadership up and campaigns again; whoever asks first is next, possibly this process.
     *
     * @return completes when the key was freed: true if this call ended a leadership, false if there was none to end;
     *     exceptionally with what {@link Lease#release()} threw, in which case the key frees when the ttl has passed
     */
    public CompletionStage<Boolean> resign() {
        return candidate.giveUp(Optional.empty());
    }

    /**
     * Gives the leadership up in favour of a named candidate: the key stays reserved for it for one ttl, in which all others are
     * refused, and is then open to all. This process campaigns again.
     *
     * @param successor the holder id of the successor's client or spec
     * @return completes when the key was freed: true if it is reserved now, false if this process did not lead; exceptionally with
     *     what {@link Lease#handOver} threw, in which case the key is free or frees when the ttl has passed
     */
    public CompletionStage<Boolean> handOver(HolderId successor) {
        NotOffered.requireRecords(client, "hand-over");
        return candidate.giveUp(Optional.of(successor));
    }

    /**
     * Ends the campaign and gives up a leadership. Waits until the listener has returned and the key was freed, for as long as that
     * takes, except that an interrupt ends the waiting (and stays set), and that a call from inside the listener does not wait.
     *
     * <p>A candidate that does not lead waits until its place in the queue is gone, so the process may exit next. If the store does not answer, that takes
     * five seconds at most.
     *
     * <p>It also stops waiting for a listener that cannot return: one that is inside {@code System.exit}, or that waits for a lock of the thread which closes.
     * The key is then left to expire, also if you close the client next.
     */
    @Override
    public void close() {
        candidate.close(List::of, () -> false);
    }
}
