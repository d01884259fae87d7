package io.leasehold.spring.internal.call;

import io.leasehold.spring.internal.scope.Holding;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import reactor.core.scheduler.Schedulers;

/**
 * Lends the leases that a reactive transaction keeps after their methods have ended to its further calls with the same key, one call at a time. Those
 * calls would otherwise wait for a release that waits for them. Thread-safe.
 */
final class IdleLeases {

    private final Map<String, Queue<Holding>> idle = new HashMap<>();
    private final Map<String, Queue<CompletableFuture<Optional<Holding>>>> waiting = new HashMap<>();

    /** Completes a new future when a lease of the key is idle, unless the store is faster. The caller is then a user of that lease. */
    synchronized void lendTo(String key, CompletableFuture<Optional<Holding>> caller) {
        Queue<Holding> leases = queueOf(idle, key);
        while (!leases.isEmpty()) {
            Holding holding = leases.remove();
            if (tryUse(holding)) {
                caller.complete(Optional.of(holding));
                return;
            }
        }
        queueOf(waiting, key).add(caller);
    }

    /** Passes a lease whose method has ended to the next caller. */
    synchronized void offer(String key, Holding holding) {
        Queue<CompletableFuture<Optional<Holding>>> callers = queueOf(waiting, key);
        callers.removeIf(CompletableFuture::isDone);
        if (callers.isEmpty()) {
            queueOf(idle, key).add(holding);
        } else if (tryUse(holding)) {
            CompletableFuture<Optional<Holding>> next = callers.remove();
            // on this thread, each further method would deepen the stack
            Schedulers.boundedElastic().schedule(() -> {
                if (!next.complete(Optional.of(holding))) {
                    CompletableFuture<Void> unused = holding.releaseAsync();
                    offer(key, holding);
                }
            });
        }
    }

    private static boolean tryUse(Holding holding) {
        return holding.lease().isHeld() && holding.tryRetain();
    }

    private static <T> Queue<T> queueOf(Map<String, Queue<T>> queues, String key) {
        return queues.computeIfAbsent(key, unused -> new ArrayDeque<>(1));
    }
}
