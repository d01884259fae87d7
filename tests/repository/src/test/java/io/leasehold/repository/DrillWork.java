package io.leasehold.repository;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongPredicate;

/** Counts the work that all instances of a {@link Drill} do, and lets the drill hold that work up. It also has their queue of messages. */
public final class DrillWork {

    private final List<Long> queue = new ArrayList<>();
    private final List<Long> done = new ArrayList<>();
    private final Map<Thread, Long> lastOfThread = new HashMap<>();
    private CompletableFuture<Void> mayGoOn = CompletableFuture.completedFuture(null);
    private int begun;
    private int toHold;

    DrillWork() {}

    /** Code of the application. */
    public interface Task {
        void run() throws Exception;
    }

    public void perform(long order) {
        begin();
        finish(order);
    }

    /** Counts the order only if the write returns. */
    public void perform(long order, Task write) throws Exception {
        beginIgnoringInterrupt();
        write.run();
        finish(order);
    }

    /** Blocks while the drill holds the work up. Like a read of a socket, it leaves an interrupt for later. */
    public void begin() {
        enter().join();
    }

    /** Also swallows the interrupt, so that only a gate can stop what follows. */
    public void beginIgnoringInterrupt() {
        begin();
        Thread.interrupted();
    }

    private synchronized CompletableFuture<Void> enter() {
        begun++;
        return toHold-- > 0 ? mayGoOn : CompletableFuture.completedFuture(null);
    }

    public synchronized void finish(long order) {
        done.add(order);
        lastOfThread.put(Thread.currentThread(), order);
    }

    public synchronized void send(long order) {
        queue.add(order);
        notifyAll();
    }

    /** Waits for a message, and removes it from the queue. */
    public synchronized long receive(LongPredicate isWanted) throws InterruptedException {
        while (!Thread.interrupted()) {
            for (int i = 0; i < queue.size(); i++) {
                if (isWanted.test(queue.get(i))) {
                    return queue.remove(i);
                }
            }
            wait();
        }
        throw new InterruptedException();
    }

    /** Handles messages until the thread is interrupted. */
    public void consume() throws InterruptedException {
        while (true) {
            perform(receive(any -> true));
        }
    }

    /** Whether the work that the drill wants to hold up has arrived. */
    public synchronized boolean isHeldUp() {
        return toHold <= 0 && !mayGoOn.isDone();
    }

    synchronized void holdUpNext(int count) {
        toHold = count;
        mayGoOn = new CompletableFuture<>();
    }

    synchronized void letGo() {
        mayGoOn.complete(null);
    }

    synchronized int begun() {
        return begun;
    }

    synchronized List<Long> done() {
        return List.copyOf(done);
    }

    synchronized boolean hasThisThreadFinished(long order) {
        return lastOfThread.remove(Thread.currentThread(), order);
    }
}
