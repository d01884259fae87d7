package io.leasehold.examples.wallet;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Keeps four customers booking on a few accounts, and two sending more messages than the partner allows. */
final class Load implements AutoCloseable {

    private static final int BOOKERS = 4;
    private static final int SENDERS = 2;

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<Future<?>> callers = new ArrayList<>();
    private volatile boolean isOver;

    private interface Request {
        void make(String key, Random random) throws InterruptedException;
    }

    Load(Customers customers, List<Long> accounts, long seed) {
        for (int i = 0; i < BOOKERS; i++) {
            repeat(seed, (key, random) -> customers.book(anyBooking(key, accounts, random)));
        }
        for (int i = 0; i < SENDERS; i++) {
            repeat(seed, (key, _) -> Customers.statusSoon(customers.sendMessage(accounts.getFirst(), key)));
        }
    }

    static Booking anyBooking(String key, List<Long> accounts, Random random) {
        int first = random.nextInt(accounts.size());
        int second = (first + random.nextInt(1, accounts.size())) % accounts.size();
        long cents = random.nextInt(1, 100);
        return random.nextBoolean()
                ? Booking.deposit(key, accounts.get(first), cents)
                : Booking.transfer(key, accounts.get(first), accounts.get(second), cents);
    }

    private void repeat(long seed, Request request) {
        int caller = callers.size();
        Random random = new Random(seed + caller);
        Callable<Integer> loop = () -> {
            int requests = 0;
            while (!isOver) {
                request.make("caller-" + caller + "-" + requests++, random);
                Thread.sleep(100); // leaves processor time for the heartbeats of three JVMs
            }
            return requests;
        };
        callers.add(threads.submit(loop));
    }

    /** Returns when each customer's last booking is acknowledged. */
    void finish() throws InterruptedException, ExecutionException {
        isOver = true;
        for (Future<?> caller : callers) {
            caller.get();
        }
    }

    @Override
    public void close() {
        isOver = true;
        threads.shutdownNow();
    }
}
