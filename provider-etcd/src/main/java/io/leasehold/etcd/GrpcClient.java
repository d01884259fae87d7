package io.leasehold.etcd;

import com.google.protobuf.ByteString;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Constants;
import io.etcd.jetcd.Txn;
import io.etcd.jetcd.Watch.Listener;
import io.etcd.jetcd.api.AuthGrpc;
import io.etcd.jetcd.api.AuthenticateRequest;
import io.etcd.jetcd.api.AuthenticateResponse;
import io.etcd.jetcd.api.ClusterGrpc;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.MaintenanceGrpc;
import io.etcd.jetcd.api.MemberListRequest;
import io.etcd.jetcd.api.StatusRequest;
import io.etcd.jetcd.api.WatchCreateRequest;
import io.etcd.jetcd.api.WatchGrpc;
import io.etcd.jetcd.api.WatchRequest;
import io.etcd.jetcd.api.WatchResponse;
import io.etcd.jetcd.cluster.MemberListResponse;
import io.etcd.jetcd.common.exception.EtcdExceptionFactory;
import io.etcd.jetcd.kv.GetResponse;
import io.etcd.jetcd.kv.TxnResponse;
import io.etcd.jetcd.maintenance.StatusResponse;
import io.etcd.jetcd.op.TxnImpl;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.support.Requests;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.LoadBalancerRegistry;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.NameResolverRegistry;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.leasehold.Watch;
import io.netty.channel.ChannelOption;
import io.netty.handler.ssl.SslContext;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * The provider's own connection to one member. It sends jetcd's messages over plain gRPC, and repeats nothing.
 *
 * <p>jetcd's own client would tie the application to one major version of Vert.x, and frameworks such as Quarkus choose another one.
 */
final class GrpcClient implements EtcdClient {

    private static final int LONGEST_CONNECT_MILLIS = 5_000;
    private static final String BALANCER = "pick_first";

    /** Tries all addresses of a name. The order is random, so that a new connection can avoid a member that is cut from its peers. */
    private static final Map<String, ?> ANY_ADDRESS =
            Map.of("loadBalancingConfig", List.of(Map.of(BALANCER, Map.of("shuffleAddressList", true))));

    private static final String CLOSED = "the watch is closed";

    private final Options options;
    private final ManagedChannel channel;
    private final Optional<Token> token;

    /** What all connections of a provider have in common. */
    record Options(Optional<SslContext> tls, Optional<Login> login, List<ClientInterceptor> interceptors) {

        static final Options PLAIN = new Options(Optional.empty(), Optional.empty(), List.of());

        Options with(ClientInterceptor interceptor) {
            List<ClientInterceptor> all = new ArrayList<>(interceptors);
            all.add(interceptor);
            return new Options(tls, login, all);
        }
    }

    record Login(String user, String password) {
        @Override
        public String toString() {
            return user;
        }
    }

    /** Connects with the first request. */
    GrpcClient(Options options, String target) {
        requireServices();
        this.options = options;
        this.channel = channel(target);
        this.token = options.login().map(login -> new Token(() -> logIn(login)));
    }

    private CompletableFuture<String> logIn(Login login) {
        AuthenticateRequest request = AuthenticateRequest.newBuilder()
                .setName(login.user())
                .setPassword(login.password())
                .build();
        return send(channel, AuthGrpc.getAuthenticateMethod(), request, Optional.empty())
                .thenApply(AuthenticateResponse::getToken);
    }

    private Optional<Token.Use> credentials() {
        return token.map(own -> own.new Use());
    }

    private static CallOptions with(Optional<Token.Use> credentials) {
        return credentials.map(CallOptions.DEFAULT::withCallCredentials).orElse(CallOptions.DEFAULT);
    }

    /** Three jars have a service file of the same name. Without all of them, gRPC would report a server that cannot be reached. */
    private static void requireServices() {
        LoadBalancerRegistry balancers = LoadBalancerRegistry.getDefaultRegistry();
        if (NameResolverRegistry.getDefaultRegistry().getProviderForScheme("dns") == null
                || balancers.getProvider(BALANCER) == null) {
            throw new IllegalArgumentException("gRPC does not find its name resolvers or load balancers; a shaded jar"
                    + " has to merge META-INF/services, in Maven with the ServicesResourceTransformer"
                    + " (docs/operate/class-paths.md)");
        }
    }

    private ManagedChannel channel(String target) {
        NettyChannelBuilder builder = NettyChannelBuilder.forTarget(target.replaceFirst("^ip:", "dns:"))
                .proxyDetector(address -> null) // a proxy of the JVM is for the web
                .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, LONGEST_CONNECT_MILLIS)
                .keepAliveTime(10, TimeUnit.SECONDS)
                .keepAliveTimeout(2, TimeUnit.MINUTES) // it ends all calls, also a heartbeat whose answer is only late
                .keepAliveWithoutCalls(false) // etcd closes a connection that pings without a call
                .disableServiceConfigLookUp()
                .defaultServiceConfig(ANY_ADDRESS)
                .intercept(options.interceptors());
        options.tls().ifPresentOrElse(builder::sslContext, builder::usePlaintext);
        return builder.build();
    }

    @Override
    public CompletableFuture<GetResponse> get(ByteSequence key, GetOption option) {
        return send(channel, KVGrpc.getRangeMethod(), Requests.mapRangeRequest(key, option, ByteSequence.EMPTY))
                .thenApply(answer -> new GetResponse(answer, ByteSequence.EMPTY));
    }

    @Override
    public Txn txn() {
        return TxnImpl.newTxn(
                request -> send(channel, KVGrpc.getTxnMethod(), request)
                        .thenApply(answer -> new TxnResponse(answer, ByteSequence.EMPTY)),
                ByteSequence.EMPTY);
    }

    @Override
    public CompletableFuture<MemberListResponse> members() {
        return send(channel, ClusterGrpc.getMemberListMethod(), MemberListRequest.getDefaultInstance())
                .thenApply(MemberListResponse::new);
    }

    @Override
    public CompletableFuture<StatusResponse> status(String target) {
        ManagedChannel member = channel(target);
        return send(member, MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance())
                .whenComplete((answer, failure) -> member.shutdown())
                .thenApply(StatusResponse::new);
    }

    private <Q, A> CompletableFuture<A> send(ManagedChannel to, MethodDescriptor<Q, A> method, Q request) {
        return send(to, method, request, credentials());
    }

    private static <Q, A> CompletableFuture<A> send(
            ManagedChannel to, MethodDescriptor<Q, A> method, Q request, Optional<Token.Use> credentials) {
        ClientCall<Q, A> call = to.newCall(method, with(credentials));
        CompletableFuture<A> answer = new CompletableFuture<>();
        ClientCalls.asyncUnaryCall(call, request, new StreamObserver<>() {
            @Override
            public void onNext(A value) {
                answer.complete(value);
            }

            @Override
            public void onError(Throwable failure) {
                answer.completeExceptionally(
                        credentials.map(use -> use.failed(failure)).orElse(failure));
            }

            @Override
            public void onCompleted() {
                answer.completeExceptionally(Status.INTERNAL
                        .withDescription("etcd ended the call without an answer")
                        .asRuntimeException());
            }
        });
        return answer;
    }

    @Override
    public Watch watch(ByteSequence key, long revision, Listener listener) {
        Optional<Token.Use> credentials = credentials();
        ClientCall<WatchRequest, WatchResponse> call = channel.newCall(WatchGrpc.getWatchMethod(), with(credentials));
        Metadata headers = new Metadata();
        headers.put(Constants.REQUIRE_LEADER_KEY, Constants.REQUIRE_LEADER_VALUE);
        call.start(new WatchStream(listener, credentials), headers);
        call.request(Integer.MAX_VALUE);
        call.sendMessage(WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder()
                        .setKey(ByteString.copyFrom(key.getBytes()))
                        .setStartRevision(revision))
                .build());
        return () -> call.cancel(CLOSED, null);
    }

    /** Passes on what etcd sends for a watch. After an error, the listener closes the watch. */
    private static final class WatchStream extends ClientCall.Listener<WatchResponse> {
        private final Listener listener;

        private final Optional<Token.Use> credentials;

        WatchStream(Listener listener, Optional<Token.Use> credentials) {
            this.credentials = credentials;
            this.listener = listener;
        }

        @Override
        public void onMessage(WatchResponse response) {
            if (!response.getCanceled()) {
                listener.onNext(new io.etcd.jetcd.watch.WatchResponse(response, ByteSequence.EMPTY));
            } else if (response.getCompactRevision() != 0) {
                listener.onError(EtcdExceptionFactory.newCompactedException(response.getCompactRevision()));
            } else {
                // a stream with an expired token is refused as one without the right
                credentials.ifPresent(Token.Use::refused);
                listener.onError(Status.CANCELLED
                        .withDescription(response.getCancelReason())
                        .asRuntimeException());
            }
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            if (status.isOk()) {
                listener.onCompleted();
            } else if (status.getCode() != Status.Code.CANCELLED || !CLOSED.equals(status.getDescription())) {
                listener.onError(status.asRuntimeException());
            }
        }
    }

    @Override
    public void close() {
        channel.shutdownNow();
    }
}
