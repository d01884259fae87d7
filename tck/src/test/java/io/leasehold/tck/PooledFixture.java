package io.leasehold.tck;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasehold.LeaseClock;
import io.leasehold.LeaseRecord;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderContext;
import io.leasehold.recordstore.RecordStoreProvider;
import io.leasehold.recordstore.StoreFeatures;
import io.leasehold.spi.DaemonThreads;
import io.leasehold.spi.WriteLeaseProvider;
import io.leasehold.tck.internal.harness.Unchecked;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/** A store in memory whose every request first sends its key to an echo server, over a pool of connections through a proxy. */
final class PooledFixture implements LeaseProviderFixture {

    enum Flaw {
        NONE,
        DECLARES_TOO_MUCH,
        KEEPS_DEAD_CONNECTIONS,
        ABANDONED_REQUESTS_KEEP_THEIR_PLACES,
        ABORTS_SLOW_WRITES,
        RECONNECTS_AFTER_SLOW_WRITES,
        OPENS_MORE_WHILE_IT_WAITS
    }

    private static final int POOL = 12;
    private static final Duration OVERDUE = Duration.ofMillis(100);

    private final Flaw flaw;
    private final KitTime time = KitTime.real();
    private final MemoryStore.Server records = new MemoryStore.Server();
    private final ServerSocket echo = Unchecked.call(() -> new ServerSocket(0, 100, InetAddress.getLoopbackAddress()));
    private final FaultProxy proxy = FaultProxy.to((InetSocketAddress) echo.getLocalSocketAddress());

    PooledFixture(Flaw flaw) {
        this.flaw = flaw;
        DaemonThreads.start(
                "echo",
                () -> untilClosed(() -> {
                    while (true) {
                        Socket client = echo.accept();
                        DaemonThreads.start(
                                "echo",
                                () -> untilClosed(() -> {
                                    try (client) {
                                        client.getInputStream().transferTo(client.getOutputStream());
                                    }
                                }));
                    }
                }));
    }

    private static void untilClosed(Closeable work) {
        try {
            work.close();
        } catch (IOException e) {
            // the other side has gone
        }
    }

    @Override
    public String name() {
        return "a pool of connections";
    }

    @Override
    public WriteLeaseProvider open(ProviderContext context) {
        return RecordStoreProvider.over(new PooledStore(context.clock()), context)
                .features(StoreFeatures.builder()
                        .maxConcurrentRequests(flaw == Flaw.DECLARES_TOO_MUCH ? 1_000 : POOL)
                        .build())
                .build();
    }

    private final class PooledStore extends MemoryStore {
        private final Semaphore places = new Semaphore(POOL, true);
        private final Deque<Socket> idle = new ConcurrentLinkedDeque<>();

        PooledStore(LeaseClock clock) {
            super(records, clock);
        }

        @Override
        public Optional<Stored> read(String key, Duration timeout) throws Exception {
            roundTrip(key, timeout);
            return super.read(key, timeout);
        }

        @Override
        public Written compareAndSet(String key, Version expected, LeaseRecord record, Duration timeout)
                throws Exception {
            long start = System.nanoTime();
            roundTrip(key + record.attributes(), flaw == Flaw.ABORTS_SLOW_WRITES ? OVERDUE : timeout);
            if (flaw == Flaw.RECONNECTS_AFTER_SLOW_WRITES && System.nanoTime() - start > OVERDUE.toNanos()) {
                close();
            }
            return super.compareAndSet(key, expected, record, timeout);
        }

        private void roundTrip(String key, Duration timeout) throws IOException, InterruptedException {
            if (!places.tryAcquire(timeout.toNanos(), TimeUnit.NANOSECONDS)) {
                throw new LeaseUnavailableException("the pool is empty");
            }
            Socket known = idle.pollFirst();
            Socket socket = known == null ? connect() : known;
            try {
                socket.setSoTimeout((int) Math.min(
                        timeout.toMillis() + 1, flaw == Flaw.KEEPS_DEAD_CONNECTIONS ? Integer.MAX_VALUE : 400));
                socket.getOutputStream().write(key.getBytes(UTF_8));
                for (int i = 0; flaw == Flaw.OPENS_MORE_WHILE_IT_WAITS && i < 5 && isOverdue(socket); i++) {
                    idle.addLast(connect());
                }
                if (socket.getInputStream().readNBytes(key.length()).length < key.length()) {
                    throw new EOFException();
                }
                idle.addFirst(socket);
                places.release();
            } catch (IOException e) {
                socket.close();
                if (flaw != Flaw.KEEPS_DEAD_CONNECTIONS) {
                    close();
                }
                places.release(flaw == Flaw.ABANDONED_REQUESTS_KEEP_THEIR_PLACES ? 0 : 1);
                throw e;
            }
        }

        private Socket connect() throws IOException {
            return new Socket(proxy.address().getAddress(), proxy.address().getPort());
        }

        private boolean isOverdue(Socket socket) throws IOException, InterruptedException {
            for (int millis = 0; millis < 50 && socket.getInputStream().available() == 0; millis++) {
                Thread.sleep(1);
            }
            return socket.getInputStream().available() == 0;
        }

        @Override
        public void close() {
            for (Socket next = idle.poll(); next != null; next = idle.poll()) {
                untilClosed(next);
            }
        }
    }

    @Override
    public AutoCloseable blockKey(String key) {
        proxy.silenceAt(request -> new String(request, UTF_8).contains(key));
        return proxy::heal;
    }

    @Override
    public KitTime time() {
        return time;
    }

    @Override
    public FaultProxy proxy() {
        return proxy;
    }

    @Override
    public void close() {
        proxy.close();
        untilClosed(echo);
    }
}
