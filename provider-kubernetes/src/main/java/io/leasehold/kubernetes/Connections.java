package io.leasehold.kubernetes;

import io.leasehold.LeaseUnavailableException;
import io.leasehold.recordstore.spi.ReconnectingClient;
import io.leasehold.spi.Deadline;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * The ways to the API server. Heartbeats have an HTTP client of their own, so that answers to other requests do not hide that their connection is dead.
 *
 * @param canReconnect false for the application's client, whose connections stay as they are
 */
record Connections(ReconnectingClient<Pool> calls, ReconnectingClient<Pool> heartbeats, boolean canReconnect)
        implements AutoCloseable {

    private static final String THREAD = "leasehold-kubernetes";

    static Connections own(HttpClient.Builder builder) {
        ThreadGroup group = new ThreadGroup(THREAD);
        return of(
                () -> {
                    synchronized (builder) {
                        return ClosableClient.build(builder, group);
                    }
                },
                true);
    }

    static Connections shared(HttpClient client) {
        return of(() -> new ClosableClient(client, () -> {}), false);
    }

    private static Connections of(Supplier<ClosableClient> clients, boolean canReconnect) {
        Supplier<Pool> opener = () -> new Pool(clients.get());
        return new Connections(
                new ReconnectingClient<>(THREAD, opener, Pool::close),
                new ReconnectingClient<>(THREAD, opener, Pool::close),
                canReconnect);
    }

    @Override
    public void close() {
        calls.close();
        heartbeats.close();
    }

    /** One HTTP client. Thread-safe. */
    static final class Pool {

        /** An API server takes 100 requests at a time on one connection of HTTP/2, and the JDK's client fails those beyond. */
        private final Semaphore streams = new Semaphore(64, true);

        private final ClosableClient client;
        private final Set<Body> bodies = new HashSet<>();
        private boolean isClosed;

        private Pool(ClosableClient client) {
            this.client = client;
        }

        /** Begins a request, which the caller closes. */
        Exchange begin(Deadline deadline) throws InterruptedException {
            if (!streams.tryAcquire(deadline.left().toNanos(), TimeUnit.NANOSECONDS)) {
                throw deadline.timedOut("the wait behind other requests to the API server");
            }
            Body body = new Body();
            synchronized (this) {
                if (isClosed) {
                    streams.release();
                    throw new LeaseUnavailableException("the connection to the API server is closed");
                }
                bodies.add(body);
            }
            return new Exchange(this, body);
        }

        /** Closes the client after the last request, because a client that is shut down ends no request at its timeout. */
        private synchronized void end(Body body) {
            streams.release();
            if (bodies.remove(body) && isClosed && bodies.isEmpty()) {
                client.closer().run();
            }
        }

        /** Also ends the watch. */
        private synchronized void close() {
            isClosed = true;
            bodies.forEach(Body::abort);
            if (bodies.isEmpty()) {
                client.closer().run();
            }
        }
    }

    /** One request and its answer. */
    record Exchange(Pool pool, Body body) implements AutoCloseable {

        /** Blocks until the headers have arrived. The JDK repeats no POST, PATCH or DELETE that has left. */
        HttpResponse<Body> send(HttpRequest request) throws IOException, InterruptedException {
            return pool.client.http().send(request, headers -> body);
        }

        @Override
        public void close() {
            body.abort();
            pool.end(body);
        }
    }
}
