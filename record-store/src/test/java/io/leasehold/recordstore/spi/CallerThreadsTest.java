package io.leasehold.recordstore.spi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaseClock;
import io.leasehold.LeaseScheduler;
import io.leasehold.LeaseUnavailableException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A runner whose driver can disconnect. Its requests ignore interrupts, and its server takes no cancellation before the end of a test. */
@Timeout(value = 20, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class CallerThreadsTest {

    private static final Duration LONG = Duration.ofSeconds(60);
    private static final Duration SHORT = Duration.ofMillis(600);

    private final List<Socket> opened = new CopyOnWriteArrayList<>();
    private final CompletableFuture<Void> serverIsBack = new CompletableFuture<>();
    private final AtomicLong nanos = new AtomicLong();
    private volatile boolean canDisconnect = true;

    /** An answer takes no time unless a test adds some, however busy the machine is. */
    private final LeaseClock clock = new LeaseClock() {
        @Override
        public long nanoTime() {
            return nanos.incrementAndGet();
        }

        @Override
        public long wallMillis() {
            return 0;
        }

        @Override
        public OptionalLong bootNanos() {
            return OptionalLong.empty();
        }

        @Override
        public LeaseScheduler newScheduler(String threadName) {
            return LeaseClock.system().newScheduler(threadName);
        }
    };

    private static final class Socket {
        final Thread opener = Thread.currentThread();
        final ServerSocket input = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        volatile boolean isCancelled;
        volatile boolean isClosed;

        Socket() throws IOException {}

        /** Blocks as a read does, until the socket is closed. */
        Object readInVain() throws IOException {
            return input.accept();
        }
    }

    private final ConnectionDriver<Socket> driver = new ConnectionDriver<>() {
        @Override
        public Socket open() throws IOException {
            Socket socket = new Socket();
            opened.add(socket);
            return socket;
        }

        @Override
        public void close(Socket socket) throws IOException {
            socket.input.close();
            socket.isClosed = true;
        }

        @Override
        public void abort(Socket socket) throws IOException {
            socket.isCancelled = true;
            serverIsBack.join();
            disconnect(socket);
        }

        @Override
        public boolean canDisconnect(Socket socket) {
            return canDisconnect;
        }

        @Override
        public void disconnect(Socket socket) throws IOException {
            socket.input.close();
        }
    };

    private final RequestRunner<Socket> runner = runnerOver(ConnectionStack.own(driver, 3, clock));

    private RequestRunner<Socket> runnerOver(Links<Socket> links) {
        return new RequestRunner<>("test", links, Shares.of(3), clock);
    }

    @AfterEach
    void nothingIsLeft() {
        serverIsBack.complete(null);
        runner.close();
        await().until(() -> opened.stream().allMatch(socket -> socket.isClosed));
    }

    private static Thread thread(Socket socket, Duration timeout) {
        return Thread.currentThread();
    }

    private boolean runsOnCaller(Duration timeout) throws Exception {
        return runner.send(timeout, CallerThreadsTest::thread).equals(Thread.currentThread());
    }

    private Socket warmUp() throws Exception {
        assertThat(runsOnCaller(LONG)).as("the call that logs in").isFalse();
        assertThat(runsOnCaller(LONG)).isTrue();
        return opened.get(0);
    }

    @Test
    void onlyABlockingCallWithEnoughTimeRunsOnItsCaller() throws Exception {
        assertThat(List.of(
                        warmUp().opener,
                        runner.start(LONG, CallerThreadsTest::thread).await(),
                        runner.startHeartbeat("key", LONG, CallerThreadsTest::thread)
                                .await(),
                        runner.send(RequestRunner.MIN_SILENCE, CallerThreadsTest::thread)))
                .doesNotContain(Thread.currentThread());
        assertThat(runner.send(LONG, error -> false, CallerThreadsTest::thread)).isSameAs(Thread.currentThread());
        canDisconnect = false;
        assertThat(runsOnCaller(LONG)).isFalse();
    }

    @Test
    void aConnectionOfTheApplicationsPoolNeverMeetsTheCallersThread() throws Exception {
        try (RequestRunner<Socket> overPool = runnerOver(ConnectionStack.borrowed(driver, 3, () -> true, clock))) {
            for (int i = 0; i < 3; i++) {
                assertThat(overPool.send(LONG, CallerThreadsTest::thread)).isNotSameAs(Thread.currentThread());
            }
            assertThat(opened).as("it was kept, and so was ready").hasSize(1);
        }
    }

    @Test
    void afterASlowAnswerTheNextCallTakesAThreadOfTheRunner() throws Exception {
        warmUp();
        runner.send(
                LONG, (socket, timeout) -> nanos.addAndGet(Duration.ofMillis(30).toNanos()));
        assertThat(List.of(runsOnCaller(LONG), runsOnCaller(LONG))).containsExactly(false, true);
    }

    @Test
    void theCallerLeavesAtItsTimeoutAndTheConnectionCountsUntilItsAbortHasEnded() throws Exception {
        Socket first = warmUp();
        long start = System.nanoTime();
        assertThatThrownBy(() -> runner.send(SHORT, (socket, timeout) -> socket.readInVain()))
                .isInstanceOf(TimeoutException.class)
                .hasMessage("no answer within 600 ms");
        assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThanOrEqualTo(SHORT);
        assertThat(Thread.interrupted()).isFalse();
        await().until(() -> first.isCancelled);

        assertThatThrownBy(() -> runsOnCaller(Duration.ofMillis(100)))
                .as("calls have one connection")
                .isInstanceOf(LeaseUnavailableException.class);
        assertThat(first.isClosed).isFalse();
        serverIsBack.complete(null);
        assertThat(runner.<Socket>send(LONG, (socket, timeout) -> socket)).isNotSameAs(first);
    }

    @Test
    void theCallerLeavesAtAnInterruptAndFurtherInterruptsCostNoLogin() throws Exception {
        Socket first = warmUp();
        Thread caller = Thread.currentThread();
        assertThatThrownBy(() -> runner.send(LONG, (socket, timeout) -> {
                    caller.interrupt();
                    return socket.readInVain();
                }))
                .isInstanceOf(InterruptedException.class);
        assertThat(Thread.interrupted()).isFalse();
        await().until(() -> first.isCancelled);
        serverIsBack.complete(null);

        assertThat(List.of(runsOnCaller(LONG), runsOnCaller(LONG))).containsOnly(false);
        nanos.addAndGet(Duration.ofSeconds(11).toNanos());
        runner.startHeartbeat("key", LONG, CallerThreadsTest::thread).await();
        assertThat(runsOnCaller(LONG)).isTrue();
        assertThat(opened).hasSize(2);
    }

    @Test
    void anInterruptJustBeforeTheAnswerIsNotLostAndCostsNoConnection() throws Exception {
        Socket first = warmUp();
        Thread caller = Thread.currentThread();
        assertThatThrownBy(() -> runner.send(LONG, (socket, timeout) -> {
                    caller.interrupt();
                    return socket;
                }))
                .isInstanceOf(InterruptedException.class);
        assertThat(Thread.interrupted()).isFalse();
        assertThat(runner.<Socket>send(LONG, (socket, timeout) -> socket)).isSameAs(first);
    }

    @Test
    void closingFreesTheCallerWithoutAnInterrupt() throws Exception {
        Socket first = warmUp();
        assertThatThrownBy(() -> runner.send(LONG, (socket, timeout) -> {
                    new Thread(runner::close).start();
                    return socket.readInVain();
                }))
                .isInstanceOf(IOException.class);
        assertThat(Thread.interrupted()).isFalse();
        await().until(() -> first.isCancelled);
    }

    @Test
    void aVirtualThreadLeavesItsCallToTheRunner() throws Exception {
        warmUp();
        Callable<Boolean> call = () -> runsOnCaller(LONG);
        FutureTask<Boolean> task = new FutureTask<>(call);
        Thread.startVirtualThread(task);
        assertThat(task.get()).isFalse();
    }
}
