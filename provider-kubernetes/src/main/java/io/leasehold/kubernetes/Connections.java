package io.leasehold.kubernetes;

import io.leasehold.LeaseUnavailableException;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the connections to the API server. After a timeout, all further requests get new ones: if a server has vanished behind its load balancer, the old
 * ones would cost more timeouts, and the third one a lease. Thread-safe.
 */
final class Connections implements AutoCloseable {

    private final Supplier<ClosableClient> clients;
    private final boolean canReconnect;
    private @Nullable Pool current;
    private boolean isClosed;

    private record Pool(ClosableClient client, Set<Exchange> exchanges) {}

    private Connections(Supplier<ClosableClient> clients, boolean canReconnect) {
        this.clients = clients;
        this.canReconnect = canReconnect;
    }

    static Connections own(HttpClient.Builder builder) {
        ThreadGroup group = new ThreadGroup("leasehold-kubernetes");
        return new Connections(() -> ClosableClient.build(builder, group), true);
    }

    /** The connections of the application's client stay as they are. */
    static Connections shared(HttpClient client) {
        return new Connections(() -> new ClosableClient(client, () -> {}), false);
    }

    /** Whether connections are given up after a timeout. */
    boolean canReconnect() {
        return canReconnect;
    }

    /**
     * Begins a request, which the caller closes.
     *
     * @param isWatch whether it ends when its connections are given up. Other requests may still get their answers
     */
    synchronized Exchange begin(boolean isWatch) {
        if (isClosed) {
            throw new LeaseUnavailableException("the connection to the API server is closed");
        }
        if (current == null) {
            current = new Pool(clients.get(), new HashSet<>());
        }
        Exchange exchange = new Exchange(current, isWatch);
        current.exchanges().add(exchange);
        return exchange;
    }

    private synchronized void end(Exchange exchange) {
        if (exchange.pool.exchanges().remove(exchange)) {
            closeIfUnused(exchange.pool);
        }
    }

    @SuppressWarnings("ReferenceEquality") // why: two pools are never the same
    private synchronized void giveUp(Pool pool) {
        if (pool == current) {
            current = null;
            List.copyOf(pool.exchanges()).stream()
                    .filter(exchange -> exchange.isWatch)
                    .forEach(watch -> watch.body.abort());
            closeIfUnused(pool);
        }
    }

    /** Not earlier, because a client that is shut down ends no request at its timeout. */
    @SuppressWarnings("ReferenceEquality") // why: two pools are never the same
    private void closeIfUnused(Pool pool) {
        if (pool != current && pool.exchanges().isEmpty()) {
            pool.client().closer().run();
        }
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        if (current != null) {
            giveUp(current);
        }
    }

    /** One request and its answer. */
    final class Exchange implements AutoCloseable {

        private final Pool pool;
        private final boolean isWatch;
        private final Body body = new Body();

        private Exchange(Pool pool, boolean isWatch) {
            this.pool = pool;
            this.isWatch = isWatch;
        }

        /** Blocks until the headers have arrived. The JDK repeats no POST, PATCH or DELETE that has left. */
        HttpResponse<Body> send(HttpRequest request) throws IOException, InterruptedException {
            try {
                return pool.client().http().send(request, headers -> body);
            } catch (HttpTimeoutException e) {
                giveUp(pool);
                throw e;
            }
        }

        @Override
        public void close() {
            body.abort();
            end(this);
        }
    }
}
