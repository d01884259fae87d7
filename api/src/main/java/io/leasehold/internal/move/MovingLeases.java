package io.leasehold.internal.move;

import io.leasehold.Fence;
import io.leasehold.HolderId;
import io.leasehold.LeaseClient;
import io.leasehold.LeaseEvent;
import io.leasehold.LeaseId;
import io.leasehold.LeaseListener;
import io.leasehold.LossReason;
import io.leasehold.Watch;
import io.leasehold.internal.SerialExecutor;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

/** The leases of a client that moves. It turns the events of their parts into those of whole leases. Thread-safe. */
final class MovingLeases {

    private final LeaseClient next;
    private final SerialExecutor events;
    private final List<LeaseListener> listeners = new CopyOnWriteArrayList<>();

    /** By the lease id of each part. */
    private final Map<LeaseId, Entry> byPart = new ConcurrentHashMap<>();

    /** Weak, so that the clients notice a lease which the application has dropped. */
    private record Entry(Fence fence, List<LeaseId> parts, WeakReference<MovingLease> lease) {}

    MovingLeases(LeaseClient next, Executor callbacks) {
        this.next = next;
        this.events = new SerialExecutor(callbacks);
    }

    Watch listen(LeaseListener listener) {
        listeners.add(listener);
        AtomicBoolean isOpen = new AtomicBoolean(true); // the listener may have been added twice
        return () -> {
            if (isOpen.getAndSet(false)) {
                listeners.remove(listener);
            }
        };
    }

    void emit(LeaseEvent event) {
        listeners.forEach(listener -> events.execute(() -> listener.onEvent(event)));
    }

    /** Tells of a lease that the application is about to get. */
    void granted(MovingLease lease, HolderId holder, Duration waited) {
        long now = next.clock().nanoTime();
        Duration remaining = lease.leastOfParts();
        emit(new LeaseEvent.Granted(lease.fence(), holder, now + remaining.toNanos(), waited, now));
        List<LeaseId> parts =
                lease.parts().stream().map(part -> part.fence().leaseId()).toList();
        Entry entry = new Entry(lease.fence(), parts, new WeakReference<>(lease));
        parts.forEach(part -> byPart.put(part, entry));
    }

    void end(Fence fence, LossReason reason, Duration held) {
        Entry entry = byPart.remove(fence.leaseId());
        if (entry != null) {
            entry.parts().forEach(byPart::remove);
            long now = next.clock().nanoTime();
            emit(
                    reason == LossReason.RESIGNED
                            ? new LeaseEvent.Released(fence, held, now)
                            : new LeaseEvent.Lost(
                                    fence,
                                    reason,
                                    held,
                                    now,
                                    Optional.ofNullable(entry.lease().get())
                                            .map(MovingLease::explanation)
                                            .orElse("")));
        }
    }

    List<MovingLease> all() {
        return byPart.values().stream()
                .distinct()
                .flatMap(entry -> Stream.ofNullable(entry.lease().get()))
                .toList();
    }

    /** Takes an event of the new store's client. Attempts have the lease ids that their leases get. Does not block. */
    void onNew(LeaseEvent event) {
        switch (event) {
            case LeaseEvent.Extended extended -> partExtended(extended);
            case LeaseEvent.AttemptSent _, LeaseEvent.Refused _, LeaseEvent.ReleaseAnswered _ -> emit(event);
            case LeaseEvent.Granted _,
                    LeaseEvent.BeatMissed _,
                    LeaseEvent.Lost _,
                    LeaseEvent.Released _,
                    LeaseEvent.CapabilityWithdrawn _ -> onEither(event);
        }
    }

    /** Takes an event of either client. Does not block. */
    void onEither(LeaseEvent event) {
        switch (event) {
            case LeaseEvent.CapabilityWithdrawn _ -> emit(event);
            case LeaseEvent.BeatMissed missed -> partMissedBeat(missed);
            case LeaseEvent.Lost lost -> partEnded(lost.fence(), lost.reason(), lost.held());
            case LeaseEvent.Released released -> partEnded(released.fence(), LossReason.RESIGNED, released.held());
            case LeaseEvent.AttemptSent _,
                    LeaseEvent.Granted _,
                    LeaseEvent.Refused _,
                    LeaseEvent.Extended _,
                    LeaseEvent.ReleaseAnswered _ -> {}
        }
    }

    private void partExtended(LeaseEvent.Extended extended) {
        Entry entry = byPart.get(extended.fence().leaseId());
        MovingLease lease = entry == null ? null : entry.lease().get();
        if (lease != null) {
            long now = next.clock().nanoTime();
            Duration remaining = lease.leastOfParts();
            emit(new LeaseEvent.Extended(lease.fence(), now + remaining.toNanos(), extended.took(), now));
        }
    }

    private void partMissedBeat(LeaseEvent.BeatMissed missed) {
        Entry entry = byPart.get(missed.fence().leaseId());
        if (entry != null) {
            emit(new LeaseEvent.BeatMissed(
                    entry.fence(), missed.remaining(), missed.took(), missed.cause(), missed.nanoTime()));
        }
    }

    private void partEnded(Fence part, LossReason reason, Duration held) {
        Entry entry = byPart.get(part.leaseId());
        if (entry == null) {
            return;
        }
        MovingLease lease = entry.lease().get();
        if (lease == null) {
            end(entry.fence(), reason, held);
        } else {
            soon(
                    () -> { // not here, where the client may hold its locks
                        boolean unused = lease.settle();
                    });
        }
    }

    /** Runs a task on a thread of the client, or on the closing thread if the client closes first. */
    void soon(Runnable task) {
        AtomicBoolean isBegun = new AtomicBoolean();
        Runnable once = () -> {
            if (!isBegun.getAndSet(true)) {
                task.run();
            }
        };
        CompletableFuture<Void> unused = schedule(once, Duration.ZERO).exceptionally(error -> {
            once.run();
            return null;
        });
    }

    /** Runs a task on a thread of the client, unless the client closes first. */
    void later(Runnable task, Duration delay) {
        CompletableFuture<Void> unused = schedule(task, delay);
    }

    private CompletableFuture<Void> schedule(Runnable task, Duration delay) {
        try {
            return next.schedule(task, delay);
        } catch (IllegalStateException e) {
            return CompletableFuture.failedFuture(e);
        }
    }
}
