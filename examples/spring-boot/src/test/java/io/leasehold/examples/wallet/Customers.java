package io.leasehold.examples.wallet;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;

/** Sends requests to the fleet's instances in turn, as a load balancer without health checks does, and notes each answer. */
final class Customers implements AutoCloseable {

    static final int NO_ANSWER = 0;

    /** Then a customer asks the next instance, while the first request may still be at work. */
    private static final Duration IMPATIENCE = Duration.ofSeconds(3);

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final Fleet fleet;
    private final AtomicInteger turn = new AtomicInteger();
    private final Set<CompletableFuture<Integer>> unanswered = ConcurrentHashMap.newKeySet();
    private final Map<Integer, Integer> statuses = new ConcurrentHashMap<>();
    private final Set<Booking> acknowledged = ConcurrentHashMap.newKeySet();
    private final Queue<Message> messages = new ConcurrentLinkedQueue<>();

    record Message(String text, Instant sent, CompletableFuture<Integer> status) {}

    Customers(Fleet fleet) {
        this.fleet = fleet;
    }

    long openAccount() throws IOException, InterruptedException {
        HttpResponse<String> answer =
                http.send(request(nextInstance(), "/accounts?owner=Ann", ""), BodyHandlers.ofString());
        assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
        return Long.parseLong(answer.body());
    }

    /** Repeats the request until an instance has acknowledged it. */
    void book(Booking booking) throws InterruptedException {
        Instant limit = Instant.now().plus(WalletDrill.PATIENCE);
        while (statusSoon(send(nextInstance(), booking)) != 200) {
            assertThat(Instant.now())
                    .as("the time to book %s, with the answers %s so far", booking, statuses)
                    .isBefore(limit);
            Thread.sleep(50);
        }
    }

    /** Asks once, and does not wait. */
    CompletableFuture<Integer> send(int instance, Booking booking) {
        return track(post(instance, booking.path(), booking.key()).thenApply(status -> {
            if (status == 200) {
                acknowledged.add(booking);
            }
            return status;
        }));
    }

    /** Asks once, and does not wait. */
    CompletableFuture<Integer> sendMessage(long account, String text) {
        Instant sent = Instant.now();
        CompletableFuture<Integer> status =
                track(post(nextInstance(), "/accounts/" + account + "/messages?text=" + text, ""));
        messages.add(new Message(text, sent, status));
        return status;
    }

    static int statusSoon(CompletableFuture<Integer> status) {
        return status.copy()
                .completeOnTimeout(NO_ANSWER, IMPATIENCE.toMillis(), MILLISECONDS)
                .join();
    }

    private int nextInstance() {
        return turn.getAndIncrement() % Fleet.SIZE;
    }

    private CompletableFuture<Integer> post(int instance, String path, String key) {
        return http.sendAsync(request(instance, path, key), BodyHandlers.discarding())
                .handle((answer, failure) -> {
                    int status = failure == null ? answer.statusCode() : NO_ANSWER;
                    statuses.merge(status, 1, Integer::sum);
                    return status;
                });
    }

    private CompletableFuture<Integer> track(CompletableFuture<Integer> status) {
        unanswered.add(status);
        var _ = status.thenRun(() -> unanswered.remove(status));
        return status;
    }

    private HttpRequest request(int instance, String path, String key) {
        return HttpRequest.newBuilder(URI.create(fleet.url(instance) + path))
                .header("Idempotency-Key", key)
                .POST(BodyPublishers.noBody())
                .build();
    }

    boolean haveAllAnswers() {
        return unanswered.isEmpty();
    }

    /** How often each status was the answer, also to a customer who had stopped waiting. */
    Map<Integer, Integer> statuses() {
        return statuses;
    }

    Set<Booking> acknowledged() {
        return acknowledged;
    }

    Collection<Message> messages() {
        return messages;
    }

    @Override
    public void close() {
        http.shutdownNow();
    }
}
