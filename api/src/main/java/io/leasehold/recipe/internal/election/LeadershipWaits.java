package io.leasehold.recipe.internal.election;

import io.leasehold.LeaseClient;
import io.leasehold.recipe.internal.Waits;
import io.leasehold.spi.Deadline;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.function.BooleanSupplier;

/** The threads of the application that wait until a candidate leads. Thread-safe. */
public final class LeadershipWaits {

    private final LeaseClient client;
    private final CompletableFuture<Void> closed;
    private final Set<Waiter> waiting = ConcurrentHashMap.newKeySet();

    /** The result of a waiting thread, and the condition that makes it true. */
    private record Waiter(CompletableFuture<Boolean> result, BooleanSupplier leads) {}

    LeadershipWaits(LeaseClient client, CompletableFuture<Void> closed) {
        this.client = client;
        this.closed = closed;
        CompletableFuture<Void> unused = closed.thenRun(this::wake);
    }

    /**
     * Blocks until the condition holds, the time is over, or the election or its client is closed.
     *
     * @param mayBlock false for a thread that the next leadership has to wait for
     */
    boolean await(BooleanSupplier leads, Duration maxWait, boolean mayBlock) throws InterruptedException {
        Deadline wait = Deadline.ofWait(maxWait, client.clock());
        CompletableFuture<Boolean> result = new CompletableFuture<>();
        Waiter waiter = new Waiter(result, leads);
        waiting.add(waiter); // must precede the check, or a wake between the two would be missed
        try {
            check(waiter);
            if (result.isDone() || !mayBlock || wait.isOver() || client.isClosed()) {
                return result.getNow(false);
            }
            CompletableFuture<Void> timer = Waits.timer(client, wait.left());
            try {
                Object unused = CompletableFuture.anyOf(result, timer).get();
            } catch (ExecutionException clientClosed) {
                return false;
            } finally {
                timer.cancel(false);
            }
            check(waiter);
            return result.getNow(false);
        } finally {
            waiting.remove(waiter);
        }
    }

    /** Ends the waits whose condition holds now. It decides on this thread, so that no waiter misses a short leadership. */
    public void wake() {
        waiting.forEach(this::check);
    }

    private void check(Waiter waiter) {
        if (closed.isDone()) {
            waiter.result.complete(false);
        } else if (waiter.leads.getAsBoolean()) {
            waiter.result.complete(true);
        }
    }
}
