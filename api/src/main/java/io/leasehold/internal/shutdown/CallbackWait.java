package io.leasehold.internal.shutdown;

import io.leasehold.LeaseClient;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.lang.management.ThreadMXBean;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Waits for callbacks of the application for as long as they take, unless they can never return while this thread waits.
 *
 * <p>That is so if a callback is inside {@code System.exit}, which waits for the shutdown hooks, or if it waits for this thread: for one of its locks, or
 * in another such wait. A callback that is only slow is never given up.
 */
public final class CallbackWait {

    private static final Logger LOG = LoggerFactory.getLogger(LeaseClient.class);
    private static final long POLL_MILLIS = 100;

    /** {@code Runtime.exit} is among the top frames of a thread that is inside it. */
    private static final int FRAMES_OF_EXIT = 32;

    /** Whom each thread in {@link #await} waits for, by its id. */
    private static final Map<Long, Supplier<Collection<Thread>>> WAITING = new ConcurrentHashMap<>();

    private CallbackWait() {}

    /**
     * Blocks until the future is done, and returns true. Returns false if all that is left are callbacks that cannot return.
     *
     * @param callers gives the threads that run those callbacks now; none while something else is still to be done
     */
    public static boolean await(Future<?> done, Supplier<Collection<Thread>> callers) throws InterruptedException {
        long own = Thread.currentThread().threadId();
        WAITING.put(own, callers);
        try {
            while (!isDoneSoon(done)) {
                Collection<Thread> threads = callers.get();
                if (!threads.isEmpty() && threads.stream().allMatch(CallbackWait::isStuck)) {
                    LOG.warn(
                            "stopped waiting for the application's code on {}, because it is inside System.exit or waits for this thread."
                                    + " If its lease is still held and the client closes first, the key is free after its ttl",
                            threads.stream().map(Thread::getName).distinct().toList());
                    return false;
                }
            }
            return true;
        } finally {
            WAITING.remove(own);
        }
    }

    private static boolean isDoneSoon(Future<?> done) throws InterruptedException {
        try {
            Object unused = done.get(POLL_MILLIS, TimeUnit.MILLISECONDS);
            return true;
        } catch (TimeoutException | ExecutionException e) {
            return done.isDone();
        }
    }

    /** Whether the thread runs no code of the application any more, because it has ended or is inside {@code System.exit}. */
    public static boolean hasStopped(Thread thread) {
        return !thread.isAlive() || isInExit(thread.getStackTrace());
    }

    private static boolean isStuck(Thread thread) {
        return isInExit(thread.getStackTrace())
                || waitsForEver(thread.threadId(), new HashSet<>())
                || VirtualExit.blocks(thread);
    }

    private static boolean isInExit(StackTraceElement[] stack) {
        return Stream.of(stack)
                .anyMatch(frame -> frame.getClassName().equals(Runtime.class.getName())
                        && frame.getMethodName().equals("exit"));
    }

    /** Another wait that meets {@code System.exit} ends by itself, so only the owner of a lock is checked for that. */
    private static boolean waitsForEver(long thread, Set<Long> seen) {
        if (thread == Thread.currentThread().threadId()) {
            return true;
        } else if (!seen.add(thread)) {
            return false;
        }
        return WAITING.getOrDefault(thread, List::of).get().stream()
                        .anyMatch(awaited -> waitsForEver(awaited.threadId(), seen))
                || ownerOfAwaitedLock(thread)
                        .filter(owner -> isInExit(owner.stack) || waitsForEver(owner.id, seen))
                        .isPresent();
    }

    @SuppressWarnings("ArrayRecordComponent") // why: it is never compared
    private record Owner(long id, StackTraceElement[] stack) {}

    private static Optional<Owner> ownerOfAwaitedLock(long thread) {
        try {
            ThreadMXBean threads = ManagementFactory.getThreadMXBean();
            ThreadInfo waiter = threads.getThreadInfo(thread);
            if (waiter == null
                    || waiter.getLockOwnerId() <= 0
                    || waiter.getThreadState() == Thread.State.TIMED_WAITING) {
                return Optional.empty();
            }
            // The owner of a virtual thread's monitor is its carrier, which counts as waiting for that thread. A
            // virtual
            // thread has no ThreadInfo.
            long id = waiter.getLockOwnerId();
            ThreadInfo owner = threads.getThreadInfo(id, FRAMES_OF_EXIT);
            return Optional.of(new Owner(id, owner == null ? new StackTraceElement[0] : owner.getStackTrace()));
        } catch (LinkageError | RuntimeException e) { // a runtime without java.management, or a native image
            return Optional.empty();
        }
    }
}
