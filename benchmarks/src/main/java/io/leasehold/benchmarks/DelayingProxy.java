package io.leasehold.benchmarks;

import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/**
 * A TCP proxy on the loopback interface that delays all traffic, and counts the connections that are used. Thread-safe.
 *
 * <p>Two threads serve all connections. The TCK's {@code FaultProxy} has two for each connection, which poll while they delay. It would charge a library
 * with a large pool for that processor time.
 */
final class DelayingProxy implements Closeable {

    private static final int BACKLOG = 1_024;
    private static final int READ_BYTES = 1 << 16;
    private static final long FULL_SOCKET_PAUSE_NANOS = 100_000;

    private final InetSocketAddress server;
    private final InetSocketAddress address;
    private final Selector selector;
    private final ServerSocketChannel listener;
    private final ByteBuffer buffer = ByteBuffer.allocateDirect(READ_BYTES);
    private final BlockingQueue<Packet> underWay = new LinkedBlockingQueue<>();
    private final Set<SocketChannel> open = new HashSet<>(); // only the receiving thread uses it
    private final Set<SocketChannel> used = ConcurrentHashMap.newKeySet();
    private final AtomicInteger mostUsed = new AtomicInteger();
    private final AtomicInteger ended = new AtomicInteger();
    private final List<Thread> threads;
    private volatile long oneWayNanos;

    /** One direction of a connection. */
    private record Route(SocketChannel from, SocketChannel to, SocketChannel client) {}

    /** A packet without bytes ends its connection. */
    private record Packet(SocketChannel to, ByteBuffer bytes, long dueNanos) {}

    /** Listens on a free port, and delays nothing yet. */
    DelayingProxy(InetSocketAddress server) throws IOException {
        this.server = server;
        this.selector = Selector.open();
        this.listener =
                ServerSocketChannel.open().bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), BACKLOG);
        this.address = new InetSocketAddress(
                InetAddress.getLoopbackAddress(), listener.socket().getLocalPort());
        listener.configureBlocking(false).register(selector, SelectionKey.OP_ACCEPT);
        Thread.Builder daemons = Thread.ofPlatform().daemon().name("delaying-proxy");
        this.threads = List.of(daemons.unstarted(this::receiveAll), daemons.unstarted(this::deliverAll));
        threads.forEach(Thread::start);
    }

    InetSocketAddress address() {
        return address;
    }

    /** Delays each direction by half of this time. */
    void roundTrip(Duration roundTrip) {
        oneWayNanos = roundTrip.toNanos() / 2;
    }

    void resetUsedConnections() {
        used.clear();
        mostUsed.set(0);
    }

    /** Of the connections that have carried bytes since the last reset, the most that were open at one time. */
    int usedConnections() {
        return mostUsed.get();
    }

    /** How many connections have ended so far. */
    int endedConnections() {
        return ended.get();
    }

    private void receiveAll() {
        try {
            while (!Thread.currentThread().isInterrupted()) {
                selector.select(key -> {
                    if (key.attachment() instanceof Route route) {
                        receive(key, route);
                    } else {
                        accept();
                    }
                });
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void accept() {
        try {
            SocketChannel client = listener.accept();
            if (client != null) {
                connect(client);
            }
        } catch (IOException e) {
            System.err.println("the proxy to " + server + " has lost a new connection: " + e);
        }
    }

    private void connect(SocketChannel client) throws IOException {
        try {
            SocketChannel behind = SocketChannel.open(server);
            for (Route route : List.of(new Route(client, behind, client), new Route(behind, client, client))) {
                route.from()
                        .setOption(StandardSocketOptions.TCP_NODELAY, true)
                        .configureBlocking(false)
                        .register(selector, SelectionKey.OP_READ, route);
            }
            open.add(client);
        } catch (IOException e) {
            client.close();
            throw e;
        }
    }

    private void receive(SelectionKey key, Route route) {
        int count = read(route.from());
        long due = System.nanoTime() + oneWayNanos;
        if (count > 0) {
            if (open.contains(route.client()) && used.add(route.client())) {
                mostUsed.accumulateAndGet(used.size(), Math::max);
            }
            underWay.add(new Packet(
                    route.to(), ByteBuffer.allocate(count).put(buffer.flip()).flip(), due));
        } else if (count < 0) {
            key.cancel();
            if (open.remove(route.client())) {
                used.remove(route.client());
                ended.incrementAndGet();
            }
            underWay.add(new Packet(route.to(), ByteBuffer.allocate(0), due));
            underWay.add(new Packet(route.from(), ByteBuffer.allocate(0), due));
        }
    }

    /** Returns -1 if the connection has ended, also by a reset. */
    private int read(SocketChannel from) {
        try {
            return from.read(buffer.clear());
        } catch (IOException e) {
            return -1;
        }
    }

    private void deliverAll() {
        try {
            while (true) {
                deliver(underWay.take());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static void deliver(Packet packet) throws InterruptedException {
        while (packet.dueNanos() - System.nanoTime() > 0) {
            pause(packet.dueNanos() - System.nanoTime());
        }
        try {
            if (!packet.bytes().hasRemaining()) {
                packet.to().close();
            }
            while (packet.bytes().hasRemaining()) {
                if (packet.to().write(packet.bytes()) == 0) {
                    pause(FULL_SOCKET_PAUSE_NANOS);
                }
            }
        } catch (IOException e) {
            // The receiver has gone. The read of its socket ends the connection.
        }
    }

    private static void pause(long nanos) throws InterruptedException {
        LockSupport.parkNanos(nanos);
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
    }

    /** Ends all connections and both threads. */
    @Override
    public void close() throws IOException {
        threads.forEach(Thread::interrupt);
        try (selector) {
            for (Thread thread : threads) {
                thread.join();
            }
            for (SelectionKey key : selector.keys()) {
                key.channel().close();
            }
            for (Packet packet : underWay) {
                packet.to().close();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
