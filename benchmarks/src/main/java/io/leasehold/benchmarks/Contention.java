package io.leasehold.benchmarks;

import io.leasehold.benchmarks.LockClient.Held;
import io.leasehold.benchmarks.WaiterBenchmarks.HandOvers;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Threads that all want one new key. Each holds it for a while or not at all, and asks again. */
final class Contention implements AutoCloseable {

    private static final Duration LAST_TURNS = Duration.ofSeconds(1);

    private final String key = LockBenchmarks.newKey();
    private final int threads;
    private final Duration hold;
    private final CountDownLatch withoutTurn;
    private final Callers callers;
    private volatile @Nullable HandOvers counted;
    private volatile boolean isOver;

    Contention(List<LockClient> clients, int threads) {
        this(clients, threads, Duration.ZERO);
    }

    /** Starts the threads, and spreads them over the clients. */
    Contention(List<LockClient> clients, int threads, Duration hold) {
        this.hold = hold;
        this.threads = threads;
        this.withoutTurn = new CountDownLatch(threads);
        this.callers = new Callers(threads, thread -> takeTurns(clients.get(thread % clients.size()), thread));
    }

    private void takeTurns(LockClient client, int thread) throws Exception {
        takeTurn(client, thread);
        withoutTurn.countDown();
        while (!isOver) {
            takeTurn(client, thread);
        }
    }

    private void takeTurn(LockClient client, int thread) throws Exception {
        Held held = client.acquire(key);
        HandOvers handOvers = counted;
        if (handOvers != null) {
            handOvers.granted(thread);
        }
        try {
            TimeUnit.NANOSECONDS.sleep(hold.toNanos());
        } finally {
            held.release();
        }
    }

    /** Waits until each thread has had the key, or the time is over. A library without a queue may never serve some of them. */
    void awaitTurnOfEach(Duration longest) throws InterruptedException {
        boolean unused = withoutTurn.await(longest.toNanos(), TimeUnit.NANOSECONDS);
    }

    /** Blocks for the span, and returns the grants within it. */
    HandOvers countFor(Duration span) throws InterruptedException {
        HandOvers handOvers = new HandOvers(threads);
        counted = handOvers;
        TimeUnit.NANOSECONDS.sleep(span.toNanos());
        counted = null;
        return handOvers;
    }

    /** Gives the waiters a moment for their last turn. Throws if a thread has failed. */
    void finish() throws InterruptedException, ExecutionException {
        finish(LAST_TURNS);
    }

    void finish(Duration limit) throws InterruptedException, ExecutionException {
        isOver = true;
        callers.await(limit);
    }

    @Override
    public void close() {
        isOver = true;
        callers.close();
    }
}
