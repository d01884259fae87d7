package io.leasehold.tck.internal.plan;

import com.sun.management.OperatingSystemMXBean;
import io.leasehold.LeaseClock;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import java.util.function.DoubleSupplier;

/** Decides when each test of a class begins. JUnit starts all of them at once, and they wait here for their {@link Lane}. Thread-safe. */
public final class Lanes {

    /** When no test has come for so long, JUnit has started all. A straggler would only run out of order. */
    private static final Duration ALL_ARRIVED = Duration.ofMillis(500);

    /** The load that one test adds is measured for so long, before the next one may join it. */
    private static final Duration SAMPLE = Duration.ofMillis(100);

    private static final double MAX_CPU_LOAD = 0.8;

    private static final Comparator<Ticket> ORDER = Comparator.comparing(Ticket::lane)
            .thenComparing(ticket -> !ticket.isEarly())
            .thenComparing(Ticket::test);

    private final LeaseClock clock = LeaseClock.system();
    private final int maxParallel;
    private final DoubleSupplier cpuLoad;
    private final Queue<Ticket> waiting = new PriorityQueue<>(ORDER);
    private Lane present = Lane.STORE;
    private int running;
    private boolean isEnding;
    private long lastArrival;
    private long lastSample;

    /** A test that waits for its turn. */
    public record Ticket(Lane lane, boolean isEarly, String test) {}

    public Lanes(int maxParallel) {
        this(maxParallel, ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class)::getCpuLoad);
    }

    /** The load is that of the whole machine since the last call, from 0 to 1. */
    public Lanes(int maxParallel, DoubleSupplier cpuLoad) {
        if (maxParallel < 1) {
            throw new IllegalArgumentException("maxParallelTests() is " + maxParallel + "; the minimum is 1");
        }
        this.maxParallel = maxParallel;
        this.cpuLoad = cpuLoad;
    }

    /** Blocks until the test may begin. JUnit's pool adds a thread meanwhile, so that the next test arrives. */
    public void enter(Ticket ticket) throws InterruptedException {
        ForkJoinPool.managedBlock(new ForkJoinPool.ManagedBlocker() {
            @Override
            public boolean block() throws InterruptedException {
                awaitTurn(ticket);
                return true;
            }

            @Override
            public boolean isReleasable() {
                return false;
            }
        });
    }

    private synchronized void awaitTurn(Ticket ticket) throws InterruptedException {
        waiting.add(ticket);
        lastArrival = clock.nanoTime();
        try {
            while (true) {
                if (!isNext(ticket)) {
                    wait();
                } else if (nanosUntilDecision() > 0) {
                    TimeUnit.NANOSECONDS.timedWait(this, nanosUntilDecision());
                } else if (sampleCpuLoad() < MAX_CPU_LOAD || running == 0) {
                    present = ticket.lane();
                    running++;
                    return;
                }
            }
        } finally {
            waiting.remove(ticket);
            notifyAll();
        }
    }

    private boolean isNext(Ticket ticket) {
        boolean hasRoom = ticket.lane() == present && running < Math.min(maxParallel, present.width());
        return ticket.equals(waiting.peek()) && !isEnding && (running == 0 || hasRoom);
    }

    private long nanosUntilDecision() {
        long now = clock.nanoTime();
        long untilAllArrived = lastArrival - now + ALL_ARRIVED.toNanos();
        return running == 0 ? untilAllArrived : Math.max(untilAllArrived, lastSample - now + SAMPLE.toNanos());
    }

    private double sampleCpuLoad() {
        lastSample = clock.nanoTime();
        return cpuLoad.getAsDouble();
    }

    /** Ends a test. If no other one runs, this runs the task, and no test begins meanwhile. */
    public void leave(Runnable whenIdle) {
        synchronized (this) {
            running--;
            isEnding = running == 0;
            notifyAll();
            if (!isEnding) {
                return;
            }
        }
        try {
            whenIdle.run();
        } finally {
            synchronized (this) {
                isEnding = false;
                notifyAll();
            }
        }
    }
}
