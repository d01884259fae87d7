package io.leasehold.tck.internal.proxy;

import java.io.IOException;
import java.net.Socket;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Queue;
import java.util.concurrent.locks.LockSupport;

/** Reads a socket for the {@code FaultProxy}, and notes when bytes arrive, also while earlier ones are delayed. Used by one thread. */
public final class Arrivals {

    private static final int READ_BYTES = 1 << 16;
    private static final long MIN_POLL_NANOS = 1_000_000;

    /** If hundreds of connections polled each millisecond for seconds, they would starve the client under test. */
    private static final int MAX_POLLS_PER_DELAY = 200;

    private final Socket from;
    private final byte[] buffer = new byte[READ_BYTES];
    private final Queue<Chunk> early = new ArrayDeque<>();
    private long lastArrived;

    @SuppressWarnings("ArrayRecordComponent") // why: chunks are never compared
    private record Chunk(byte[] bytes, long arrived) {}

    public Arrivals(Socket from) {
        this.from = from;
    }

    /** Blocks for the next bytes. Empty at the end, also if the sender has reset its connection. */
    public byte[] next() {
        Chunk chunk = early.isEmpty() ? read() : early.remove();
        lastArrived = chunk.arrived();
        return chunk.bytes();
    }

    /** Blocks until the bytes that {@link #next} gave last are so many nanoseconds old. */
    public void awaitAge(long nanos) throws InterruptedException {
        long due = lastArrived + nanos;
        long pollNanos = Math.max(MIN_POLL_NANOS, nanos / MAX_POLLS_PER_DELAY);
        for (long left = due - System.nanoTime(); left > 0; left = due - System.nanoTime()) {
            if (hasMore()) {
                early.add(read());
            } else {
                LockSupport.parkNanos(Math.min(left, pollNanos));
            }
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
        }
    }

    private boolean hasMore() {
        try {
            return from.getInputStream().available() > 0;
        } catch (IOException e) {
            return false;
        }
    }

    private Chunk read() {
        int count;
        try {
            count = Math.max(0, from.getInputStream().read(buffer));
        } catch (IOException e) {
            count = 0;
        }
        return new Chunk(Arrays.copyOf(buffer, count), System.nanoTime());
    }
}
