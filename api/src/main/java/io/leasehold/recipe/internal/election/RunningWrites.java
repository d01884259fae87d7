package io.leasehold.recipe.internal.election;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.leasehold.Lease;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Admits the writes of a single writer, and tells when they have returned. Callers that are refused delay nothing. Thread-safe. */
public final class RunningWrites {

    /** How many writes each thread is inside. */
    @GuardedBy("this")
    private final Map<Thread, Integer> depths = new HashMap<>();

    @GuardedBy("this")
    private CompletableFuture<Void> drained = CompletableFuture.completedFuture(null);

    private volatile @Nullable Lease admitting;

    /** Admits writes from now on. Those under the former lease must have returned. */
    public synchronized void admitUnder(Lease lease) {
        drained = new CompletableFuture<>();
        admitting = lease;
    }

    public boolean isAdmitting() {
        Lease lease = admitting;
        return lease != null && lease.isHeld();
    }

    /** Empty if the write is refused. Otherwise this thread must call {@link #leave}. */
    public synchronized Optional<Lease> enter() {
        Optional<Lease> lease = Optional.ofNullable(admitting);
        if (lease.isPresent()) {
            depths.merge(Thread.currentThread(), 1, Integer::sum);
        }
        return lease;
    }

    public synchronized void leave() {
        Thread thread = Thread.currentThread();
        if (!depths.remove(thread, 1)) {
            depths.merge(thread, -1, Integer::sum);
        }
        completeIfDrained();
    }

    /** Admits no more writes. Completes when those under way have returned. */
    public synchronized CompletableFuture<Void> drain() {
        admitting = null;
        completeIfDrained();
        return drained;
    }

    @GuardedBy("this")
    private void completeIfDrained() {
        if (admitting == null && depths.isEmpty()) {
            drained.complete(null);
        }
    }

    public synchronized Collection<Thread> threads() {
        return List.copyOf(depths.keySet());
    }
}
