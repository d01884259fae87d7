package io.leasehold.tck;

import io.leasehold.LeaseUnavailableException;
import io.leasehold.ProviderContext;
import io.leasehold.spi.DaemonThreads;
import io.leasehold.spi.WriteLeaseProvider;
import io.leasehold.tck.internal.harness.Unchecked;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;

/** A back end in memory whose providers check the server's health, through a proxy, before each acquire, and give up on a slow server. */
final class WiredFixture extends MemoryFixture {

    private final Duration healthTimeout;
    private final ServerSocket server = Unchecked.call(() -> new ServerSocket(0, 50, InetAddress.getLoopbackAddress()));
    private final FaultProxy proxy = FaultProxy.to((InetSocketAddress) server.getLocalSocketAddress());

    WiredFixture(Duration healthTimeout) {
        super(MemoryBackEnd::new);
        this.healthTimeout = healthTimeout;
        DaemonThreads.of("wired-server", this::greetClients).start();
    }

    private void greetClients() {
        while (!server.isClosed()) {
            try (Socket client = server.accept()) {
                client.getOutputStream().write(1);
            } catch (IOException e) {
                // the server is closed, or the client has not waited
            }
        }
    }

    @Override
    public WriteLeaseProvider open(ProviderContext context) {
        return new Port(super.open(context)) {
            private volatile boolean isDown;

            @Override
            public AcquireResult acquire(AcquireRequest request, Duration timeout) throws InterruptedException {
                if (isDown) {
                    throw new LeaseUnavailableException("the server is marked as down");
                }
                try (Socket socket = new Socket()) {
                    socket.connect(proxy.address());
                    socket.setSoTimeout((int) healthTimeout.toMillis());
                    if (socket.getInputStream().read() < 0) {
                        throw new IOException("the server closed the connection");
                    }
                } catch (IOException e) {
                    isDown = true;
                    throw new LeaseUnavailableException("the health check failed", e);
                }
                return super.acquire(request, timeout);
            }
        };
    }

    @Override
    public FaultProxy proxy() {
        return proxy;
    }

    @Override
    public void close() {
        proxy.close();
        try {
            server.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
