package io.leasehold.tck;

import io.leasehold.Durations;
import io.leasehold.spi.DaemonThreads;
import io.leasehold.tck.internal.harness.Unchecked;
import io.leasehold.tck.internal.proxy.Arrivals;
import io.leasehold.tck.internal.proxy.Http2Frames;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A TCP proxy on the loopback interface, with the faults of a network: it cuts both ways or one way, delays, passes one byte at a
 * time, resets, and holds or drops one chosen message. Clients are given {@link #address()} in place of the server's.
 *
 * <p>As TCP does, it keeps the order of each direction of a connection, and loses bytes only together with their connection: what
 * is cut off waits, and a dropped message takes its connection along.
 *
 * <p>Thread-safe. A daemon thread per direction of a connection, named {@code tck-proxy}; none is left after {@link #close()}.
 */
public final class FaultProxy implements AutoCloseable {

    /** One half of a connection. */
    public enum Direction {
        /** Requests. */
        TO_SERVER,
        /** Answers and notifications. */
        TO_CLIENT
    }

    /** How a stream of bytes falls into messages. */
    @FunctionalInterface
    public interface Framing {

        /** Whatever arrives together is a message: enough for protocols that never have two requests on their way. */
        Framing AS_IT_ARRIVES = bytes -> bytes.length;

        /** Finds the length of the first message of what was received, at least one byte. Zero or less: it is not complete yet. */
        int firstMessage(byte[] bytes);
    }

    private static final Logger LOG = LoggerFactory.getLogger(FaultProxy.class);
    private static final long JOIN_MILLIS = 5_000;

    private final InetSocketAddress server;
    private final Framing framing;
    private final ServerSocket listener;
    private final Thread acceptor = DaemonThreads.of("tck-proxy-accept", this::accept);
    private final Set<Connection> open = ConcurrentHashMap.newKeySet();
    private final Set<Direction> cut = EnumSet.noneOf(Direction.class);
    private final Map<Direction, Delay> delays = new EnumMap<>(Direction.class);
    private final Map<Direction, Long> bytes = new EnumMap<>(Direction.class);
    private final List<ChosenMessage> chosen = new ArrayList<>();
    private final List<ChosenMessage> held = new ArrayList<>();
    private @Nullable Duration pausePerByte;
    private Predicate<byte[]> silencing = request -> false;
    private ToLongFunction<byte[]> nanosOfRequest = request -> 0;
    private boolean refusing;
    private long accepted;
    private long refused;

    private record Delay(Duration least, Duration most) {}

    private FaultProxy(InetSocketAddress server, Framing framing) throws IOException {
        this.server = server;
        this.framing = framing;
        this.listener = new ServerSocket(0, 128, InetAddress.getLoopbackAddress());
    }

    /** Opens a proxy without faults on a free port. The server need not run yet. The caller closes the proxy. */
    public static FaultProxy to(InetSocketAddress server) {
        return to(server, Framing.AS_IT_ARRIVES);
    }

    /** Opens a proxy for a protocol whose messages are told apart, so that {@link #hold} and {@link #drop} get whole ones. */
    public static FaultProxy to(InetSocketAddress server, Framing framing) {
        FaultProxy proxy = Unchecked.call(() -> new FaultProxy(server, framing));
        proxy.acceptor.start();
        return proxy;
    }

    /** {@return where clients connect, on the loopback interface} */
    public InetSocketAddress address() {
        return new InetSocketAddress(listener.getInetAddress(), listener.getLocalPort());
    }

    /** Cuts both directions: bytes wait, connections stay, and clients can still connect. */
    public void cut() {
        cut(Direction.TO_SERVER);
        cut(Direction.TO_CLIENT);
    }

    /** Cuts one direction: its bytes wait. The other goes on. */
    public synchronized void cut(Direction direction) {
        cut.add(direction);
    }

    /** Resets every new connection at once, until {@link #heal()}. Those that are open stay. */
    public synchronized void refuseConnections() {
        refusing = true;
    }

    /** Resets every open connection: what was on its way is lost. */
    public void reset() {
        open.forEach(Connection::reset);
    }

    /** Ends every open connection without an error: its client reads the end of the stream. What was on its way is lost. */
    void closeOpenConnections() {
        List.copyOf(open).forEach(Connection::closeInOrder);
    }

    /**
     * Lets every open connection lead nowhere from now on, as after the restart of a NAT gateway. Neither side is told, and {@link #heal()} does not bring
     * them back. New connections work.
     */
    public void silenceOpenConnections() {
        open.forEach(connection -> connection.isSilent = true);
    }

    /** Lets each connection lead nowhere from the first request on that matches, until {@link #heal()}. */
    public synchronized void silenceAt(Predicate<byte[]> request) {
        silencing = request;
    }

    private synchronized boolean silences(byte[] request) {
        return silencing.test(request);
    }

    /** Delays every byte of a direction by a random time between two limits; the order stays, and delays do not add up. */
    public synchronized void delay(Direction direction, Duration least, Duration most) {
        if (least.isNegative() || most.compareTo(least) < 0) {
            throw new IllegalArgumentException(
                    "a delay from " + Durations.text(least) + " to " + Durations.text(most) + " is none");
        }
        delays.put(direction, new Delay(least, most));
    }

    /** Delays the requests that match, until {@link #heal()}. What follows one on its connection waits behind it, except in HTTP/2, whose server would answer that first. There only the rest of its body waits. */
    synchronized void delayRequests(Predicate<byte[]> request, Duration delay) {
        nanosOfRequest = message -> request.test(message) ? delay.toNanos() : 0;
    }

    private synchronized long delayOf(byte[] request) {
        return nanosOfRequest.applyAsLong(request);
    }

    /** Passes one byte at a time in both directions, each in a packet of its own, with a pause after each. */
    public synchronized void throttle(Duration perByte) {
        pausePerByte = perByte;
    }

    /** Holds the next message that matches, and all that follows it on its connection, also after the client has gone. */
    public ChosenMessage hold(Direction direction, Predicate<byte[]> message) {
        return choose(new ChosenMessage(direction, message, false));
    }

    /** Drops the next message that matches, and resets its connection. */
    public ChosenMessage drop(Direction direction, Predicate<byte[]> message) {
        return choose(new ChosenMessage(direction, message, true));
    }

    private synchronized ChosenMessage choose(ChosenMessage message) {
        chosen.add(message);
        return message;
    }

    /** Ends every fault that lasts, delivers what was held, and forgets choices that met no message. */
    public synchronized void heal() {
        refusing = false;
        silencing = request -> false;
        nanosOfRequest = request -> 0;
        cut.clear();
        delays.clear();
        pausePerByte = null;
        chosen.clear();
        held.forEach(ChosenMessage::deliver);
        held.clear();
        notifyAll();
    }

    /** {@return how many connections clients made since the proxy was opened, also those that were refused} */
    public synchronized long connections() {
        return accepted;
    }

    /** {@return how many connections were refused, as proof that {@link #refuseConnections()} met a client} */
    public synchronized long refusedConnections() {
        return refused;
    }

    /** {@return how many connections are open now} */
    public int openConnections() {
        return open.size();
    }

    /** Leaves out the connections whose end has reached the server. A busy server may keep its half open for a while, and no client can change that. */
    int connectionsInUse() {
        return (int)
                open.stream().filter(connection -> !connection.hasClientLeft).count();
    }

    /** {@return how many bytes were passed on in a direction since the proxy was opened} */
    public synchronized long bytes(Direction direction) {
        return bytes.getOrDefault(direction, 0L);
    }

    /** Resets every connection and ends every thread. Repeatable. */
    @Override
    public void close() {
        try {
            listener.close();
        } catch (IOException e) {
            throw new UncheckedIOException("the proxy's port cannot be closed", e);
        }
        join(acceptor);
        List<Connection> ending = List.copyOf(open);
        ending.forEach(Connection::reset);
        heal();
        ending.forEach(connection -> connection.threads.forEach(FaultProxy::join));
    }

    private static void join(Thread thread) {
        try {
            thread.join(JOIN_MILLIS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void accept() {
        while (!listener.isClosed()) {
            try {
                Socket client = listener.accept();
                if (isRefused()) {
                    reset(client);
                } else {
                    Connection connection = new Connection(client);
                    open.add(connection);
                    connection.start(Direction.TO_SERVER, connection::connect);
                }
            } catch (IOException e) {
                LOG.debug("the proxy to {} was closed, or a client left before it was served", server, e);
            }
        }
    }

    private synchronized boolean isRefused() {
        accepted++;
        refused += refusing ? 1 : 0;
        return refusing;
    }

    private static void reset(Socket socket) {
        try (socket) {
            if (!socket.isClosed()) {
                socket.setSoLinger(true, 0);
            }
        } catch (IOException e) {
            LOG.debug("the connection was closed before it was reset", e);
        }
    }

    private interface Work {
        void run() throws IOException, InterruptedException;
    }

    /** A client's connection, and the one to the server behind it. Each direction has a thread. */
    private final class Connection {
        private final Socket client;
        private final Socket behind = new Socket();
        private final List<Thread> threads = new CopyOnWriteArrayList<>();
        private final AtomicInteger openDirections = new AtomicInteger(Direction.values().length);

        /** For each HTTP/2 stream with a delayed body: opens when its last part so far has passed. */
        private final Map<Integer, CountDownLatch> lateStreams = new ConcurrentHashMap<>();

        private volatile boolean isReset;
        private volatile boolean isSilent;
        private volatile boolean isHttp2;
        private volatile boolean hasClientLeft;

        Connection(Socket client) {
            this.client = client;
        }

        private void start(Direction direction, Work work) {
            Thread thread = DaemonThreads.of("tck-proxy-" + direction, () -> {
                try {
                    work.run();
                } catch (IOException e) {
                    if (direction == Direction.TO_CLIENT) {
                        ended(); // a client that has gone does not take back what it sent
                    } else {
                        reset();
                    }
                } catch (InterruptedException e) {
                    reset();
                }
            });
            threads.add(thread);
            thread.start();
            if (isReset) {
                thread.interrupt();
            }
        }

        /** The client is connected already, as behind any load balancer. Without a server, its connection ends. */
        private void connect() throws IOException, InterruptedException {
            behind.connect(server);
            client.setTcpNoDelay(true);
            behind.setTcpNoDelay(true);
            start(Direction.TO_CLIENT, () -> passAll(Direction.TO_CLIENT, behind, client));
            passAll(Direction.TO_SERVER, client, behind);
            hasClientLeft = true;
        }

        private void passAll(Direction direction, Socket from, Socket to) throws IOException, InterruptedException {
            Arrivals arrivals = new Arrivals(from);
            byte[] waiting = new byte[0];
            for (byte[] chunk = arrivals.next(); chunk.length > 0; chunk = arrivals.next()) {
                int old = waiting.length;
                waiting = Arrays.copyOf(waiting, old + chunk.length);
                System.arraycopy(chunk, 0, waiting, old, chunk.length);
                int length = framing.firstMessage(waiting);
                while (length > 0 && length <= waiting.length) {
                    pass(direction, Arrays.copyOf(waiting, length), arrivals, to);
                    waiting = Arrays.copyOfRange(waiting, length, waiting.length);
                    length = waiting.length == 0 ? 0 : framing.firstMessage(waiting);
                }
            }
            if (waiting.length > 0) {
                pass(direction, waiting, arrivals, to);
            }
            awaitPassage(direction);
            if (!isSilent || direction == Direction.TO_SERVER) { // the server would keep it for later tests
                to.shutdownOutput();
            }
            ended();
        }

        private void pass(Direction direction, byte[] message, Arrivals arrivals, Socket to)
                throws IOException, InterruptedException {
            if (isSilent || (direction == Direction.TO_SERVER && silences(message))) {
                isSilent = true;
                return;
            }
            ChosenMessage choice = choiceOf(direction, message);
            if (choice != null) {
                if (choice.isDropped) {
                    throw new InterruptedException("the connection ends together with its message");
                }
                choice.delivered.await();
            }
            long ownDelay = direction == Direction.TO_SERVER ? delayOf(message) : 0;
            if (Http2Frames.beginsConnection(message)) {
                isHttp2 = true;
            }
            Optional<Http2Frames> frames = isHttp2 && direction == Direction.TO_SERVER
                    ? Http2Frames.of(message, stream -> ownDelay > 0 || lateStreams.containsKey(stream))
                            .filter(split -> ownDelay > 0 || !split.lateBodies.isEmpty())
                    : Optional.empty();
            if (frames.isPresent()) {
                long due = System.nanoTime() + ownDelay;
                write(direction, frames.get().others.toByteArray(), to);
                frames.get().lateBodies.forEach((stream, body) -> passLate(stream, body.toByteArray(), due));
            } else {
                arrivals.awaitAge(delay(direction) + ownDelay);
                write(direction, message, to);
            }
        }

        /** A client may send the end of a stream in a packet of its own, which must not overtake the body. */
        private void passLate(int stream, byte[] body, long due) {
            CountDownLatch passed = new CountDownLatch(1);
            CountDownLatch before = lateStreams.put(stream, passed);
            start(Direction.TO_SERVER, () -> {
                sleepUntil(due);
                if (before != null) {
                    before.await();
                }
                write(Direction.TO_SERVER, body, behind);
                passed.countDown();
                lateStreams.remove(stream, passed);
            });
        }

        private void write(Direction direction, byte[] message, Socket to) throws IOException, InterruptedException {
            awaitPassage(direction);
            Duration perByte = pausePerByte();
            int step = perByte == null ? message.length : 1;
            long due = System.nanoTime(); // a pause that took too long shortens the next one
            for (int passed = 0; passed < message.length; passed += step) {
                count(direction, step);
                to.getOutputStream().write(message, passed, step);
                if (perByte != null) {
                    due += perByte.toNanos();
                    sleepUntil(due);
                }
            }
        }

        /** One direction is at its end. The connection ends with the second one. */
        private void ended() {
            if (openDirections.decrementAndGet() == 0) {
                try (client;
                        behind) {
                    open.remove(this);
                } catch (IOException e) {
                    LOG.debug("a connection cannot be closed", e);
                }
            }
        }

        private void closeInOrder() {
            try {
                client.close();
            } catch (IOException e) {
                LOG.debug("a connection cannot be closed", e);
            }
            reset();
        }

        /** Ends both sides at once; what is on its way is lost. */
        private void reset() {
            isReset = true;
            FaultProxy.reset(client);
            FaultProxy.reset(behind);
            threads.forEach(Thread::interrupt);
            open.remove(this);
        }
    }

    private synchronized @Nullable ChosenMessage choiceOf(Direction direction, byte[] message) {
        for (ChosenMessage choice : chosen) {
            if (choice.direction == direction && choice.matches.test(message)) {
                chosen.remove(choice);
                choice.arrived.countDown();
                held.add(choice);
                return choice;
            }
        }
        return null;
    }

    private synchronized long delay(Direction direction) {
        Delay delay = delays.get(direction);
        return delay == null
                ? 0
                : ThreadLocalRandom.current()
                        .nextLong(delay.least().toNanos(), delay.most().toNanos() + 1);
    }

    private synchronized void awaitPassage(Direction direction) throws InterruptedException {
        while (cut.contains(direction)) {
            wait();
        }
    }

    private synchronized @Nullable Duration pausePerByte() {
        return pausePerByte;
    }

    private synchronized void count(Direction direction, int count) {
        bytes.merge(direction, (long) count, Long::sum);
    }

    private static void sleepUntil(long due) throws InterruptedException {
        for (long left = due - System.nanoTime(); left > 0; left = due - System.nanoTime()) {
            LockSupport.parkNanos(left);
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
        }
    }
}
