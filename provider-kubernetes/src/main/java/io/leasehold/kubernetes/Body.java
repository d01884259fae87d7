package io.leasehold.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasehold.Durations;
import io.leasehold.spi.Deadline;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * Lets one thread read the lines of an answer as they arrive, with a deadline. Up to JDK 25, the timeout of the JDK's client ends with the headers. Its futures
 * complete on the common pool, which the application may have blocked.
 */
final class Body implements HttpResponse.BodySubscriber<Body>, AutoCloseable {

    /** A line, or the end of the body. */
    private record Part(Optional<String> line, Optional<Throwable> failure) {}

    final HttpResponse.ResponseInfo head;

    private final BlockingQueue<Part> parts = new LinkedBlockingQueue<>();
    private final CompletableFuture<Flow.Subscription> subscription = new CompletableFuture<>();
    private final ByteArrayOutputStream line = new ByteArrayOutputStream();
    private volatile boolean isComplete;

    Body(HttpResponse.ResponseInfo head) {
        this.head = head;
    }

    /**
     * Blocks until the next line has arrived.
     *
     * @return empty at the end
     * @throws HttpTimeoutException at the deadline; the line may still be read later
     */
    Optional<String> nextLine(Deadline deadline) throws IOException, InterruptedException {
        Part part = parts.poll(deadline.left().toNanos(), TimeUnit.NANOSECONDS);
        if (part == null) {
            throw new HttpTimeoutException("no whole answer within " + Durations.rounded(deadline.timeout()));
        }
        if (part.failure().isPresent()) {
            throw new IOException(
                    "the answer broke off: " + part.failure().get(),
                    part.failure().get());
        }
        return part.line();
    }

    String rest(Deadline deadline) throws IOException, InterruptedException {
        StringBuilder text = new StringBuilder();
        for (Optional<String> next = nextLine(deadline); next.isPresent(); next = nextLine(deadline)) {
            text.append(next.get()).append('\n');
        }
        return text.toString();
    }

    /** Ends the request, unless the whole body has arrived. */
    @Override
    public void close() {
        if (!isComplete) {
            CompletableFuture<Void> unused = subscription.thenAccept(Flow.Subscription::cancel);
        }
    }

    @Override
    public CompletionStage<Body> getBody() {
        return CompletableFuture.completedFuture(this);
    }

    @Override
    public void onSubscribe(Flow.Subscription bytes) {
        bytes.request(Long.MAX_VALUE);
        subscription.complete(bytes);
    }

    @Override
    public void onNext(List<ByteBuffer> buffers) {
        for (ByteBuffer buffer : buffers) {
            byte[] bytes = new byte[buffer.remaining()];
            buffer.get(bytes);
            int start = 0;
            for (int i = 0; i < bytes.length; i++) {
                if (bytes[i] == '\n') {
                    line.write(bytes, start, i - start);
                    endLine();
                    start = i + 1;
                }
            }
            line.write(bytes, start, bytes.length - start);
        }
    }

    private void endLine() {
        parts.add(new Part(Optional.of(line.toString(UTF_8)), Optional.empty()));
        line.reset();
    }

    @Override
    public void onError(Throwable failure) {
        parts.add(new Part(Optional.empty(), Optional.of(failure)));
    }

    @Override
    public void onComplete() {
        isComplete = true;
        if (line.size() > 0) {
            endLine();
        }
        parts.add(new Part(Optional.empty(), Optional.empty()));
    }
}
