package io.leasehold.spring;

import io.leasehold.Fence;
import io.leasehold.Lease;
import io.leasehold.spring.internal.scope.LeaseScope;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/**
 * The lease that the calling thread works under. A {@link Leased} method enters it, and so does the start of a {@link LeaderOnly} bean.
 * It follows work into executors that are Spring beans. For other threads there is {@link #propagate(Runnable)}. Reactive code and coroutines change their thread, so they take a parameter of type {@link Lease} or
 * {@link Fence} instead.
 */
public final class CurrentLease {

    private CurrentLease() {}

    /**
     * Finds the innermost lease.
     *
     * @return empty if the thread works under no lease; the lease may be over
     */
    public static Optional<Lease> find() {
        return LeaseScope.current();
    }

    /**
     * The lease's fence, to be passed to a resource that checks it.
     *
     * @return key, token and lease id
     * @throws IllegalStateException if the thread works under no lease
     */
    public static Fence fence() {
        return find().map(Lease::fence)
                .orElseThrow(
                        () -> new IllegalStateException(
                                "this thread runs no @Leased method; in reactive code or a coroutine, give that method a Fence parameter"));
    }

    /**
     * Lets the calling thread work under a lease that another framework has acquired, so that its transactions are fenced.
     *
     * @param lease not released by this class
     * @return to be called at the end, on the same thread
     */
    public static Runnable enter(Lease lease) {
        return LeaseScope.enter(lease, Optional.empty());
    }

    /**
     * Lets a task write under the leases that the calling thread has now, on whatever thread it runs. The leases do not wait for the task: if it is
     * late, its fenced writes are refused.
     *
     * @param task for another thread
     * @return to be run in its place
     */
    public static Runnable propagate(Runnable task) {
        LeaseScope.Snapshot leases = LeaseScope.Snapshot.take();
        if (leases.leases().isEmpty()) {
            return task;
        }
        return () -> {
            Runnable leave = leases.enter();
            try {
                task.run();
            } finally {
                leave.run();
            }
        };
    }

    /**
     * As {@link #propagate(Runnable)}, for a task with a result.
     *
     * @param task for another thread
     * @param <T> its result
     * @return to be called in its place
     */
    public static <T extends @Nullable Object> Callable<T> propagate(Callable<T> task) {
        LeaseScope.Snapshot leases = LeaseScope.Snapshot.take();
        return () -> {
            Runnable leave = leases.enter();
            try {
                return task.call();
            } finally {
                leave.run();
            }
        };
    }
}
