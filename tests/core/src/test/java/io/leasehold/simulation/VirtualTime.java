package io.leasehold.simulation;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.PriorityQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import java.util.function.Consumer;

/**
 * Runs the events of one world in the order of their times, which are seconds. A task may block: it has a thread of its own. Only one thread runs at
 * a time, so a seed repeats a run exactly.
 *
 * <p>A thread that blocks goes on to run the next events itself. That needs half as many context switches as a central loop.
 */
final class VirtualTime {

    private static final double NANOS = 1e9;
    /** Virtual threads switch several times faster. */
    private static final ThreadFactory THREADS = Thread.ofVirtual().factory();

    private final PriorityQueue<Event> events = new PriorityQueue<>();
    private final Deque<Worker> idle = new ArrayDeque<>();
    private final List<Worker> workers = new ArrayList<>();
    private final List<Throwable> thrown = new ArrayList<>();
    private final Semaphore ended = new Semaphore(0);
    private long now;
    private long count;
    private boolean isOver;

    /** Something that will happen, unless it is cancelled. */
    static final class Event implements Comparable<Event> {
        private final long time;
        private final long number;
        private Runnable action;

        private Event(long time, long number, Runnable action) {
            this.time = time;
            this.number = number;
            this.action = action;
        }

        void cancel() {
            action = () -> {};
        }

        @Override
        public int compareTo(Event other) {
            return time == other.time ? Long.compare(number, other.number) : Long.compare(time, other.time);
        }
    }

    /** Unwinds the tasks that still block when the world ends. */
    private static final class WorldEnded extends Error {
        private static final long serialVersionUID = 1L;

        WorldEnded() {
            super("the world has ended", null, false, false);
        }
    }

    /** What an event has left for the loop to do. */
    private Runnable nextTask;

    private Worker nextWorker;

    private Worker running;

    private final class Worker implements Runnable {
        private final Semaphore go = new Semaphore(0);
        private Runnable task;

        @Override
        public void run() {
            go.acquireUninterruptibly();
            while (!isOver) {
                running = this;
                Runnable mine = task;
                task = null;
                perform(mine);
                runEvents(this, true);
            }
            ended.release();
        }
    }

    static Duration seconds(double seconds) {
        return Duration.ofNanos((long) (seconds * NANOS));
    }

    static double seconds(Duration duration) {
        return duration.toNanos() / NANOS;
    }

    double now() {
        return now / NANOS;
    }

    boolean isOver() {
        return isOver;
    }

    long nanos() {
        return now;
    }

    /** Schedules an action that does not block. */
    Event after(double delay, Runnable action) {
        Event event = new Event(now + (long) Math.ceil(Math.max(0, delay) * NANOS), count++, action);
        events.add(event);
        return event;
    }

    /** Starts a task that may block. This is the last thing that an event does. */
    void start(Runnable task) {
        nextTask = task;
    }

    /** Blocks the calling task until an event calls what {@code waker} was given, as the last thing that it does. */
    void await(Consumer<Runnable> waker) {
        if (!isOver) {
            Worker me = running;
            waker.accept(() -> nextWorker = me);
            runEvents(me, false);
            running = me;
        }
        if (isOver) {
            throw new WorldEnded();
        }
    }

    /** Lets time pass for the calling task. */
    void pass(double seconds) {
        await(wake -> after(seconds, wake));
    }

    /** Returns when this worker has something to do, or when the world has ended. */
    private void runEvents(Worker me, boolean isIdle) {
        while (!isOver) {
            Event event = events.remove();
            now = event.time;
            perform(event.action);
            Worker next = nextWorker;
            if (nextTask != null) {
                next = isIdle ? me : idleWorker();
                next.task = nextTask;
            }
            nextTask = null;
            nextWorker = null;
            if (next != null) {
                if (next != me) {
                    if (isIdle) {
                        idle.push(me);
                    }
                    next.go.release();
                    me.go.acquireUninterruptibly();
                }
                return;
            }
        }
    }

    private Worker idleWorker() {
        if (!idle.isEmpty()) {
            return idle.pop();
        }
        Worker worker = new Worker();
        workers.add(worker);
        THREADS.newThread(worker).start();
        return worker;
    }

    private void perform(Runnable action) {
        try {
            action.run();
        } catch (RuntimeException | Error e) {
            if (!isOver) {
                thrown.add(e);
            }
        }
    }

    /** Runs the world until the script has ended. Returns what the script and all other tasks have thrown. */
    List<Throwable> play(Runnable script) {
        Worker first = idleWorker();
        first.task = () -> {
            perform(script);
            isOver = true;
        };
        for (Worker worker = first; worker != null; worker = workers.isEmpty() ? null : workers.get(0)) {
            worker.go.release();
            ended.acquireUninterruptibly();
            workers.remove(worker);
        }
        return thrown;
    }
}
