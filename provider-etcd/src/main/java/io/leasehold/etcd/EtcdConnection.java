package io.leasehold.etcd;

import com.google.common.util.concurrent.MoreExecutors;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.ClientBuilder;
import io.etcd.jetcd.options.GetOption;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import io.leasehold.Durations;
import io.leasehold.LeaseClock;
import io.leasehold.recordstore.spi.ContainerThreads;
import io.leasehold.spi.DaemonThreads;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The jetcd client in use. One of our own is replaced when no server has answered for a while: gRPC doubles its pause between
 * attempts to connect up to two minutes, and nothing but a new channel starts it over. Replaced once per {@link #SILENCE} at
 * first, once per {@link #LONGEST_SILENCE} later, so a server that is away costs no busy loop (rule 12.2). The client of an application is
 * used as it is and never closed. Thread-safe.
 */
final class EtcdConnection implements AutoCloseable {

    static final Duration LONGEST_SILENCE = Duration.ofSeconds(5);

    /** How long nobody may answer before the client is replaced, and how long the new one is given. */
    private static final Duration SILENCE = Duration.ofSeconds(2);

    /** After so long without a request a proxy may have forgotten the connection, without telling either side. */
    private static final Duration IDLE = Duration.ofSeconds(5);

    private static final Duration PROBE = Duration.ofSeconds(1);

    /** Ends calls that jetcd makes by itself, such as those of its authentication. */
    private static final Duration LONGEST_CALL = Duration.ofSeconds(10);

    /** gRPC ends its threads one second after the last channel. */
    private static final Duration LAST_THREAD = Duration.ofSeconds(3);

    private static final Logger LOG = LoggerFactory.getLogger(EtcdConnection.class);

    /** What the calls of a request are sent with. */
    private static final Context.Key<UnaryOperator<CallOptions>> OPTIONS = Context.keyWithDefault(
            "leasehold-options", options -> options.withDeadlineAfter(LONGEST_CALL.toMillis(), TimeUnit.MILLISECONDS));

    private final LeaseClock clock;
    private final Supplier<Client> opener;
    private final boolean ours;
    private volatile Client client;
    private volatile long lastSign;
    private volatile Duration silence = SILENCE;
    private long lastUse;
    private CompletableFuture<?> probe = CompletableFuture.completedFuture(null);
    private boolean closed;

    private EtcdConnection(LeaseClock clock, Supplier<Client> opener, boolean ours) {
        this.clock = clock;
        this.opener = opener;
        this.ours = ours;
        this.client = opener.get();
        this.lastSign = clock.nanoTime();
        this.lastUse = lastSign;
    }

    /** Opens a client with these settings, and new ones when needed. Connects with the first call. */
    static EtcdConnection to(ClientBuilder settings, LeaseClock clock) {
        ClientBuilder own = settings.copy()
                .waitForReady(false)
                .retryMaxAttempts(0)
                .executorService(MoreExecutors.newDirectExecutorService()) // so that a call finds its OPTIONS
                .keepaliveTime(Duration.ofSeconds(10))
                .keepaliveTimeout(Duration.ofSeconds(5))
                .interceptor(new WithOptions());
        return new EtcdConnection(clock, own::build, true);
    }

    /** Uses the client of an application. */
    static EtcdConnection of(Client client, LeaseClock clock) {
        return new EtcdConnection(clock, () -> client, false);
    }

    /**
     * Takes answers on the thread that reads from the network, without one of gRPC's pool between. Streams keep the pool: whoever gets a hint
     * may send a request in it.
     */
    private static final class WithOptions implements ClientInterceptor {
        @Override
        public <Q, A> ClientCall<Q, A> interceptCall(MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
            return method.getType() == MethodDescriptor.MethodType.UNARY
                    ? next.newCall(method, OPTIONS.get().apply(options.withExecutor(Runnable::run)))
                    : next.newCall(method, options);
        }
    }

    /** The client now; for streams, which report their end to {@link #failed}. */
    Client client() {
        return client;
    }

    /** Sends a read once there is a connection; again if the client was replaced meanwhile. Does not wait for the answer. */
    <T> CompletableFuture<T> whenConnected(Function<Client, CompletableFuture<T>> request, Duration timeout) {
        Deadline deadline = Deadline.after(timeout.toNanos(), TimeUnit.NANOSECONDS);
        Context context = with(options -> options.withDeadline(deadline).withWaitForReady());
        Client first = client;
        return send(request, context)
                .exceptionallyCompose(failure -> client == first || deadline.isExpired()
                        ? CompletableFuture.failedFuture(failure)
                        : send(request, context));
    }

    /** Sends a request if there is a connection. Does not wait for the answer. */
    <T> CompletableFuture<T> atOnce(Function<Client, CompletableFuture<T>> request, Duration timeout) {
        return send(request, within(timeout));
    }

    /**
     * Sends a request if there is a connection, and waits for the answer. A deadline of gRPC's would end the call as well, but its timer wakes a
     * thread of the transport once to be set and once to be cancelled.
     *
     * @throws TimeoutException if none came; what had not been sent by then never is
     */
    <T> T answerAtOnce(Function<Client, CompletableFuture<T>> request, Duration timeout)
            throws InterruptedException, ExecutionException, TimeoutException {
        Context.CancellableContext context = with(options -> options).withCancellation();
        try {
            return send(request, context).get(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException | TimeoutException e) {
            context.cancel(new TimeoutException("nobody waits for the answer any more"));
            throw e;
        }
    }

    private static Context within(Duration timeout) {
        Deadline deadline = Deadline.after(timeout.toNanos(), TimeUnit.NANOSECONDS);
        return with(options -> options.withDeadline(deadline));
    }

    private static Context with(UnaryOperator<CallOptions> options) {
        return Context.current().withValue(OPTIONS, options);
    }

    /** Sent once more only if the server refused it for the token of its session. */
    private <T> CompletableFuture<T> send(Function<Client, CompletableFuture<T>> request, Context context) {
        return tryAfterPause()
                .thenCompose(tried -> sendOnce(request, context))
                .exceptionallyCompose(failure -> EtcdErrors.isStaleToken(failure)
                        ? sendOnce(request, context)
                        : CompletableFuture.failedFuture(failure));
    }

    /** Asks a short question before the first request after a pause. If no answer comes, {@link #failed} replaces the client. */
    private synchronized CompletableFuture<?> tryAfterPause() {
        long now = clock.nanoTime();
        boolean wasIdle = now - lastUse > IDLE.toNanos();
        lastUse = now;
        if (ours && wasIdle) {
            GetOption least = GetOption.builder()
                    .withCountOnly(true)
                    .withSerializable(true)
                    .build();
            probe = sendOnce(to -> to.getKVClient().get(ByteSequence.from(new byte[1]), least), within(PROBE))
                    .handle((answer, failure) -> null);
        }
        return probe;
    }

    private <T> CompletableFuture<T> sendOnce(Function<Client, CompletableFuture<T>> request, Context context) {
        Client target = client;
        CompletableFuture<T> sent;
        try {
            sent = context.call(() -> request.apply(target));
        } catch (Exception e) {
            sent = CompletableFuture.failedFuture(e);
        }
        return sent.whenComplete((answer, failure) -> {
            if (failure == null) {
                answered();
            } else {
                failed(target, failure);
            }
        });
    }

    /** A server gave a sign of life. */
    void answered() {
        lastSign = clock.nanoTime();
        silence = SILENCE;
    }

    /** A call or stream of that client failed. */
    void failed(Client target, Throwable failure) {
        if (!EtcdErrors.isSilence(failure)) {
            answered();
        } else if (ours && target == client && clock.nanoTime() - lastSign > silence.toNanos()) {
            replace(target);
        }
    }

    private void replace(Client silent) {
        synchronized (this) {
            if (closed || client != silent) {
                return;
            }
            LOG.debug("no server has answered for {}; connecting again", Durations.text(silence));
            client = opener.get();
            lastSign = clock.nanoTime();
            silence = LONGEST_SILENCE;
        }
        DaemonThreads.start("leasehold-etcd-close", silent::close); // why: this may be a callback of that client
    }

    /** Ends the connection, if it is ours. Repeatable. */
    @Override
    public void close() {
        synchronized (this) {
            closed = true;
        }
        if (ours) {
            client.close();
            if (ContainerThreads.mayOutliveUs()) {
                awaitThreads();
            }
        }
    }

    /** A server that drops our classes earlier makes the end of gRPC's threads fail, and they would keep the classes in memory. */
    private void awaitThreads() {
        long start = clock.nanoTime();
        ClassLoader loader = EtcdConnection.class.getClassLoader();
        try {
            for (Thread thread : Thread.getAllStackTraces().keySet()) {
                long left = LAST_THREAD.toNanos() - (clock.nanoTime() - start);
                if (thread.getName().startsWith("grpc-") && loader.equals(thread.getContextClassLoader()) && left > 0) {
                    TimeUnit.NANOSECONDS.timedJoin(thread, left);
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
