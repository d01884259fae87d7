package io.leasehold.raft.member.internal.consensus;

import io.grpc.BindableService;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.ServerBuilder;
import io.grpc.ServerInterceptor;
import io.grpc.ServerStreamTracer;
import io.grpc.ServerTransportFilter;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.leasehold.raft.Access;
import io.leasehold.raft.RaftGroup;
import io.leasehold.raft.RaftMember;
import io.leasehold.raft.member.internal.base.MemberSettings;
import io.leasehold.raft.member.internal.base.Role;
import io.netty.handler.ssl.ClientAuth;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Opens a member's gRPC channels to the other members, and runs the servers by which they, clients and this process reach it. */
public final class Connections implements AutoCloseable {

    private static final int MAX_REQUEST_BYTES = 4 << 20;

    private final MemberSettings settings;
    private final RaftGroup.Channels channels;
    private final String inside;
    private final Map<String, ManagedChannel> toMembers = new ConcurrentHashMap<>();
    private final ConcurrentLinkedQueue<Server> servers = new ConcurrentLinkedQueue<>();

    public Connections(MemberSettings settings) {
        this.settings = settings;
        this.channels = settings.channels();
        this.inside = "leasehold-raft-" + settings.self().id() + "-" + System.identityHashCode(this);
    }

    /**
     * Clients and members come by the network; this process needs none.
     *
     * @return ends the serving, and leaves the ways to the others open
     */
    public AutoCloseable serve(
            BindableService service,
            ServerInterceptor trailers,
            ServerTransportFilter connectionFilter,
            ServerStreamTracer.Factory requestTracers)
            throws IOException {
        NettyServerBuilder network = NettyServerBuilder.forAddress(
                        settings.listenAddress().get())
                .addTransportFilter(connectionFilter)
                .maxInboundMessageSize(MAX_REQUEST_BYTES)
                .permitKeepAliveTime(Access.SHORTEST_KEEP_ALIVE_SECONDS, TimeUnit.SECONDS)
                .permitKeepAliveWithoutCalls(true)
                // a client that vanished leaves no connection behind
                .keepAliveTime(4 * Access.SHORTEST_KEEP_ALIVE_SECONDS, TimeUnit.SECONDS)
                .keepAliveTimeout(2 * Access.SHORTEST_KEEP_ALIVE_SECONDS, TimeUnit.SECONDS);
        settings.tls().ifPresent(files -> network.sslContext(Access.http2(files.context(), ClientAuth.REQUIRE)));
        ServerBuilder<?> process = InProcessServerBuilder.forName(inside);
        for (ServerBuilder<?> builder : List.<ServerBuilder<?>>of(network, process)) {
            Server server = builder.addService(service)
                    .directExecutor() // the service leaves the thread of the network for what blocks
                    .intercept(trailers)
                    .intercept(Role.ofCallers(settings.secrets()))
                    .addStreamTracerFactory(requestTracers)
                    .build();
            servers.add(server);
            Server unused = server.start();
        }
        return this::stopServing;
    }

    /** For a client in this process; closed by it. */
    public ManagedChannel ofClient(String address) {
        return address.equals(settings.self().address())
                ? InProcessChannelBuilder.forName(inside).directExecutor().build()
                : channels.open(address);
    }

    /** Where a client in this process begins. This member comes first: it may lead. */
    public List<String> addresses() {
        return Stream.concat(Stream.of(settings.self()), settings.peers().stream())
                .map(RaftMember::address)
                .distinct()
                .toList();
    }

    /** To another member, as a member. */
    ManagedChannel to(String address) {
        return toMembers.computeIfAbsent(address, channels::open);
    }

    /** After a failure, gRPC would wait up to two minutes before it checks whether the member is back. */
    void failed(String address) {
        to(address).resetConnectBackoff();
    }

    private void stopServing() {
        servers.forEach(Server::shutdownNow);
    }

    @Override
    public void close() {
        stopServing();
        toMembers.values().forEach(ManagedChannel::shutdownNow);
    }
}
