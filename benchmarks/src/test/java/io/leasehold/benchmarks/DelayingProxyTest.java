package io.leasehold.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class DelayingProxyTest {

    @AutoClose
    private final ServerSocket server = new ServerSocket(0, 8, InetAddress.getLoopbackAddress());

    @AutoClose
    private final DelayingProxy proxy =
            new DelayingProxy(new InetSocketAddress(server.getInetAddress(), server.getLocalPort()));

    DelayingProxyTest() throws IOException {}

    private Socket connect() throws IOException {
        return new Socket(proxy.address().getAddress(), proxy.address().getPort());
    }

    private static void pass(Socket from, Socket to) throws IOException {
        from.getOutputStream().write(7);
        assertThat(to.getInputStream().read()).isEqualTo(7);
    }

    @Test
    void anAnswerComesNoSoonerThanTheRoundTrip() throws IOException {
        proxy.roundTrip(Duration.ofMillis(60));
        try (Socket client = connect();
                Socket behind = server.accept()) {
            long start = System.nanoTime();
            pass(client, behind);
            pass(behind, client);
            assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThanOrEqualTo(Duration.ofMillis(60));
        }
    }

    @Test
    void moreBytesThanASocketHoldsArriveInOrderBeforeTheEnd() throws Exception {
        byte[] sent = new byte[8 << 20];
        new Random(1).nextBytes(sent);
        FutureTask<Integer> sending = new FutureTask<>(() -> {
            try (Socket client = connect()) {
                client.getOutputStream().write(sent);
            }
            return sent.length;
        });
        Thread.startVirtualThread(sending);
        try (Socket behind = server.accept()) {
            assertThat(sending.get()).isEqualTo(sent.length);
            assertThat(behind.getInputStream().readAllBytes()).isEqualTo(sent);
        }
    }

    @Test
    void countsTheUsedConnectionsThatAreOpenAtOneTime() throws IOException {
        try (Socket first = connect();
                Socket behindFirst = server.accept()) {
            try (Socket second = connect();
                    Socket behindSecond = server.accept()) {
                pass(first, behindFirst);
                assertThat(proxy.usedConnections()).isEqualTo(1);
                pass(second, behindSecond);
            }
            await().until(() -> proxy.endedConnections() == 1);
            try (Socket third = connect();
                    Socket behindThird = server.accept()) {
                pass(third, behindThird);
                assertThat(proxy.usedConnections()).isEqualTo(2);
                proxy.resetUsedConnections();
                pass(first, behindFirst);
                assertThat(proxy.usedConnections()).isEqualTo(1);
            }
        }
    }
}
