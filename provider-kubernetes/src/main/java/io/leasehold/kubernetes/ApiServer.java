package io.leasehold.kubernetes;

import io.leasehold.Durations;
import io.leasehold.LeaseUnavailableException;
import io.leasehold.recordstore.json.Json;
import io.leasehold.recordstore.spi.ClientDriver;
import io.leasehold.recordstore.spi.RequestRunner;
import io.leasehold.spi.Deadline;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpTimeoutException;
import java.nio.channels.ClosedChannelException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Sends requests to the API server. It repeats a write only if the server has throttled it, and so not applied it. Thread-safe.
 *
 * <p>A healthy server ends connections of HTTP/2 with GOAWAY, to spread its load. A write whose connection ends before its answer
 * has an unknown outcome. So requests use HTTP/1.1, whose connections end only after an
 * answer. Heartbeats are the exception: they can bear a lost answer, but on a slow server they have no time for a handshake each. They have a runner of
 * their own, so that answers to calls do not hide that their connection is dead.
 */
final class ApiServer implements AutoCloseable {

    /** This part of its timeout is left for the last try of a throttled request. */
    private static final int LAST_PART = 3;

    private static final String THREAD = "leasehold-kubernetes";

    /** One each for a call, a heartbeat, its second try and the watch. */
    private static final int MIN_CONNECTIONS = 4;

    /** Of these, 97 share a connection. An API server takes 100 requests at a time on one, and the JDK's client fails those beyond. */
    private static final int MAX_HEARTBEATS = 110;

    /** The JDK's timeout comes so much before the runner's, because only it tells whether the connect has failed. */
    private static final Duration BEFORE_THE_RUNNER = Duration.ofMillis(20);

    final RequestRunner<Client> calls;
    final RequestRunner<Client> heartbeats;
    final ServerAddresses addresses;

    private final Cluster cluster;
    private final Supplier<String> token;
    private final Supplier<Client> clientsOfWatch;
    private final AtomicLong unanswered = new AtomicLong();

    /**
     * What is sent.
     *
     * @param path with its query, encoded
     */
    record Request(String method, String path, Optional<Json> body) {
        static Request get(String path) {
            return new Request("GET", path, Optional.empty());
        }

        static Request of(String method, String path, Json body) {
            return new Request(method, path, Optional.of(body));
        }
    }

    /** Reads the events of a watch until it ends. */
    @FunctionalInterface
    interface Events {
        void read(Body lines) throws IOException, InterruptedException;
    }

    /** Uses clients of our own. */
    ApiServer(Cluster cluster, Supplier<String> token) {
        Supplier<HttpClient.Builder> builders = cluster.clientBuilders();
        this.cluster = cluster;
        this.token = token;
        this.addresses = new ServerAddresses(cluster.server(), true);
        this.clientsOfWatch = () -> Client.build(builders.get(), HttpClient.Version.HTTP_1_1);
        this.calls = RequestRunner.overClients(THREAD, maxRequests(cluster), size -> clientsOfWatch.get());
        this.heartbeats = cluster.hasTls() ? multiplexed(builders, maxRequests(cluster)) : calls;
    }

    ApiServer(Cluster cluster, Supplier<String> token, HttpClient ofApplication) {
        this.cluster = cluster;
        this.token = token;
        this.addresses = new ServerAddresses(cluster.server(), false);
        this.clientsOfWatch = () -> Client.ofApplication(ofApplication);
        this.calls = RequestRunner.overApplicationClient(THREAD, maxRequests(cluster), clientsOfWatch.get());
        this.heartbeats = calls;
    }

    /** Until the shared connection is open, each heartbeat opens one. So their number depends on the bound too. */
    private static RequestRunner<Client> multiplexed(Supplier<HttpClient.Builder> builders, int maxRequests) {
        return RequestRunner.overClients(
                THREAD, (int) Math.min(MAX_HEARTBEATS, 2L * maxRequests), new ClientDriver<>() {
                    @Override
                    public Client open(int size) {
                        return Client.build(builders.get(), HttpClient.Version.HTTP_2);
                    }

                    // The server closes the connection after 90 s. If it dies before, a heartbeat has its second try.
                    @Override
                    public boolean closesIdleConnections() {
                        return true;
                    }
                });
    }

    /** The watch takes the last connection. */
    private static int maxRequests(Cluster cluster) {
        if (cluster.maxConnections() < MIN_CONNECTIONS) {
            throw new IllegalArgumentException("max-connections is " + cluster.maxConnections() + "; the minimum is "
                    + MIN_CONNECTIONS + ": one each for a call, a heartbeat, its second try and the watch");
        }
        return cluster.maxConnections() - 1;
    }

    /** Grows with each request that has timed out or was given up. */
    long unanswered() {
        return unanswered.get();
    }

    String namespace() {
        return cluster.namespace();
    }

    /** The path of the namespace's Leases. */
    String leases() {
        return "/apis/coordination.k8s.io/v1/namespaces/" + namespace() + "/leases";
    }

    Answer send(Request request, Deadline deadline) throws IOException, InterruptedException {
        return send(calls, request, deadline);
    }

    /** As {@link #send(Client, Request, Deadline)}, on any thread. */
    Answer send(RequestRunner<Client> runner, Request request, Deadline deadline)
            throws IOException, InterruptedException {
        try {
            return runner.send(
                    deadline.required("a request to " + this), (client, left) -> send(client, request, deadline));
        } catch (TimeoutException e) {
            throw new HttpTimeoutException(e.getMessage());
        } catch (IOException | InterruptedException | RuntimeException e) {
            throw e;
        } catch (Exception e) {
            throw new IOException(e);
        }
    }

    /**
     * Blocks a thread of the runner until the answer has arrived. A throttled request waits as long as the server asks, but tries once more before its
     * deadline: a lease may depend on it.
     *
     * @throws LeaseUnavailableException if nothing was sent
     * @throws IOException if the request may have been applied
     */
    Answer send(Client client, Request request, Deadline deadline) throws IOException {
        Duration reserve = deadline.timeout().dividedBy(LAST_PART);
        try {
            while (true) {
                Answer answer = exchange(client, request, deadline);
                Duration pause =
                        Durations.min(answer.retryAfter(), deadline.left().minus(reserve));
                if (!answer.isThrottled() || pause.isNegative()) {
                    return answer;
                }
                TimeUnit.NANOSECONDS.sleep(pause.toNanos() + 1);
            }
        } catch (HttpTimeoutException e) {
            unanswered.incrementAndGet();
            throw e;
        } catch (InterruptedException e) { // by the runner; the caller was not interrupted
            unanswered.incrementAndGet();
            throw new IOException("the request was ended before its answer", e);
        }
    }

    private Answer exchange(Client client, Request request, Deadline deadline)
            throws IOException, InterruptedException {
        try (Body body = start(client, request, deadline, ApiServer::sendCall)) {
            return Answer.of(body.head, body.rest(deadline));
        }
    }

    /**
     * Blocks while the events are read.
     *
     * @param opening until when the headers must have arrived
     * @return the answer if the server has refused the watch
     */
    Optional<Answer> watch(String path, Deadline opening, Events events) throws IOException, InterruptedException {
        try (Client client = clientsOfWatch.get();
                Body body = start(client, Request.get(path), opening, ApiServer::sendWatch)) {
            if (body.head.statusCode() / 100 != 2) {
                return Optional.of(Answer.of(body.head, body.rest(opening)));
            }
            events.read(body);
            return Optional.empty();
        }
    }

    /** Sends a request, and blocks until the headers of its answer have arrived. */
    @FunctionalInterface
    private interface Sender {
        Body send(HttpClient http, HttpRequest.Builder request, Duration timeout)
                throws IOException, InterruptedException;
    }

    private static Body sendCall(HttpClient http, HttpRequest.Builder request, Duration timeout)
            throws IOException, InterruptedException {
        return http.send(request.timeout(timeout).build(), Body::new).body();
    }

    /** Gives the request no timeout, because from JDK 26 on that would also end the events. Late headers count as a failed connect. */
    private static Body sendWatch(HttpClient http, HttpRequest.Builder request, Duration timeout)
            throws IOException, InterruptedException {
        // the JDK's own future completes on the common pool, which the application may have blocked
        CompletableFuture<Body> opened = new CompletableFuture<>();
        CompletableFuture<?> exchange = http.sendAsync(request.build(), head -> {
            Body body = new Body(head);
            opened.complete(body);
            return body;
        });
        var _ = exchange.handle((_, failure) -> failure != null && opened.completeExceptionally(failure));
        try {
            return opened.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (ExecutionException e) {
            throw e.getCause() instanceof IOException failure ? failure : new IOException(e);
        } catch (TimeoutException e) {
            exchange.cancel(true);
            throw new HttpConnectTimeoutException("the watch did not begin within " + Durations.rounded(timeout));
        } catch (InterruptedException e) {
            exchange.cancel(true);
            throw e;
        }
    }

    private Body start(Client client, Request request, Deadline deadline, Sender sender)
            throws IOException, InterruptedException {
        HttpRequest.Builder http = HttpRequest.newBuilder()
                .version(client.version)
                .header("Accept", "application/json")
                .header("User-Agent", "leasehold")
                .method(
                        request.method(),
                        request.body()
                                .map(json -> BodyPublishers.ofString(json.toString()))
                                .orElseGet(BodyPublishers::noBody));
        if (request.body().isPresent()) {
            http.header(
                    "Content-Type",
                    request.method().equals("PATCH") ? "application/merge-patch+json" : "application/json");
        }
        String bearer = token.get();
        if (!bearer.isEmpty()) {
            http.header("Authorization", "Bearer " + TokenFile.requireToken("the token", bearer));
        }
        try {
            return sendToAnyAddress(client, http, request.path(), deadline, sender);
        } catch (ConnectException e) {
            // the JDK's client connects a second time on the closed channel, and forgets the first error
            Object why = rootOf(e) instanceof ClosedChannelException
                    ? "it takes no connection (refused, or no route)"
                    : rootOf(e);
            throw new LeaseUnavailableException(this + " cannot be reached: " + why, e);
        }
    }

    /** A failed connect has sent nothing, so the request goes on to the next address. The JDK repeats no POST, PATCH or DELETE that has left. */
    private Body sendToAnyAddress(
            Client client, HttpRequest.Builder http, String path, Deadline deadline, Sender sender)
            throws IOException, InterruptedException {
        URI address = Objects.requireNonNullElse(client.address, addresses.preferred());
        for (int tried = 1; ; tried++) {
            Duration left = deadline.required("a request to " + this);
            Duration timeout = left.minus(Durations.min(BEFORE_THE_RUNNER, left.dividedBy(2)));
            try {
                Body body = sender.send(client.http, http.uri(address.resolve(path)), timeout);
                client.address = address;
                return body;
            } catch (ConnectException | HttpConnectTimeoutException e) {
                client.address = null;
                address = addresses.after(address);
                if (e instanceof HttpTimeoutException
                        || tried >= addresses.all().size()) {
                    throw e;
                }
            }
        }
    }

    private static Throwable rootOf(Throwable failure) {
        Throwable cause = failure.getCause();
        return cause == null || failure.getMessage() != null ? failure : rootOf(cause);
    }

    @Override
    public String toString() {
        return "the API server " + cluster.server();
    }

    @Override
    public void close() {
        calls.close();
        heartbeats.close();
    }
}
