package io.leasehold.recipe.internal.locks;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.leasehold.Lease;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseClock;
import io.leasehold.spi.Deadline;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** Repeats a check of a lock's owners while threads wait for it, because nothing announces that a thread has died. Thread-safe. */
public final class OwnerPoll {

    private static final Duration PERIOD = Duration.ofMillis(100);
    private static final Duration MAX_WAIT_FOR_RELEASE = Duration.ofSeconds(1);

    private final LeaseClient client;
    private final Runnable check;

    @GuardedBy("this")
    private int waiters;

    @GuardedBy("this")
    private boolean isScheduled;

    public OwnerPoll(LeaseClient client, Runnable check) {
        this.client = client;
        this.check = check;
    }

    /** Checks once on this thread, and then on a thread of the client until {@link #endWait}. */
    public void beginWait() {
        check.run();
        synchronized (this) {
            waiters++;
            schedule();
        }
    }

    /**
     * Whether a lock passes on because its thread has ended. A young lock does not, much as the key of a crashed process stays taken.
     *
     * @param firstTtl ends one ttl after the thread got the lock
     */
    public static boolean isAbandoned(Thread owner, Lease lease, Deadline firstTtl) {
        return !owner.isAlive() && (firstTtl.isOver() || !lease.isHeld());
    }

    /** Waits a moment for the release of a dead owner's lease: a single try then finds the key free, and a silent store holds up no caller for long. */
    public static void awaitBriefly(CompletableFuture<?> release) {
        boolean isInterrupted = Thread.interrupted(); // an earlier interrupt must not change what tryLock() returns
        try {
            Object unused = new Deadline(MAX_WAIT_FOR_RELEASE, LeaseClock.system()).await(release);
        } catch (CompletionException e) {
            // the client goes on in the background
        } catch (InterruptedException e) {
            isInterrupted = true;
        }
        if (isInterrupted) {
            Thread.currentThread().interrupt();
        }
    }

    public synchronized void endWait() {
        waiters--;
    }

    @GuardedBy("this")
    private void schedule() {
        if (!isScheduled) {
            CompletableFuture<Void> unused = client.schedule(this::poll, PERIOD);
            isScheduled = true;
        }
    }

    private void poll() {
        synchronized (this) {
            isScheduled = false;
            if (waiters == 0) {
                return;
            }
            schedule();
        }
        check.run();
    }
}
