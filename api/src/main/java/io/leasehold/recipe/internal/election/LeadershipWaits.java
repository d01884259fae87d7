package io.leasehold.recipe.internal.election;

import io.leasehold.LeaseClient;
import io.leasehold.recipe.internal.Waits;
import io.leasehold.spi.Deadline;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.function.BooleanSupplier;

/** The threads of the application that wait until a candidate leads. Thread-safe. */
public final class LeadershipWaits {

    private final LeaseClient client;
    private final CompletableFuture<Void> closed;

    /** The result of each waiting thread, and the condition that makes it true. */
    private final Map<CompletableFuture<Boolean>, BooleanSupplier> waiting = new ConcurrentHashMap<>();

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
        waiting.put(result, leads); // must precede the check, or a wake between the two would be missed
        try {
            check(result, leads);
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
            check(result, leads);
            return result.getNow(false);
        } finally {
            waiting.remove(result);
        }
    }

    /** Ends the waits whose condition holds now. It decides on this thread, so that no waiter misses a short leadership. */
    public void wake() {
        waiting.forEach(this::check);
    }

    private void check(CompletableFuture<Boolean> result, BooleanSupplier leads) {
        if (closed.isDone()) {
            result.complete(false);
        } else if (leads.getAsBoolean()) {
            result.complete(true);
        }
    }
}
