package io.leasehold.etcd;

import io.etcd.jetcd.Client;
import io.etcd.jetcd.Constants;
import io.etcd.jetcd.options.GetOption;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.Context;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.leasehold.Durations;
import io.leasehold.LeaseClock;
import io.leasehold.recordstore.spi.ContainerThreads;
import io.leasehold.spi.Backoff;
import io.leasehold.spi.Deadline;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests to etcd, and repeats them within their timeout after an error that may pass: a read always, a write only if it surely changed
 * nothing. {@link Members} says where they go. The client of an application is used as it is and never closed. Thread-safe.
 */
final class EtcdConnection implements AutoCloseable {

    /** After so long without a request a proxy may have forgotten the connection, without telling either side. */
    private static final Duration IDLE = Duration.ofSeconds(5);

    /** On a slow cluster, the time of a heartbeat does not suffice for a probe before it. If it leads nowhere, its second try finds that out. */
    private static final Duration IDLE_BEFORE_HEARTBEAT = Duration.ofMinutes(3);

    /** Ends calls that nobody waits for, such as the authentication for a watch. */
    private static final Duration LONGEST_CALL = Duration.ofSeconds(10);

    private static final Duration FIRST_PAUSE = Duration.ofMillis(10);
    private static final Duration LONGEST_PAUSE = Duration.ofMillis(500);

    /** How long a request is tried if every member has a bad certificate or host name. */
    private static final Duration SEARCH_AFTER_BAD_SETUP = Duration.ofSeconds(2);

    /** What the calls of a request are sent with. */
    private static final Context.Key<UnaryOperator<CallOptions>> OPTIONS =
            Context.keyWithDefault("leasehold-options", within(LONGEST_CALL));

    private final LeaseClock clock;
    private final Supplier<EtcdClient> client;
    private final @Nullable Members members; // null for the client of an application
    private volatile long lastAnswer;
    private volatile boolean isClosed;

    private EtcdConnection(LeaseClock clock, Supplier<EtcdClient> client, @Nullable Members members) {
        this.clock = clock;
        this.client = client;
        this.members = members;
        this.lastAnswer = clock.nanoTime();
    }

    /** Connects with the first request. */
    static EtcdConnection to(EtcdProviderFactory.Settings settings, LeaseClock clock) {
        return to(settings.client(), settings.targets(), settings.namespace(), clock);
    }

    static EtcdConnection to(GrpcClient.Options options, List<String> targets, Namespace namespace, LeaseClock clock) {
        GrpcClient.Options own = options.with(new UnaryCalls());
        GetOption count = GetOption.builder().withCountOnly(true).build();
        Members members = new Members(
                targets,
                target -> new GrpcClient(own, target),
                (to, timeout) -> send(
                        to,
                        probed -> probed.get(namespace.path(""), count),
                        Context.ROOT.withValue(OPTIONS, within(timeout))));
        return new EtcdConnection(clock, members::current, members);
    }

    /** Uses the client of an application. */
    static EtcdConnection of(Client client, LeaseClock clock) {
        JetcdClient borrowed = new JetcdClient(client);
        return new EtcdConnection(clock, () -> borrowed, null);
    }

    private static UnaryOperator<CallOptions> within(Duration timeout) {
        return options -> options.withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS);
    }

    /**
     * Asks a member without a leader to refuse a call, which it would otherwise keep until its timeout. Takes answers on the thread that reads from
     * the network, without one of gRPC's pool between. Streams keep the pool: whoever gets a hint may send a request in it.
     */
    private static final class UnaryCalls implements ClientInterceptor {
        @Override
        public <Q, A> ClientCall<Q, A> interceptCall(MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
            if (method.getType() != MethodDescriptor.MethodType.UNARY) {
                return next.newCall(method, options);
            }
            ClientCall<Q, A> call = next.newCall(method, OPTIONS.get().apply(options.withExecutor(Runnable::run)));
            if ("Status".equals(method.getBareMethodName())) {
                return call; // a member knows its version and size without a leader
            }
            return new SimpleForwardingClientCall<>(call) {
                @Override
                public void start(Listener<A> listener, Metadata headers) {
                    headers.put(Constants.REQUIRE_LEADER_KEY, Constants.REQUIRE_LEADER_VALUE);
                    super.start(listener, headers);
                }
            };
        }
    }

    /** The client now; for streams, which report their end to {@link #streamFailed}. */
    EtcdClient client() {
        return client.get();
    }

    void streamFailed(EtcdClient target, Throwable failure) {
        if (members != null && EtcdErrors.mayPass(failure)) {
            CompletableFuture<Void> unused = members.doubt(target, Duration.ZERO);
        }
    }

    /** Sends a request that changes nothing, and waits for the answer. */
    <T> T read(Function<EtcdClient, CompletableFuture<T>> request, Duration timeout)
            throws InterruptedException, ExecutionException, TimeoutException {
        return beginRead(request, timeout).answer();
    }

    /** Does not block, so that several reads can be under way together. The caller asks for the answer or cancels. */
    <T> Request<T> beginRead(Function<EtcdClient, CompletableFuture<T>> request, Duration timeout) {
        return new Request<>(request, Members.after(timeout), EtcdErrors::mayPass);
    }

    /** As {@link #beginRead}, for a request that names its member. It is sent once, and says nothing about the member in use. */
    <T> Sent<T> sendToMember(Function<EtcdClient, CompletableFuture<T>> request) {
        return new Sent<>(client(), request);
    }

    /**
     * Sends a request that etcd must apply at most once, and waits for the answer.
     *
     * @throws TimeoutException if none came; what had not been sent by then never is
     */
    <T> T write(Function<EtcdClient, CompletableFuture<T>> request, Duration timeout)
            throws InterruptedException, ExecutionException, TimeoutException {
        return write(request, false, timeout);
    }

    <T> T write(Function<EtcdClient, CompletableFuture<T>> request, boolean isHeartbeat, Duration timeout)
            throws InterruptedException, ExecutionException, TimeoutException {
        Deadline deadline = Members.after(timeout);
        Duration idle = isHeartbeat ? IDLE_BEFORE_HEARTBEAT : IDLE;
        if (members != null && clock.nanoTime() - lastAnswer > idle.toNanos() && !awaitMember(client(), deadline)) {
            throw EtcdErrors.ofRead(
                    "looking for a member of etcd that has a leader",
                    members.lastFailure().orElseGet(() -> timedOut(deadline)));
        }
        return new Request<>(
                        request, deadline, failure -> EtcdErrors.mayPass(failure) && EtcdErrors.changedNothing(failure))
                .answer();
    }

    /** Blocks until that client or its successor has answered a probe. False if the deadline comes first. */
    private boolean awaitMember(EtcdClient doubted, Deadline deadline) throws InterruptedException {
        return awaitMember(doubted, deadline, () -> false);
    }

    private boolean awaitMember(EtcdClient doubted, Deadline deadline, BooleanSupplier isHopeless)
            throws InterruptedException {
        if (members == null) {
            return true;
        }
        CompletableFuture<Void> answering = members.doubt(doubted, deadline.timeout());
        while (!isDoneWithin(
                answering, Durations.min(deadline.left(), Durations.min(LONGEST_PAUSE, members.untilNextRound())))) {
            if (deadline.isOver() || isHopeless.getAsBoolean()) {
                return false;
            }
            answering = answering.isDone() ? answering : members.doubt(doubted, deadline.timeout());
        }
        return true;
    }

    private static boolean isDoneWithin(CompletableFuture<?> future, Duration time) throws InterruptedException {
        try {
            future.get(time.toNanos(), TimeUnit.NANOSECONDS);
            return true;
        } catch (ExecutionException e) {
            return true;
        } catch (TimeoutException e) {
            return false;
        }
    }

    /** A request with its repetitions. One thread uses it. */
    final class Request<T> {
        private final Function<EtcdClient, CompletableFuture<T>> request;
        private final Deadline deadline;
        private final Predicate<Throwable> mayBeRepeated;
        private Sent<T> sent;

        private Request(
                Function<EtcdClient, CompletableFuture<T>> request,
                Deadline deadline,
                Predicate<Throwable> mayBeRepeated) {
            this.request = request;
            this.deadline = deadline;
            this.mayBeRepeated = mayBeRepeated;
            this.sent = new Sent<>(client(), request);
        }

        /** Blocks. If the time ends between two repetitions, throws the error of the last one. */
        T answer() throws InterruptedException, ExecutionException, TimeoutException {
            Backoff backoff = Backoff.withJitter(FIRST_PAUSE, LONGEST_PAUSE);
            for (Duration pause = Duration.ZERO; ; pause = backoff.next()) {
                try {
                    return awaitSent();
                } catch (ExecutionException e) {
                    if (isClosed || !mayBeRepeated.test(e) || !awaitRepetition(e, pause)) {
                        throw e;
                    }
                }
                sent = new Sent<>(client(), request);
            }
        }

        private T awaitSent() throws InterruptedException, ExecutionException, TimeoutException {
            Duration leftAtStart = deadline.left();
            try {
                while (members != null
                        && !isDoneWithin(sent.answer, Durations.min(deadline.left(), members.patience()))) {
                    CompletableFuture<Void> unused = members.doubt(sent.client, deadline.timeout());
                    if (deadline.isOver()) {
                        break;
                    }
                }
            } catch (InterruptedException e) {
                cancel();
                throw e;
            }
            T answer = sent.answer(deadline);
            lastAnswer = clock.nanoTime();
            if (members != null) {
                members.answered(sent.client, leftAtStart.minus(deadline.left()));
            }
            return answer;
        }

        private boolean awaitRepetition(Throwable failure, Duration pause) throws InterruptedException {
            TimeUnit.NANOSECONDS.sleep(Durations.min(pause, deadline.left()).toNanos());
            boolean isAnswering =
                    EtcdErrors.isBadSetup(failure) ? awaitMemberAfterBadSetup() : awaitMember(sent.client, deadline);
            return isAnswering && !deadline.isOver();
        }

        /** A pod that is down has no name either. So only a bad setup of all members is taken for a mistake that waiting cannot fix. */
        private boolean awaitMemberAfterBadSetup() throws InterruptedException {
            if (members == null) {
                return false;
            }
            Deadline shortest = Members.after(SEARCH_AFTER_BAD_SETUP);
            return awaitMember(sent.client, deadline, () -> shortest.isOver() && members.allHaveBadSetup());
        }

        void cancel() {
            sent.cancel();
        }
    }

    /** One call. A deadline of gRPC's would end it as well, but its timer wakes a thread of the transport once to be set and once to be cancelled. */
    static final class Sent<T> {
        private final EtcdClient client;
        private final Context.CancellableContext context =
                Context.current().withValue(OPTIONS, options -> options).withCancellation();
        private final CompletableFuture<T> answer;

        private Sent(EtcdClient client, Function<EtcdClient, CompletableFuture<T>> request) {
            this.client = client;
            this.answer = send(client, request, context);
        }

        /** Blocks. Without an answer, the call is cancelled. */
        T answer(Deadline deadline) throws InterruptedException, ExecutionException, TimeoutException {
            try {
                return answer.get(deadline.left().toNanos(), TimeUnit.NANOSECONDS);
            } catch (TimeoutException e) {
                throw timedOut(deadline);
            } finally {
                cancel();
            }
        }

        void cancel() {
            if (!answer.isDone()) {
                context.cancel(new TimeoutException("nobody waits for the answer any more"));
            }
        }
    }

    private static TimeoutException timedOut(Deadline deadline) {
        return new TimeoutException("no answer within " + Durations.rounded(deadline.timeout()));
    }

    private static <T> CompletableFuture<T> send(
            EtcdClient to, Function<EtcdClient, CompletableFuture<T>> request, Context context) {
        try {
            return context.call(() -> request.apply(to));
        } catch (Exception e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** Ends the connection, if it is ours. Repeatable. */
    @Override
    public void close() {
        isClosed = true;
        if (members != null) {
            members.close();
            ContainerThreads.awaitEnd("grpc-");
        }
    }
}
